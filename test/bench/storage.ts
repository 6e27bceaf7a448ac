import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { LogStore } from '../../node/src/consensus/storage/log-store.ts';
import { createKeyValueLog } from '../../node/src/consensus/storage/key-value/key-value-log.ts';
import { createPostgresStore } from '../../node/src/consensus/storage/key-value/postgres.ts';
import { databases, type StorageKind } from '../../node/src/consensus/storage/storage-kinds.ts';
import { createWalStore } from '../../node/src/consensus/storage/wal/wal-store.ts';
import { PostgresServer } from '../support/postgres/server.ts';
import { median, quantile } from '../support/quantile.ts';
import { directoryOnDisk } from './directory-on-disk.ts';

// Compares durable appends of 256 bytes to the log in each CLUSTER_STORAGE, and reading the log back at a start:
//   scripts/with-node test/bench/storage.ts      # needs Debian's postgresql
// Takes about 30 seconds. Prints medians of interleaved rounds as JSON, one line for each storage.
const entryBytes = 256;
const measuredMs = 1_000;
const roundCount = 3;

const parent = directoryOnDisk('storage-bench-');
const server = await PostgresServer.start();
const identity = { nodeId: 'bench', incarnation: 'bench' };
const data = new Uint8Array(entryBytes).fill(0x61);

class Subject {
  readonly kind: StorageKind;
  readonly one: number[] = [];
  readonly many: number[] = [];
  readonly perSecond: number[] = [];
  log: LogStore;
  index = 0;

  constructor(kind: StorageKind) {
    this.kind = kind;
    mkdirSync(join(parent, kind));
    this.log = this.create();
  }

  create(): LogStore {
    const directory = join(parent, this.kind);
    if (this.kind === 'wal') return createWalStore({ directory, ...identity });
    const isRemote = this.kind === 'postgres';
    const store = isRemote
      ? createPostgresStore({ url: server.url, nodeId: 'bench' })
      : databases[this.kind](directory);
    return createKeyValueLog({ store, ...identity });
  }

  async append(): Promise<void> {
    this.index += 1;
    const entries = [{ index: this.index, term: 1, kind: 'command' as const, data }];
    await this.log.append({ ticket: this.index, hardState: null, truncateFrom: null, base: null, entries });
  }

  /** Runs this many writers, each of which waits for one append before the next. Returns the times in ms. */
  async measure(writers: number): Promise<number[]> {
    const timesMs: number[] = [];
    const end = performance.now() + measuredMs;
    const writeOn = async (): Promise<void> => {
      for (let start = performance.now(); start < end; start = performance.now()) {
        await this.append();
        timesMs.push(performance.now() - start);
      }
    };
    await Promise.all(Array.from({ length: writers }, writeOn));
    return timesMs;
  }
}

const round = (value: number): number => Math.round(value * 100) / 100;
const subjects = (['wal', ...Object.keys(databases), 'postgres'] as StorageKind[]).map((kind) => new Subject(kind));
for (const { log } of subjects) await log.open();
for (let count = 0; count < roundCount; count += 1) {
  for (const subject of subjects) {
    subject.one.push(quantile(await subject.measure(1), 0.5));
    const many = await subject.measure(64);
    subject.many.push(quantile(many, 0.5));
    subject.perSecond.push(many.length / (measuredMs / 1_000));
  }
}
for (const subject of subjects) {
  await subject.log.close();
  subject.log = subject.create();
  const start = performance.now();
  const { entries } = await subject.log.open();
  const openMs = performance.now() - start;
  await subject.log.close();
  console.log(
    JSON.stringify({
      storage: subject.kind,
      oneWriterMs: round(median(subject.one)),
      writers64Ms: round(median(subject.many)),
      writers64PerSecond: Math.round(median(subject.perSecond)),
      openMsPer10000: round((openMs / entries.length) * 10_000),
    }),
  );
}
await server.close();
