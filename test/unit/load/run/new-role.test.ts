import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { tokenOf, type TokenResult } from '../../../../node/src/load/generator/auth/token-cache.ts';
import { waitForRole } from '../../../../node/src/load/run/new-role.ts';
import { ManualClock } from '../../../support/manual-clock.ts';

const minuteMs = 60_000;

it.each([
  {
    what: 'a role that takes nine minutes',
    minutes: 9,
    refusal: { lacksRole: true },
    dueMinutes: 10,
    ok: true,
    waits: 1,
  },
  { what: 'a role that takes eleven', minutes: 11, refusal: { lacksRole: true }, dueMinutes: 10, ok: false, waits: 1 },
  {
    what: 'a role on a machine that is not new',
    minutes: 1,
    refusal: { lacksRole: true },
    dueMinutes: 0,
    ok: false,
    waits: 0,
  },
  { what: 'another failure', minutes: 1, refusal: {}, dueMinutes: 10, ok: false, waits: 0 },
] as const)('asking for a token despite $what gives ok: $ok', async ({ minutes, refusal, dueMinutes, ok, waits }) => {
  const clock = new ManualClock();
  const [worksAtMs, roleDueMs] = [clock.nowMs() + minutes * minuteMs, clock.nowMs() + dueMinutes * minuteMs];
  const ask = (): Promise<TokenResult> =>
    Promise.resolve(clock.nowMs() < worksAtMs ? { ok: false, reason: 'denied', ...refusal } : tokenOf('jwt', 0, 1));
  const told: string[] = [];
  const result = waitForRole(
    ask,
    { clock, roleDueMs, onWaiting: (reason) => told.push(reason) },
    new AbortController().signal,
  );
  for (let ms = 0; ms < 12 * minuteMs; ms += 10_000) {
    await nextTurn();
    clock.advance(10_000);
  }
  expect([(await result).ok, told]).toEqual([ok, Array(waits).fill('denied')]);
});
