import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { createWalStore } from '../../../../node/src/consensus/storage/wal/wal-store.ts';
import { defaultSegmentBytes } from '../../../../node/src/consensus/storage/wal/layout.ts';

it('a start frees the memory into which it read the log, without waiting for a garbage collection', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'wal-memory-'));
  try {
    const options = { directory, nodeId: 'a', incarnation: '1' };
    const first = createWalStore(options);
    await first.open();
    const entries = [{ index: 1, term: 1, kind: 'command' as const, data: Buffer.from('x') }];
    await first.append({ ticket: 1, hardState: null, truncateFrom: null, base: null, entries });
    await first.close();
    const before = process.memoryUsage().arrayBuffers;
    const second = createWalStore(options);
    const { entries: found } = await second.open();
    const grownBytes = process.memoryUsage().arrayBuffers - before;
    await second.close();
    expect(found).toHaveLength(1);
    expect(grownBytes).toBeLessThan(defaultSegmentBytes / 2);
  } finally {
    rmSync(directory, { recursive: true });
  }
});
