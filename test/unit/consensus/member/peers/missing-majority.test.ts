import { describe, expect, it } from 'vitest';
import { initialMembership } from '../../../../../node/src/consensus/raft/state/membership.ts';
import * as consensus from '../../../../../node/src/consensus/member/peers/missing-majority.ts';
import type { PeerProblem, PeerStatus } from '../../../../../node/src/consensus/transport/transport.ts';
import { peer as identityOf } from '../test-doubles.ts';

type Status = Parameters<typeof consensus.missingMajority>[0];

const missingMajority = (status: Status, peers: readonly PeerStatus[], joins = false): PeerProblem | null =>
  consensus.missingMajority(status, peers, joins);

const statusOf = (voters: readonly string[], unmet: number, changes: Partial<Status> = {}): Status => ({
  nodeId: 'a',
  incarnation: 'disk-a',
  leaderId: null,
  listedSize: 3,
  membership: initialMembership({
    clusterId: 'c',
    voters: voters.map((id) => ({ id, incarnation: `disk-${id}` })),
    unmet,
  }),
  ...changes,
});

const peer = (id: string, state: PeerStatus['state'], incarnation = `disk-${id}`): PeerStatus => ({
  address: `host-${id}:7000`,
  expectedId: id,
  identity: { ...identityOf(id), incarnation },
  state,
  problem: null,
  lastHeardMs: null,
});

describe('a missing majority', () => {
  it('is reported for two founders of three if one is lost, since the third cannot vote although it is there', () => {
    expect(missingMajority(statusOf(['a', 'b'], 1), [peer('b', 'connecting'), peer('c', 'connected')])).toEqual({
      address: 'host-b:7000',
      reason: expect.stringMatching(
        /^no leader can be elected: .* only "a" can; not connected: "b"; .*docs\/consensus\/README.md$/,
      ) as string,
      noQuorum: expect.stringMatching(/^no leader can be elected: .*; not connected: "b"$/) as string,
    });
  });

  it.each([
    ['refuses this node, or is refused', peer('b', 'refused')],
    ['has accepted a connection but has not connected back', { ...peer('b', 'connecting'), lastHeardMs: 5 }],
    ['has another id than the list says', { ...peer('x', 'refused'), identity: null }],
  ])('is not certain while a node answers that %s, since the others may have a leader', (_, answering) => {
    const problem = missingMajority(statusOf(['a', 'b', 'c'], 0), [answering, peer('c', 'connecting')]);
    expect(problem).toEqual({
      address: answering.address,
      reason: expect.stringMatching(
        `^cannot tell whether there is a leader: .* a node answers at ${answering.address}`,
      ) as string,
    });
  });

  it('is certain if those that answer have lost their disks, and no remedy then needs a majority', () => {
    const lost = [peer('b', 'refused', 'new disk'), peer('c', 'refused', 'new disk')];
    expect(missingMajority(statusOf(['a', 'b', 'c'], 0), lost)?.reason).toMatch(/^no leader can be .*`tutti recover`/);
    const survivor = { ...peer('b', 'refused'), isDiskReplaced: true as const };
    expect(missingMajority(statusOf([], 0, { membership: null }), [survivor], true)?.reason).toMatch(
      /: see the problem/,
    );
  });

  it('is reported on a node that is not a voter, and for a voter with another disk', () => {
    const reason = (status: Status, peers: readonly PeerStatus[]): string | undefined =>
      missingMajority(status, peers)?.reason;
    expect(reason(statusOf(['b', 'c'], 1), [])).toMatch(/no connected member can; not connected: "b", "c"/);
    expect(reason(statusOf(['a', 'b'], 1), [peer('b', 'connected', 'another disk')])).toMatch(/not connected: "b"/);
  });

  it('is reported for either set during a membership change, since a majority of the new set alone elects nobody', () => {
    const { membership } = statusOf(['a', 'b', 'c'], 0);
    const before = ['a', 'd', 'e'].map((id) => ({ id, incarnation: `disk-${id}` }));
    const joint = { membership: { ...membership!, outgoing: { voters: before, unmet: 0 } } };
    const connected = ['b', 'c'].map((id) => peer(id, 'connected'));
    const away = ['d', 'e'].map((id) => peer(id, 'connecting'));
    const problem = missingMajority(statusOf([], 0, joint), [...connected, ...away]);
    expect(problem?.address).toBe('host-d:7000, host-e:7000');
    expect(problem?.reason).toMatch(
      /^no leader can be elected: 2 of 3 members \("a", "b", "c"\) and 2 of 3 members \("a", "d", "e"\) must vote, .* only "a", "b", "c" can; not connected: "d", "e";/,
    );
    expect(missingMajority(statusOf([], 0, joint), [...connected, peer('d', 'connected')])).toBeNull();
  });

  it('is reported for founders, or for the members that should admit this node, if no cluster is known', () => {
    const status = statusOf([], 0, { membership: null });
    const [b, c] = [peer('b', 'connecting'), { ...peer('c', 'connecting'), identity: null, expectedId: null }];
    expect(missingMajority(status, [b, c])).toEqual({
      address: 'host-b:7000, host-c:7000',
      reason: expect.stringMatching(
        /^no cluster is known yet: 2 of 3 .*; not connected: "b", "host-c:7000"; start them/,
      ) as string,
    });
    const refusing = peer('b', 'refused');
    expect(missingMajority(status, [refusing, c])?.reason).toMatch(/; "b" answers .*: see the problem/);
    expect(missingMajority(status, [refusing, c], true)?.reason).toMatch(
      /; "b" answers .*: if they have a leader, call `addNode`/,
    );
    expect(missingMajority(status, [b, c], true)?.reason).toMatch(/^no cluster is known yet: this node is waiting/);
    for (const joins of [false, true]) expect(missingMajority(status, [peer('b', 'connected'), c], joins)).toBeNull();
  });

  it('is not reported while enough voters are connected, or a leader is known', () => {
    const alone = statusOf(['a', 'b', 'c'], 0);
    expect(missingMajority(alone, [peer('b', 'connected'), peer('c', 'connecting')])).toBeNull();
    expect(missingMajority({ ...alone, leaderId: 'b' }, [])).toBeNull();
  });
});
