import { silentLog } from '../../../../node/src/lib/log.ts';
import { openDataDirectory } from '../../../../node/src/consensus/storage/data-dir/data-dir.ts';
import { createStores, openStorage } from '../../../../node/src/consensus/storage/open-stores.ts';
import type { StorageKind } from '../../../../node/src/consensus/storage/storage-kinds.ts';
import { createWalStore } from '../../../../node/src/consensus/storage/wal/wal-store.ts';

/** A process to be killed. It appends without end and prints a line for each acknowledged entry. */
const [path, storage = 'wal', postgresUrl = ''] = process.argv.slice(2) as [string, StorageKind?, string?];
const ids = { nodeId: null, fallbackNodeId: 'writer' };
// Small, so that kills also interrupt rotations.
const segmentBytes = 64 * 1024;
const isWal = storage === 'wal';
const data = await (isWal
  ? openDataDirectory(path, ids, { segmentBytes })
  : openStorage(path, ids, storage, postgresUrl));
const log = isWal
  ? createWalStore({ directory: data.walDirectory, ...data, segmentBytes })
  : createStores(data, silentLog).store;
const { entries } = await log.open();
let index = entries.length;
process.stdout.write(`recovered ${index}\n`);

const writerCount = 8;
async function write(): Promise<never> {
  for (;;) {
    index += 1;
    const mine = index;
    const entry = {
      index: mine,
      term: 1,
      kind: 'command' as const,
      data: Buffer.from(`entry ${mine} `.repeat(mine % 50)),
    };
    await log.append({ ticket: mine, hardState: null, truncateFrom: null, base: null, entries: [entry] });
    process.stdout.write(`${mine}\n`);
  }
}
await Promise.all(Array.from({ length: writerCount }, write));
