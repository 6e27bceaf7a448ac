import { join } from 'node:path';
import { expect, it } from 'vitest';
import { newestFormat } from '../../node/src/cluster/state/formats.ts';
import { exitCodes } from '../../node/src/lib/exit-codes.ts';
import { silentLog } from '../../node/src/lib/log.ts';
import { openDataDirectory } from '../../node/src/consensus/storage/data-dir/data-dir.ts';
import { createWalStore } from '../../node/src/consensus/storage/wal/wal-store.ts';
import { TestCluster } from './support/cluster.ts';

/** Appends a command of a newer version to a node's log, and returns its index. */
async function writeNewerCommand(path: string): Promise<number> {
  const directory = await openDataDirectory(path, { nodeId: 'a', fallbackNodeId: 'a' });
  const { nodeId, incarnation, walDirectory } = directory;
  const store = createWalStore({ directory: walDirectory, nodeId, incarnation, log: silentLog });
  const { entries } = await store.open();
  const { index, term } = entries.at(-1)!;
  const data = Buffer.from(JSON.stringify({ kind: 'desire', term, format: newestFormat + 1 }));
  const entry = { index: index + 1, term, kind: 'command', data } as const;
  await store.append({ ticket: 1, hardState: null, truncateFrom: null, base: null, entries: [entry] });
  await store.close();
  directory.close();
  return entry.index;
}

it('a node whose data a newer version wrote ends with the reason, and with a code that supervisors do not retry', async () => {
  const cluster = await TestCluster.start(1);
  try {
    await cluster.processes.kill('a', 'SIGTERM');
    const index = await writeNewerCommand(join(cluster.directory, 'a'));
    cluster.startNode('a');
    expect(await cluster.endOfNode()).toContain(`a ended (exit code ${exitCodes.invalidInput})`);
    const errors = cluster.log('a').filter(({ level }) => level === 'error');
    const reason = `the command of entry ${index} was written by a newer version`;
    expect(errors.at(-1)?.msg).toMatch(new RegExp(`^fatal error.*: ${reason} .*: start the newer version`));
    expect(JSON.stringify(errors)).not.toContain('stack');
  } finally {
    await cluster.stop();
  }
});
