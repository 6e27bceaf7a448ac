import { describe, expect, it } from 'vitest';
import { EventNamer, eventNames } from '../../../../../node/src/consensus/member/observation/event-names.ts';
import type { EventName } from '../../../../../node/src/consensus/member/observation/event-names.ts';
import type { ObservedEvent } from '../../../../../node/src/consensus/member/observation/observers.ts';
import type { ConsensusOptions } from '../../../../../node/src/consensus/member/options.ts';
import { defaultSnapshotPolicy } from '../../../../../node/src/consensus/member/snapshots/policy.ts';
import { initialMembership } from '../../../../../node/src/consensus/raft/state/membership.ts';
import type { Membership } from '../../../../../node/src/consensus/raft/types.ts';
import type { MemoryMember } from '../memory-cluster.ts';
import { MemoryCluster, openTrio } from '../memory-cluster.ts';
import { turn } from '../manual-time.ts';
import { openRig } from '../scripted-rig.ts';
import { batch, entry } from '../test-doubles.ts';

/** The events of the other service, which prefixes each with `consensus.`, and of which it emits three. */
const namesElsewhere = `node.started node.stopped node.joined node.left node.failed node.recovered
  leader.elected leader.stepdown leader.transfer leader.lost
  role.changed role.follower role.candidate role.leader
  cluster.formed cluster.updated quorum.achieved quorum.lost membership.changed
  log.appended log.committed log.compacted log.truncated
  snapshot.started snapshot.completed snapshot.failed snapshot.restored
  health.healthy health.unhealthy health.degraded health.recovering
  config.updated config.reloaded`.split(/\s+/) as EventName[];

const namesOf = ({ events }: MemoryMember): EventName[] => events.flatMap(({ names }) => names);

/** Whether the events contain the wanted ones in that order. */
function expectInOrder(member: MemoryMember, wanted: readonly EventName[]): void {
  const names = namesOf(member);
  let from = 0;
  for (const name of wanted) {
    const at = names.indexOf(name, from);
    expect(at, `${name} after ${names.slice(0, from).join(', ')}; then ${names.slice(from).join(', ')}`).not.toBe(-1);
    from = at + 1;
  }
}

/** A leader with an entry of its own is cut off, replaced, and returns. */
async function eventfulLife(): Promise<{ cluster: MemoryCluster; first: MemoryMember; second: MemoryMember }> {
  const renewals = new Set<(what: string) => void>();
  const reloads: ConsensusOptions<string>['reloads'] = (tell) => {
    renewals.add(tell);
    return () => renewals.delete(tell);
  };
  const cluster = await MemoryCluster.openWith({ timings: 'auto', reloads }, 'a', 'b', 'c');
  // Met after the founding.
  cluster.isolate('c');
  const first = await cluster.leader();
  cluster.rejoin('c');
  await cluster.propose(first, 'x');
  await cluster.time.until('all met', () => first.consensus.status().membership?.unmet === 0);
  await cluster.time.until('auto timings', () => first.consensus.status().timings.electionTimeoutMaxMs === 300);
  for (const tell of renewals) tell('keys');
  cluster.isolate(first.id);
  const lost = cluster.outcome(first.consensus.propose(Buffer.from('lost')));
  const second = await cluster.leader(cluster.others(first));
  expect(await lost).toMatchObject({ code: 'OUTCOME_UNKNOWN' });
  await cluster.propose(second, 'y');
  await cluster.time.until('silence noticed', () => namesOf(second).includes('node.failed'));
  cluster.rejoin(first.id);
  await cluster.allApplied(['x', 'y']);
  await cluster.time.until('recovery noticed', () => namesOf(second).includes('node.recovered'));
  await cluster.outcome(second.consensus.transferLeadership());
  await cluster.stop(second);
  expect(renewals.size).toBe(2);
  return { cluster, first, second };
}

describe('observers', () => {
  it('see the consequences of their own actions after the event that caused them, and nothing after the end', async () => {
    const { consensus, step } = await openRig();
    const told: ObservedEvent[] = [];
    consensus.subscribe((event) => {
      if (event.kind === 'raft') void consensus.close();
    });
    consensus.subscribe((event) => void told.push(event));
    step({
      events: [
        { kind: 'leaderChanged', leaderId: 'b', term: 2 },
        { kind: 'leaderChanged', leaderId: 'c', term: 3 },
      ],
    });
    await turn();
    expect(told.map(({ kind }) => kind)).toEqual(['raft', 'stopped']);
    expect(told[1]!.sequence).toBe(told[0]!.sequence + 1);
  });

  it('that subscribe after the end are told of it in order, unless they unsubscribe', async () => {
    const { consensus, store, step } = await openRig();
    step({ persist: batch(1) });
    await store.fail(1, new Error('EIO'));
    const told: ObservedEvent[] = [];
    consensus.subscribe((event) => void told.push(event));
    consensus.subscribe((event) => void told.push(event))();
    expect(told).toEqual([]);
    await turn();
    expect(told.map(({ kind }) => kind)).toEqual(['stopped', 'fatal']);
  });

  it('see every name, in the order in which things happened, numbered without gaps', async () => {
    const { first, second } = await eventfulLife();
    const ofFirst = `node.started health.unhealthy role.candidate leader.elected role.leader health.degraded
      cluster.formed log.committed cluster.updated health.healthy config.updated config.reloaded
      log.appended quorum.lost node.failed role.follower leader.stepdown leader.lost health.unhealthy
      quorum.achieved health.recovering log.truncated`;
    expectInOrder(first, ofFirst.split(/\s+/) as EventName[]);
    expectInOrder(second, ['node.failed', 'node.recovered', 'leader.transfer', 'leader.elected', 'node.stopped']);
    const seen = new Set([...namesOf(first), ...namesOf(second)]);
    // The next test covers these.
    const others = ['node.left', 'log.compacted', ...namesElsewhere.filter((name) => name.startsWith('snapshot.'))];
    expect(namesElsewhere.filter((name) => !seen.has(name))).toEqual(others);
    expect(eventNames.toSorted()).toEqual(namesElsewhere.toSorted());
    expect(first.events[0]).toMatchObject({ kind: 'started', sequence: 1 });
    for (const { events } of [first, second]) {
      expect(events.map(({ sequence }) => sequence)).toEqual(events.map((_, at) => events[0]!.sequence + at));
    }
  });

  it("see an election, and what it truncated, before the new leader's entries", async () => {
    const { first, second } = await eventfulLife();
    const ofLog = (member: MemoryMember, after: EventName): EventName[] => {
      const names = namesOf(member);
      const told: readonly EventName[] = ['leader.elected', 'log.truncated', 'log.appended', 'log.committed'];
      return names.slice(names.indexOf(after)).filter((name) => told.includes(name));
    };
    expect(ofLog(first, 'role.candidate').slice(0, 3)).toEqual(['leader.elected', 'log.appended', 'log.committed']);
    expect(ofLog(second, 'role.candidate').slice(0, 2)).toEqual(['leader.elected', 'log.appended']);
    const deposed = ofLog(first, 'leader.lost');
    expect(deposed.slice(0, 3)).toEqual(['leader.elected', 'log.truncated', 'log.appended']);
  });

  it('of a removed member see how it learned of its removal, and then its end', async () => {
    const { consensus, step } = await openRig();
    const told: string[] = [];
    consensus.subscribe(({ kind }) => told.push(kind));
    step({ committed: [entry(1)], events: [{ kind: 'removed', index: 1, term: 1 }] });
    await turn();
    expect(told).toEqual(['raft', 'committed', 'stopped', 'fatal']);
  });

  it('see a name for members that leave, and for each stage of a snapshot', async () => {
    const policy = { ...defaultSnapshotPolicy, intervalMs: 1e9, logBytes: 1e12 };
    const { cluster, leader, follower: away, other } = await openTrio({ policy });
    await cluster.time.until('all met', () => leader.consensus.status().membership?.unmet === 0);
    cluster.isolate(away.id);
    await cluster.propose(leader, 'x');
    await cluster.outcome(leader.consensus.snapshot());
    expectInOrder(leader, ['snapshot.started', 'snapshot.completed', 'log.compacted']);
    cluster.rejoin(away.id);
    await cluster.time.until('it is restored', () => namesOf(away).includes('snapshot.restored'));
    await cluster.propose(leader, 'y');
    // No array is that long, so the snapshot throws.
    leader.machine.padding = -1;
    expect(await cluster.outcome(leader.consensus.snapshot())).toBeInstanceOf(Error);
    expectInOrder(leader, ['log.compacted', 'snapshot.started', 'snapshot.failed']);
    await cluster.outcome(leader.consensus.removeNode(other.id));
    expect(namesOf(leader)).toContain('node.left');
  });

  it('see a cluster formed once, and a node joined once: as a learner, and not again as a voter', () => {
    const founded = initialMembership({ clusterId: 'c', voters: [{ id: 'a', incarnation: 'disk-a' }], unmet: 0 });
    const learning = { ...founded, learners: ['d'] };
    const voting = { ...founded, voters: [...founded.voters, { id: 'd', incarnation: 'disk-d' }] };
    const namesAfter = (atStart: Membership | null, ...memberships: Membership[]): readonly string[] => {
      const namer = new EventNamer('a', atStart);
      return memberships
        .map((membership) =>
          namer.namesOf({
            kind: 'raft',
            event: { kind: 'membershipChanged', membership, index: 1, term: 1, reason: '' },
          }),
        )
        .at(-1)!;
    };
    expect(namesAfter(null, founded)).toEqual(['membership.changed', 'cluster.formed']);
    expect(namesAfter(founded, learning)).toEqual(['membership.changed', 'cluster.updated', 'node.joined']);
    expect(namesAfter(learning, voting)).toEqual(['membership.changed', 'cluster.updated']);
    expect(namesAfter(null, founded, learning, founded)).toEqual([
      'membership.changed',
      'cluster.updated',
      'node.left',
    ]);
  });

  it('see no cluster formed if a member gets its first membership by a snapshot, even that of the founding', async () => {
    const policy = { ...defaultSnapshotPolicy, intervalMs: 1e9, logBytes: 1e12 };
    const cluster = await MemoryCluster.openWith({ policy, listedSize: 3 }, 'a', 'b');
    const leader = await cluster.leader();
    await cluster.propose(leader, 'x');
    await cluster.outcome(leader.consensus.snapshot());
    const late = await cluster.start('c');
    await cluster.time.until('it is restored', () => namesOf(late).includes('snapshot.restored'));
    await cluster.time.until('its membership', () => late.consensus.status().membership?.unmet === 0);
    expectInOrder(late, ['snapshot.restored', 'membership.changed', 'cluster.updated']);
    expect(namesOf(late)).not.toContain('cluster.formed');
    expect(namesOf(leader).filter((name) => name === 'cluster.formed')).toHaveLength(1);
  });

  it('can filter events, which keep their numbers', async () => {
    const cluster = await MemoryCluster.open('a');
    const elected: number[] = [];
    const [member] = [...cluster.members.values()];
    member!.consensus.subscribe(
      ({ sequence }) => elected.push(sequence),
      ({ names }) => names.includes('leader.elected'),
    );
    await cluster.leader();
    expect(elected).toEqual(
      member!.events.filter(({ names }) => names.includes('leader.elected')).map((e) => e.sequence),
    );
    expect(elected).toHaveLength(1);
    expect(elected[0]).toBeGreaterThan(1);
  });

  it('see a peer fail once, whatever follows, and recover once', async () => {
    const { cluster, leader, follower: silent } = await openTrio();
    const count = (name: EventName): number => namesOf(leader).filter((other) => other === name).length;
    cluster.isolate(silent.id);
    await cluster.time.until('a silence', () => count('node.failed') === 1);
    await cluster.propose(leader, 'x');
    cluster.rejoin(silent.id);
    await cluster.allApplied(['x']);
    await cluster.time.until('an answer', () => count('node.recovered') === 1);
    expect(count('node.failed')).toBe(1);
  });
});

describe('the health of a member', () => {
  it('is degraded while one of three is away, and unhealthy without a leader or while the disk hangs', async () => {
    const { cluster, leader, follower: away } = await openTrio();
    const health = (member: MemoryMember): string | undefined =>
      member.events.findLast((event) => event.kind === 'health')?.health;
    await cluster.time.until('health', () => health(leader) === 'healthy');
    cluster.isolate(away.id);
    await cluster.time.until('a judgement', () => health(leader) === 'degraded' && health(away) === 'unhealthy');
    cluster.rejoin(away.id);
    await cluster.time.until('health', () => health(leader) === 'healthy' && health(away) === 'healthy');
    const answer = cluster.hang(away);
    await cluster.propose(leader, 'x');
    await cluster.time.until('the hang', () => health(away) === 'unhealthy');
    answer();
    await cluster.time.until('the end of the hang', () => health(away) === 'healthy');
    expect(health(leader)).toBe('healthy');
  });
});

describe('the counters', () => {
  it('count what was done, by the event and by the clock', async () => {
    const { cluster, first, second } = await eventfulLife();
    const stats = first.consensus.stats();
    expect(stats.proposals).toMatchObject({ committed: 1, refused: 0, unknown: 1, latency: { count: 1 } });
    expect(stats.proposals.latency.maxMs).toBeGreaterThan(0);
    expect(stats.elections.won).toBeGreaterThanOrEqual(1);
    expect(stats.elections.started).toBeGreaterThanOrEqual(stats.elections.won);
    expect(stats.log.appendedBytes).toBeGreaterThan(5);
    expect(stats.log.appended).toBeGreaterThan(stats.log.committed);
    expect(stats.disk.syncs.count).toBe(stats.disk.batches);
    expect(stats.messages.sent).toBeGreaterThan(5);
    expect(stats.messages.received).toBeGreaterThan(5);
    expect(stats.messages.dropped).toBeGreaterThan(0);
    expect([first, second].reduce((sum, { consensus }) => sum + consensus.stats().votes.granted, 0)).toBeGreaterThan(0);
    expect(second.consensus.stats().transfers).toEqual({ started: 1, failed: 0 });
    expect(await cluster.propose(second, 'z')).toMatchObject({ code: 'SHUTTING_DOWN' });
    expect(second.consensus.stats().proposals.refused).toBe(1);
    const third = cluster.others(first)[0]!;
    await cluster.outcome(third.consensus.read(() => 0));
    expect(third.consensus.stats().reads).toMatchObject({ answered: 1, refused: 0 });
  });
});
