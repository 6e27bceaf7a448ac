import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { openDataDirectory } from '../../../../node/src/consensus/storage/data-dir/data-dir.ts';
import { databaseKinds } from './key-value/databases.ts';
import { checkKills, writer } from './killed-writer.ts';

let parent: string;
let child: ChildProcess | null = null;
beforeEach(() => {
  parent = mkdtempSync(join(tmpdir(), 'tutti-kill-'));
});
afterEach(() => {
  child?.kill('SIGKILL');
  rmSync(parent, { recursive: true });
});

it.each(['wal', ...databaseKinds] as const)(
  'after SIGKILL during writes to %s, every acknowledged entry is there',
  async (storage) => {
    const directory = join(parent, 'data');
    await checkKills(directory, storage);
    // The kills interrupted rotations, too.
    if (storage === 'wal') {
      expect(readdirSync(join(directory, 'wal')).filter((name) => name.endsWith('.wal')).length).toBeGreaterThan(2);
    }
  },
);

it('keeps a second process out for as long as the first one lives', async () => {
  const directory = join(parent, 'data');
  const running = spawn(process.execPath, [writer, directory], { stdio: ['ignore', 'pipe', 'inherit'] });
  child = running;
  await once(running.stdout, 'data');
  running.stdout.resume();
  await expect(openDataDirectory(directory, { nodeId: null, fallbackNodeId: 'writer' })).rejects.toThrow(
    `process ${running.pid ?? 0} on`,
  );
  const exit = once(running, 'exit');
  running.kill('SIGKILL');
  await exit;
  (await openDataDirectory(directory, { nodeId: null, fallbackNodeId: 'writer' })).close();
});
