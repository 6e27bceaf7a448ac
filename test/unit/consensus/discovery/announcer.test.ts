import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { Announcer } from '../../../../node/src/consensus/discovery/announcer.ts';
import { deferred } from '../../../../node/src/lib/async/deferred.ts';
import { silentLog } from '../../../../node/src/lib/log.ts';
import { ManualClock } from '../../../support/manual-clock.ts';

const node = { nodeId: 'a', incarnation: '1', address: '127.0.0.1:7000', region: '', apiAddress: '' };

function announcerWith(register: () => Promise<void>) {
  const [calls, warned, clock] = [[] as string[], [] as string[], new ManualClock()];
  const announcer = new Announcer({
    discovery: {
      register: ({ role }) => {
        calls.push(role);
        return register();
      },
      unregister: (id) => Promise.resolve(void calls.push(`unregister ${id}`)),
    },
    log: { ...silentLog, warn: (_fields, message) => void warned.push(message) },
    node,
    clock,
    random: () => 0,
  });
  return { announcer, calls, warned, clock };
}

it('a registration is repeated until it succeeds, and its failure is logged once', async () => {
  let failures = 2;
  const { announcer, calls, warned, clock } = announcerWith(() =>
    (failures -= 1) >= 0 ? Promise.reject(new Error('down')) : Promise.resolve(),
  );
  announcer.set('follower');
  for (let round = 0; round < 5; round += 1) {
    await nextTurn();
    clock.advance(60_000);
  }
  expect(calls).toEqual(['follower', 'follower', 'follower']);
  expect(warned).toEqual(['could not register this node; retrying: down']);
});

it('a node is unregistered after the registration that is under way, and never registered again', async () => {
  const answer = deferred<undefined>();
  const { announcer, calls } = announcerWith(() => answer.promise);
  announcer.set('forming');
  await nextTurn();
  announcer.set('leader');
  const closed = announcer.close();
  await nextTurn();
  expect(calls).toEqual(['forming']);
  answer.resolve(undefined);
  await closed;
  announcer.set('follower');
  await nextTurn();
  expect(calls).toEqual(['forming', 'unregister a']);
});
