import { beforeEach, expect, it } from 'vitest';
import { silentLog } from '../../../../node/src/lib/log.ts';
import { watchExpiry } from '../../../../node/src/server/keys/key-files.ts';
import { ManualClock } from '../../../support/manual-clock.ts';

const dayMs = 86_400_000;
let clock: ManualClock;
let logged: string[];
let validToMs: number;
let stop: () => void;

beforeEach(() => {
  [clock, logged, validToMs] = [new ManualClock(), [], 10 * dayMs];
  const note = (level: string) => (_: object, message: string) =>
    void logged.push(`${level} ${/expire\w*/.exec(message)![0]}`);
  const log = { ...silentLog, warn: note('warn'), error: note('error') };
  stop = watchExpiry({ clock, log, unixMs: () => clock.nowMs(), validToMs: () => validToMs, settings: 'THE_SETTINGS' });
});

/** Advances hour by hour, like the timer. */
function pass(days: number): void {
  for (let hour = 0; hour < days * 24; hour += 1) clock.advance(3_600_000);
}

it('warns a week before a certificate expires and again when it has expired, once each, and starts anew for a renewed one', () => {
  pass(2);
  expect(logged).toEqual([]);
  pass(2);
  expect(logged).toEqual(['warn expire']);
  pass(7);
  expect(logged).toEqual(['warn expire', 'error expired']);
  validToMs = 100 * dayMs;
  pass(80);
  expect(logged).toHaveLength(2);
  pass(5);
  expect(logged).toEqual(['warn expire', 'error expired', 'warn expire']);
  stop();
  pass(30);
  expect(logged).toHaveLength(3);
});
