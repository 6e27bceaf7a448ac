// Installs the native parts of the bundler, the linter and the formatter if npm has left them out. It does so on a Node.js
// that their `engines` exclude, such as 18 or 22.3, so this repeats the installation.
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
/** Runs npm as if on a newer Node.js, because no option of npm, not even --force, skips this check for optional packages. */
const asNewerNode = "Object.defineProperty(process, 'version', { value: 'v22.18.0' }); require(process.argv[1]);";

if (npm !== undefined && ['rolldown', 'oxlint', 'oxfmt'].some(lacksNativePart)) {
  // The standard output belongs to the calling npm, which may print JSON there.
  const { status, error } = spawnSync(
    process.execPath,
    ['-e', asNewerNode, npm, 'install', '--no-save', '--ignore-scripts'],
    {
      stdio: ['ignore', 'ignore', 'inherit'],
    },
  );
  if (status !== 0) {
    const cause = error?.message ?? 'npm failed';
    console.error(`cannot install the native parts of the build tools (${cause}); use Node.js 22.12 or later.`);
    process.exit(1);
  }
}
