// Installs the native parts of the bundler, the linter and the formatter if npm has left them out. It does so on a Node.js
// that their `engines` exclude, such as 18 or 22.3, so this repeats the installation on the project's own Node.js.
// compile.mjs runs this, and so does the script `dependencies` of package.json, because npm 10 deletes the parts in between.
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';

/** @param {string} tool */
function lacksNativePart(tool) {
  const scope = `node_modules/@${tool}`;
  const parts = existsSync(scope) ? readdirSync(scope).filter((name) => name.startsWith('binding-')) : [];
  return existsSync(`node_modules/${tool}`) && !parts.some((name) => existsSync(`${scope}/${name}/package.json`));
}

const npm = process.env.npm_execpath;
/** The Node.js that npm has installed in this clone, if there is one for this platform. */
export const ownNode = ['node', 'node-bin']
  .map((name) => `node_modules/${name}-${process.platform}-${process.arch}/bin/node`)
  .find((path) => existsSync(path));

if (npm !== undefined && ownNode !== undefined && ['rolldown', 'oxlint', 'oxfmt'].some(lacksNativePart)) {
  // The standard output belongs to the calling npm, which may print JSON there.
  const { status, error } = spawnSync(ownNode, [npm, 'install', '--no-save', '--ignore-scripts'], {
    stdio: ['ignore', 'ignore', 'inherit'],
  });
  if (status !== 0) {
    const cause = error?.message ?? 'npm failed';
    console.error(`cannot install the native parts of the build tools (${cause}); use Node.js 22.12 or later.`);
    process.exit(1);
  }
}
