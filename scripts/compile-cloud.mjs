// Builds infra/dist, the content of the package tutti-cloud. npm runs this in infra before `npm pack --workspace infra`,
// and with --clean after it.
// The package has its own copy of tutti's code, and the finished bundle for the nodes. So it checks plans as its nodes do,
// whichever tutti starts it, and the nodes get exactly the versions of package-lock.json. That copy needs the dependencies
// of node/package.json, so infra/package.json lists them too while npm packs it.
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';

const manifest = readManifest('package.json');
const shared = readManifest('../node/package.json').dependencies;
const own = Object.fromEntries(Object.entries(manifest.dependencies).filter(([name]) => !(name in shared)));

rmSync('dist', { recursive: true, force: true });
const isCleaning = process.argv.includes('--clean');
if (!isCleaning) await compile();
const dependencies = isCleaning ? own : { ...own, ...shared };
writeFileSync('package.json', `${JSON.stringify({ ...manifest, dependencies }, null, 2)}\n`);

/** @param {string} file @returns {{ dependencies: Record<string, string> }} */
function readManifest(file) {
  return JSON.parse(readFileSync(file, 'utf8'));
}

async function compile() {
  const compiler = '../node_modules/typescript-native/bin/tsc';
  if (!existsSync(compiler)) {
    console.error('The package holds compiled code, and the compiler is not installed: run `npm ci` first.');
    process.exit(1);
  }
  const { status } = spawnSync(process.execPath, [compiler, '-p', 'tsconfig.build.json'], { stdio: 'inherit' });
  if (status !== 0) process.exit(status ?? 1);
  await (await import('./bundle/build.mjs')).bundleRequiredModules(resolve('dist/node/src'));
  for (const path of ['LICENSE', 'proto']) cpSync(`../${path}`, `dist/${path}`, { recursive: true });
  /** @type {typeof import('../infra/src/bundle/bundle.ts')} */
  const { makeBundle } = await import(pathToFileURL('dist/infra/src/bundle/bundle.js').href);
  makeBundle(resolve('..'), resolve('dist'));
}
