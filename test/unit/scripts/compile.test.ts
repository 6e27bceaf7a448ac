import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';

let clone: string;
const main = (): string => join(clone, 'node/dist/cli/main.js');
beforeEach(() => {
  clone = mkdtempSync(join(tmpdir(), 'tutti-compile-'));
  for (const folder of ['node/dist/cli', 'scripts', 'node_modules/typescript-native/bin'])
    mkdirSync(join(clone, folder), { recursive: true });
  writeFileSync(join(clone, 'node_modules/typescript-native/bin/tsc'), "require('fs').writeFileSync('compiled', '')");
  writeFileSync(join(clone, 'scripts/bundle.mjs'), '');
});
afterEach(() => rmSync(clone, { recursive: true }));

/** Runs the script as npm does for one of its commands, and returns whether it has called the compiler. */
function compiles(command: string): boolean {
  const env = { ...process.env, npm_command: command };
  execFileSync(process.execPath, [resolve('scripts/compile.mjs')], { cwd: clone, env, stdio: 'pipe' });
  return existsSync(join(clone, 'compiled'));
}

it('npx does not compile a clone again', () => {
  writeFileSync(main(), '');
  expect(compiles('exec')).toBe(false);
  expect(existsSync(main())).toBe(true);
});

it.each(['exec', 'ci', 'pack'])('npm %s compiles a clone that is not compiled', { tags: 'long' }, (command) => {
  expect(compiles(command)).toBe(true);
});

it('npm pack compiles a clone again', () => {
  writeFileSync(main(), '');
  expect(compiles('pack')).toBe(true);
});

it('a failure of the bundler fails the command', () => {
  writeFileSync(join(clone, 'scripts/bundle.mjs'), "throw new Error('no bundle');");
  expect(() => compiles('pack')).toThrow('no bundle');
});
