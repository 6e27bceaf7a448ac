import { describe, expect, it } from 'vitest';
import { InvariantViolation } from '../../../../../node/src/lib/invariant.ts';
import {
  decodeMembership,
  encodeMembership,
  initialMembership,
} from '../../../../../node/src/consensus/raft/state/membership.ts';
import { emptyHardState } from '../../../../../node/src/consensus/raft/types.ts';
import { foundCluster, isGranted, memberOf, Rig, sent, unfoundedNode } from '../rig.ts';

describe('founding', () => {
  it('nobody campaigns before a majority of the list has connected', () => {
    const rig = unfoundedNode(5);
    rig.meet('n2');
    for (let round = 0; round < 5; round += 1) expect(rig.tick().sendNow).toEqual([]);
    rig.meet('n3');
    expect(sent(rig.tick(), 'voteRequest').map(({ to }) => to)).toEqual(['n2', 'n3']);
  });

  it('the first entry binds the first leader and the connected members, and counts the others as unmet', () => {
    const rig = unfoundedNode(3);
    rig.meet('n2');
    rig.campaign(['n2']);
    const effects = rig.grant('n2', false);
    const entry = effects.persist!.entries[0]!;
    expect(entry).toMatchObject({ index: 1, term: 1, kind: 'membership' });
    const membership = initialMembership({ clusterId: 'by-n1', voters: ['n1', 'n2'].map(memberOf), unmet: 1 });
    expect(decodeMembership(entry.data)).toEqual(membership);
    const reason = 'cluster founded by n1, n2';
    expect(effects.events).toContainEqual({ kind: 'membershipChanged', membership, index: 1, term: 1, reason });
    expect(rig.status.membership).toEqual(membership);
  });

  it('votes do not count without a handshake, or from more peers than are listed', () => {
    const rig = unfoundedNode(3);
    rig.meet('n2');
    rig.campaign(['n2']);
    rig.grant('n3', false);
    expect(rig.status.role).toBe('candidate');
    rig.meet('n3');
    const extra = rig.meet('n4');
    expect(extra.events).toMatchObject([
      { kind: 'peerRefused', id: 'n4', reason: expect.stringContaining('give all nodes the list') as string },
    ]);
    rig.grant('n4', false);
    expect(rig.status.role).toBe('candidate');
    rig.grant('n3', false);
    expect(rig.status.role).toBe('leader');
  });

  it('M2: an uncommitted founding entry is rolled back with its membership', () => {
    const rig = unfoundedNode(3);
    foundCluster(rig, ['n2']);
    const data = encodeMembership({ clusterId: 'by-n3', voters: ['n2', 'n3'].map(memberOf), unmet: 1 });
    const entries = [{ index: 1, term: 2, kind: 'membership' as const, data }];
    rig.receive({
      kind: 'appendRequest',
      from: 'n3',
      term: 2,
      prevLogIndex: 0,
      prevLogTerm: 0,
      entries,
      commitIndex: 0,
    });
    expect(rig.status.membership).toMatchObject({ clusterId: 'by-n3', unmet: 1 });
    // This node is not bound by it, and waits for an entry that binds it.
    rig.tick();
    rig.tick();
    expect(rig.status).toMatchObject({ role: 'follower', leaderId: null });
  });

  it('M14: a node with an empty log that has met a founded cluster neither founds one nor helps to', () => {
    const rig = unfoundedNode(3);
    rig.meet('n2', 'c1');
    rig.meet('n3');
    for (let round = 0; round < 5; round += 1) expect(rig.tick().sendNow).toEqual([]);
    expect(isGranted(rig.voteRequest('n3', 1, [0, 0]))).toBe(false);
    expect(isGranted(rig.voteRequest('n2', 2, [3, 1]))).toBe(true);
  });

  it('M14: a node still knows after a restart that it met a founded cluster, even if it cannot reach that cluster', () => {
    const { persist } = unfoundedNode(3).meet('n2', 'c1');
    expect(persist?.hardState).toEqual({ ...emptyHardState, foundedElsewhere: true });
    const restarted = new Rig({ log: [], listedSize: 3, ...persist!.hardState });
    restarted.meet('n3');
    for (let round = 0; round < 5; round += 1) expect(restarted.tick().sendNow).toEqual([]);
    expect(isGranted(restarted.voteRequest('n3', 1, [0, 0]))).toBe(false);
    expect(restarted.voteRequest('n2', 2, [3, 1]).persist?.hardState).toMatchObject({ foundedElsewhere: true });
  });

  it('M14: a node also learns of the founding from a commit, even over a connection that is older', () => {
    const rig = unfoundedNode(3);
    rig.meet('n2');
    rig.append('n2', 1, [4, 1], [], 0);
    const { persist } = rig.append('n2', 1, [4, 1], [], 1);
    expect(persist?.hardState).toMatchObject({ foundedElsewhere: true });
    expect(rig.append('n2', 1, [4, 1], [], 1).persist).toBeNull();
  });
});

describe('the membership in the log', () => {
  const valid = initialMembership({ clusterId: 'c1', voters: [memberOf('n1')], unmet: 0 });
  const decode = (value: unknown): unknown => decodeMembership(new TextEncoder().encode(JSON.stringify(value)));

  it('is read as it was written', () => {
    expect(decodeMembership(encodeMembership(valid))).toEqual(valid);
    const outgoing = { voters: [memberOf('n3')], unmet: 0 };
    const joint = { ...valid, learners: ['n2'], outgoing, addresses: { n2: 'host:7000' } };
    expect(decodeMembership(encodeMembership(joint))).toEqual(joint);
  });

  it.each([
    ['an unknown kind of voters', { ...valid, witnesses: [memberOf('n2')] }],
    ['learners that are not names', { ...valid, learners: [memberOf('n2')] }],
    ['an incomplete set of outgoing voters', { ...valid, outgoing: { voters: [memberOf('n2')] } }],
    ['an address that is not a string', { ...valid, addresses: { n1: 7000 } }],
    ['a member with an unknown field', { ...valid, voters: [{ ...memberOf('n1'), role: 'learner' }] }],
    ['a negative number of unmet members', { ...valid, unmet: -1 }],
    ['no voters', { ...valid, voters: undefined }],
  ])('is refused with %s: counted in part, it would give another quorum', (_what, value) => {
    expect(() => decode(value)).toThrow(InvariantViolation);
  });
});
