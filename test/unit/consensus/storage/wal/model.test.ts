import fc from 'fast-check';
import { expect, it } from 'vitest';
import type { PersistBatch } from '../../../../../node/src/consensus/raft/types.ts';
import type { RecoveredLog } from '../../../../../node/src/consensus/storage/log-store.ts';
import { createWalStore } from '../../../../../node/src/consensus/storage/wal/wal-store.ts';
import { ManualClock } from '../../../../support/manual-clock.ts';
import { batch, entry, modelOf, printLog, recoverFrom, seededRandom, walOptions } from './log-model.ts';
import { part, type Part, toBatch } from './log-parts.ts';
import { settle, SimulatedDisk } from '../disk/simulated-disk.ts';
import { byDepth } from '../../../../support/depth.ts';

interface Step {
  readonly ending: 'goOn' | 'close' | 'kill' | 'powerCut';
  readonly together: readonly Part[];
}

const step: fc.Arbitrary<Step> = fc.record({
  ending: fc.constantFrom('goOn' as const, 'goOn' as const, 'close' as const, 'kill' as const, 'powerCut' as const),
  together: fc.array(part, { minLength: 1, maxLength: 5 }),
});

it('holds what a list in memory would hold, through restarts, kills and power cuts', async () => {
  await fc.assert(
    fc.asyncProperty(fc.array(step, { maxLength: 12 }), fc.integer(), async (steps, seed) => {
      const random = seededRandom(seed);
      const stored: PersistBatch[] = [];
      let disk = new SimulatedDisk();
      let wal = createWalStore(walOptions(disk));
      await wal.open();
      for (const { together, ending } of steps) {
        const writes: Promise<void>[] = [];
        for (const part of together) {
          const each = toBatch(part, modelOf(stored), stored.length + 1);
          writes.push(wal.append(each));
          stored.push(each);
        }
        await Promise.all(writes);
        if (ending === 'goOn') continue;
        if (ending === 'close') await wal.close();
        if (ending === 'kill') disk = disk.afterKill();
        if (ending === 'powerCut') disk = disk.afterPowerCut(random);
        wal = createWalStore(walOptions(disk));
        expect(printLog(await wal.open())).toBe(printLog(modelOf(stored)));
      }
      await wal.close();
      expect(printLog(await recoverFrom(disk))).toBe(printLog(modelOf(stored)));
    }),
    { numRuns: byDepth({ quick: 50, all: 150 }) },
  );
});

const late = (max: number): fc.Arbitrary<number> => fc.double({ min: 0.3, max, noNaN: true });
/** Mostly entries, so that many are waiting before a truncation or a compaction. */
const mostlyEntries: fc.Arbitrary<Part> = fc
  .tuple(
    part,
    fc.oneof(
      { weight: 8, arbitrary: fc.constant({}) },
      { weight: 1, arbitrary: fc.record({ truncate: late(1) }) },
      { weight: 2, arbitrary: fc.record({ compact: late(1.05) }) },
    ),
  )
  .map(([one, other]) => ({ ...one, truncate: null, compact: null, ...other }));

/**
 * Whether the log holds what was acknowledged, and perhaps more. While a batch waits for space, the log may already
 * begin later, and entries about to be replaced may be missing.
 */
function holdsAtLeast(found: RecoveredLog, acknowledged: number, given: readonly PersistBatch[]): boolean {
  const { base } = found;
  return given.concat(batch(0, [])).some((_, count) => {
    const { hardState, base: begin, entries } = modelOf(given.slice(0, count));
    const isSaid = begin.index === base.index || (begin.index < base.index && base.index <= modelOf(given).base.index);
    const replacedFrom = Math.min(...given.slice(count).map(({ truncateFrom }) => truncateFrom ?? Infinity));
    const rest = entries.filter(({ index }) => index > base.index);
    const isWhole = found.entries.length >= rest.filter(({ index }) => index < replacedFrom).length;
    const isSame = printLog({ hardState, base, entries: rest.slice(0, found.entries.length) }) === printLog(found);
    return count >= acknowledged && isSaid && isWhole && isSame;
  });
}

it('W8: ends up with the same content after the disk was full, and always holds what it has acknowledged', async () => {
  const isKept = fc.asyncProperty(
    fc.array(fc.array(mostlyEntries, { maxLength: 20 }), { maxLength: 5 }),
    fc.nat({ max: 5_000 }),
    async (bursts, freeBytes) => {
      const clock = new ManualClock();
      const disk = new SimulatedDisk();
      const wal = createWalStore(walOptions(disk, { clock }));
      await wal.open();
      const given: PersistBatch[] = [];
      let acknowledged = 0;
      const waitFor = async (capacityBytes: number): Promise<void> => {
        disk.capacityBytes = capacityBytes;
        for (let look = 0; look < 5; look += 1) {
          await settle(disk);
          clock.advance(500);
        }
      };
      for (const burst of bursts) {
        await waitFor(1e9);
        expect(acknowledged).toBe(given.length);
        disk.capacityBytes += freeBytes - (await disk.freeBytes('/'));
        for (const each of burst) {
          given.push(toBatch(each, modelOf(given), given.length + 1));
          void wal.append(given.at(-1)!).then(() => (acknowledged += 1));
        }
        await waitFor(disk.capacityBytes);
        // The log continues while the other one is read.
        const promised = acknowledged;
        const found = await recoverFrom(disk.afterPowerCut(() => 0));
        expect(holdsAtLeast(found, promised, given)).toBe(true);
      }
      await waitFor(1e9);
      await wal.close();
      expect(printLog(await recoverFrom(disk))).toBe(printLog(modelOf(given)));
    },
  );
  await fc.assert(isKept, { numRuns: byDepth({ quick: 30, all: 100 }) });
});

it('takes no more space over many compactions than the log after the last one needs', async () => {
  const disk = new SimulatedDisk();
  const wal = createWalStore(walOptions(disk));
  await wal.open();
  for (let index = 1; index <= 600; index += 1) {
    const hardState = { term: 1, votedFor: null, foundedElsewhere: false };
    const base = index % 10 === 0 ? { index: index - 5, term: 1 } : null;
    await wal.append(batch(index, [], { base, hardState }));
    await wal.append(batch(index, [entry(index, 1, `entry ${index}`.repeat(20))]));
    // Three segments hold the log after the last compaction, one is waiting, one is being deleted, and one is prepared
    // in advance.
    expect(disk.names().length).toBeLessThanOrEqual(6);
  }
  await wal.close();
  const { base, entries } = await recoverFrom(disk);
  expect([base.index, entries.length]).toEqual([595, 5]);
});

it('reads back every entry, in order, over many segments', async () => {
  const disk = new SimulatedDisk();
  const wal = createWalStore(walOptions(disk));
  await wal.open();
  const batches = Array.from({ length: 500 }, (_, i) => batch(i, [entry(i + 1, 1, `entry ${i}`.repeat(1 + (i % 20)))]));
  for (const each of batches) await wal.append(each);
  await wal.close();
  expect(disk.names().filter((name) => name.endsWith('.wal')).length).toBeGreaterThan(30);
  expect(printLog(await recoverFrom(disk))).toBe(printLog(modelOf(batches)));
});
