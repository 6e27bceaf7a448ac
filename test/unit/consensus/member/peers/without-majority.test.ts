import { describe, expect, it } from 'vitest';
import { silentLog } from '../../../../../node/src/lib/log.ts';
import { MemoryCluster, openTrio } from '../memory-cluster.ts';
import type { MemoryMember } from '../memory-cluster.ts';
import { write } from '../snapshots/snapshot-trio.ts';

const errors: string[] = [];
const log = { ...silentLog, error: (_fields: object, message: string) => void errors.push(message) };

const reasonsOf = ({ consensus }: MemoryMember): string[] => consensus.status().problems.map(({ reason }) => reason);

/** Expects the problem once in each place: in the log, as an event, and in the status. */
async function expectSaid(cluster: MemoryCluster, member: MemoryMember, reason: RegExp): Promise<void> {
  await cluster.time.pass(90_000);
  expect(errors).toEqual([expect.stringMatching(reason)]);
  expect(reasonsOf(member)).toEqual(errors);
  const told = member.events.flatMap((event) => (event.kind === 'problem' ? [event.problem.reason] : []));
  expect(told).toEqual(errors);
}

describe('a member without a majority from its start says who is missing', () => {
  it('if no cluster was founded yet', async () => {
    errors.length = 0;
    const cluster = await MemoryCluster.openWith({ log }, 'a', 'b', 'c');
    const [a, b, c] = [...cluster.members.values()] as [MemoryMember, MemoryMember, MemoryMember];
    for (const other of [b, c]) await cluster.stop(other);
    await expectSaid(cluster, a, /^no cluster is known yet: .*so far: "a"; not/);
    await cluster.start('b');
    await cluster.leader();
    expect(reasonsOf(a)).toEqual([]);
    await a.consensus.close();
    expect(reasonsOf(a)).toEqual([]);
  });

  it('if a power cut has left it alone', async () => {
    const { cluster, leader } = await openTrio({ log });
    await write(cluster, leader, 'one');
    await cluster.allApplied(['one']);
    await cluster.time.until('all to be met', () => leader.consensus.status().membership?.unmet === 0);
    for (const member of [...cluster.members.values()]) await cluster.stop(member);
    errors.length = 0;
    const survivor = await cluster.start(leader.id);
    await expectSaid(cluster, survivor, /^no leader can be elected: 2 of 3 members must vote, but only "\w" can; not/);
  });
});
