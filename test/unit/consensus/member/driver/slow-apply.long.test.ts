import { describe, expect, it } from 'vitest';
import { applySliceMs, maxUnappliedBytes } from '../../../../../node/src/consensus/member/driver/applier.ts';
import type { StateMachine } from '../../../../../node/src/consensus/member/consensus.ts';
import type { SnapshotPolicy } from '../../../../../node/src/consensus/member/snapshots/policy.ts';
import { MemoryCluster, openTrio } from '../memory-cluster.ts';
import type { MemoryMember } from '../memory-cluster.ts';
import { onRequest } from '../snapshots/snapshot-trio.ts';

const command = Buffer.alloc(2 * 1024 * 1024);
/** How many of these commands fill a member. */
const full = maxUnappliedBytes / command.length;

/** Each command takes a slice of time, which `pass` advances. */
const slow = (pass: (ms: number) => void): StateMachine<string> => ({
  apply: ({ length }) => {
    pass(applySliceMs);
    return String(length);
  },
});

/** A cluster of three in which one member needs most of a second for each command. */
async function openSlow(): Promise<{ cluster: MemoryCluster } & Record<'leader' | 'behind' | 'third', MemoryMember>> {
  let slowId = '';
  const around = (_: unknown, id: string): StateMachine<string> =>
    slow((ms) => (cluster.time.nowMs += id === slowId ? ms : 0));
  const cluster: MemoryCluster = await MemoryCluster.openWith({ around }, 'a', 'b', 'c');
  const leader = await cluster.leader();
  const [behind, third] = cluster.others(leader) as [MemoryMember, MemoryMember];
  slowId = behind.id;
  cluster.busyMs.set(slowId, 700);
  return { cluster, leader, behind, third };
}

describe('a cluster with a member that applies slowly', () => {
  interface Held {
    /** The largest number of entries that waited to be applied. */
    readonly most: number;
    readonly restores: number;
  }

  /** Writes four times as much as fills a member, while one of three needs 25 ms for each command. */
  async function write(options: { readonly policy?: SnapshotPolicy }): Promise<Held> {
    let slowId = '';
    let restores = 0;
    const around = (_: unknown, id: string): StateMachine<string> => ({
      ...slow((ms) => (cluster.time.nowMs += id === slowId ? ms : 0)),
      snapshot: () => new Uint8Array(1),
      restore: () => void (restores += 1),
    });
    const { cluster, leader, follower: behind } = await openTrio({ around, ...options });
    slowId = behind.id;
    cluster.busyMs.set(slowId, 20);
    const { term } = leader.consensus.status();
    let most = 0;
    for (let count = 0; count < 4 * full; count += 8) {
      const proposed = Array.from({ length: 8 }, () => leader.consensus.propose(command));
      expect(await cluster.outcome(Promise.all(proposed))).toHaveLength(8);
      const { appliedIndex, lastIndex } = behind.consensus.status();
      most = Math.max(most, lastIndex - appliedIndex);
    }
    const { lastIndex } = leader.consensus.status();
    await cluster.time.until('it to have all', () => behind.consensus.status().appliedIndex === lastIndex);
    expect(leader.consensus.status()).toMatchObject({ term, leading: true });
    return { most, restores };
  }

  it('does not wait for it, while it keeps a limited part of the log and catches up', async () => {
    const { most, restores } = await write({});
    expect(most).toBeGreaterThanOrEqual(full);
    expect(most).toBeLessThan(full + 4);
    expect(restores).toBe(0);
  });

  it('continues at its pace if there is no other majority', async () => {
    const { cluster, leader, third } = await openSlow();
    await cluster.stop(third);
    let longestMs = 0;
    for (let count = 0; count < 2 * full; count += 1) {
      const fromMs = cluster.time.nowMs;
      const both = Promise.all([leader.consensus.propose(command), leader.consensus.propose(command)]);
      expect(await cluster.outcome(both)).toHaveLength(2);
      longestMs = Math.max(longestMs, cluster.time.nowMs - fromMs);
    }
    // Two commands, and the one that made room.
    expect(longestMs).toBeGreaterThan(700);
    expect(longestMs).toBeLessThan(3 * 800);
  });

  it('soon continues if the other majority ends while it is far behind', async () => {
    const { cluster, leader, behind, third } = await openSlow();
    for (let count = 0; count < 3 * full; count += 8) {
      await cluster.outcome(Promise.all(Array.from({ length: 8 }, () => leader.consensus.propose(command))));
    }
    expect(leader.consensus.status().lastIndex - behind.consensus.status().lastIndex).toBeGreaterThan(full / 2);
    await cluster.stop(third);
    const fromMs = cluster.time.nowMs;
    expect(await cluster.outcome(leader.consensus.propose(command))).toHaveProperty('index');
    expect(cluster.time.nowMs - fromMs).toBeLessThan(5 * 800);
  });

  it('sends it a snapshot once the log that it lacks is dropped', async () => {
    const { restores } = await write({ policy: { ...onRequest, logBytes: maxUnappliedBytes } });
    expect(restores).toBeGreaterThan(0);
  });
});
