import { lstatSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { StackConfigError } from '../config/parse.ts';
import type { ArchivedFile } from './tar.ts';

/** Files that only compilers, debuggers and people read. The image omits the same ones (Dockerfile). */
const unusedAtRuntime = /\.(map|md|d\.[mc]?ts)$/;
/** Faster cryptography for one processor. Without it, ssh2 uses that of Node.js. */
const nativeCode = /^node_modules\/ssh2\/lib\/protocol\/crypto\/(binding\.gyp$|src\/|build\/)/;
/** The files of this repository that the image contains as well. */
const ownPaths = ['LICENSE', 'proto', 'package.json', 'node/package.json', 'node/bin', 'node/src'];
const remedy = 'run `npm ci` in the repository';

/**
 * Reads all files that a node needs: its sources, and the packages that package-lock.json lists for it, as npm has
 * installed them in this checkout. Throws StackConfigError if other versions are installed.
 */
export function bundledFiles(repository: string): readonly ArchivedFile[] {
  const { packages } = JSON.parse(readFileSync(join(repository, 'package-lock.json'), 'utf8')) as {
    readonly packages: LockedPackages;
  };
  const closure = closureOf(packages);
  const problems = closure.flatMap((path) => installProblem(repository, path, packages[path]?.version));
  if (problems.length > 0) throw new StackConfigError(problems);
  const files = [...ownPaths, ...closure].flatMap((path) => filesIn(repository, path));
  const used = files.filter((file) => !unusedAtRuntime.test(file) && !nativeCode.test(file));
  return used.map((path) => ({
    path,
    isExecutable: path.startsWith('node/bin/'),
    content: readFileSync(join(repository, path)),
  }));
}

function installProblem(repository: string, path: string, locked: string | undefined): readonly string[] {
  let installed: string;
  try {
    const manifest = readFileSync(join(repository, path, 'package.json'), 'utf8');
    installed = (JSON.parse(manifest) as { readonly version: string }).version;
  } catch {
    return [`tutti:deploy: ${path} is not installed, but the nodes need it; ${remedy}`];
  }
  if (installed === locked) return [];
  return [
    `tutti:deploy: version ${installed} of ${path} is installed, but package-lock.json has ${locked ?? 'none'}; ${remedy}`,
  ];
}

/**
 * Lists the files below a path, without nested packages, which the closure lists itself, and without links, which lead
 * out of the package.
 */
function filesIn(repository: string, path: string): readonly string[] {
  const at = lstatSync(join(repository, path));
  if (at.isFile()) return [path];
  if (!at.isDirectory()) return [];
  const names = readdirSync(join(repository, path)).filter((name) => name !== 'node_modules');
  return names.flatMap((name) => filesIn(repository, `${path}/${name}`));
}

/** The entry of a package in package-lock.json. The entry with the empty path is tutti itself. */
interface Locked {
  readonly version?: string;
  readonly dependencies?: Readonly<Record<string, string>>;
}

/**
 * The entries of package-lock.json by path, relative to the repository: `node_modules/x`,
 * `node_modules/x/node_modules/y`, `node`.
 */
type LockedPackages = Readonly<Record<string, Locked>>;

/**
 * Returns the sorted folders of all packages that tutti needs at run time: its dependencies and theirs, each resolved
 * like Node.js does, in the nearest node_modules. Development dependencies are left out, and so are the optional ones:
 * Node.js itself, and what only `tutti api-server` needs. Throws if package-lock.json lacks a package.
 */
export function closureOf(packages: LockedPackages): readonly string[] {
  const found = new Set<string>();
  const visit = (from: string): void => {
    for (const name of Object.keys(packages[from]?.dependencies ?? {})) {
      const path = placesOf(from, name).find((place) => place in packages);
      if (path === undefined) throw new Error(`package-lock.json has no ${name}, which ${from || 'tutti'} needs`);
      if (found.has(path)) continue;
      found.add(path);
      visit(path);
    }
  };
  visit('');
  return [...found].sort();
}

/** Returns the paths where Node.js looks for a package, from the nearest folder up to the root. */
function placesOf(from: string, name: string): readonly string[] {
  const parts = from.split('/node_modules/');
  const nested = parts.map(
    (_, index) => `${parts.slice(0, parts.length - index).join('/node_modules/')}/node_modules/${name}`,
  );
  return [...nested, `node_modules/${name}`];
}
