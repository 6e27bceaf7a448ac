import { describe, expect, it } from 'vitest';
import { MemoryCluster } from './memory-cluster.ts';
import { TuttiError } from '../../../../node/src/lib/errors.ts';
import type { Log } from '../../../../node/src/lib/log.ts';
import { silentLog } from '../../../../node/src/lib/log.ts';
import { closeTimeoutMs } from '../../../../node/src/consensus/member/local-member.ts';
import { defaultSnapshotPolicy } from '../../../../node/src/consensus/member/snapshots/policy.ts';
import { SimulatedDisk } from '../storage/disk/simulated-disk.ts';
import { storeOn } from '../storage/snapshot/snapshot-rig.ts';
import { turn } from './manual-time.ts';
import { openRig } from './scripted-rig.ts';
import { entry, ManualStore, RecordingTransport } from './test-doubles.ts';
import { errorWith } from '../../../support/error-with.ts';

describe('opening and closing', () => {
  it("fails with the store's error, and starts no transport", async () => {
    const store = new ManualStore();
    store.open = () => Promise.reject(new TuttiError('LOG_DAMAGED', 'frame 7'));
    let made = 0;
    const transport = (): RecordingTransport => {
      made++;
      return new RecordingTransport();
    };
    await expect(openRig({ store, transport })).rejects.toMatchObject({ code: 'LOG_DAMAGED' });
    expect(made).toBe(0);
  });

  it("fails with the transport's error, and closes the store", async () => {
    const store = new ManualStore();
    const transport = new RecordingTransport();
    transport.start = () => Promise.reject(new TuttiError('ADDRESS_IN_USE', '127.0.0.1:7000'));
    await expect(openRig({ store, transport: () => transport })).rejects.toMatchObject({ code: 'ADDRESS_IN_USE' });
    expect([transport.closed, store.closed]).toEqual([true, true]);
  });

  it('fails if the core rejects the recovered log, and closes the store', async () => {
    const store = new ManualStore();
    const createCore = (): never => {
      throw new Error('the first entry of a log is the membership that founded the cluster');
    };
    await expect(openRig({ store, createCore })).rejects.toThrow('the first entry');
    expect(store.closed).toBe(true);
  });

  it('takes no step in the turn in which it was opened, so that nobody misses an event', async () => {
    const { core } = await openRig({ defer: () => undefined });
    expect(core.inputs).toEqual([]);
  });

  it('leaves no timer if a listener closes the member when it starts', async () => {
    const deferred: (() => void)[] = [];
    const { consensus, time } = await openRig({ timings: 'auto', defer: (run) => void deferred.push(run) });
    consensus.subscribe(
      () => void consensus.close(),
      ({ kind }) => kind === 'started',
    );
    for (const run of deferred.splice(0)) run();
    await consensus.close();
    expect(time.timersMs).toEqual([]);
  });

  it('closes although a disk hangs', async () => {
    const lines: string[] = [];
    const log: Log = { ...silentLog, error: (_fields, message) => void lines.push(message) };
    const { consensus, store, time } = await openRig({ log });
    store.close = () => new Promise(() => undefined);
    let closed = false;
    void consensus.close().then(() => (closed = true));
    await turn();
    expect(closed).toBe(false);
    time.advance(closeTimeoutMs);
    await turn();
    expect(closed).toBe(true);
    expect(lines).toEqual([expect.stringContaining('the log store did not close')]);
  });

  it("closes the log only after a snapshot is written, which could otherwise delete those of the directory's next owner", async () => {
    const disk = new SimulatedDisk();
    const hanging = Promise.withResolvers<null>();
    const syncing = Promise.withResolvers<null>();
    const { consensus, core, step, store, time } = await openRig({
      defer: setImmediate,
      stateMachine: { apply: () => '', snapshot: () => new Uint8Array(1), restore: () => undefined },
      snapshots: { store: storeOn(disk), policy: defaultSnapshotPolicy },
    });
    disk.syncGate = async () => {
      syncing.resolve(null);
      await hanging.promise;
    };
    core.state = { ...core.state, commitIndex: 1, lastIndex: 1 };
    step({ committed: [entry(1)] });
    await turn();
    const saved = consensus.snapshot();
    await syncing.promise;
    const closed = consensus.close();
    await turn();
    for (let part = 0; part < 2; part += 1) {
      time.advance(closeTimeoutMs);
      await turn();
    }
    await closed;
    expect(store.closed).toBe(false);
    hanging.resolve(null);
    await saved.catch(() => undefined);
    await turn();
    expect(store.closed).toBe(true);
  });

  it('closes once, however often it is called', async () => {
    const { consensus } = await openRig();
    expect(consensus.close()).toBe(consensus.close());
    await consensus.close();
  });
});

it.each([-1, 1.5, NaN, 101])('a member with an election priority of %d is not opened', async (electionPriority) => {
  const self = { nodeId: 'a', incarnation: 'disk', session: 's', region: '', apiAddress: '', electionPriority };
  await expect(MemoryCluster.openWith({ self }, 'a')).rejects.toMatchObject(
    errorWith('SETTINGS_INVALID', `electionPriority is ${electionPriority}`),
  );
});
