import { describe, expect, it } from 'vitest';
import { commitTimeoutMs } from '../../../../../node/src/consensus/member/operations/proposals.ts';
import type { Effects } from '../../../../../node/src/consensus/raft/core.ts';
import { encodeMembership, initialMembership } from '../../../../../node/src/consensus/raft/state/membership.ts';
import type { Entry, Membership } from '../../../../../node/src/consensus/raft/types.ts';
import { silentLog } from '../../../../../node/src/lib/log.ts';
import { openTrio } from '../memory-cluster.ts';
import { turn } from '../manual-time.ts';
import type { ManualTime } from '../manual-time.ts';
import { openRig } from '../scripted-rig.ts';
import { peer, roleChanged, ScriptedCore } from '../test-doubles.ts';
import type { Rig } from '../scripted-rig.ts';
import { errorWith } from '../../../../support/error-with.ts';

const trio = initialMembership({
  clusterId: 'c',
  voters: ['a', 'b', 'c'].map((id) => ({ id, incarnation: '1' })),
  unmet: 0,
});
const withD: Membership = { ...trio, learners: ['d'], addresses: { d: 'host-d:7000' } };
const joint: Membership = { ...trio, outgoing: { voters: trio.voters, unmet: 0 } };

const entryOf = (index: number, membership: Membership, term = 1): Entry => ({
  index,
  term,
  kind: 'membership',
  data: encodeMembership(membership),
});

/** A leader that accepts every change as entry 2 of term 1. */
async function leader(membership = trio): Promise<Rig> {
  const core = new ScriptedCore();
  core.state = { ...core.state, role: 'leader', membership };
  core.respond = (input): Partial<Effects> =>
    input.kind === 'change' ? { change: { accepted: true, term: 1, index: 2 } } : {};
  const rig = await openRig({ core });
  rig.step({ events: [roleChanged('leader', 1)], committed: [entryOf(1, trio)] });
  return rig;
}

/** The outcome once everything that needs no time has happened; null if there is none yet. */
async function codeOf(time: ManualTime, promise: Promise<void>): Promise<string | null> {
  let code: string | null = null;
  promise.then(
    () => (code = 'made'),
    (error: unknown) => (code = (error as { code: string }).code),
  );
  for (let turns = 0; turns < 3; turns += 1) {
    await turn();
    time.runDeferred();
  }
  return code;
}

describe('a membership change', () => {
  it('that no majority can write ends as unknown (W8)', async () => {
    const { consensus, time } = await leader();
    const changing = codeOf(time, consensus.removeNode('c'));
    time.advance(commitTimeoutMs);
    expect(await changing).toBe('OUTCOME_UNKNOWN');
  });

  it('resolves when its entry is applied, and not before', async () => {
    const { consensus, step, core, time } = await leader();
    const change = consensus.addNode('d', 'host-d:7000');
    expect(core.inputs.at(-1)).toEqual({
      kind: 'change',
      changes: [{ kind: 'addLearner', id: 'd', address: 'host-d:7000' }],
    });
    expect(await codeOf(time, change)).toBeNull();
    step({ committed: [entryOf(2, withD)] });
    expect(await codeOf(time, change)).toBe('made');
  });

  it('by a joint membership resolves when that is over', async () => {
    const { consensus, step, time } = await leader(joint);
    const change = consensus.changeMembers([
      { kind: 'demote', id: 'b' },
      { kind: 'promote', id: 'd' },
    ]);
    step({ committed: [entryOf(2, joint)] });
    expect(await codeOf(time, change)).toBeNull();
    step({ committed: [entryOf(3, trio)] });
    expect(await codeOf(time, change)).toBe('made');
  });

  it.each([
    ['inProgress', 'CHANGE_IN_PROGRESS'],
    ['notCaughtUp', 'NOT_CAUGHT_UP'],
    ['quorumAtRisk', 'QUORUM_AT_RISK'],
    ['impossible', 'CHANGE_IMPOSSIBLE'],
    ['notLeader', 'NOT_LEADER'],
  ] as const)('that the core refuses as %s is refused as %s, with the reason', async (code, expected) => {
    const core = new ScriptedCore();
    core.respond = (input): Partial<Effects> =>
      input.kind === 'change' ? { change: { accepted: false, code, reason: 'the reason', leaderId: 'b' } } : {};
    const { consensus, time } = await openRig({ core });
    await expect(time.settled(consensus.promote('d'))).rejects.toMatchObject(errorWith(expected, /the reason|"b" is/));
  });

  it('that waits for a refused learner says why the learner was refused', async () => {
    const core = new ScriptedCore();
    const absent = { accepted: false, code: 'notCaughtUp', reason: 'd does not answer', leaderId: 'a' } as const;
    core.respond = (input): Partial<Effects> => (input.kind === 'change' ? { change: absent } : {});
    const { consensus, transport, time } = await openRig({ core });
    const status = { address: 'host-d:7000', expectedId: 'd', identity: null, lastHeardMs: null };
    transport.statuses = [{ ...status, state: 'refused', problem: 'it belongs to another cluster' }];
    const message = expect.stringContaining('d was refused: it belongs to another cluster') as string;
    await expect(time.settled(consensus.promote('d'))).rejects.toMatchObject({ code: 'NOT_CAUGHT_UP', message });
    transport.statuses = [{ ...status, state: 'connecting', problem: 'ECONNREFUSED' }];
    await expect(time.settled(consensus.promote('d'))).rejects.toThrow('d does not answer');
  });

  const adding = (id: string, address?: string): object => ({ kind: 'addLearner', id, address });
  const badAddresses = ['nonsense:port', '', 'h:1,x=h:2', '::1', 'h:1\n', 'h:1 ', 'h:1/learner'];
  const badIds = [' d', 'd ', '\nd', 'x,d', 'x=h,d', 'rack1/d', ''];

  it.each<[object, string]>([
    ...badAddresses.map((address): [object, string] => [adding('d', address), '']),
    ...badIds.map((id): [object, string] => [adding(id, 'h:1'), `${JSON.stringify(id)} is not a node id`]),
    [{ kind: 'add', id: 'd', address: 'h:1' }, 'unknown change "add"'],
    [{ kind: 'remove', id: 5 }, 'must be strings'],
    [adding('d'), 'must be strings'],
  ])('like %j is refused before it reaches the log', async (change, reason) => {
    const { consensus, core, time } = await leader();
    const changing = time.settled(consensus.changeMembers([change as never]));
    await expect(changing).rejects.toMatchObject(errorWith('CHANGE_IMPOSSIBLE', reason));
    expect(core.fedKinds()).not.toContain('change');
  });

  it('H3: is unknown if the leadership is lost before it is committed, or if another entry takes its place', async () => {
    const lost = await leader();
    const change = lost.consensus.removeNode('c');
    lost.step({ events: [roleChanged('follower', 2)] });
    expect(await codeOf(lost.time, change)).toBe('OUTCOME_UNKNOWN');

    const replaced = await leader();
    const other = replaced.consensus.removeNode('c');
    replaced.step({ committed: [entryOf(2, trio, 2)] });
    expect(await codeOf(replaced.time, other)).toBe('OUTCOME_UNKNOWN');
  });

  it('H3: ends with this member', async () => {
    const { consensus, time } = await leader();
    const change = consensus.demote('b');
    const ended = codeOf(time, change);
    void consensus.close();
    expect(await ended).toBe('OUTCOME_UNKNOWN');
    expect(await codeOf(time, consensus.demote('b'))).toBe('SHUTTING_DOWN');
  });

  it('H3: ends with a failure of this member and names it, as does a change requested afterwards', async () => {
    const { consensus, step, time } = await leader();
    const change = consensus.demote('b');
    step({ events: [{ kind: 'removed', index: 7, term: 1 }] });
    const reason = expect.stringMatching(/removed from its cluster by entry 7 .*`join`/) as string;
    await expect(time.settled(change)).rejects.toMatchObject({ code: 'OUTCOME_UNKNOWN', message: reason });
    await expect(time.settled(consensus.demote('b'))).rejects.toMatchObject({ code: 'SHUTTING_DOWN', message: reason });
  });
});

describe('the transport', () => {
  const changed = (membership: Membership): Partial<Effects> => ({
    events: [{ kind: 'membershipChanged', membership, index: 2, term: 1, reason: '' }],
  });

  it('reaches an added member as soon as the entry is here, and from the start if the log has it', async () => {
    const rig = await leader();
    rig.step(changed(withD));
    expect([...rig.transport.added]).toEqual([['d', 'host-d:7000']]);
    const restarted = await leader(withD);
    expect([...restarted.transport.added]).toEqual([['d', 'host-d:7000']]);
  });

  it('drops a removed member once its connection ends, since it learns of its removal over that connection', async () => {
    const { step, transport } = await leader(withD);
    transport.handlers.onPeerUp(peer('d'));
    step(changed(trio));
    expect(transport.added.size).toBe(1);
    transport.handlers.onPeerDown(peer('d'), 'closed');
    expect(transport.added.size).toBe(0);
  });

  it('drops a member whose entry another leader replaced, and follows one that returns elsewhere', async () => {
    const { step, transport } = await leader();
    step(changed(withD));
    step(changed(trio));
    expect(transport.added.size).toBe(0);
    step(changed({ ...withD, addresses: { d: 'elsewhere:7000' } }));
    expect([...transport.added]).toEqual([['d', 'elsewhere:7000']]);
    transport.handlers.onPeerUp(peer('d'));
    const removed = [{ id: 'd', incarnation: peer('d').incarnation }];
    step(changed({ ...withD, removed, addresses: { d: 'back:7000' } }));
    expect([...transport.added]).toEqual([['d', 'back:7000']]);
  });

  it('reaches a learner at its new address even if movePeer is called as soon as this member is open (M11)', async () => {
    const core = new ScriptedCore();
    core.state = { ...core.state, membership: withD };
    const turns: (() => void)[] = [];
    const { transport, consensus } = await openRig({ core, defer: (callback) => void turns.push(callback) });
    consensus.movePeer('d', 'elsewhere:7000');
    for (const callback of turns.splice(0)) callback();
    expect([...transport.added]).toEqual([['d', 'elsewhere:7000']]);
  });

  it('refuses an invalid address for a member at once', async () => {
    const { transport, consensus, time } = await leader(withD);
    const before = [...transport.added];
    for (const address of ['10.0.0.500:7000', 'host-d:port', 'one:7000,two:7000']) {
      expect(() => consensus.movePeer('d', address)).toThrow(expect.objectContaining({ code: 'CHANGE_IMPOSSIBLE' }));
    }
    time.runDeferred();
    expect([...transport.added]).toEqual(before);
    // The node that answers there has the given name: nodes ask unknown peers for it, and tell the member.
    expect(() => consensus.movePeer('web 1', 'host-w:7000')).not.toThrow();
  });

  it('keeps reaching a learner at its new address, whatever else changes, without involving the core (M11)', async () => {
    const { step, transport, consensus, core, time } = await leader(withD);
    const heard = core.inputs.length;
    consensus.movePeer('d', 'elsewhere:7000');
    time.runDeferred();
    expect(core.inputs).toHaveLength(heard);
    step(changed({ ...withD, learners: ['d', 'e'], addresses: { ...withD.addresses, e: 'host-e:7000' } }));
    expect([...transport.added]).toEqual([
      ['d', 'elsewhere:7000'],
      ['e', 'host-e:7000'],
    ]);
  });
});

it('a learner that returns at another address is the same learner, and cannot be added there again (M11)', async () => {
  const { cluster, leader: first } = await openTrio();
  await cluster.propose(first, 'x');
  expect(await cluster.outcome(first.consensus.addNode('d', 'host-d:7000'))).toBeUndefined();
  const learner = await cluster.start('d');
  await cluster.allApplied(['x']);
  const { membership } = first.consensus.status();
  expect(membership).toMatchObject({ learners: ['d'], voters: [{ id: 'a' }, { id: 'b' }, { id: 'c' }] });

  await cluster.stop(learner);
  for (const { consensus } of cluster.members.values()) consensus.movePeer('d', 'elsewhere:7000');
  await cluster.start('d');
  const again = await cluster.outcome(first.consensus.addNode('d', 'elsewhere:7000'));
  expect(again).toMatchObject({ code: 'CHANGE_IMPOSSIBLE' });
  await cluster.propose(first, 'y');
  await cluster.allApplied(['x', 'y']);
  for (const { consensus } of cluster.members.values()) expect(consensus.status().membership).toEqual(membership);
});

it('a removed member ends without an error in its log, because it may have asked for that', async () => {
  const errors: string[] = [];
  const log = { ...silentLog, error: (_fields: object, message: string) => void errors.push(message) };
  const { step, events, consensus, time } = await openRig({ log });
  step({ events: [{ kind: 'removed', index: 7, term: 1 }] });
  expect(events).toContainEqual({ kind: 'raft', event: { kind: 'removed', index: 7, term: 1 } });
  const fatal = events.find((event) => event.kind === 'fatal');
  expect(fatal).toMatchObject({ error: { code: 'REMOVED', isFatal: true } });
  expect(errors).toEqual([]);
  await expect(time.settled(consensus.propose(Buffer.from('x')))).rejects.toMatchObject({ code: 'SHUTTING_DOWN' });
});
