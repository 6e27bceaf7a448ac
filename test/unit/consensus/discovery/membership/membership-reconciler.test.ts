import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { MembershipReconciler } from '../../../../../node/src/consensus/discovery/membership/membership-reconciler.ts';
import { silentLog } from '../../../../../node/src/lib/log.ts';
import { ManualClock } from '../../../../support/manual-clock.ts';
import { trio } from '../../raft/rig.ts';

const letters = 'abcdefghijklmnopqrst';
const [all, inTurn, none] = [`${letters} ${letters} ${letters}`, 'ab cd ef', '  '];
const membership = { ...trio, learners: ['learner'] };
const follower = {
  leaderId: 'other',
  isLearner: false,
  identity: {},
  expectedId: 'voter',
  problem: null,
  probesSparingly: true,
};

it.each([
  ['the leader', { leaderId: 'self' }, all],
  ['a leader that is still dialling a', { leaderId: 'self', identity: null }, all.replaceAll('a', '')],
  ['a follower that is still dialling', { identity: null }, none],
  ['a leader with a learner at a', { leaderId: 'self', expectedId: 'learner' }, all.replaceAll('a', '')],
  ['a voter without a leader', { leaderId: null }, all],
  ['a member of the library', { isLearner: true, probesSparingly: false }, all],
  ['a voter that follows', {}, inTurn],
  ['a learner without a leader', { isLearner: true, leaderId: null }, inTurn],
  ['a learner that cannot reach a peer', { isLearner: true, problem: 'reset' }, inTurn],
  ['a learner that misses nobody', { isLearner: true }, none],
])('%s asks only as many unknown addresses as it needs', async (_who, changes, expected) => {
  const { leaderId, identity, expectedId, problem, ...options } = { ...follower, ...changes };
  const clock = new ManualClock();
  const asked: string[] = [];
  const consensus = {
    status: () => ({ nodeId: 'self', leaderId, membership }),
    peers: () => [{ address: 'a', state: 'connecting', identity, expectedId, problem }],
    subscribe: () => () => undefined,
  };
  const reconciler = new MembershipReconciler({
    ...options,
    consensus: consensus as never,
    addresses: () => letters.split(''),
    ownAddress: 'own',
    identify: (address) => {
      asked.push(address);
      return Promise.resolve(null);
    },
    createPolicy: () => ({ decide: () => [] }),
    clock,
    log: silentLog,
  });
  for (let round = 1; round < 3; round += 1) {
    await nextTurn();
    asked.push(' ');
    clock.advance(1_000);
  }
  reconciler.close();
  expect(asked.join('')).toBe(expected);
});

it('admits many newcomers in one entry, and one by one if that is refused', async () => {
  const attempts: number[] = [];
  const changeMembers = (changes: readonly unknown[]): Promise<never> => {
    attempts.push(changes.length);
    return Promise.reject(new Error('refused'));
  };
  const consensus = {
    status: () => ({ membership }),
    peers: () => [],
    subscribe: () => () => undefined,
    changeMembers,
  };
  const reconciler = new MembershipReconciler({
    ...follower,
    consensus: consensus as never,
    addresses: () => letters.split(''),
    ownAddress: 'own',
    identify: () => Promise.resolve(null),
    createPolicy: () => ({ decide: () => ['a', 'b', 'c'].map((id) => ({ kind: 'addLearner', id, address: id })) }),
    clock: new ManualClock(),
    log: silentLog,
  });
  await nextTurn();
  reconciler.close();
  expect(attempts).toEqual([3, 1, 1, 1]);
});
