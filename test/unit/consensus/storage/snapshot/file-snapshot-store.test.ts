import { crc32 } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import type { TuttiError } from '../../../../../node/src/lib/errors.ts';
import { SnapshotEncoder } from '../../../../../node/src/consensus/storage/snapshot/format.ts';
import type { StoredSnapshot } from '../../../../../node/src/consensus/storage/snapshot-store.ts';
import { seededRandom } from '../wal/log-model.ts';
import { errno, SimulatedDisk } from '../disk/simulated-disk.ts';
import { directory, metadataOf, storeOn, save, found } from './snapshot-rig.ts';

describe('a snapshot file', () => {
  it('is kept if it is one of the two newest, whatever the order in which they are saved', async () => {
    const disk = new SimulatedDisk();
    const store = storeOn(disk);
    await store.open();
    for (const index of [10, 20, 15, 30]) await save(store, index);
    expect(store.newest()?.metadata.index).toBe(30);
    expect(await found(disk)).toEqual({ sound: [30, 20], damaged: [] });
    expect(disk.names()).toHaveLength(2);
  });

  it("is kept if two are saved at once: the member's own, and one from the leader", async () => {
    const disk = new SimulatedDisk();
    const store = storeOn(disk);
    await store.open();
    await Promise.all([save(store, 10), save(store, 20)]);
    expect(await found(disk)).toEqual({ sound: [20, 10], damaged: [] });
  });

  it('is complete or absent after a power cut during any operation, and the previous one stays (S8)', async () => {
    const whole = new SimulatedDisk();
    const script = async (disk: SimulatedDisk): Promise<number> => {
      let saved = 0;
      try {
        const store = storeOn(disk);
        await store.open();
        for (const index of [10, 20, 30]) {
          await save(store, index);
          saved = index;
        }
      } catch (error) {
        if (disk.hasPower) throw error;
      }
      return saved;
    };
    await script(whole);
    for (let cut = 1; cut <= whole.operations; cut += 1) {
      for (let seed = 0; seed < 5; seed += 1) {
        const disk = new SimulatedDisk();
        disk.powerCutAt = cut;
        const saved = await script(disk);
        const left = disk.afterPowerCut(seed === 0 ? () => 0 : seededRandom(cut * 100 + seed));
        const { sound, damaged } = await found(left);
        expect(damaged).toEqual([]);
        expect(sound[0] ?? 0).toBeGreaterThanOrEqual(saved);
        expect(left.names().every((name) => name.endsWith('.snapshot'))).toBe(true);
      }
    }
  });

  it('is found after a kill, and survives a power cut from then on (S8)', async () => {
    const disk = new SimulatedDisk();
    const store = storeOn(disk);
    await store.open();
    disk.fault = (operation) => (operation === 'syncDirectory' ? errno('EIO', 'x') : null);
    await expect(save(store, 10)).rejects.toMatchObject({ code: 'DISK_FAILED' });
    const killed = disk.afterKill();
    expect((await found(killed)).sound).toEqual([10]);
    expect((await found(killed.afterPowerCut(() => 0))).sound).toEqual([10]);
  });

  it('is reported as damaged and never read, while the previous one is found: each byte flipped, each length (W9)', async () => {
    const disk = new SimulatedDisk();
    const store = storeOn(disk);
    await store.open();
    await save(store, 10);
    await save(store, 20);
    const newest = disk.names()[1]!;
    const bytes = disk.contents(newest);
    for (let at = 0; at < bytes.length; at += 1) {
      const flipped = bytes.slice();
      flipped[at]! ^= 1 << (at % 8);
      for (const damagedBytes of [flipped, bytes.slice(0, at)]) {
        const copy = disk.afterPowerCut(() => 0);
        copy.place(newest, damagedBytes);
        expect(await found(copy), `byte ${at}`).toEqual({ sound: [10], damaged: [newest] });
      }
    }
  });

  // Node.js has no name for EUCLEAN, which reports an inconsistent file system.
  it.each(['EIO', 'Unknown system error -117'])(
    'is reported as damaged if its disk cannot read it (%s), and the others are found (W9)',
    async (code) => {
      const disk = new SimulatedDisk();
      const store = storeOn(disk);
      await store.open();
      await save(store, 10);
      await save(store, 20);
      const [older] = disk.names() as [string];
      disk.fault = (operation, path) => (operation === 'read' && path === older ? errno(code, path) : null);
      const { sound, damaged } = await storeOn(disk).open();
      expect(sound.map(({ metadata }) => metadata.index)).toEqual([20]);
      expect(damaged).toEqual([{ path: older, offset: 0, what: expect.stringContaining(code) as string }]);
    },
  );

  it.each(['EACCES', 'EMFILE'])(
    'is not damaged if access is denied (%s): the start is refused, with the remedy',
    async (code) => {
      const disk = new SimulatedDisk();
      await save(storeOn(disk), 10);
      const [path] = disk.names() as [string];
      disk.fault = (operation) => (operation === 'read' ? errno(code, path) : null);
      await expect(storeOn(disk).open()).rejects.toMatchObject({
        code: 'DATA_DIR_UNUSABLE',
        message: expect.stringMatching(new RegExp(`${path}: ${code}, .*: `)) as string,
      });
    },
  );

  it('can be found damaged later, and is then replaced by one for the same position, completely or not at all (W9, S8)', async () => {
    /** Null means that the power failed in the meantime. */
    const replaced = async (disk: SimulatedDisk, cutAfter: number): Promise<StoredSnapshot | null> => {
      const store = storeOn(disk);
      await store.open();
      for (const index of [10, 20]) await save(store, index);
      const before = store.newest()!;
      const path = disk.names()[1]!;
      expect(await store.examine(before)).toBeNull();
      disk.place(path, disk.contents(path).slice(0, -1));
      expect(await store.examine(before)).toMatchObject({ path, offset: expect.any(Number) as number });
      disk.powerCutAt = disk.operations + cutAfter;
      const after = await save(store, 20).catch(() => null);
      if (after !== null) expect([await store.examine(after), await store.read(before, 0, 60)]).toEqual([null, null]);
      return after;
    };
    let isSaved = false;
    for (let cutAfter = 1; !isSaved; cutAfter += 1) {
      const disk = new SimulatedDisk();
      isSaved = (await replaced(disk, cutAfter)) !== null;
      const { sound, damaged } = await found(disk.afterPowerCut(seededRandom(cutAfter)));
      expect([sound, damaged.length]).toEqual(isSaved || sound.length === 2 ? [[20, 10], 0] : [[10], 1]);
    }
  });

  it('returns nothing if it cannot be read, which does not stop a node that has the state in memory', async () => {
    const disk = new SimulatedDisk();
    const store = storeOn(disk);
    await store.open();
    const snapshot = await save(store, 10);
    disk.fault = (operation, path) => (operation === 'read' ? errno('EIO', path) : null);
    expect(await store.read(snapshot, 0, 60)).toHaveLength(0);
    expect(await store.examine(snapshot)).toMatchObject({ what: expect.stringContaining('EIO') as string });
  });

  it('is not damaged if it has another format: the start is refused, and the file is left for the build that wrote it', async () => {
    const disk = new SimulatedDisk();
    await save(storeOn(disk), 5);
    const [path] = disk.names();
    const file = Buffer.from(disk.contents(path!));
    const headerBytes = 40 + file.readUInt32LE(12) + 4;
    file.writeUInt32LE(9, 8);
    file.writeUInt32LE(crc32(file.subarray(0, headerBytes - 4)), headerBytes - 4);
    disk.place(path!, file);
    await expect(storeOn(disk).open()).rejects.toMatchObject({
      code: 'DATA_DIR_UNUSABLE',
      message: expect.stringMatching(/another build.*version is 9/) as string,
    });
    expect(disk.names()).toEqual([path]);
  });

  it('is refused under the name of another (W9)', async () => {
    const disk = new SimulatedDisk();
    const store = storeOn(disk);
    await store.open();
    await save(store, 10);
    const [path] = disk.names() as [string];
    disk.place(`${directory}/0000000000000099-3.snapshot`, disk.contents(path));
    expect((await found(disk)).damaged).toEqual([`${directory}/0000000000000099-3.snapshot`]);
  });

  it('is reported with file, offset and remedy if it is damaged after the start (W9)', async () => {
    const disk = new SimulatedDisk();
    const store = storeOn(disk);
    await store.open();
    const snapshot = await save(store, 10);
    const [path] = disk.names() as [string];
    disk.place(path, disk.contents(path).slice(0, -1));
    const refusal = await store.load(snapshot).catch((error: unknown) => error as TuttiError);
    expect(refusal).toMatchObject({ code: 'SNAPSHOT_DAMAGED' });
    expect((refusal as TuttiError).message).toMatch(new RegExp(`${path}, offset \\d+: .*Repair the disk`));
  });

  it('is sent piece by piece, until newer ones have replaced it', async () => {
    const disk = new SimulatedDisk();
    const store = storeOn(disk);
    await store.open();
    const snapshot = await save(store, 10);
    const parts = [await store.read(snapshot, 0, 60), await store.read(snapshot, 60, 1e6)];
    const [path] = disk.names() as [string];
    expect(Buffer.concat(parts.map((part) => part!))).toEqual(Buffer.from(disk.contents(path)));
    await save(store, 20);
    await save(store, 30);
    expect(await store.read(snapshot, 0, 60)).toBeNull();
  });

  it('is kept beside the two newest while it is being sent, and deleted with the next commit after that (S5)', async () => {
    const disk = new SimulatedDisk();
    const store = storeOn(disk);
    await store.open();
    const sent = await save(store, 10);
    store.keep([sent]);
    for (const index of [20, 30, 40]) await save(store, index);
    expect(Buffer.from((await store.read(sent, 0, 1e6))!)).toEqual(Buffer.from(disk.contents(disk.names()[0]!)));
    expect(await found(disk)).toEqual({ sound: [40, 30, 10], damaged: [] });
    store.keep([]);
    await save(store, 50);
    expect(await found(disk)).toEqual({ sound: [50, 40], damaged: [] });
  });

  it('is invalid while a piece is missing, and leaves nothing when discarded', async () => {
    const disk = new SimulatedDisk();
    const store = storeOn(disk);
    await store.open();
    const draft = await store.begin();
    await draft.write(new SnapshotEncoder(metadataOf(5)).header);
    expect(await draft.check()).toContain('the file is too short');
    await draft.discard();
    expect(disk.names()).toEqual([]);
  });

  it('is read back in pieces, so that a long one does not block the event loop, and damage in any of them is found', async () => {
    const disk = new SimulatedDisk();
    const store = storeOn(disk);
    await store.open();
    const draft = await store.begin();
    const encoder = new SnapshotEncoder(metadataOf(5));
    const data = Buffer.alloc(3.5 * 2 ** 20, 'state');
    encoder.add(data);
    for (const part of [encoder.header, data, encoder.trailer()]) await draft.write(part);
    expect(await draft.check()).toMatchObject({ fileBytes: draft.fileBytes });
    // One piece, or the header with the largest possible membership.
    expect(disk.longestReadBytes).toBeLessThan(2 ** 20 + 100);
    const bytes = disk.contents(disk.names()[0]!);
    for (const at of [encoder.header.length, 1.5 * 2 ** 20, 2.5 * 2 ** 20, encoder.header.length + data.length - 1]) {
      bytes[at]! ^= 1;
      const flaw = `offset ${encoder.header.length}: the content fails its checksum`;
      expect([await draft.check(), await draft.load()], `byte ${at}`).toEqual([flaw, flaw]);
      bytes[at]! ^= 1;
    }
    const loaded = await draft.load();
    expect(typeof loaded !== 'string' && data.equals(loaded.data)).toBe(true);
  });

  it.each([64 * 1024, 2 ** 20])(
    'is synced by the MiB, not all at once, if it is written in pieces of %i bytes',
    async (pieceBytes) => {
      const disk = new SimulatedDisk();
      const store = storeOn(disk);
      const draft = await store.begin();
      for (let bytes = 0; bytes < 2 * 2 ** 20; bytes += pieceBytes) await draft.write(new Uint8Array(pieceBytes));
      const written = disk.trace.flatMap(({ operation }) => (/write|sync/.test(operation) ? operation : []));
      const part = [...Array.from({ length: 2 ** 20 / pieceBytes }, () => 'write'), 'datasync'];
      expect(written).toEqual(Array.from({ length: 2 }, () => part).flat());
    },
  );

  it('ends the node when the disk fails', async () => {
    const disk = new SimulatedDisk();
    const store = storeOn(disk);
    await store.open();
    disk.fault = (operation) => (operation === 'datasync' ? errno('EIO', 'x') : null);
    await expect(save(store, 5)).rejects.toMatchObject({ code: 'DISK_FAILED' });
  });
});
