import { randomBytes } from 'node:crypto';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { createKeyValueLog } from '../../../../../node/src/consensus/storage/key-value/key-value-log.ts';
import { batch, entry } from '../../../../unit/consensus/storage/wal/log-model.ts';
import { checkContract, reopen, writeTwentyAndVote } from './contract.ts';
import { databaseIn, databaseKinds } from './databases.ts';

function flipInFiles(directory: string, text: string): void {
  for (const path of readdirSync(directory).map((name) => join(directory, name))) {
    const bytes = readFileSync(path);
    for (let at = bytes.indexOf(text); at >= 0; at = bytes.indexOf(text, at)) bytes[at + 1]! ^= 1;
    writeFileSync(path, bytes);
  }
}

for (const kind of databaseKinds) {
  checkContract(
    kind,
    (directory) => databaseIn(kind, directory),
    (directory, text) => flipInFiles(join(directory, kind), text),
  );
}

describe('a database in the data directory', () => {
  const identity = { nodeId: 'a', incarnation: 'c0ffee' };
  let parent: string;
  beforeEach(() => void (parent = mkdtempSync(join(tmpdir(), 'tutti-damage-'))));
  afterEach(() => rmSync(parent, { recursive: true }));

  it.each(databaseKinds)('is refused if it has returned to an earlier state: %s', async (kind) => {
    await writeTwentyAndVote(databaseIn(kind, parent));
    const earlier = join(parent, 'earlier');
    cpSync(join(parent, kind), join(earlier, kind), { recursive: true });
    const log = createKeyValueLog({ store: databaseIn(kind, parent), ...identity });
    await log.open();
    await log.append(batch(22, [], { hardState: { term: 5, votedFor: 'c', foundedElsewhere: true } }));
    await log.close();
    cpSync(join(parent, kind, 'write-count'), join(earlier, kind, 'write-count'));
    await expect(reopen(databaseIn(kind, earlier))).rejects.toThrow('only 21 of its 22 writes');
  });

  it.each(databaseKinds)('opens whole if a power cut has torn the count of its writes: %s', async (kind) => {
    await writeTwentyAndVote(databaseIn(kind, parent));
    for (const torn of [Buffer.alloc(0), Buffer.alloc(12, 0xff)]) {
      writeFileSync(join(parent, kind, 'write-count'), torn);
      expect((await reopen(databaseIn(kind, parent))).entries).toHaveLength(20);
    }
  });

  it('is refused without a count of its writes too, as earlier releases left it, and keeps its log: level', async () => {
    await writeTwentyAndVote(databaseIn('level', parent));
    rmSync(join(parent, 'level/write-count'));
    flipInFiles(join(parent, 'level'), '<entry 6>');
    await expect(reopen(databaseIn('level', parent))).rejects.toThrow(/\.log, offset \d+: a record fails/);
    flipInFiles(join(parent, 'level'), '<dntry 6>');
    expect((await reopen(databaseIn('level', parent))).entries).toHaveLength(20);
  });

  it('is refused if a table is damaged anywhere, but not for one that a crash has left unfinished: level', async () => {
    const directory = join(parent, 'level');
    const log = createKeyValueLog({ store: databaseIn('level', parent), ...identity });
    await log.open();
    // So many that LevelDB compresses the index of the table.
    const entries = Array.from({ length: 300 }, (_, at) => entry(at + 1, 1, randomBytes(1_000)));
    await log.append(batch(1, entries));
    await log.close();
    await reopen(databaseIn('level', parent));
    const path = join(
      directory,
      readdirSync(directory).find((name) => name.endsWith('.ldb'))!,
    );
    const sound = readFileSync(path);
    for (const share of [0, 0.3, 0.6, 0.9, 0.995, 0.9995]) {
      const at = Math.floor(share * sound.length);
      writeFileSync(path, Buffer.from(sound).fill(sound[at]! ^ 1, at, at + 1));
      await expect(reopen(databaseIn('level', parent))).rejects.toThrow(/\.ldb, offset \d+: a block fails/);
    }
    writeFileSync(path, sound);
    writeFileSync(join(directory, '000099.ldb'), Buffer.from(sound).fill(0, 0, 4_096));
    expect((await reopen(databaseIn('level', parent))).entries).toHaveLength(300);
  });

  const sector = 512;
  it.each<[string, (file: Buffer, start: number) => Buffer]>([
    ['ends in its header', (file, start) => file.subarray(0, start + 3)],
    ['ends early', (file) => file.subarray(0, -sector)],
    ['lacks its first sector', (file, start) => file.fill(0, start, start + sector)],
    ['has other bytes in its middle', (file, start) => file.fill(1, start + 40_000, start + 40_000 + sector)],
    ['has only its length', (file, start) => file.fill(0, start)],
  ])('opens with everything acknowledged if the write before a power cut %s: level', async (_, tear) => {
    const directory = join(parent, 'level');
    const log = createKeyValueLog({ store: databaseIn('level', parent), ...identity });
    await log.open();
    await log.append(batch(1, [entry(1, 1, Buffer.alloc(70_000, 1)), entry(2, 1, 'two')]));
    const path = join(
      directory,
      readdirSync(directory).find((name) => name.endsWith('.log'))!,
    );
    const [start, count] = [readFileSync(path).length, readFileSync(join(directory, 'write-count'))];
    await log.append(batch(2, [entry(3, 1, Buffer.alloc(100_000, 3))]));
    await log.close();
    writeFileSync(path, tear(readFileSync(path), start));
    writeFileSync(join(directory, 'write-count'), count);
    expect((await reopen(databaseIn('level', parent))).entries).toHaveLength(2);
  });
});
