import { expect, it } from 'vitest';
import { defaultSnapshotPolicy } from '../../../../../node/src/consensus/member/snapshots/policy.ts';
import { SnapshotTaker } from '../../../../../node/src/consensus/member/snapshots/taker.ts';
import { silentLog } from '../../../../../node/src/lib/log.ts';
import { createFileSnapshotStore } from '../../../../../node/src/consensus/storage/snapshot/file-snapshot-store.ts';
import { settle, SimulatedDisk } from '../../storage/disk/simulated-disk.ts';
import { ManualClock } from '../../../../support/manual-clock.ts';
import { ScriptedCore } from '../test-doubles.ts';
import { errorWith } from '../../../../support/error-with.ts';

const stateBytes = 1_000;
const twoPieces = (): Uint8Array[] => [Buffer.alloc(stateBytes / 2), Buffer.alloc(stateBytes / 2)];

interface Taking {
  readonly taking: SnapshotTaker;
  readonly saved: number[];
  readonly clock: ManualClock;
}

function takingWith(
  maxBytes: number,
  disk: SimulatedDisk,
  lastIndex = 5,
  {
    appliedIndex = () => lastIndex,
    commitIndex = lastIndex,
    snapshotOf = (): Uint8Array | Iterable<Uint8Array> => twoPieces(),
  } = {},
): Taking {
  const core = new ScriptedCore();
  core.state = { ...core.state, commitIndex, lastIndex };
  const clock = new ManualClock();
  const saved: number[] = [];
  const taking = new SnapshotTaker({
    core,
    maxBytes,
    policy: defaultSnapshotPolicy,
    clock,
    log: silentLog,
    store: createFileSnapshotStore({ directory: '/snapshots', disk }),
    defer: queueMicrotask,
    appliedIndex,
    snapshotOf,
    onSaved: ({ index }) => saved.push(index),
    emit: () => undefined,
    onFailed: (error) => expect.unreachable(String(error)),
  });
  return { taking, saved, clock };
}

it('a snapshot that no member would accept is not kept, and neither is log dropped for it', async () => {
  const whole = new SimulatedDisk();
  const { fileBytes } = await takingWith(Infinity, whole).taking.request();
  const disk = new SimulatedDisk();
  const refused = takingWith(fileBytes - 1, disk);
  await expect(refused.taking.request()).rejects.toMatchObject(
    errorWith('SNAPSHOT_FAILED', `more than the ${fileBytes - 1} bytes allowed`),
  );
  expect(refused.saved).toEqual([]);
  expect(disk.names()).toEqual([]);
  const longest = takingWith(fileBytes, disk);
  await longest.taking.request();
  expect(longest.saved).toEqual([5]);
});

it('one without room, or that does not read back as written, fails with the place and the remedy', async () => {
  const full = new SimulatedDisk();
  full.capacityBytes = 10;
  await expect(takingWith(Infinity, full).taking.request()).rejects.toMatchObject(
    errorWith('SNAPSHOT_FAILED', /no room for it in \/snapshots: free some/),
  );
  const forgetful = new SimulatedDisk();
  forgetful.fault = (operation, path) => {
    if (operation === 'read') forgetful.contents(path).fill(0);
    return null;
  };
  await expect(takingWith(Infinity, forgetful).taking.request()).rejects.toMatchObject(
    errorWith('SNAPSHOT_FAILED', /in \/snapshots .*as it was written.*: check that disk/),
  );
});

it("the state machine's generator is closed, even if the snapshot fails before anything is written", async () => {
  for (const capacityBytes of [0, 100, 600, Infinity]) {
    const disk = new SimulatedDisk();
    disk.capacityBytes = capacityBytes;
    let held = 0;
    const snapshotOf = function* (): Iterable<Uint8Array> {
      held += 1;
      try {
        yield* twoPieces();
      } finally {
        held -= 1;
      }
    };
    const outcome = await takingWith(Infinity, disk, 5, { snapshotOf }).taking.request().catch(String);
    expect([typeof outcome === 'string', held]).toEqual([capacityBytes < Infinity, 0]);
  }
});

it('one shows the moment of the request, even if the state machine returns its live memory', async () => {
  const disk = new SimulatedDisk();
  const live = Buffer.from('before');
  const { taking } = takingWith(Infinity, disk, 5, {
    snapshotOf: () => {
      queueMicrotask(() => live.write('behind'));
      return live;
    },
  });
  const stored = await taking.request();
  const store = createFileSnapshotStore({ directory: '/snapshots', disk });
  await store.open();
  expect(Buffer.from((await store.load(stored)).data).toString()).toBe('before');
  expect(live.toString()).toBe('behind');
});

it.each([['{"count":1}'], [['{"count":1}']], [[Buffer.from('x'), 'y']]])(
  'a state that is not bytes is refused: %j',
  async (state) => {
    const { taking, saved } = takingWith(Infinity, new SimulatedDisk(), 5, { snapshotOf: () => state as never });
    const message = expect.stringContaining('a piece of the snapshot is of type string') as string;
    await expect(taking.request()).rejects.toMatchObject({ code: 'SNAPSHOT_FAILED', message });
    expect(saved).toEqual([]);
  },
);

it('by default one is taken at once when the log has grown by 64 MiB', async () => {
  const disk = new SimulatedDisk();
  const { taking, saved } = takingWith(Infinity, disk);
  taking.applied(64 * 2 ** 20 - 1);
  taking.takeIfDue();
  await settle(disk);
  expect(saved).toEqual([]);
  taking.applied(1);
  taking.takeIfDue();
  await settle(disk);
  expect(saved).toEqual([5]);
});

it.each([
  [999, []],
  [1_000, [1_000]],
])('by default %i entries are checked after 5 minutes, and snapshots taken then: %j', async (entries, expected) => {
  const disk = new SimulatedDisk();
  const { taking, saved, clock } = takingWith(Infinity, disk, entries);
  taking.start();
  clock.advance(5 * 60_000 - 1);
  await settle(disk);
  expect(saved).toEqual([]);
  clock.advance(1);
  await settle(disk);
  expect(saved).toEqual(expected);
});

it('a log without room is dropped at once, however few entries that is, but a start first applies what it found (W8)', async () => {
  const disk = new SimulatedDisk();
  let appliedIndex = 4;
  const { taking, saved } = takingWith(Infinity, disk, 5, { appliedIndex: () => appliedIndex });
  taking.freeSpace();
  await settle(disk);
  expect(saved).toEqual([]);
  appliedIndex = 5;
  taking.takeIfDue();
  await settle(disk);
  expect(saved).toEqual([5]);
  taking.freeSpace();
  await settle(disk);
  expect(saved).toEqual([5, 5]);
});

it('a start whose log ends in uncommitted entries does not wait for them, since they may need the room (W8)', async () => {
  const disk = new SimulatedDisk();
  const { taking, saved } = takingWith(Infinity, disk, 5, { appliedIndex: () => 4, commitIndex: 4 });
  taking.freeSpace();
  await settle(disk);
  expect(saved).toEqual([4]);
});

it('a failed one is repeated while the log waits for room, though not at each request (W8)', async () => {
  const disk = new SimulatedDisk();
  let begun = 0;
  const snapshotOf = (): Uint8Array[] => {
    begun += 1;
    return twoPieces();
  };
  const { taking, saved, clock } = takingWith(Infinity, disk, 5, { snapshotOf });
  taking.takeIfDue();
  disk.capacityBytes = stateBytes;
  const wait = async (ms: number): Promise<void> => {
    for (let passedMs = 0; passedMs < ms; passedMs += 500) {
      taking.freeSpace();
      await settle(disk);
      clock.advance(500);
    }
  };
  await wait(10_000);
  expect(begun).toBe(1);
  disk.capacityBytes = Infinity;
  await wait(500);
  expect([begun, saved]).toEqual([2, [5]]);
});

it('a request that waits for another snapshot starts none after the end', async () => {
  const disk = new SimulatedDisk();
  const { taking } = takingWith(Infinity, disk);
  const both = Promise.allSettled([taking.request(), taking.request()]);
  taking.stop();
  await taking.close();
  const left = disk.trace.length;
  expect(await both).toMatchObject([{ reason: { code: 'SHUTTING_DOWN' } }, { reason: { code: 'SHUTTING_DOWN' } }]);
  await settle(disk);
  expect(disk.trace).toHaveLength(left);
});
