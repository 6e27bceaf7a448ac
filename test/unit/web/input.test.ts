import { describe, expect, it } from 'vitest';
import { loadChangeOf, problemsOf } from '../../../node/src/web/controls/input.ts';

describe('the problems of a plan', () => {
  it('name their field, stay text, and lead to "Open files" for a missing file', () => {
    const problems = problemsOf([
      { line: 12, column: 1, field: '', message: 'bad\u202e' },
      { line: 3, column: 5, field: 'dataFile.path', message: 'use POST /config', code: 'missingFile' },
    ]);
    expect(problems[0]).toEqual({ place: { line: 12, column: 1 }, text: 'bad\\u202e' });
    expect(problems[1]!.text).toMatch(/^dataFile\.path: [^/]*"Open files"[^/]*$/);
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
