import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { expect } from 'vitest';
import { createStores, openStorage } from '../../../../node/src/consensus/storage/open-stores.ts';
import type { StorageKind } from '../../../../node/src/consensus/storage/storage-kinds.ts';
import { silentLog } from '../../../../node/src/lib/log.ts';
import { endWithUs } from '../../../support/end-with-us.ts';

const roundCount = 3;
const appendsPerRound = 400;
export const writer = join(import.meta.dirname, 'log-writer.ts');

/** Kills a process that writes to a log three times, and checks that every acknowledged entry is there. */
export async function checkKills(directory: string, storage: StorageKind, postgresUrl = ''): Promise<void> {
  let before = 0;
  for (let round = 0; round < roundCount; round += 1) {
    const { recovered, acknowledged } = await writeAndKill([directory, storage, postgresUrl]);
    expect(recovered).toBeGreaterThanOrEqual(before);
    expect(acknowledged).toBeGreaterThan(recovered);
    before = acknowledged;
  }
  const data = await openStorage(directory, { nodeId: null, fallbackNodeId: 'writer' }, storage, postgresUrl);
  const log = createStores(data, silentLog).store;
  const { entries } = await log.open();
  expect(entries.length).toBeGreaterThanOrEqual(before);
  entries.forEach((entry, i) => {
    expect(Buffer.from(entry.data).toString()).toBe(`entry ${i + 1} `.repeat((i + 1) % 50));
  });
  await log.close();
  data.close();
}

/**
 * Lets a writer run until it has acknowledged enough, then kills it. Returns what it recovered at its start and the
 * last entry it acknowledged.
 */
async function writeAndKill(args: readonly string[]): Promise<{ recovered: number; acknowledged: number }> {
  const running = endWithUs(spawn(process.execPath, [writer, ...args], { stdio: ['ignore', 'pipe', 'inherit'] }));
  const exit = once(running, 'exit');
  let recovered = -1;
  let acknowledged = 0;
  let lines = 0;
  // Reads to the end: whatever was in the pipe when the process died was acknowledged too.
  for await (const line of createInterface({ input: running.stdout })) {
    const [word, count] = line.split(' ');
    if (count === undefined) acknowledged = Math.max(acknowledged, Number(word));
    else recovered = Number(count);
    lines += 1;
    if (lines === appendsPerRound) running.kill('SIGKILL');
  }
  expect(await exit).toEqual([null, 'SIGKILL']);
  return { recovered, acknowledged };
}
