import { expect, it } from 'vitest';
import type { Clock } from '../../../../node/src/lib/clock.ts';
import { silentLog } from '../../../../node/src/lib/log.ts';
import { readFirstPlan } from '../../../../node/src/server/plan-source/file-delivery.ts';
import type { PlanSource } from '../../../../node/src/server/plan-source/source.ts';

const checkPlan = (): Promise<never> => Promise.reject(new Error('there is no plan to check'));
/** Stands for a pipe that no program writes to, or for a file system that hangs, which does not obey the signal. */
const silent: PlanSource = {
  kind: 'file',
  sharedBy: 'node',
  name: '/run/plan',
  watch: null,
  fetch: () => new Promise(() => undefined),
};

it('a node that waits for its plan says so, and can be stopped', async () => {
  const timers = new Map<number, () => void>();
  const clock: Clock = {
    nowMs: () => 0,
    at(atMs, callback) {
      timers.set(atMs, callback);
      return () => timers.delete(atMs);
    },
  };
  const logged: string[] = [];
  const log = { ...silentLog, info: (_: object, message: string) => void logged.push(message) };
  const stop = new AbortController();
  const plan = readFirstPlan(silent, checkPlan, { clock, log, stopped: stop.signal });
  timers.get(3_000)!();
  expect(logged).toEqual(['waiting for a plan from /run/plan']);
  stop.abort();
  await expect(plan).rejects.toMatchObject({ code: 'SHUTTING_DOWN' });
  expect(timers.size).toBe(0);
});
