// Compiles node/src into node/dist for installed packages. A clone runs the source instead. npm runs this as `prepare`:
// after an installation in the clone, before `npm pack`, and when tutti is installed from a git URL.
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, rmSync } from 'node:fs';

const compiler = 'node_modules/typescript-native/bin/tsc';
// The first npx in a clone runs this, too. Whoever interrupts it there gets an npx that finds no package.json from then on.
const isNeeded = process.env.npm_command !== 'exec' || !existsSync('node/dist/cli/main.js');
if (isNeeded && existsSync(compiler)) {
  rmSync('node/dist', { recursive: true, force: true });
  // The live page comes first, so that the modules it shares with the nodes end up as the nodes need them.
  for (const project of ['node/tsconfig.web.json', 'node/tsconfig.build.json']) {
    const { status } = spawnSync(process.execPath, [compiler, '-p', project], { stdio: 'inherit' });
    if (status !== 0) process.exit(status ?? 1);
  }
  for (const file of ['page.css', 'icon.svg']) cpSync(`node/src/web/${file}`, `node/dist/web/${file}`);
} else if (['pack', 'publish'].includes(process.env.npm_command ?? '')) {
  console.error('The package holds compiled code, and the compiler is not installed: run `npm ci` first.');
  process.exitCode = 1;
}
