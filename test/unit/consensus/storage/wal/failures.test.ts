import { describe, expect, it } from 'vitest';
import { TuttiError } from '../../../../../node/src/lib/errors.ts';
import type { PersistBatch } from '../../../../../node/src/consensus/raft/types.ts';
import { createWalStore } from '../../../../../node/src/consensus/storage/wal/wal-store.ts';
import { batch, entry, modelOf, printLog, recoverFrom, walOptions } from './log-model.ts';
import { errno, settle, SimulatedDisk } from '../disk/simulated-disk.ts';

const one = batch(1, [entry(1, 1, 'one')]);
const two = batch(2, [entry(2, 1, 'two')]);
const three = batch(3, [entry(3, 1, 'three')]);

async function rejection(promise: Promise<unknown>): Promise<TuttiError> {
  const outcome = await promise.then(
    () => null,
    (error: unknown) => error,
  );
  expect(outcome).toBeInstanceOf(TuttiError);
  return outcome as TuttiError;
}

describe('W5: a failed write or sync', () => {
  it.each(['write', 'datasync'] as const)(
    'of a batch (%s) fails this one and all later ones, and the disk is not touched again',
    async (failing) => {
      const disk = new SimulatedDisk();
      const wal = createWalStore(walOptions(disk));
      await wal.open();
      await settle(disk);
      await wal.append(one);
      let faults = 0;
      disk.fault = (operation, path) => {
        if (operation !== failing || !path.endsWith('.wal') || faults > 0) return null;
        faults += 1;
        return errno('EIO', path);
      };
      const failed = wal.append(two);
      const queued = wal.append(three);
      const error = await rejection(failed);
      expect(error.code).toBe('DISK_FAILED');
      expect(error.message).toMatch(/\.wal.*EIO/);
      expect(await rejection(queued)).toBe(error);
      const operations = disk.trace.length;
      expect(await rejection(wal.append(three))).toBe(error);
      await settle(disk);
      expect(disk.trace).toHaveLength(operations);
      // Acknowledged batches are there, whatever became of the rest.
      expect(printLog(await recoverFrom(disk.afterPowerCut(() => 0)))).toBe(printLog(modelOf([one])));
      await wal.close();
    },
  );

  it('of the next segment, while it is prepared, fails the log at once, although no batch needs that segment yet', async () => {
    const disk = new SimulatedDisk();
    disk.fault = (operation, path) =>
      operation === 'datasync' && path.endsWith('.blank') && disk.names().some((name) => name.endsWith('.wal'))
        ? errno('EIO', path)
        : null;
    const wal = createWalStore(walOptions(disk));
    await wal.open();
    const told: TuttiError[] = [];
    wal.watch!((error) => told.push(error));
    await settle(disk);
    expect(told).toMatchObject([{ code: 'DISK_FAILED', message: expect.stringContaining('.blank') as string }]);
    expect(await rejection(wal.append(one))).toBe(told[0]);
    await wal.close();
  });
});

describe('W7: names on disk', () => {
  it('every created, renamed or removed file is followed by a sync of the directory before anything is acknowledged', async () => {
    const disk = new SimulatedDisk();
    const wal = createWalStore(walOptions(disk));
    await wal.open();
    for (let index = 1; index <= 40; index += 1) {
      await wal.append(batch(index, [entry(index, 1, 'x'.repeat(400))]));
      const named = disk.trace.findLastIndex(({ operation }) => operation === 'rename' || operation === 'unlink');
      const synced = disk.trace.findLastIndex(({ operation }) => operation === 'syncDirectory');
      expect(synced).toBeGreaterThan(named);
      expect((await recoverFrom(disk.afterPowerCut(() => 0))).entries).toHaveLength(index);
    }
    await wal.close();
    expect(disk.names().filter((name) => name.endsWith('.wal')).length).toBeGreaterThan(8);
  });
});

describe('group commit', () => {
  it('R17: batches given during a sync share the next write and sync, and are acknowledged in order', async () => {
    const disk = new SimulatedDisk();
    const wal = createWalStore(walOptions(disk));
    await wal.open();
    await settle(disk);
    let release: () => void = () => undefined;
    disk.syncGate = () => new Promise((resolve) => (release = resolve));
    const logOperations = (): string[] =>
      disk.trace.filter(({ path }) => path.endsWith('.wal')).map(({ operation }) => operation);
    const before = logOperations().length;
    const order: number[] = [];
    const note = (ticket: number) => () => order.push(ticket);
    const first = wal.append(one).then(note(1));
    await settle(disk);
    const others = Array.from({ length: 20 }, (_, i) => {
      const ticket = i + 2;
      return wal.append(batch(ticket, [entry(ticket, 1, 'short')])).then(note(ticket));
    });
    await settle(disk);
    expect(order).toEqual([]);
    disk.syncGate = () => Promise.resolve();
    release();
    await Promise.all([first, ...others]);
    expect(logOperations().slice(before)).toEqual(['write', 'datasync', 'write', 'datasync']);
    expect(order).toEqual(Array.from({ length: 21 }, (_, i) => i + 1));
    await wal.close();
  });

  it('closing waits for earlier batches and refuses later ones', async () => {
    const disk = new SimulatedDisk();
    const wal = createWalStore(walOptions(disk));
    await wal.open();
    const pending = wal.append(one);
    const closed = wal.close();
    expect(await rejection(wal.append(two))).toMatchObject({ code: 'SHUTTING_DOWN' });
    await Promise.all([pending, closed]);
    expect(printLog(await recoverFrom(disk))).toBe(printLog(modelOf([one])));
  });
});

it('closing waits for at most one slice of the next segment, which nobody needs any more', async () => {
  const disk = new SimulatedDisk();
  const wal = createWalStore(walOptions(disk, { segmentBytes: 4 * 2 ** 20 }));
  await wal.open();
  const zeros = (): number =>
    disk.trace.filter(({ operation, path }) => operation === 'write' && path.endsWith('.blank')).length;
  const before = zeros();
  await wal.append(one);
  await wal.close();
  expect(zeros() - before).toBeLessThanOrEqual(2);
  expect(printLog(await recoverFrom(disk))).toBe(printLog(modelOf([one])));
});

describe('limits', () => {
  it(
    'one write takes at most 1 MiB of the waiting batches; the rest follows in later writes, in order',
    { tags: 'long' },
    async () => {
      const disk = new SimulatedDisk();
      const wal = createWalStore(walOptions(disk, { segmentBytes: 4 * 2 ** 20 }));
      await wal.open();
      await settle(disk);
      const writes = (): number =>
        disk.trace.filter(({ operation, path }) => operation === 'write' && path.endsWith('.wal')).length;
      const before = writes();
      const all = [1, 2, 3, 4, 5].map((index) => batch(index, [entry(index, 1, `${index}`.repeat(400 * 1024))]));
      const acknowledged: string[] = [];
      const note = ({ ticket }: PersistBatch) => acknowledged.push(`${ticket} by write ${writes() - before}`);
      await Promise.all(all.map((each) => wal.append(each).then(() => note(each))));
      expect(acknowledged.join()).toBe('1 by write 1,2 by write 1,3 by write 2,4 by write 2,5 by write 3');
      await wal.close();
      expect(printLog(await recoverFrom(disk))).toBe(printLog(modelOf(all)));
    },
  );

  it('a batch longer than a segment gets a segment of its own length', async () => {
    const disk = new SimulatedDisk();
    const wal = createWalStore(walOptions(disk));
    await wal.open();
    const long = batch(1, [entry(1, 1, 'l'.repeat(10_000))]);
    await Promise.all([wal.append(long), wal.append(two), wal.append(three)]);
    await wal.close();
    expect(printLog(await recoverFrom(disk))).toBe(printLog(modelOf([long, two, three])));
  });

  it('a batch larger than 64 MiB is refused, and the log continues', async () => {
    const disk = new SimulatedDisk();
    const wal = createWalStore(walOptions(disk));
    await wal.open();
    const huge = { index: 1, term: 1, kind: 'command' as const, data: new Uint8Array(64 * 2 ** 20) };
    expect(await rejection(wal.append(batch(1, [huge])))).toMatchObject({ code: 'TOO_LARGE' });
    await wal.append(one);
    await wal.close();
    expect(printLog(await recoverFrom(disk))).toBe(printLog(modelOf([one])));
  });

  it('a disk that accepts nothing while 256 MiB are waiting has failed', async () => {
    const disk = new SimulatedDisk();
    const wal = createWalStore(walOptions(disk));
    await wal.open();
    await settle(disk);
    let release: () => void = () => undefined;
    disk.syncGate = () => new Promise((resolve) => (release = resolve));
    const data = new Uint8Array(40 * 2 ** 20);
    const outcomes = [wal.append(one)];
    await settle(disk);
    for (let index = 2; index <= 8; index += 1) {
      outcomes.push(wal.append(batch(index, [{ index, term: 1, kind: 'command', data }])));
    }
    const last = await rejection(outcomes.at(-1)!);
    expect(last).toMatchObject({ code: 'DISK_FAILED' });
    expect(last.message).toMatch(/\d+ MiB are waiting/);
    const settled = Promise.allSettled(outcomes);
    disk.syncGate = () => Promise.resolve();
    release();
    expect((await settled).map(({ status }) => status)).toEqual(['fulfilled', ...Array<string>(7).fill('rejected')]);
    await wal.close();
  });

  it('a gap between entries is a bug in the caller and throws', async () => {
    const disk = new SimulatedDisk();
    const wal = createWalStore(walOptions(disk));
    await wal.open();
    expect(() => wal.append(two)).toThrow(/entry 2 does not follow entry 0/);
    await wal.close();
  });
});

describe('a log that cannot be opened', () => {
  it.each([
    ['list', 'EACCES', 'DATA_DIR_UNUSABLE', /\/wal: EACCES, permission denied: give/],
    ['list', 'ENOENT', 'DATA_DIR_UNUSABLE', /\/wal: ENOENT, no such file or directory/],
    ['read', 'EIO', 'DISK_FAILED', /\.wal: EIO, .*check the disk/],
    ['datasync', 'EIO', 'DISK_FAILED', /\.wal: EIO, .*check the disk/],
  ] as const)('because of %s and %s ends with %s, path and remedy', async (operation, code, expected, text) => {
    const disk = new SimulatedDisk();
    const wal = createWalStore(walOptions(disk));
    await wal.open();
    await wal.append(one);
    await wal.close();
    disk.fault = (at, path) => (at === operation ? errno(code, path) : null);
    const error = await rejection(createWalStore(walOptions(disk)).open());
    expect(error.code).toBe(expected);
    expect(error.message).toMatch(text);
  });
});
