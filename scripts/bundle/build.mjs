// Bundles node/src with the packages that it uses. This is JavaScript, because an install from a git URL runs it on the user's Node.js.
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { join, posix, relative, resolve } from 'node:path';
import { build } from 'rolldown';
import { isEsModule, licences, packagesOf } from './packages.mjs';
import { distVariable, findingFiles, requiringEntries } from './finding-files.mjs';
import { repository, slashed, source } from './paths.mjs';
import { startGroups } from './start-groups.mjs';

/** Users install the databases themselves, and the others are native parts that ssh2 and ws work without. */
const leftOut = ['lmdb', 'classic-level', 'pg', 'pg-native', 'cpu-features', 'bufferutil', 'utf-8-validate', /\.node$/];

const required = 'required:';
/**
 * Makes an entry point of `required:NAME`, which exports what `require` gives for that package.
 * @type {import('rolldown').Plugin}
 */
const requiring = {
  name: 'requiring',
  resolveId: { filter: { id: /^required:/ }, handler: (id) => `${id}.cjs` },
  load: {
    filter: { id: /^required:/ },
    handler: (id) => `module.exports = require('${id.slice(required.length, -'.cjs'.length)}');`,
  },
};

/**
 * Keeps the description of Compute Engine's API as text, which is smaller than an object literal and faster to parse.
 * @type {import('rolldown').Plugin}
 */
const parsingJson = {
  name: 'parsing-json',
  load: {
    filter: { id: /[\\/]protos\.json$/ },
    handler(id) {
      const compact = JSON.stringify(JSON.parse(readFileSync(id, 'utf8')));
      return { code: `module.exports = JSON.parse(${JSON.stringify(compact)});`, moduleType: 'js' };
    },
  },
};

/**
 * Leaves the code of packages out of the source maps. It would take megabytes, and lead to no file of ours.
 * @type {import('rolldown').Plugin}
 */
const mappingOwnCode = {
  name: 'mapping-own-code',
  transform: { filter: { id: /[\\/]node_modules[\\/]/ }, handler: (code) => ({ code, map: { mappings: '' } }) },
};

/**
 * Gets Node's own modules without `import`, which would evaluate all their exports, and so load what tutti never uses.
 * @type {import('rolldown').Plugin}
 */
const gettingBuiltins = {
  name: 'getting-builtins',
  renderChunk(code) {
    /** @type {(line: string, whole: string | undefined, named: string | undefined, name: string) => string} */
    const rewrite = (line, whole, named, name) => {
      if (!isBuiltin(name)) return line;
      const bindings = [whole, named?.replaceAll(' as ', ': ')].filter((each) => each !== undefined);
      return `const ${bindings.map((each) => `${each} = process.getBuiltinModule("${name}")`).join(', ')};`;
    };
    // No line is added or removed, so the source map stays right.
    return {
      code: code.replaceAll(/^import (?:\* as )?([\w$]+)?,? ?(\{.*\})? from "([\w:/]+)";$/gm, rewrite),
      map: null,
    };
  },
};

/**
 * Lets the library, and the chunks that it shares with the commands, run on Node.js 22.2, which lacks `getBuiltinModule`.
 * @type {import('rolldown').Plugin}
 */
const fallingBackToRequire = {
  name: 'falling-back-to-require',
  renderChunk(code) {
    const either = '(process.getBuiltinModule ?? __requireFrom(import.meta.url))(';
    const changed = code.replaceAll(/(?<![\w$.])process\.getBuiltinModule\(/g, either);
    if (changed === code) return null;
    // The import comes last, so that the lines of the source map stay right.
    return { code: `${changed}\nimport { createRequire as __requireFrom } from "node:module";`, map: null };
  },
};

/**
 * Replaces the folder `dist` with the bundle. The same source and packages give the same bytes in every folder. Rejects if the bundler
 * warns, if code looks for a file that the bundle would lack, or if a package is not the one in package-lock.json.
 * @param {string} dist
 */
export async function bundle(dist) {
  rmSync(dist, { recursive: true, force: true });
  /** @type {import('./finding-files.mjs').Needs} */
  const needs = { required: new Map(), copied: new Map() };
  const server = {
    platform: /** @type {const} */ ('node'),
    external: leftOut,
    plugins: [findingFiles(needs), requiring, parsingJson, mappingOwnCode, gettingBuiltins],
  };
  const modules = [
    ...(await write(
      dist,
      { ...server, plugins: [...server.plugins, fallingBackToRequire], input: own('cli/main', 'consensus/index') },
      'chunks/[name]-[hash].js',
      startGroups(),
    )),
    // A generator shares no chunk with the commands, so it loads few files, and only the functions that it calls. Its names have no hash,
    // because a running node passes the code of its own version to a newer main.js (module-code.ts).
    ...(await write(
      dist,
      { ...server, input: own('load/generator/main', 'load/generator/message-handler') },
      'load/generator/[name].js',
    )),
    ...(await write(
      dist,
      { platform: 'browser', external: ['preact', 'preact/hooks', 'uplot'], input: own('web/main') },
      'web/[name].js',
    )),
    ...(await write(
      dist,
      { ...server, input: own('load/generator/code/thread/main') },
      'load/generator/code/[name].js',
    )),
    ...(await write(
      dist,
      { ...server, input: own('load/generator/reading/main') },
      'load/generator/reading/[name].js',
    )),
    ...(await write(
      dist,
      { ...server, input: { 'examples/shop': join(repository, 'examples/shop/server.ts') } },
      'examples/[name].js',
    )),
    ...(await writeRequired(dist, server, needs.required)),
  ];
  for (const [path, from] of needs.copied) cpSync(from, join(dist, path), { recursive: true });
  for (const path of ['web/page.css', 'web/icon.svg']) cpSync(join(source, path), join(dist, path));
  // tutti/code has only types, but `import { type Context }` may remain as an import without names.
  writeFileSync(join(dist, 'load/generator/code/context.js'), 'export {};\n');
  writeFileSync(join(dist, 'LICENSES.txt'), licences(packagesOf([...modules, ...needs.copied.values()])));
}

/**
 * Gives source that was compiled into `folder` without bundling, as for tutti-cloud, a CommonJS copy of each ES module that it
 * loads with `requirePackage`.
 * @param {string} folder
 */
export async function bundleRequiredModules(folder) {
  /** @type {Map<string, string>} */
  const entries = new Map();
  for (const name of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
    const file = join(folder, name);
    if (name.endsWith('.js')) writeFileSync(file, requiringEntries(readFileSync(file, 'utf8'), entries, isEsModule));
  }
  const modules = await writeRequired(folder, { platform: 'node', plugins: [requiring] }, entries);
  writeFileSync(join(folder, 'packages/LICENSES.txt'), licences(packagesOf(modules)));
}

/**
 * Writes packages as CommonJS, because before 22.12, Node.js 22 can `require` nothing else.
 * @param {string} dist
 * @param {import('rolldown').InputOptions} options
 * @param {Map<string, string>} entries the name of each package, by its path in `dist`
 */
function writeRequired(dist, options, entries) {
  const input = Object.fromEntries([...entries].map(([path, name]) => [path, required + name]));
  return write(dist, { ...options, input }, 'packages/[name]-[hash].cjs');
}

/**
 * Names entry points that have the same path in the bundle as in the source.
 * @param {string[]} paths
 */
const own = (...paths) => Object.fromEntries(paths.map((path) => [path, join(source, `${path}.ts`)]));

/**
 * Writes the entry points and their chunks, and returns the paths of the modules that went into them.
 * @param {string} dist
 * @param {import('rolldown').InputOptions} options
 * @param {string} chunkFileNames
 * @param {import('rolldown').CodeSplittingGroup[]} groups
 * @returns {Promise<string[]>}
 */
async function write(dist, options, chunkFileNames, groups = []) {
  const isCommonJs = chunkFileNames.endsWith('.cjs');
  const isServer = options.platform === 'node';
  const { output } = await build({
    ...options,
    cwd: repository,
    tsconfig: false,
    // Paths in the bundle stay the same if node_modules is a link.
    resolve: { symlinks: false },
    makeAbsoluteExternalsRelative: false,
    transform: { target: isServer ? 'node20.20' : 'es2023' },
    // Otherwise chunks may import from an entry point, which is still waiting for them in a top-level `await`.
    preserveEntrySignatures: 'strict',
    checks: { pluginTimings: false },
    onLog(level, log, handle) {
      handle(level === 'warn' ? 'error' : level, log);
    },
    output: {
      dir: dist,
      format: isCommonJs ? 'cjs' : 'esm',
      entryFileNames: isCommonJs ? '[name].cjs' : '[name].js',
      chunkFileNames,
      codeSplitting: { groups },
      minifyInternalExports: false,
      comments: false,
      // V8 keeps the text of each file in memory, with two bytes for each character if one of them needs that.
      minify: { compress: false, mangle: false, codegen: { removeWhitespace: false, asciiOnly: true } },
      intro: ({ fileName, moduleIds }) => (isServer && moduleIds.length > 0 ? distVariable(fileName, isCommonJs) : ''),
      // The maps give stack traces the names and lines of the source (lib/process/source-stack.ts).
      sourcemap: isServer && !isCommonJs,
      sourcemapExcludeSources: true,
      sourcemapPathTransform: (path, map) =>
        posix.relative(
          posix.join('/node/dist', slashed(relative(dist, map)), '..'),
          `/${slashed(relative(repository, resolve(map, '..', path)))}`,
        ),
    },
  });
  // The maps of chunks that hold only packages are empty.
  for (const file of output) {
    if (file.type !== 'chunk' || !file.sourcemapFileName || file.moduleIds.some((id) => id.startsWith(source)))
      continue;
    rmSync(join(dist, file.sourcemapFileName));
    writeFileSync(join(dist, file.fileName), file.code.replace(/\/\/# sourceMappingURL=\S+\s*$/, ''));
  }
  return output.flatMap((file) => (file.type === 'chunk' ? file.moduleIds : []));
}
