import { beforeEach, describe, expect, it } from 'vitest';
import { recoverAlone } from '../../../../../node/src/consensus/member/recovery/recover-alone.ts';
import { type MemberFiles, readFiles } from '../../../../../node/src/consensus/member/recovery/read-files.ts';
import { restoreStored } from '../../../../../node/src/consensus/member/snapshots/open-snapshots.ts';
import { initialMembership, encodeMembership } from '../../../../../node/src/consensus/raft/state/membership.ts';
import type { Entry } from '../../../../../node/src/consensus/raft/types.ts';
import { createFileSnapshotStore } from '../../../../../node/src/consensus/storage/snapshot/file-snapshot-store.ts';
import { createWalStore } from '../../../../../node/src/consensus/storage/wal/wal-store.ts';
import { silentLog } from '../../../../../node/src/lib/log.ts';
import { Ledger } from '../../../../integration/consensus/member/real-node.ts';
import { SimulatedDisk } from '../../storage/disk/simulated-disk.ts';

const before = {
  ...initialMembership({
    clusterId: 'old',
    voters: ['a', 'b', 'c'].map((id) => ({ id, incarnation: `disk ${id}` })),
    unmet: 0,
  }),
  learners: ['d'],
  addresses: { d: '10.0.0.4:7000' },
};
const texts = ['one', 'two', 'three'];

const filesOn = (disk: SimulatedDisk): MemberFiles => ({
  nodeId: 'c',
  incarnation: 'disk c',
  walDirectory: '/wal',
  snapshotDirectory: '/snapshots',
  disk,
});

/** The disk of member c, whose log has the founding and a command for each text, in term 3. */
async function survivingDisk(): Promise<SimulatedDisk> {
  const disk = new SimulatedDisk();
  const { walDirectory: directory, nodeId, incarnation } = filesOn(disk);
  const wal = createWalStore({ directory, nodeId, incarnation, disk, segmentBytes: 4096 });
  await wal.open();
  const commands = texts.map((text, at): Entry => ({
    index: at + 2,
    term: 3,
    kind: 'command',
    data: Buffer.from(text),
  }));
  const entries: Entry[] = [{ index: 1, term: 1, kind: 'membership', data: encodeMembership(before) }, ...commands];
  const hardState = { term: 4, votedFor: 'b', foundedElsewhere: false };
  await wal.append({ ticket: 1, hardState, truncateFrom: null, base: null, entries });
  await wal.close();
  return disk;
}

/** What a start of the member would find on this disk. */
async function found(disk: SimulatedDisk) {
  const files = filesOn(disk);
  const store = createFileSnapshotStore({ directory: files.snapshotDirectory, disk });
  const { entries, last, membership, snapshot } = await readFiles(files, store, silentLog);
  const ledger = new Ledger();
  if (snapshot !== null) await restoreStored({ store, stateMachine: ledger, log: silentLog }, snapshot);
  for (const { kind, data } of entries) if (kind === 'command') ledger.apply(data);
  return { last, membership, applied: ledger.applied };
}

const recover = (disk: SimulatedDisk, clusterId = 'new'): Promise<void> =>
  recoverAlone(filesOn(disk), { stateMachine: new Ledger(), clusterId, log: silentLog });

describe('a member that is recovered alone', () => {
  let disk: SimulatedDisk;
  beforeEach(async () => void (disk = await survivingDisk()));

  it('has the whole log, is the only voter of a new cluster, and depends on no other member', async () => {
    await recover(disk);
    const { applied, last, membership } = await found(disk);
    expect(applied).toEqual(texts);
    expect(last).toEqual({ index: 5, term: 5 });
    expect(membership).toEqual({
      ...initialMembership({ clusterId: 'new', voters: [{ id: 'c', incarnation: 'disk c' }], unmet: 0 }),
      learners: ['a', 'b', 'd'],
      addresses: before.addresses,
      removed: before.voters.slice(0, 2),
    });
  });

  it('can be recovered again before it starts', async () => {
    await recover(disk);
    await recover(disk, 'newer');
    const { applied, membership } = await found(disk);
    expect(applied).toEqual(texts);
    expect(membership).toMatchObject({ clusterId: 'newer', learners: ['a', 'b', 'd'] });
  });

  it('belongs to the old or the new cluster after a crash at any moment, and never lacks an entry', async () => {
    const whole = disk.afterKill();
    await recover(whole);
    expect(whole.operations).toBeGreaterThan(5);
    const outcomes = new Set<string>();
    for (let at = 1; at <= whole.operations + 1; at += 1) {
      const crashing = disk.afterKill();
      crashing.powerCutAt = at;
      await recover(crashing).catch(() => undefined);
      for (const next of [crashing.afterKill(), crashing.afterPowerCut(() => 0), crashing.afterPowerCut(() => 0.99)]) {
        const { applied, membership } = await found(next);
        expect(applied).toEqual(texts);
        expect(membership.voters).toHaveLength(membership.clusterId === 'new' ? 1 : 3);
        outcomes.add(membership.clusterId);
      }
    }
    expect([...outcomes].sort()).toEqual(['new', 'old']);
  });
});
