import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { arrivalTimeMs, arrivalsBefore } from '../../../../../node/src/load/schedule/arrivals.ts';
import { concurrencyByTable, loadWithChanges, termsOf } from '../../../../../node/src/load/schedule/load-changes.ts';
import { OwnArrivals } from '../../../../../node/src/load/schedule/stripes.ts';
import { ownerOf } from '../../../../support/stripes.ts';
import type { StripeTable } from '../../../../../node/src/load/schedule/types.ts';
import { curvedRates } from '../../schedule/curves.ts';
import { aPlan } from '../fixtures.ts';
import { anEngine, rps, alone, sum } from './an-engine.ts';
import { byDepth } from '../../../../support/depth.ts';

describe('the counts of an engine', () => {
  const shares = ['a', 'b', 'c'].flatMap((node) => [0, 1].map((index) => ({ node, index, of: 2 })));
  const slotLists = fc.shuffledSubarray(['a', 'b', 'c'], { minLength: 1 });
  /** The replicated log: each event extends the horizon, and may add a table at the old horizon. */
  const logs = fc.array(
    fc.record({
      afterMs: fc.integer({ min: 50, max: 900 }),
      extendMs: fc.integer({ min: 0, max: 1500 }),
      slots: fc.option(slotLists, { nil: null, freq: 3 }),
      load: fc.option(
        fc.record({
          rate: fc.oneof(fc.integer({ min: 5, max: 300 }).map(rps), curvedRates),
          // The minimum for three slots, with which only one generator of each takes part.
          workers: fc.constantFrom(3, 6, 20, null),
          durationMs: fc.integer({ min: 1_000, max: 9_000 }),
        }),
        { nil: null, freq: 2 },
      ),
    }),
    { minLength: 3, maxLength: 20 },
  );
  /** The conditions on a node: how late it receives the log, and when its process pauses. */
  const lives = fc.record({
    lagMs: fc.integer({ min: 0, max: 2000 }),
    pauseFromMs: fc.integer({ min: 0, max: 6000 }),
    pauseMs: fc.integer({ min: 0, max: 3000 }),
    durationMs: fc.integer({ min: 1, max: 1500 }),
  });

  it('add up to the schedule, with no arrival fired twice, for any delays, pauses, tables and changes of the load', () => {
    fc.assert(
      fc.property(
        fc.oneof(fc.integer({ min: 20, max: 200 }).map(rps), curvedRates),
        fc.constantFrom(6, 20, null),
        logs,
        fc.array(lives, { minLength: 6, maxLength: 6 }),
        (rate, workers, log, lifes) => {
          const plan = aPlan({ load: rate, workers, durationMs: 6000 });
          const entries: { atMs: number; tables: StripeTable[]; horizonMs: number }[] = [];
          let horizonMs = 1500;
          let tables: StripeTable[] = [{ fromMs: 0, slots: ['a', 'b', 'c'] }];
          entries.push({ atMs: -500, tables, horizonMs });
          let atMs = 0;
          let durationMs = plan.durationMs;
          const isChanged = log.some((each) => each.load !== null);
          for (const { afterMs, extendMs, slots, load } of log) {
            atMs += afterMs;
            if (slots !== null) tables = [...tables, { fromMs: horizonMs, slots }];
            // Like the reducer: no change once the horizon has reached the end, and no end before the horizon.
            if (load !== null && horizonMs < durationMs) {
              durationMs = Math.max(horizonMs, load.durationMs);
              const terms = termsOf({ load: load.rate, workers: load.workers, durationMs });
              tables = [...tables, { fromMs: horizonMs, slots: tables.at(-1)!.slots, terms }];
            }
            // The horizon never moves beyond an end that can change. Otherwise it makes no difference.
            const toMs = isChanged ? Math.min(durationMs, atMs + extendMs) : atMs + extendMs;
            horizonMs = Math.max(horizonMs, toMs);
            entries.push({ atMs, tables, horizonMs });
          }
          const stop = {
            atMs: Math.min(horizonMs, durationMs),
            deadlineMs: Math.min(horizonMs, durationMs) + 3000,
          };
          const course = loadWithChanges(plan.load, tables);
          const firedBy = new Map<number, string>();
          let planned = 0;
          shares.forEach((share, position) => {
            const life = lifes[position]!;
            const { clock, intervals, engine, runner } = anEngine(plan, share, () => life.durationMs);
            const horizons: { readonly fromMs: number; readonly horizonMs: number }[] = [];
            // Run time 0 is at 1000 on this clock, so that the first messages arrive before the start.
            const events: { readonly atMs: number; readonly act: () => void }[] = [
              { atMs: 0, act: () => engine.start(1000) },
              ...entries.map((entry, at) => ({
                atMs: at === 0 ? 500 : 1000 + entry.atMs + life.lagMs,
                act: () => {
                  horizons.push({ fromMs: clock.nowMs(), horizonMs: entry.horizonMs });
                  engine.setTables(entry.tables);
                  engine.extendHorizon(entry.horizonMs);
                },
              })),
              {
                atMs: 1000 + Math.max(atMs, stop.atMs) + life.lagMs,
                act: () => engine.drain(stop.atMs, stop.deadlineMs),
              },
            ];
            const pauseFrom = 1000 + life.pauseFromMs;
            for (const { atMs: dueMs, act } of events) {
              if (clock.nowMs() < pauseFrom && dueMs >= pauseFrom) {
                clock.advanceTo(pauseFrom);
                clock.pauseUntil(pauseFrom + life.pauseMs);
              }
              clock.advanceTo(dueMs);
              act();
            }
            clock.advanceTo(30_000);
            expect(intervals.at(-1)!.final).toBe(true);
            for (const { iteration, atMs: startedMs } of runner.started) {
              expect(firedBy.get(iteration)).toBeUndefined();
              firedBy.set(iteration, share.node);
              expect(ownerOf(tables, course, iteration)).toBe(share.node);
              const known = horizons.findLast(({ fromMs }) => fromMs <= startedMs)!.horizonMs;
              expect(arrivalTimeMs(course, iteration)).toBeLessThan(known);
              expect(startedMs - 1000).toBeGreaterThanOrEqual(arrivalTimeMs(course, iteration));
            }
            const own = OwnArrivals.of({ load: course, tables, share, concurrency: concurrencyByTable(plan, tables) });
            let inFlight = 0;
            intervals.forEach(({ number, books, inFlight: then }, at) => {
              expect(number).toBe(at);
              const before = (ms: number) => arrivalsBefore(course, Math.min(ms, stop.atMs));
              const stripe = own.count(before(number * 1000), before((number + 1) * 1000));
              expect(books.fired + books.dropped + books.notFired).toBe(stripe);
              inFlight += books.fired - books.answered - books.failed;
              expect(then).toBe(inFlight);
            });
            planned += sum(intervals, 'fired') + sum(intervals, 'dropped') + sum(intervals, 'notFired');
          });
          expect(planned).toBe(arrivalsBefore(course, stop.atMs));
        },
      ),
      { numRuns: byDepth({ quick: 20, all: 150 }) },
    );
  });

  it('include arrivals dropped because too many were in flight', () => {
    const { clock, intervals, engine, runner } = anEngine(aPlan({ load: rps(100), workers: 5 }), undefined, () => 1e9);
    engine.setTables(alone);
    engine.extendHorizon(20_000);
    engine.start(0);
    clock.advanceTo(1000);
    expect(runner.started.length).toBe(5);
    expect(intervals[0]).toMatchObject({ inFlight: 5, books: { fired: 5, dropped: 95 } });
  });

  it('end with a final interval after a drain, which starts nothing new and waits for iterations in flight', () => {
    const { clock, intervals, engine, runner } = anEngine(aPlan({ load: rps(100) }), undefined, () => 705);
    engine.setTables(alone);
    engine.extendHorizon(20_000);
    engine.start(0);
    clock.advanceTo(1000);
    engine.drain(1500, 9000);
    clock.advanceTo(8000);
    expect(runner.started.length).toBe(150);
    expect(intervals.map(({ number, final, inFlight }) => [number, final, inFlight])).toEqual([
      [0, false, 70],
      [1, false, 20],
      [2, true, 0],
    ]);
  });

  it('keep unanswered iterations in flight in the final interval', () => {
    const { clock, intervals, engine, runner } = anEngine(aPlan({ load: rps(10) }), undefined, () => 1e6);
    engine.setTables(alone);
    engine.extendHorizon(20_000);
    engine.start(0);
    engine.drain(1000, 3000);
    clock.advanceTo(5000);
    expect(runner.abandoned).toBe(true);
    expect(intervals.at(-1)).toMatchObject({ number: 3, final: true, inFlight: 10 });
  });
});
