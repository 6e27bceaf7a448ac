import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { waitForRole } from '../../../node/src/lib/async/new-role.ts';
import { ManualClock } from '../../support/manual-clock.ts';

const minuteMs = 60_000;

it.each([
  { what: 'a role that takes nine minutes', minutes: 9, refusal: 'denied', dueMinutes: 10, ok: true, waits: 1 },
  { what: 'a role that takes eleven', minutes: 11, refusal: 'denied', dueMinutes: 10, ok: false, waits: 1 },
  { what: 'a role on a machine that is not new', minutes: 1, refusal: 'denied', dueMinutes: 0, ok: false, waits: 0 },
  { what: 'another failure', minutes: 1, refusal: 'broken', dueMinutes: 10, ok: false, waits: 0 },
])('asking despite $what gives ok: $ok', async ({ minutes, refusal, dueMinutes, ok, waits }) => {
  const clock = new ManualClock();
  const [worksAtMs, roleDueMs] = [clock.nowMs() + minutes * minuteMs, clock.nowMs() + dueMinutes * minuteMs];
  const ask = (): Promise<string> =>
    clock.nowMs() < worksAtMs ? Promise.reject(new Error(refusal)) : Promise.resolve('granted');
  const told: Promise<string>[] = [];
  const result = waitForRole(ask, (thrown) => (thrown as Error).message === 'denied', {
    clock,
    roleDueMs,
    onWaiting: (warning, ended) => told.push(ended.then(() => warning)),
  }).catch(String);
  for (let ms = 0; ms < 12 * minuteMs; ms += 10_000) {
    await nextTurn();
    clock.advance(10_000);
  }
  expect(await result).toBe(ok ? 'granted' : `Error: ${refusal}`);
  expect(await Promise.all(told)).toEqual(Array(waits).fill('waiting for a new role to take effect: denied'));
});
