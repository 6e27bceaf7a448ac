import { describe, expect, it } from 'vitest';
import type { StripeTable } from '../../../../../node/src/load/schedule/types.ts';
import type { Plan } from '../../../../../node/src/load/plan/plan.ts';
import { anEngine, rps, sum } from './an-engine.ts';
import { aPlan } from '../fixtures.ts';

const first: StripeTable = { fromMs: 0, slots: ['a', 'b'] };
const even: StripeTable = { fromMs: 8_000, slots: ['a'] };
const handOver: StripeTable = { fromMs: 3_000, slots: ['a', 'a'], isHandOver: true };

/** Runs the heir of b for 10 seconds. It hears of the hand-over at `hearsAtMs`. */
function heir(plan: Plan, hearsAtMs: number) {
  const running = anEngine(plan, undefined, () => 100);
  const { clock, engine } = running;
  engine.setTables([first, even]);
  engine.extendHorizon(10_000);
  engine.start(0);
  clock.advanceTo(hearsAtMs);
  engine.setTables([first, handOver, even]);
  engine.drain(10_000, 11_000);
  clock.advanceTo(11_000);
  return running;
}

describe.each([
  [1_000, 0],
  [5_450, 2_450],
  [9_050, 5_000],
])('an heir that hears of a hand-over at %i ms', (hearsAtMs, missedMs) => {
  it('fires the arrivals that are still to come, each once and on time', () => {
    const { runner } = heir(aPlan({ load: rps(1), durationMs: 10_000 }), hearsAtMs);
    const isMissed = (second: number): boolean => second % 2 === 1 && second * 1_000 < 3_000 + missedMs;
    const expected = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9].filter((second) => !isMissed(second));
    expect(runner.started.map(({ iteration, atMs }) => [iteration, atMs])).toEqual(
      expected.map((at) => [at, at * 1_000]),
    );
  });

  it('starts the users at once, with numbers of their own, and counts the time they missed', () => {
    const { intervals, runner } = heir(
      aPlan({ load: { model: 'concurrent' }, workers: 2, durationMs: 10_000 }),
      hearsAtMs,
    );
    const inherited = runner.started.find(({ user }) => user === 1)!;
    expect(inherited.atMs - (3_000 + missedMs)).toBeLessThan(25);
    expect(inherited.atMs - inherited.plannedMs).toBeLessThan(25);
    expect(inherited.iteration).toBeGreaterThan(60);
    expect(new Set(runner.started.map(({ iteration }) => iteration)).size).toBe(runner.started.length);
    expect(Math.abs(sum(intervals, 'heldUserMs') - missedMs)).toBeLessThan(25);
  });
});
