import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { MembershipReconciler } from '../../../../../node/src/consensus/discovery/membership/membership-reconciler.ts';
import { silentLog } from '../../../../../node/src/lib/log.ts';
import { ManualClock } from '../../../../support/manual-clock.ts';

const letters = 'abcdefghijklmnopqrst';
const [all, inTurn, none] = [`${letters} ${letters} ${letters}`, 'ab cd ef', '  '];
const follower = { leaderId: 'other', isLearner: false, identity: {}, problem: null, probesSparingly: true };

it.each([
  ['the leader', { leaderId: 'self' }, all],
  ['a leader that is still dialling a', { leaderId: 'self', identity: null }, all.replaceAll('a', '')],
  ['a follower that is still dialling', { identity: null }, none],
  ['a voter without a leader', { leaderId: null }, all],
  ['a member of the library', { isLearner: true, probesSparingly: false }, all],
  ['a voter that follows', {}, inTurn],
  ['a learner without a leader', { isLearner: true, leaderId: null }, inTurn],
  ['a learner that cannot reach a peer', { isLearner: true, problem: 'reset' }, inTurn],
  ['a learner that misses nobody', { isLearner: true }, none],
])('%s asks only as many unknown addresses as it needs', async (_who, changes, expected) => {
  const { leaderId, identity, problem, ...options } = { ...follower, ...changes };
  const clock = new ManualClock();
  const asked: string[] = [];
  const consensus = {
    status: () => ({ nodeId: 'self', leaderId, membership: null }),
    peers: () => [{ address: 'a', state: 'connecting', identity, problem }],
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
