import { expect, it } from 'vitest';
import { emptyHardState } from '../../../../../node/src/consensus/raft/types.ts';
import type { LogPosition, PersistBatch } from '../../../../../node/src/consensus/raft/types.ts';
import type { RecoveredLog } from '../../../../../node/src/consensus/storage/log-store.ts';
import { createWalStore } from '../../../../../node/src/consensus/storage/wal/wal-store.ts';
import { ManualClock } from '../../../../support/manual-clock.ts';
import { batch, entry, modelOf, printLog, recoverFrom, seededRandom, walOptions } from './log-model.ts';
import { settle, SimulatedDisk } from '../disk/simulated-disk.ts';

const segmentBytes = 8 * 1024;
/** More batches than the disk has space for are waiting before the one that lets older files go. */
interface Case {
  readonly batches: readonly PersistBatch[];
  /** How many batches are on disk before the log gets the rest. */
  readonly stored: number;
  readonly lastBase: LogPosition;
}

const text = (index: number): string => `${index}`.padEnd(300, 'x');
const appended: Case = {
  batches: [
    ...Array.from({ length: 100 }, (_, i) => batch(i + 1, [entry(i + 1, 1, text(i + 1))])),
    batch(101, [], { base: { index: 90, term: 1 }, hardState: emptyHardState }),
  ],
  stored: 0,
  lastBase: { index: 90, term: 1 },
};
const newTerm = { ...emptyHardState, term: 2 };
const replaced: Case = {
  batches: [
    ...Array.from({ length: 40 }, (_, i) => batch(i + 1, [entry(i + 1, 1, text(i + 1))])),
    batch(41, [entry(21, 2, text(21))], { truncateFrom: 21, hardState: newTerm }),
    ...Array.from({ length: 79 }, (_, i) => batch(i + 42, [entry(i + 22, 2, text(i + 22))])),
    batch(121, [], { base: { index: 90, term: 2 }, hardState: newTerm }),
  ],
  stored: 40,
  lastBase: { index: 90, term: 2 },
};

/** Fills a small disk until the power fails or everything is stored. Returns how many batches were acknowledged. */
async function fill(disk: SimulatedDisk, { batches, stored }: Case): Promise<number> {
  disk.capacityBytes = 2.5 * segmentBytes;
  const clock = new ManualClock();
  const wal = createWalStore(walOptions(disk, { segmentBytes, clock }));
  let acknowledged = 0;
  const write = (each: PersistBatch): Promise<void> => wal.append(each).then(() => void (acknowledged += 1));
  try {
    await wal.open();
    for (const each of batches.slice(0, stored)) await write(each);
    const writing = Promise.allSettled(batches.slice(stored).map(write));
    for (let look = 0; look < 40 && disk.hasPower && acknowledged < batches.length; look += 1) {
      await settle(disk);
      clock.advance(500);
    }
    await wal.close();
    await writing;
  } catch (error) {
    if (disk.hasPower) throw error;
  }
  return acknowledged;
}

/**
 * Whether `recovered` is a state of these batches. Two records may be written early: that the log begins later, as
 * nobody needs what is before a waiting base, and that entries about to be replaced are gone.
 */
function isStored(recovered: RecoveredLog, acknowledged: number, { batches, lastBase }: Case): boolean {
  if (recovered.base.index > lastBase.index) return false;
  for (let count = acknowledged; count <= batches.length; count += 1) {
    const goneFrom = batches[count]?.truncateFrom ?? Infinity;
    const { base, entries, hardState } = modelOf(batches.slice(0, count));
    for (const kept of new Set([entries, entries.filter(({ index }) => index < goneFrom)])) {
      if (base.index + kept.length < recovered.base.index) continue;
      const later = {
        hardState,
        base: base.index > recovered.base.index ? base : recovered.base,
        entries: kept.filter(({ index }) => index > recovered.base.index),
      };
      if (printLog(later) === printLog(recovered)) return true;
    }
  }
  return false;
}

/** Whether the next start, with no more space than before, can record its snapshot and accept what its leader sends. */
async function goesOn(disk: SimulatedDisk, { base, entries }: RecoveredLog, { lastBase }: Case): Promise<boolean> {
  disk.capacityBytes = 2.5 * segmentBytes;
  const clock = new ManualClock();
  const wal = createWalStore(walOptions(disk, { segmentBytes, clock }));
  await wal.open();
  const lastIndex = Math.max(lastBase.index, base.index + entries.length);
  const next = Array.from({ length: 20 }, (_, i) => batch(0, [entry(lastIndex + i + 1, 3, text(i))]));
  if (base.index < lastBase.index) next.unshift(batch(0, [], { base: lastBase, hardState: newTerm }));
  let acknowledged = 0;
  for (const write of next) void wal.append(write).then(() => (acknowledged += 1));
  for (let look = 0; look < 20 && acknowledged < next.length; look += 1) {
    await settle(disk);
    clock.advance(500);
  }
  await wal.close();
  return acknowledged === next.length;
}

it.each([
  ['with only new entries waiting', appended],
  ['with some entries being replaced', replaced],
])(
  'W3, W8: a power cut at any moment while space is freed on a full disk loses no acknowledged entries (%s)',
  { tags: 'long' },
  async (_, each) => {
    const whole = new SimulatedDisk();
    expect(await fill(whole, each)).toBe(each.batches.length);
    const early = new Set<number>();
    for (let cut = 1; cut <= whole.operations; cut += 1) {
      const disk = new SimulatedDisk();
      disk.powerCutAt = cut;
      const acknowledged = await fill(disk, each);
      for (const random of [() => 0, () => 0.999, seededRandom(cut)]) {
        const after = disk.afterPowerCut(random);
        const recovered = await recoverFrom(after);
        expect(isStored(recovered, acknowledged, each), `cut ${cut}: ${acknowledged} acknowledged`).toBe(true);
        early.add(recovered.base.index);
        if (cut % 3 === 0) expect(await goesOn(after, recovered, each), `cut ${cut}`).toBe(true);
      }
    }
    // The log did move its beginning before the snapshot's own batch was written.
    expect([...early].filter((index) => index > 0 && index < each.lastBase.index)).not.toEqual([]);
  },
);
