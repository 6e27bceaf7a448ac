import { expect, it } from 'vitest';
import { RetainedSegments } from '../../../../../node/src/consensus/storage/wal/retained-segments.ts';
import type { SegmentHeader } from '../../../../../node/src/consensus/storage/wal/segment-header.ts';
import { errno, SimulatedDisk, type DiskOperation } from '../disk/simulated-disk.ts';

const segment = (ordinal: number): { path: string; header: SegmentHeader } => ({
  path: `/wal/${ordinal}.wal`,
  header: {
    id: `${ordinal}`,
    previousId: `${ordinal - 1}`,
    ordinal,
    baseIndex: 10 * ordinal,
    firstSequence: 1,
    segmentBytes: 2048,
    nodeId: 'a',
    incarnation: 'a1',
  },
});

it('no segment is deleted after one that could not be: the next start would take the gap for damage', async () => {
  const disk = new SimulatedDisk();
  const asked: string[] = [];
  disk.fault = (operation, path) => {
    if (operation !== 'unlink') return null;
    asked.push(path);
    return path === segment(1).path ? errno('EIO', path) : null;
  };
  const failures: unknown[] = [];
  const segments = new RetainedSegments(
    disk,
    '/wal',
    (error) => failures.push(error),
    () => undefined,
  );
  for (const ordinal of [1, 2, 3, 4]) segments.add(segment(ordinal));
  segments.release(19, segment(4).header);
  segments.release(29, segment(4).header);
  await segments.close();
  expect(asked).toEqual([segment(1).path]);
  expect(failures).toHaveLength(1);
});

it('a file that a full disk cannot delete is deleted later, before those after it', async () => {
  const disk = new SimulatedDisk();
  const files = [1, 2, 3, 4].map(segment);
  for (const { path } of files) disk.place(path, new Uint8Array(1));
  let full: DiskOperation | null = 'unlink';
  disk.fault = (operation, path) => (operation === full ? errno('ENOSPC', path) : null);
  const segments = new RetainedSegments(
    disk,
    '/wal',
    (error) => expect.unreachable(String(error)),
    () => undefined,
  );
  for (const file of files) segments.add(file);
  segments.release(19, files[3]!.header);
  await segments.close();
  expect(disk.names()).toHaveLength(4);
  full = 'syncDirectory';
  segments.release(29, files[3]!.header);
  await segments.close();
  expect(disk.names()).toHaveLength(3);
  full = null;
  segments.release(29, files[3]!.header);
  await segments.close();
  expect(disk.names()).toEqual(['/wal/3.wal', '/wal/4.wal']);
});
