import { expect, it } from 'vitest';
import { customTimings } from '../../../../../node/src/consensus/index.ts';
import { openTrio } from '../memory-cluster.ts';

it('a leader with two heartbeats in an election timeout stays, also when heartbeats get lost, and is replaced when it dies', async () => {
  const timings = customTimings(150, 300, 500);
  expect(timings).toMatchObject({ heartbeatMs: 150, electionTimeoutMinMs: 300, electionTimeoutMaxMs: 500 });
  const { cluster, leader, follower: first, other: second } = await openTrio({ timings });
  const { term } = leader.consensus.status();
  let sent = 0;
  // Each follower misses every fifth message, never both the same.
  cluster.onSend = (from, to) => from !== leader.id || ++sent % 5 !== (to === first.id ? 0 : 2);
  await cluster.time.pass(60_000);
  expect(leader.consensus.status()).toMatchObject({ role: 'leader', term });
  cluster.onSend = () => true;
  await cluster.stop(leader);
  expect((await cluster.leader([first, second])).id).not.toBe(leader.id);
});
