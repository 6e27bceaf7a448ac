import { describe, expect, it } from 'vitest';
import { describePlanProblems } from '../../../node/src/load/plan/problems.ts';
import { loadChangeOf, problemsOf } from '../../../node/src/web/controls/input.ts';

describe('the problems of a plan', () => {
  it('are read from the message that a node writes', () => {
    const message = describePlanProblems('plan', [
      { line: 3, column: 5, field: 'load.target', message: 'expected a number' },
      { line: 12, column: 1, field: '', message: 'bad indentation' },
    ]);
    expect(problemsOf(message)).toEqual([
      { place: { line: 3, column: 5 }, text: 'load.target: expected a number' },
      { place: { line: 12, column: 1 }, text: 'bad indentation' },
    ]);
  });

  it('have no place if they are not in its text', () => {
    expect(problemsOf('users.csv:4:1: too few columns')).toEqual([
      { place: null, text: 'users.csv:4:1: too few columns' },
    ]);
  });
});

describe('the fields of the load', () => {
  const open = { ratePerSecond: 10, users: null, durationMs: 60_000, hasCurve: false };
  const closed = { ...open, ratePerSecond: null, users: 5 };

  it('change only what is filled in', () => {
    expect(loadChangeOf(' 0.5 ', '', open)).toEqual({ rate: 0.5 });
    expect(loadChangeOf('20', '1h 30m', closed)).toEqual({ users: 20, duration_ms: 5_400_000 });
    expect(loadChangeOf('', '90s', open)).toEqual({ duration_ms: 90_000 });
  });

  it.each([
    ['', ' ', open, 'at least one field'],
    ['0', '', open, 'The rate'],
    ['1,000', '', open, 'The rate'],
    ['2.5', '', closed, 'whole number'],
    ['5', '90', open, 'with a unit'],
    ['', '0s', open, 'above 0'],
  ])('refuse "%s" and "%s"', (amount, duration, load, remedy) => {
    expect(loadChangeOf(amount, duration, load)).toContain(remedy);
  });
});
