import { isNodeModule } from '../../../lib/process/require-package.ts';
import { clip } from '../../../lib/text/clip.ts';
import { decodeText } from '../../../lib/text/decode-text.ts';
import { nearest } from '../../../lib/text/nearest.ts';
import { fileAt, missingFileAt, normalized, type PlanFiles } from '../plan-files.ts';
import { planLimits } from '../limits.ts';
import type { Violation } from '../problems.ts';
import { type Import, type ParsedModule, parseModule, type Position } from './parse-module.ts';

const maxModules = 100;
const moduleExtension = /\.m?[jt]s$/;

/** Returns why a text cannot be the value of `code`, or null. */
export const codePathProblem = (path: string): string | null =>
  moduleExtension.test(path.trim()) && !path.trim().includes('\n')
    ? null
    : 'expected the path of a file that ends in .ts, .mts, .js or .mjs';

interface Module extends ParsedModule {
  readonly path: string;
  /** The path of the file for each specifier that names one. */
  readonly resolved: Map<string, string>;
}

/** The file that `code` names, and all files that it imports. Reading them runs nothing and never throws. */
export class ModuleGraph {
  /** By path, beginning with the file of `code`. It is complete only if there are no violations. */
  readonly modules = new Map<string, Module>();
  /** Every path at which a file was looked for. */
  readonly named = new Set<string>();
  readonly violations: Violation[] = [];
  readonly #files: PlanFiles;
  readonly #givenPaths: ReadonlySet<string>;
  readonly #found = new Set<string>();
  readonly #exports = new Map<string, ReadonlySet<string>>();

  constructor(entry: string, files: PlanFiles) {
    this.#files = files;
    this.#givenPaths = new Set(Object.keys(files).map(normalized));
    if (this.#find([entry]) === undefined) this.violations.push(missingFileAt(['code']));
    // The set grows while its files are read.
    for (const path of this.#found) this.#read(path);
    if (this.violations.length === 0) for (const module of this.modules.values()) this.#checkImportedNames(module);
  }

  /** Returns why a module does not export a name, or null if it does. */
  exportProblem(path: string, name: string): string | null {
    const exported = this.#exports.get(path) ?? new Set(this.#exportsOf(path, new Set([path])));
    this.#exports.set(path, exported);
    if (exported.has(name)) return null;
    const meant = nearest(name, [...exported].slice(0, 200));
    const isCommonJs = exported.size === 0 && /\bexports\b/.test(this.modules.get(path)!.source);
    const remedy = isCommonJs ? 'write "export" instead of "module.exports"' : 'write "export" before its declaration';
    return `${clip(path, 200)} does not export "${clip(name)}"; ${meant === null ? remedy : `did you mean "${clip(meant)}"?`}`;
  }

  #exportsOf(path: string, visited: Set<string>): readonly string[] {
    const { exports, imports, resolved } = this.modules.get(path)!;
    const passedOn = imports.flatMap(({ kind, specifier }) => {
      const other = kind === 'exportAll' ? resolved.get(specifier) : undefined;
      return other === undefined || visited.has(other) ? [] : this.#exportsOf(other, visited.add(other));
    });
    return [...exports, ...passedOn.filter((name) => name !== 'default')];
  }

  /** Prefers a file with its whole path to one that a client has sent without its folder. */
  #find(candidates: readonly string[]): string | undefined {
    const exact = candidates.find((path) => this.#givenPaths.has(path));
    for (const path of exact === undefined ? candidates : [exact]) this.named.add(path);
    const isUnused = (path: string): boolean => !this.#found.has(path.split('/').at(-1)!);
    const found = exact ?? candidates.find((path) => isUnused(path) && fileAt(this.#files, path) !== null);
    if (found !== undefined) this.#found.add(found);
    return found;
  }

  #read(path: string): void {
    const content = fileAt(this.#files, path);
    const start = { line: 1, column: 1 };
    if (typeof content !== 'string')
      return this.#refuse(path, start, `the code has more than ${planLimits.filesBytes / 1024 ** 2} MiB; minify it`);
    let text: string;
    try {
      text = decodeText(Buffer.from(content, 'base64'));
    } catch (error) {
      return this.#refuse(path, start, `the file cannot be read: ${(error as Error).message}`);
    }
    const parsed = parseModule(path, text);
    if ('message' in parsed) return this.#refuse(path, parsed, parsed.message);
    const module = { ...parsed, path, resolved: new Map<string, string>() };
    this.modules.set(path, module);
    for (const each of parsed.imports) if (this.violations.length < planLimits.problems) this.#resolve(module, each);
  }

  #resolve({ path, resolved }: Module, imported: Import): void {
    const { specifier, kind } = imported;
    if (this.#found.size > maxModules) return;
    if (!/^\.\.?(?:\/|$)/.test(specifier)) {
      // A bundle may try to import an optional package, and catch the error.
      if (isNodeModule(specifier) || kind === 'dynamic') return;
      const [file] = this.#found;
      const remedy = `bundle it with \`npx esbuild ${clip(file!, 200)} --bundle --platform=node --format=esm --outfile=bundle.js\`, and write "code: bundle.js"`;
      return this.#refuse(
        path,
        imported,
        `"${clip(specifier)}" is neither a relative path nor a module of Node.js; ${remedy}`,
      );
    }
    const found = this.#find(candidatesFor(normalized(`${path}/../${specifier}`)));
    if (found === undefined) this.violations.push({ ...missingFileAt(['code']), ...placeIn(path, imported) });
    else resolved.set(specifier, found);
    if (this.#found.size > maxModules)
      this.#refuse(path, imported, `the code has more than ${maxModules} files; bundle it`);
  }

  #checkImportedNames({ path, imports, resolved }: Module): void {
    for (const each of imports.filter(({ specifier }) => resolved.has(specifier))) {
      for (const name of each.names) {
        if (this.violations.length >= planLimits.problems) return;
        const problem = this.exportProblem(resolved.get(each.specifier)!, name);
        if (problem !== null) this.#refuse(path, each, problem);
      }
    }
  }

  #refuse(file: string, position: Position, message: string): void {
    this.violations.push({ path: ['code'], message, ...placeIn(file, position) });
  }
}

const placeIn = (file: string, { line, column }: Position): Pick<Violation, 'included'> => ({
  included: { file, line, column },
});

/** TypeScript lets an import leave out the extension, or write `.js` for `.ts`. */
function candidatesFor(path: string): readonly string[] {
  if (/\.m?js$/.test(path)) return [path, path.replace(/js$/, 'ts')];
  if (/\.(?:m?ts|json)$/.test(path)) return [path];
  return path === '' ? ['index.ts', 'index.js'] : ['.ts', '.js', '/index.ts', '/index.js'].map((end) => path + end);
}
