import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';

/** Just before the exit, fills the heap almost to its limit, and gives the compiler's thread more code than still fits. */
const busyCompiler = `
import { getHeapSpaceStatistics } from 'node:v8';
const oldBytes = () => getHeapSpaceStatistics().reduce((sum, one) => sum + (/^new/.test(one.space_name) ? 0 : one.space_used_size), 0);
process.on('exit', () => {
  const value = { y: 1, z: () => 1 };
  const functions = Array.from({ length: 40 }, (_, index) => new Function('a', 'a.x = a.y + a.z(a.y);'.repeat(2000) + 'return ' + index));
  const callAll = () => functions.forEach((call) => call(value));
  for (let round = 0; round < 7; round += 1) callAll();
  globalThis.kept = [];
  while (oldBytes() < (128 - process.env.ROOM_MIB) * 2 ** 20) kept.push(new Array(20000));
  callAll();
  callAll();
});`;
const flags = [
  '--v8-pool-size=1',
  '--initial-old-space-size=128',
  '--max-semi-space-size=1',
  '--no-incremental-marking',
];

it.for(['node/src/cli/main.ts', 'scripts/cloud.ts'])('%s exits while V8 compiles into a full heap', async (entry) => {
  const args = [...flags, '--import', `data:text/javascript,${encodeURIComponent(busyCompiler)}`, entry, '--help'];
  // The room at which Node.js hangs depends on how far the compiler has come.
  for (const roomMib of [10, 14, 18]) {
    const env = { ...process.env, ROOM_MIB: String(roomMib) };
    const { stdout } = await promisify(execFile)(process.execPath, args, {
      env,
      timeout: 90_000,
      killSignal: 'SIGKILL',
    });
    expect(stdout).toContain('Usage:');
  }
});
