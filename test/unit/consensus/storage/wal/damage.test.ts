import { crc32 } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { TuttiError } from '../../../../../node/src/lib/errors.ts';
import { createWalStore } from '../../../../../node/src/consensus/storage/wal/wal-store.ts';
import { batch, directory, entry, modelOf, printLog, recoverFrom, store, walOptions } from './log-model.ts';
import { SimulatedDisk } from '../disk/simulated-disk.ts';
import { byDepth } from '../../../../support/depth.ts';

const mostlyZeros = new Uint8Array(1050);
// The only non-zero byte in its sector: if it is damaged, the sector must not pass for one that was never written.
mostlyZeros[520] = 1;

/**
 * Two segments. The last frame spans three sectors and is mostly zeros, which makes written sectors hardest to
 * recognize.
 */
const batches = [
  batch(1, [entry(1, 1, 'one')], { hardState: { term: 1, votedFor: 'node-1', foundedElsewhere: false } }),
  batch(2, [entry(2, 1, 'x'.repeat(700))]),
  batch(3, [entry(3, 1, 'y'.repeat(400))]),
  batch(4, [entry(4, 1, 'four'.repeat(50))]),
  batch(5, [entry(5, 1, mostlyZeros)], { hardState: { term: 2, votedFor: null, foundedElsewhere: true } }),
];

async function storedLog(): Promise<{ disk: SimulatedDisk; files: string[] }> {
  const disk = new SimulatedDisk();
  await store(disk, batches);
  const files = disk.names().filter((name) => name.endsWith('.wal'));
  expect(files).toHaveLength(2);
  return { disk, files };
}

function withFile(disk: SimulatedDisk, path: string, change: (bytes: Uint8Array) => Uint8Array): SimulatedDisk {
  const copy = disk.afterPowerCut(() => 0);
  copy.place(path, change(disk.contents(path).slice()));
  return copy;
}

async function outcomeOf(disk: SimulatedDisk): Promise<{ log: string } | { error: TuttiError }> {
  try {
    return { log: printLog(await recoverFrom(disk)) };
  } catch (error) {
    if (error instanceof TuttiError) return { error };
    throw error;
  }
}

/** A refusal must tell the reader where the damage is and what to do. */
function expectRefusal(outcome: { log: string } | { error: TuttiError }, path: string): void {
  const error = 'error' in outcome ? outcome.error : null;
  expect(error?.code).toBe('LOG_DAMAGED');
  expect(error?.message).toContain(path);
  expect(error?.message).toMatch(/offset \d+/);
  expect(error?.message).toContain('empty this data directory, and no other');
}

/** Returns the range of the last frame, which ends with the last non-zero byte of the segment. */
function lastFrame(bytes: Uint8Array): { start: number; end: number } {
  const magic = Buffer.from('TFRM');
  const start = Buffer.from(bytes).lastIndexOf(magic) - 28;
  const end = bytes.findLastIndex((byte) => byte !== 0) + 1;
  return { start, end };
}

function zeroSector(bytes: Uint8Array, sector: number, from: number): Uint8Array {
  return bytes.fill(0, Math.max(from, sector * 512), (sector + 1) * 512);
}

describe('damage to acknowledged data', () => {
  it('never causes a silent loss or an unexplained crash: each byte flipped, inverted, zeroed', async () => {
    const { disk, files } = await storedLog();
    const whole = printLog(modelOf(batches));
    const stride = byDepth({ quick: 7, all: 1 });
    let refused = 0;
    for (const path of files) {
      for (let at = 0; at < disk.contents(path).length; at += stride) {
        for (const change of [(byte: number) => byte ^ 0xff, (byte: number) => byte ^ (1 << (at % 8)), () => 0]) {
          const outcome = await outcomeOf(
            withFile(disk, path, (bytes) => {
              bytes[at] = change(bytes[at]!);
              return bytes;
            }),
          );
          if ('log' in outcome) expect(outcome.log, `${path} at ${at}`).toBe(whole);
          else expectRefusal(outcome, path);
          if ('error' in outcome) refused += 1;
        }
      }
    }
    // Frames and headers make up most of these files, so most changes are detected. The rest hit unused bytes.
    expect(refused).toBeGreaterThan((files.length * 2048) / stride);
  }, 60_000);

  it('is refused if a file is shorter than it was created, at every length', { tags: 'long' }, async () => {
    const { disk, files } = await storedLog();
    for (const path of files) {
      for (let length = 0; length < disk.contents(path).length; length += 1) {
        expectRefusal(await outcomeOf(withFile(disk, path, (bytes) => bytes.slice(0, length))), path);
      }
    }
  });

  it('is refused if a whole file is missing, first or last', async () => {
    const { disk, files } = await storedLog();
    for (const path of files) {
      const copy = disk.afterPowerCut(() => 0);
      copy.place(path, null);
      expectRefusal(
        await outcomeOf(copy),
        files.find((other) => other !== path)!,
      );
    }
  });

  it('W2: is refused if a sector of an earlier frame reads as zeros, although a torn write would look like that', async () => {
    const { disk, files } = await storedLog();
    const [first] = files as [string];
    for (const sector of [1, 2]) {
      expectRefusal(await outcomeOf(withFile(disk, first, (bytes) => zeroSector(bytes, sector, 0))), first);
    }
  });

  it('is refused if the end of a segment that names the next one is lost', async () => {
    const { disk, files } = await storedLog();
    const [first, second] = files as [string, string];
    const unsealed = withFile(disk, first, (bytes) => bytes.fill(0, lastFrame(bytes).start));
    expectRefusal(await outcomeOf(unsealed), second);
  });

  it('a log of another node is refused, with both names', async () => {
    const { disk, files } = await storedLog();
    const other = createWalStore(walOptions(disk, { nodeId: 'node-2' }));
    const refusal = await other.open().catch((error: unknown) => error as TuttiError);
    expect(refusal).toMatchObject({ code: 'DATA_DIR_UNUSABLE' });
    expect((refusal as TuttiError).message).toMatch(/node-1.*node-2/);
    expect((refusal as TuttiError).message).toContain(files[0]);
  });
});

describe('damage to a log whose beginning was removed for a snapshot', () => {
  const compacted = [
    ...batches,
    batch(6, [], { base: { index: 5, term: 1 }, hardState: { term: 2, votedFor: null, foundedElsewhere: false } }),
    batch(7, [entry(6, 2, 'six'.repeat(30))]),
  ];

  it('never causes a silent loss: each byte flipped, each length', async () => {
    const disk = new SimulatedDisk();
    await store(disk, compacted);
    const files = disk.names().filter((name) => name.endsWith('.wal'));
    expect(files).toHaveLength(1);
    const whole = printLog(modelOf(compacted));
    const path = files[0]!;
    for (let at = 0; at < disk.contents(path).length; at += 1) {
      const flipped = await outcomeOf(
        withFile(disk, path, (bytes) => {
          bytes[at]! ^= 1 << (at % 8);
          return bytes;
        }),
      );
      if ('log' in flipped) expect(flipped.log, `${path} at ${at}`).toBe(whole);
      else expectRefusal(flipped, path);
      expectRefusal(await outcomeOf(withFile(disk, path, (bytes) => bytes.slice(0, at))), path);
    }
  }, 60_000);

  it('is refused if the record of the beginning was written last and is lost', async () => {
    const disk = new SimulatedDisk();
    await store(disk, compacted.slice(0, 6));
    const path = disk.names().find((name) => name.endsWith('.wal'))!;
    const outcome = await outcomeOf(withFile(disk, path, (bytes) => bytes.fill(0, lastFrame(bytes).start)));
    expectRefusal(outcome, path);
    expect('error' in outcome && outcome.error.message).toContain('the log before entry 6 is missing');
  });
});

describe('a torn last write', () => {
  it('W2, W3: is removed, whichever of its sectors were not written, and what was acknowledged before stays', async () => {
    const { disk, files } = await storedLog();
    const last = files[1]!;
    const { start, end } = lastFrame(disk.contents(last));
    const sectors = Array.from(
      { length: Math.ceil(end / 512) - Math.floor(start / 512) },
      (_, i) => i + Math.floor(start / 512),
    );
    expect(sectors.length).toBeGreaterThanOrEqual(3);
    for (let lost = 1; lost < 2 ** sectors.length; lost += 1) {
      const torn = withFile(disk, last, (bytes) => {
        sectors.forEach((sector, bit) => {
          if (lost & (1 << bit)) zeroSector(bytes, sector, start);
        });
        return bytes;
      });
      expect(await outcomeOf(torn)).toEqual({ log: printLog(modelOf(batches.slice(0, 4))) });
      // It is durably removed: none of its bytes are left, and the next write starts in its place.
      expect(
        torn
          .afterPowerCut(() => 0)
          .contents(last)
          .subarray(start)
          .every((byte) => byte === 0),
      ).toBe(true);
      await store(torn, [batches[4]!]);
      expect(await outcomeOf(torn)).toEqual({ log: printLog(modelOf(batches)) });
    }
  });

  it('is damage if all its sectors were written', async () => {
    const { disk, files } = await storedLog();
    const last = files[1]!;
    const { start, end } = lastFrame(disk.contents(last));
    const damaged = withFile(disk, last, (bytes) => {
      bytes[end - 9]! ^= 0x40;
      return bytes;
    });
    const outcome = await outcomeOf(damaged);
    expectRefusal(outcome, last);
    expect('error' in outcome && outcome.error.message).toContain(`offset ${start}:`);
  });
});

describe('W6: bytes of another segment', () => {
  it('are not read again if a file contained them earlier', async () => {
    const { disk, files } = await storedLog();
    const older = new SimulatedDisk();
    await store(
      older,
      [batches[0]!, batches[1]!, batches[2]!].map((each) => ({ ...each })),
    );
    const source = older.contents(older.names().find((name) => name.endsWith('.wal'))!);
    const last = files[1]!;
    // Simulates a file that was used before and not zeroed: an old frame follows the last one.
    const recycled = withFile(disk, last, (bytes) => {
      const { start } = lastFrame(bytes);
      bytes.fill(0, start);
      bytes.set(source.subarray(512, 512 + bytes.length - start), start);
      return bytes;
    });
    expectRefusal(await outcomeOf(recycled), last);
  });

  it('a file from another continuation of the same segment is refused, although its index and predecessor fit', async () => {
    const common = new SimulatedDisk();
    await store(common, batches.slice(0, 3));
    const [ours, theirs] = [common.afterPowerCut(() => 0), common.afterPowerCut(() => 0)] as const;
    await store(ours, [batches[3]!]);
    await store(theirs, [batch(4, [entry(4, 7, 'theirs'.repeat(40))])]);
    const second = (disk: SimulatedDisk): string => disk.names().filter((name) => name.endsWith('.wal'))[1]!;
    const stale = second(theirs);
    ours.place(second(ours), null);
    ours.place(stale, theirs.contents(stale));
    expectRefusal(await outcomeOf(ours), stale);
  });

  it('a left-over file with the same base index is refused and not read', async () => {
    const { disk } = await storedLog();
    const other = new SimulatedDisk();
    await store(other, [...batches.slice(0, 4), batch(5, [entry(5, 9, 'another history'.repeat(80))])]);
    const stale = other.names().filter((name) => name.endsWith('.wal'))[1]!;
    disk.place(stale, other.contents(stale));
    const outcome = await outcomeOf(disk);
    expect('error' in outcome && outcome.error.code).toBe('LOG_DAMAGED');
    expect('error' in outcome && outcome.error.message).toContain(directory);
  });
});

it('a log with another format is not damaged: it is left as it is for the build that wrote it', async () => {
  const { disk, files } = await storedLog();
  const other = withFile(disk, files[1]!, (bytes) => {
    const sector = Buffer.from(bytes.buffer, bytes.byteOffset, 512);
    sector.writeUInt32LE(3, 8);
    sector.writeUInt32LE(crc32(sector.subarray(0, 508)), 508);
    return bytes;
  });
  const before = other.names();
  const outcome = await outcomeOf(other);
  expect(outcome).toMatchObject({ error: { code: 'DATA_DIR_UNUSABLE' } });
  expect(outcome).toHaveProperty(
    'error.message',
    expect.stringMatching(/another build.*version is 3.*with that build/),
  );
  expect(other.names()).toEqual(before);
});
