import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { termsAt, termsOf, usersUnder } from '../../../../../node/src/load/schedule/load-changes.ts';
import type { StripeTable } from '../../../../../node/src/load/schedule/types.ts';
import { anEngine, alone, sum } from './an-engine.ts';
import { loadOf } from '../../schedule/curves.ts';
import { aPlan } from '../fixtures.ts';
import { byDepth } from '../../../../support/depth.ts';

describe('a closed model whose number of users changes', () => {
  it('starts each new user at its time, and lets a user that goes finish its iteration', () => {
    const stages = [
      { target: 3, duration: 2_000 },
      { target: 3, duration: 1_050 },
      { target: 1, duration: 0 },
      { target: 1, duration: 950 },
    ];
    const { clock, intervals, engine, runner } = anEngine(
      aPlan(loadOf({ model: 'concurrent', stages })),
      undefined,
      () => 100,
    );
    engine.setTables(alone);
    engine.extendHorizon(4_000);
    engine.start(0);
    clock.advanceTo(4_000);
    engine.drain(4_000, 5_000);
    clock.advanceTo(5_000);
    const startsOf = (user: number): readonly number[] =>
      runner.started.filter((start) => start.user === user).map(({ atMs }) => Math.round(atMs));
    expect([0, 1, 2].map((user) => [startsOf(user)[0], startsOf(user).at(-1)])).toEqual([
      [0, 3_900],
      [500, 3_000],
      [1_500, 3_000],
    ]);
    expect(runner.started.length).toBe(40 + 26 + 16);
    expect([sum(intervals, 'answered') + sum(intervals, 'failed'), sum(intervals, 'heldUserMs')]).toEqual([82, 0]);
  });

  it('keeps each user busy on exactly one generator, for any stages, tables and changes of the load', () => {
    const loads = fc
      .tuple(
        fc.array(fc.record({ target: fc.integer({ min: 0, max: 30 }), duration: fc.integer({ min: 0, max: 3_000 }) }), {
          minLength: 1,
          maxLength: 5,
        }),
        fc.integer({ min: 4, max: 30 }),
      )
      .map(([stages, start]) => ({ ...loadOf({ model: 'concurrent', stages, start }), durationMs: 6_000 }));
    const rows = fc.array(
      fc.record({
        gap: fc.integer({ min: 1, max: 2_000 }),
        slots: fc.shuffledSubarray(['a', 'b', 'c'], { minLength: 1 }),
        load: fc.option(loads, { nil: null }),
      }),
      { maxLength: 4 },
    );
    fc.assert(
      fc.property(loads, rows, fc.integer({ min: 1, max: 3 }), (load, list, of) => {
        const plan = aPlan(load);
        const tables: StripeTable[] = [{ fromMs: 0, slots: ['a', 'b', 'c'] }];
        for (const { gap, slots, load: next } of list)
          tables.push({ fromMs: tables.at(-1)!.fromMs + gap, slots, ...(next && { terms: termsOf(next) }) });
        const starts = ['a', 'b', 'c'].flatMap((node) =>
          Array.from({ length: of }, (_, index) => {
            const { clock, engine, runner } = anEngine(plan, { node, index, of }, () => 100);
            engine.setTables(tables);
            engine.extendHorizon(6_000);
            engine.start(0);
            clock.advanceTo(6_000);
            return runner.started;
          }).flat(),
        );
        expect(new Set(starts.map(({ iteration }) => iteration)).size).toBe(starts.length);
        const stateAt = (ms: number): readonly number[] => {
          const position = tables.findLastIndex(({ fromMs }) => fromMs <= ms);
          return [position, usersUnder(termsAt(plan, tables, position), ms)];
        };
        const hasChanged = (fromMs: number, toMs: number): boolean => {
          const now = stateAt(toMs).join();
          for (let ms = toMs; ms > fromMs; ms--) if (stateAt(ms).join() !== now) return true;
          return false;
        };
        for (let ms = 150.5; ms < 6_000; ms += 250) {
          // Timers are accurate to a millisecond, so nothing is checked close to a change.
          if (hasChanged(ms - 4, ms)) continue;
          const wanted = Array.from({ length: stateAt(ms)[1]! }, (_, user) => user);
          const busy = starts.filter(({ atMs }) => atMs <= ms && ms < atMs + 100).map(({ user }) => user);
          expect(busy).toEqual(expect.arrayContaining(wanted));
          // A user that goes or moves may be busy for as long as an iteration takes.
          if (!hasChanged(ms - 110, ms)) expect(busy.toSorted((x, y) => x - y)).toEqual(wanted);
        }
      }),
      { numRuns: byDepth({ quick: 15, all: 60 }) },
    );
  });
});
