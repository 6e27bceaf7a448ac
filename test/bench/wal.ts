import { mkdtempSync, rmSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createWalStore } from '../../node/src/consensus/storage/wal/wal-store.ts';
import { median, quantile } from '../support/quantile.ts';

// Measures durable appends of 256 bytes to the log, beside plain writes and syncs of the same bytes into a file that
// was filled before:
//   scripts/with-node test/bench/wal.ts [directory]
// Takes about 15 seconds. Prints medians of interleaved rounds as JSON. The directory must be on a real disk, since a
// tmpfs syncs nothing.
const entryBytes = 256;
const warmUpMs = 200;
const measuredMs = 1_000;
const roundCount = 4;
const filledBytes = 16 * 1024 * 1024;

const directory = mkdtempSync(join(process.argv[2] ?? tmpdir(), 'wal-bench-'));
const options = { directory, nodeId: 'bench', incarnation: 'bench' };
const store = createWalStore(options);
const data = new Uint8Array(entryBytes).fill(0x61);
let index = 0;

interface Round {
  readonly perSecond: number;
  readonly latencyUsP50: number;
  readonly latencyUsP99: number;
}

/** Runs this many writers, each of which waits for one write before the next. */
async function measure(writers: number, write: () => Promise<void>): Promise<Round> {
  const latenciesUs: number[] = [];
  const begin = performance.now() + warmUpMs;
  const end = begin + measuredMs;
  const writeOn = async (): Promise<void> => {
    for (let start = performance.now(); start < end; start = performance.now()) {
      await write();
      if (start >= begin) latenciesUs.push((performance.now() - start) * 1_000);
    }
  };
  await Promise.all(Array.from({ length: writers }, writeOn));
  return {
    perSecond: Math.round(latenciesUs.length / (measuredMs / 1_000)),
    latencyUsP50: Math.round(quantile(latenciesUs, 0.5)),
    latencyUsP99: Math.round(quantile(latenciesUs, 0.99)),
  };
}

async function append(): Promise<void> {
  index += 1;
  const entries = [{ index, term: 1, kind: 'command' as const, data }];
  await store.append({ ticket: index, hardState: null, truncateFrom: null, base: null, entries });
}

const medians = (rounds: readonly Round[]): Round => ({
  perSecond: median(rounds.map(({ perSecond }) => perSecond)),
  latencyUsP50: median(rounds.map(({ latencyUsP50 }) => latencyUsP50)),
  latencyUsP99: median(rounds.map(({ latencyUsP99 }) => latencyUsP99)),
});

try {
  const plain = await open(join(directory, 'plain'), 'w');
  await plain.write(new Uint8Array(filledBytes));
  await plain.sync();
  let position = 0;
  const writePlain = async (): Promise<void> => {
    await plain.write(data, 0, entryBytes, position);
    await plain.datasync();
    position = (position + entryBytes) % filledBytes;
  };
  await store.open();
  const rounds: { readonly disk: Round; readonly one: Round; readonly many: Round }[] = [];
  for (let round = 0; round < roundCount; round += 1) {
    rounds.push({ disk: await measure(1, writePlain), one: await measure(1, append), many: await measure(64, append) });
  }
  await Promise.all([store.close(), plain.close()]);
  const reader = createWalStore(options);
  const recoverStart = performance.now();
  const recovered = (await reader.open()).entries.length;
  const recoverMs = Math.round(performance.now() - recoverStart);
  await reader.close();
  const latencyToDisk = median(rounds.map(({ disk, one }) => one.latencyUsP50 / disk.latencyUsP50));
  console.log(
    JSON.stringify({
      entryBytes: entryBytes,
      disk: medians(rounds.map(({ disk }) => disk)),
      oneWriter: medians(rounds.map(({ one }) => one)),
      writers64: medians(rounds.map(({ many }) => many)),
      latencyToDisk: Math.round(latencyToDisk * 100) / 100,
      recovered,
      appended: index,
      recoverMs,
    }),
  );
} finally {
  rmSync(directory, { recursive: true });
}
