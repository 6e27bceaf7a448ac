import { describe, expect, it } from 'vitest';
import type { StripeTable } from '../../../../../node/src/load/schedule/types.ts';
import { aPlan } from '../fixtures.ts';
import { anEngine, alone, sum } from './an-engine.ts';

describe('closed model', () => {
  const closed = (workers: number) => aPlan({ load: { model: 'concurrent' }, workers, durationMs: 60_000 });

  it('each user runs one iteration after the other, but only before the horizon', () => {
    const { clock, intervals, engine, runner } = anEngine(closed(3), undefined, () => 100);
    engine.setTables(alone);
    engine.extendHorizon(950);
    engine.start(0);
    clock.advanceTo(5000);
    expect(runner.started.length).toBe(30);
    expect(Math.max(...runner.started.map(({ atMs }) => atMs))).toBeLessThan(950);
    engine.extendHorizon(5250);
    clock.advanceTo(6000);
    expect(runner.started.slice(30).map(({ atMs }) => atMs)).toEqual([
      5000, 5000, 5000, 5100, 5100, 5100, 5200, 5200, 5200,
    ]);
    expect(runner.started.map(({ plannedMs, atMs }) => atMs - plannedMs)).toEqual(runner.started.map(() => 0));
    expect(intervals.map(({ books }) => books.fired)).toEqual([30, 0, 0, 0, 0]);
    // Each user was ready at 1000, when its last iteration ended, and continued at 5000.
    clock.advanceTo(6000);
    engine.drain(5250, 9000);
    clock.advanceTo(9000);
    expect(sum(intervals, 'heldUserMs')).toBe(3 * 4000);
  });

  it('users are held back until the end of the plan, but not if the run stops at the horizon', () => {
    for (const [atMs, heldUserMs] of [
      [6000, 3 * 5000],
      [1000, 0],
    ] as const) {
      const { clock, intervals, engine } = anEngine(closed(3), undefined, () => 100);
      engine.setTables(alone);
      engine.extendHorizon(1000);
      engine.start(0);
      clock.advanceTo(7000);
      engine.extendHorizon(atMs);
      engine.drain(atMs, 9000);
      clock.advanceTo(9000);
      expect(intervals.at(-1)!.final).toBe(true);
      expect([sum(intervals, 'heldUserMs'), sum(intervals, 'fired')]).toEqual([heldUserMs, 30]);
    }
  });

  it('the node that owns a user accounts for its wait, even if several tables arrive at once or it joins late', () => {
    // Node a receives nothing from 1000 on. Node b takes over its user at 1500 and returns it at 4000.
    const tables: StripeTable[] = [
      { fromMs: 0, slots: ['a'] },
      { fromMs: 1500, slots: ['b'] },
      { fromMs: 4000, slots: ['a'] },
    ];
    const heldBy = (node: string, startsAtMs: number): number => {
      const { clock, intervals, engine } = anEngine(closed(1), { node, index: 0, of: 1 }, () => 100);
      clock.advanceTo(startsAtMs);
      engine.setTables(tables.slice(0, startsAtMs === 0 ? 1 : 3));
      engine.extendHorizon(startsAtMs === 0 ? 1000 : 5000);
      engine.start(0);
      clock.advanceTo(4300);
      engine.setTables(tables);
      engine.extendHorizon(5000);
      engine.drain(5000, 6000);
      clock.advanceTo(6000);
      return sum(intervals, 'heldUserMs');
    };
    expect(heldBy('a', 0)).toBe(500 + 300);
    expect(heldBy('b', 2100)).toBe(600);
  });

  it('after a wait, no user counts as late', () => {
    const { clock, intervals, engine, runner } = anEngine(closed(1_200), undefined, () => 100);
    engine.setTables(alone);
    engine.extendHorizon(50);
    engine.start(0);
    clock.advanceTo(3000);
    expect(runner.started.length).toBe(1_200);
    engine.extendHorizon(3100);
    clock.advanceTo(4000);
    engine.drain(3100, 5000);
    clock.advanceTo(5000);
    expect(runner.started.length).toBe(2_400);
    expect(new Set(runner.started.slice(1_200).map(({ plannedMs }) => plannedMs))).toEqual(new Set([3000]));
    expect(sum(intervals, 'heldUserMs')).toBe(1_200 * 2900);
  });

  it('when a table moves users, they finish their iteration on the old node and start with the table on the new one', () => {
    const { clock, engine, runner } = anEngine(closed(4), undefined, () => 70);
    engine.setTables([{ fromMs: 0, slots: ['a', 'b'] }]);
    engine.extendHorizon(1000);
    engine.start(0);
    engine.setTables([
      { fromMs: 0, slots: ['a', 'b'] },
      { fromMs: 1000, slots: ['b', 'a'] },
    ]);
    engine.extendHorizon(2000);
    clock.advanceTo(2000);
    const users = (from: number, to: number) =>
      [...new Set(runner.started.filter(({ atMs }) => atMs >= from && atMs < to).map(({ user }) => user))].sort();
    expect(users(0, 1000)).toEqual([0, 2]);
    expect(users(1000, 2000)).toEqual([1, 3]);
    expect(runner.started.find(({ user }) => user === 1)).toMatchObject({ atMs: 1000 });
  });

  it('numbers the iterations of the users in the plan without gaps', () => {
    const { clock, engine, runner } = anEngine(closed(3), undefined, () => 100);
    engine.setTables(alone);
    engine.extendHorizon(400);
    engine.start(0);
    clock.advanceTo(1000);
    const numbers = runner.started.map(({ iteration }) => iteration);
    expect(numbers.sort((a, b) => a - b)).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11]);
  });

  it('never uses the number of an iteration twice, even if users move between nodes and are added', () => {
    const terms = { ratePerSecond: null, workers: 9, durationMs: 60_000 };
    const tables: StripeTable[] = [
      { fromMs: 0, slots: ['a', 'b'] },
      { fromMs: 1, slots: ['b', 'a'] },
      { fromMs: 2, slots: ['a', 'b'] },
      { fromMs: 1000, slots: ['b'], terms },
      { fromMs: 2000, slots: ['a', 'b'] },
    ];
    const numbers = ['a', 'b'].flatMap((node) =>
      [0, 1].flatMap((index) => {
        const { clock, engine, runner } = anEngine(closed(5), { node, index, of: 2 }, () => 70);
        engine.setTables(tables);
        engine.extendHorizon(60_000);
        engine.start(0);
        clock.advanceTo(59_000);
        return runner.started.map(({ iteration }) => iteration);
      }),
    );
    expect(numbers.length).toBeGreaterThan(5_000);
    expect(new Set(numbers).size).toBe(numbers.length);
    expect(numbers.every(Number.isSafeInteger)).toBe(true);
  });

  it('iterations that fail before anything is sent neither block the process nor stop their user', () => {
    const { clock, intervals, engine } = anEngine(closed(2), undefined, () => NaN);
    engine.setTables(alone);
    engine.extendHorizon(5000);
    engine.start(0);
    clock.advanceTo(1000);
    expect(intervals[0]!.books.failed).toBeGreaterThan(1000);
    expect(intervals[0]!.books.failed).toBeLessThanOrEqual(2100);
  });
});
