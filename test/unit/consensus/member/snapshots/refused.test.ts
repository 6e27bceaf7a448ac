import { describe, expect, it } from 'vitest';
import { diskFailed } from '../../../../../node/src/consensus/storage/disk/disk-errors.ts';
import { errno } from '../../storage/disk/simulated-disk.ts';
import { MemoryCluster } from '../memory-cluster.ts';
import { lastOf, leftBehind, onRequest, trio, write } from './snapshot-trio.ts';
import { Recorder } from '../test-doubles.ts';

/** The refusals of members that cannot take a snapshot. */
function refusalsIn(cluster: MemoryCluster): readonly string[] {
  const refusals: string[] = [];
  cluster.onSend = (_from, _to, frame) => {
    if (frame.kind === 'snapshotAck' && frame.refusal !== null) refusals.push(frame.refusal);
    return true;
  };
  return refusals;
}

describe('a member that cannot take the snapshot it is sent', () => {
  it('gets it again if a piece was damaged on its way', async () => {
    const cluster = await trio();
    const { leader, away } = await leftBehind(cluster);
    let damaged = false;
    cluster.onSend = (_from, _to, frame) => {
      if (frame.kind !== 'snapshotChunk' || frame.data.length < 30 || damaged) return true;
      damaged = true;
      (frame as { data: Uint8Array }).data = Uint8Array.from(frame.data, (byte, at) => (at === 20 ? byte ^ 1 : byte));
      return true;
    };
    cluster.rejoin(away.id);
    await cluster.time.until('the state', () => lastOf(away) === lastOf(leader), 20_000);
    expect([damaged, away.machine.restores]).toEqual([true, 1]);
  });

  it('says that its disk is full, stays behind, and is asked again slowly until there is room (W8)', async () => {
    const cluster = await trio();
    const { leader, away } = await leftBehind(cluster);
    cluster.snapshotSyncs.set(away.id, () =>
      Promise.reject(diskFailed('/snapshots/1', errno('ENOSPC', '/snapshots/1'))),
    );
    const refusals = refusalsIn(cluster);
    cluster.rejoin(away.id);
    await cluster.time.until('a refusal', () => refusals.length > 0);
    await cluster.time.pass(25_000);
    expect(new Set(refusals)).toEqual(new Set(['its disk has no room for it']));
    expect(refusals.length).toBeLessThan(5);
    expect(away.events.filter(({ kind }) => kind === 'fatal')).toEqual([]);
    cluster.snapshotSyncs.delete(away.id);
    await cluster.time.until('the state', () => lastOf(away) === lastOf(leader), 20_000);
  });

  it('continues without a snapshot of another cluster, whoever sends it (M13)', async () => {
    const other = await MemoryCluster.openWith({ policy: onRequest, proposedClusterId: 'another' }, 'z');
    const otherLeader = await other.leader();
    await write(other, otherLeader, ...'strange things that were never said here'.split(' '));
    await other.outcome(otherLeader.consensus.snapshot());
    const cluster = await trio();
    const { leader, away } = await leftBehind(cluster);
    const files = cluster.snapshotFiles.get(leader.id)!;
    const own = files.splice(0, Infinity, ...other.snapshotFiles.get('z')!);
    let chunks = 0;
    cluster.onSend = (_from, _to, frame) => {
      if (frame.kind === 'snapshotChunk' && frame.data.length > 0) chunks += 1;
      return true;
    };
    cluster.rejoin(away.id);
    await cluster.time.until('it to be sent, and sent again', () => chunks > 1, 20_000);
    expect([away.machine.restores, lastOf(away)]).toEqual([0, 'one']);
    files.splice(0, Infinity, ...own);
    cluster.isolate(away.id);
    cluster.rejoin(away.id);
    await cluster.time.until('the state', () => lastOf(away) === lastOf(leader), 20_000);
  });

  it('tells the leader if its state machine has no restore', async () => {
    const cluster = await trio();
    const { away } = await leftBehind(cluster);
    await cluster.stop(away);
    cluster.policy = null;
    const refusals = refusalsIn(cluster);
    await cluster.start(away.id);
    cluster.rejoin(away.id);
    await cluster.time.until('a refusal', () => refusals.length > 0);
    const atMs = cluster.time.nowMs;
    await cluster.time.until('another one', () => refusals.length > 1, 20_000);
    expect(refusals[0]).toContain('no restore');
    expect(cluster.time.nowMs - atMs).toBeGreaterThan(9_000);
  });

  it('is not even opened with snapshots if its state machine has none', async () => {
    const cluster = await MemoryCluster.openWith({ policy: onRequest }, 'a');
    const machine = new Recorder();
    Object.assign(machine, { restore: undefined });
    await cluster.stop(cluster.members.get('a')!);
    await expect(cluster.start('a', machine)).rejects.toMatchObject({ code: 'SETTINGS_INVALID' });
  });
});
