import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { silentLog } from '../../../../node/src/lib/log.ts';
import { SharedDelivery, type SharedDeliveryOptions } from '../../../../node/src/server/plan-source/shared-delivery.ts';
import { ManualClock } from '../../../support/manual-clock.ts';
import { newLeader } from './new-leader.ts';

it.each(['a learner connects', 'five minutes have passed'])('PLAN_MIN_NODES delays a plan until %s', async (event) => {
  const { context, journal, proposed } = newLeader();
  const clock = new ManualClock();
  const listeners = new Set<() => void>();
  const learner = { state: 'connecting', address: 'b:7000', identity: { nodeId: 'b' } };
  const membership = { voters: [{ id: 'a' }], learners: [] as string[] };
  const delivery = new SharedDelivery({
    source: { kind: 'gcs', watch: null, fetch: () => Promise.resolve({ text: '', submissionId: 'plan#1' }) },
    consensus: {
      status: () => ({ nodeId: 'a', leaderId: 'a', membership }),
      peers: () => membership.learners.map(() => learner),
      subscribe: (listener: () => void) => {
        listeners.add(listener);
        return () => listeners.delete(listener);
      },
    },
    runtime: { leading: () => context, calls: { register: () => undefined } },
    state: context.state,
    newRunId: () => 'run-1',
    clock,
    patienceMs: 30_000,
    minNodes: 2,
    started: null,
    saving: { journal: () => journal, pendingResult: () => null },
    log: silentLog,
  } as unknown as SharedDeliveryOptions);
  const hasStarted = (): Promise<boolean> => Promise.race([proposed.then(() => true), nextTurn(false)]);
  const change = (make: () => unknown): void => {
    make();
    for (const listener of listeners) listener();
  };

  expect(await hasStarted()).toBe(false);
  clock.advance(299_000);
  expect(await hasStarted()).toBe(false);
  if (event === 'a learner connects') {
    change(() => membership.learners.push('b'));
    expect(await hasStarted()).toBe(false);
    change(() => (learner.state = 'connected'));
  } else clock.advance(1_000);
  expect(await hasStarted()).toBe(true);
  delivery.close();
});
