import { afterEach, expect, it } from 'vitest';
import type { ConsensusStatus } from '../../../../../node/src/consensus/member/consensus.ts';
import type { ListedMember } from '../../../../../node/src/server/discovery/list/member-list.ts';
import { silentLog } from '../../../../../node/src/lib/log.ts';
import { comingAfterMs } from '../../../../../node/src/server/discovery/list/list-changes.ts';
import { ListPolicy, type ListPolicyOptions } from '../../../../../node/src/server/discovery/list/list-policy.ts';
import {
  MembershipReconciler,
  type MembershipReconcilerOptions,
} from '../../../../../node/src/consensus/discovery/membership/membership-reconciler.ts';
import { nextMembership } from '../../../../../node/src/consensus/raft/membership/next-membership.ts';
import type { MemberChange } from '../../../../../node/src/consensus/raft/core.ts';
import { initialMembership } from '../../../../../node/src/consensus/raft/state/membership.ts';
import type { Membership } from '../../../../../node/src/consensus/raft/types.ts';
import { ManualTime, turn } from '../../../consensus/member/manual-time.ts';

const listed = (ids: string): ListedMember[] =>
  ids.split('').map((id) => ({ id, address: `${id}:7000`, isLearner: false }));
const time = new ManualTime();
let reconciler: MembershipReconciler;
afterEach(() => reconciler.close());

it('a leader removes no voter for five minutes while the machine of a new voter in the list is still missing', async () => {
  const voters = ['a', 'b', 'c'].map((id) => ({ id, incarnation: `${id}1` }));
  let membership: Membership = initialMembership({ clusterId: 'x', voters, unmet: 0 });
  let ids = 'abc';
  const made: MemberChange[] = [];
  const peers = ['b', 'c'].map((nodeId) => ({
    address: `${nodeId}:7000`,
    expectedId: nodeId,
    state: 'connected' as const,
    problem: null,
    lastHeardMs: 0,
    identity: {
      nodeId,
      incarnation: `${nodeId}1`,
      session: 's',
      clusterId: 'x',
      listedSize: 3,
      region: '',
      apiAddress: '',
      electionPriority: 0,
      isLearner: false,
    },
  }));
  const consensus: MembershipReconcilerOptions['consensus'] & ListPolicyOptions['consensus'] = {
    status: () => ({ leading: true, membership, nodeId: 'a' }) as ConsensusStatus,
    peers: () => peers,
    subscribe: () => () => undefined,
    changeMembers: (changes) => {
      made.push(...changes);
      membership = nextMembership(membership, changes, (id) => `${id}1`) as Membership;
      return Promise.resolve();
    },
    movePeer: () => undefined,
    handle: () => undefined,
    request: () => Promise.resolve(Buffer.from(JSON.stringify({ ids: ids.split('') }))),
  };
  const list = { members: () => listed(ids), isFresh: () => true, problem: () => null, close: () => undefined };
  const { clock } = time;
  reconciler = new MembershipReconciler({
    consensus,
    clock,
    log: silentLog,
    ownAddress: 'a:7000',
    isLearner: false,
    addresses: () => listed(ids).map(({ address }) => address),
    identify: () => Promise.resolve(null),
    createPolicy: ({ onDecision }) => new ListPolicy({ consensus, list, clock, onAnswer: onDecision }),
  });
  const pass = async (ms: number): Promise<void> => {
    for (let passedMs = 0; passedMs < ms; passedMs += 1_000) {
      await turn();
      time.advance(1_000);
    }
    await turn();
  };
  await pass(10_000);
  ids = 'abd';
  await pass(comingAfterMs - 5_000);
  expect(made).toEqual([]);
  await pass(10_000);
  expect(made).toEqual([{ kind: 'remove', id: 'c' }]);
});
