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
import type { Membership } from '../../../../../node/src/consensus/raft/types.ts';
import { ManualTime, turn } from '../../../consensus/member/manual-time.ts';
import { connected, members } from '../../../consensus/discovery/membership/situation.ts';

const listed = (ids: string): ListedMember[] =>
  ids.split('').map((id) => ({ id, address: `${id}:7000`, isLearner: false }));
const time = new ManualTime();
let reconciler: MembershipReconciler;
afterEach(() => reconciler.close());

it('a leader removes no voter for five minutes while the machine of a new voter in the list is still missing', async () => {
  let membership = members(['a', 'b', 'c']);
  let ids = 'abc';
  const made: MemberChange[] = [];
  const consensus: MembershipReconcilerOptions['consensus'] & ListPolicyOptions['consensus'] = {
    status: () => ({ leading: true, membership, nodeId: 'a' }) as ConsensusStatus,
    peers: () => ['b', 'c'].map(connected),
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
