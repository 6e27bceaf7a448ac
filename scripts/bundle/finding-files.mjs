// A bundler follows imports. This plugin follows the other ways in which code finds a file, and fails the build for one it does not know.
import { join, posix, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { packageAt } from './packages.mjs';
import { repository, slashed, source } from './paths.mjs';

/**
 * What the bundled code expects to find in the bundle, by its path there.
 * @typedef {object} Needs
 * @property {Map<string, string>} required the packages that `requirePackage` loads, which become entry points
 * @property {Map<string, string>} copied the files and folders that are read as they are
 */

/** These use `createRequire` for something that lies outside of the bundle, or for `requirePackage` itself. */
const mayRequire = [
  'cli/cloud.ts',
  'cli/version.ts',
  'lib/process/require-package.ts',
  'load/generator/code/thread/modules.ts',
];

/**
 * The packages that look for files beside their code, each with the folders that it reads when tutti uses it.
 * @type {Record<string, string[] | undefined>}
 */
const foldersOf = {
  '@google-cloud/storage': [],
  '@grpc/grpc-js': ['proto'],
  commander: [],
  dockerode: [],
  'google-gax': [],
  'grpc-health-check': ['proto'],
  pino: [],
  ssh2: [],
  'thread-stream': [],
};

/**
 * Returns the first line of a chunk, which tells the rewritten code where the bundle is.
 * @param {string} chunk
 * @param {boolean} isCommonJs
 */
export function distVariable(chunk, isCommonJs) {
  const url = isCommonJs ? 'require("node:url").pathToFileURL(__filename)' : 'import.meta.url';
  return `const __inDist = (path) => new URL("${'../'.repeat(chunk.split('/').length - 1)}" + path, ${url});`;
}

/**
 * Returns the plugin, which adds what it finds to `needs`.
 * @param {Needs} needs
 * @returns {import('rolldown').Plugin}
 */
export const findingFiles = (needs) => ({
  name: 'finding-files',
  transform: {
    filter: { code: /import\.meta|requirePackage\(|createRequire|__dirname|__filename/ },
    handler(code, id) {
      const path = slashed(relative(source, id));
      if (path.startsWith('..')) return { code: inPackage(code, id, needs), map: null };
      for (const [, name] of code.matchAll(/new URL\(`([\w./-]+)\$\{extname\(import\.meta\.url\)\}`/g)) {
        const thread = posix.join(path, '..', String(name));
        if (thread.startsWith('load/generator/')) continue;
        this.emitFile({ type: 'chunk', id: join(source, `${thread}.ts`), fileName: `${thread}.js` });
      }
      // No replacement adds or removes a line, so the source map stays right.
      return { code: inSource(code, path, needs), map: null };
    },
  },
});

/**
 * Gives a module of ours the URL that it would have if it were compiled alone, so that its relative paths stay right in any chunk.
 * @param {string} code
 * @param {string} path
 * @param {Needs} needs
 */
function inSource(code, path, { required, copied }) {
  const rewritten = requiringEntries(code, required)
    .replaceAll(/import\.meta\.resolve\('([^']+)'\)/g, (_call, /** @type {string} */ name) => {
      const resolved = fileURLToPath(import.meta.resolve(name));
      const file = join(repository, resolved.slice(resolved.lastIndexOf('node_modules')));
      copied.set(placeOf(file), file);
      return `__inDist("${placeOf(file)}").href`;
    })
    .replaceAll('import.meta.url', `__inDist("${path.replace(/\.ts$/, '.js')}").href`);
  const [unknown] = /import\.meta\.(?:dir|file)name|\brequirePackage\((?!")|\bcreateRequire\(/.exec(rewritten) ?? [];
  if (unknown !== undefined && !mayRequire.includes(path))
    throw new Error(`${path}: the bundle cannot follow ${unknown}; use import.meta.url, or requirePackage('NAME')`);
  return rewritten;
}

/**
 * Points the calls of `requirePackage` to entry points in the folder packages, and adds these to `required`.
 * @param {string} code
 * @param {Needs['required']} required
 * @param {(name: string) => boolean} isBundled
 */
export const requiringEntries = (code, required, isBundled = () => true) =>
  code.replaceAll(/\brequirePackage\('([^']+)'\)/g, (call, /** @type {string} */ name) => {
    if (!isBundled(name)) return call;
    const entry = `packages/${name.replace(/\.js(on)?$/, '').replaceAll('/', '-')}`;
    required.set(entry, name);
    return `requirePackage("../../${entry}.cjs")`;
  });

/**
 * Points the `__dirname` of a package's module to where the package's folders are copied.
 * @param {string} code
 * @param {string} file
 * @param {Needs} needs
 */
function inPackage(code, file, { copied }) {
  if (!/\b__(?:dir|file)name\b/.test(code)) return code;
  const { name, folder } = packageAt(file);
  const folders = foldersOf[name];
  if (folders === undefined) throw new Error(`${file} may read files beside it; add ${name} to foldersOf`);
  for (const each of folders) copied.set(placeOf(join(folder, each)), join(folder, each));
  const pathOf = (/** @type {string} */ path) => `require("node:url").fileURLToPath(__inDist("${placeOf(path)}"))`;
  return code.replaceAll(/\b__dirname\b/g, pathOf(join(file, '..'))).replaceAll(/\b__filename\b/g, pathOf(file));
}

/**
 * Returns the path of a package's file in the bundle. npm would not pack a folder with the name node_modules.
 * @param {string} file
 */
const placeOf = (file) => slashed(relative(repository, file)).replaceAll('node_modules/', 'packages/');
