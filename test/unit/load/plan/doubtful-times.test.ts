import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { arrivalTimeMs } from '../../../../node/src/load/schedule/arrivals.ts';
import { byDepth } from '../../../support/depth.ts';
import { csvOf, hasLateRow, loggedTimes, timedPlan } from '../../../support/logged-times.ts';
import { planOf, problemsOf, refusalsOf } from './a-plan.ts';

const textOf = (cells: readonly string[]): string => timedPlan(`{ content: ${JSON.stringify(csvOf(cells))} }`);
const warningsOf = (cells: readonly string[]) => planOf(textOf(cells)).warnings ?? [];
const codesOf = (cells: readonly string[]): readonly string[] => warningsOf(cells).map(({ code }) => code);
const runs = { numRuns: byDepth({ quick: 50, all: 150, soak: 2_000 }) };
const dayMs = 86_400_000;

describe('the times of a load', () => {
  it('keep their bursts, whatever their spelling and their order within a second', () => {
    fc.assert(
      fc.property(loggedTimes, (log) => {
        const { load, warnings = [] } = planOf(textOf(log.cells));
        const sorted = log.unixMs.toSorted((one, other) => one - other);
        const slotMs = sorted.some((ms) => ms % 1_000 > 0) ? 100 : 1_000;
        const zeroMs = sorted[0]! - (sorted[0]! % 1_000);
        expect(sorted.map((_, row) => Math.floor(arrivalTimeMs(load, row) / slotMs + 1e-9))).toEqual(
          sorted.map((ms) => Math.floor((ms - zeroMs) / slotMs)),
        );
        expect(refusalsOf(textOf(log.cells))).toHaveLength(Number(hasLateRow(log)));
        const isRound = (unitMs: number): boolean => sorted.length > 1 && sorted.every((ms) => ms % unitMs === 0);
        expect(warnings.map(({ code }) => code)).toEqual([
          ...(isRound(60_000) || (isRound(100_000) && log.spelling.startsWith('unix')) ? ['times_look_rounded'] : []),
        ]);
      }),
      runs,
    );
  });

  it('are refused if a spreadsheet has saved them as days', () => {
    const sheet = fc.record({
      startMs: fc.nat(dayMs),
      gapsMs: fc.array(fc.integer({ min: 1_000, max: 1_500_000 }), { minLength: 3, maxLength: 20 }),
      day: fc.oneof(fc.constant(0), fc.integer({ min: 40_000, max: 50_000 })),
      decimals: fc.constantFrom(5, 6, 10),
      point: fc.constantFrom('.', ','),
    });
    fc.assert(
      fc.property(sheet, ({ startMs, gapsMs, day, decimals, point }) => {
        // Without a date, a spreadsheet begins again at 0 after midnight.
        const days = [0, ...gapsMs].map((gap) => (startMs += gap) / dayMs).map((each) => (day ? day + each : each % 1));
        const cells = days.map((each) => each.toFixed(decimals).replace('.', point));
        fc.pre(day > 0 || !cells.some((cell) => cell.startsWith('1')));
        expect(refusalsOf(textOf(cells))).toEqual([expect.stringContaining('days of a spreadsheet')]);
      }),
      runs,
    );
  });

  it('are doubted if they were sorted across midnight, and never told only to sort', () => {
    const offsets = fc.array(fc.integer({ min: 1, max: 600 }), { minLength: 1, maxLength: 30 });
    fc.assert(
      fc.property(offsets, offsets, (before, after) => {
        const cells = [...before.map((each) => -each), ...after]
          .sort((one, other) => one - other)
          .map((second) => new Date(second * 1_000).toISOString().slice(11, 19));
        expect(planOf(textOf(cells)).durationMs).toBe((Math.max(...before) + Math.max(...after) + 1) * 1_000);
        expect(warningsOf(cells.toSorted())).toContainEqual(
          expect.objectContaining({ code: 'pause_in_times', figures: { row: after.length + 1 } }),
        );
        const swapped = cells.toSpliced(before.length + 1, 0, cells[before.length - 1]!, cells[before.length]!);
        expect(problemsOf(textOf(swapped))).toEqual([expect.stringContaining('if the times cross midnight')]);
      }),
      runs,
    );
  });

  it.each([
    ['row 2 of', ['5.9', '5.1', '7.0'], ['5.1', '5.9', '7.0']],
    ['row 2 of', ['5.3', '5', '5.7'], ['5.0', '5.3', '5.7']],
    ['within 1s', ['46082.40', '46082.42'], ['2026-03-01 09:36:00', '2026-03-01 10:04:48']],
    ['within 3s', ['46082.39583', '46084.5'], ['0', '2.104']],
  ])('are refused with "%s" for %j, until the advice is followed', (text, cells, mended) => {
    expect(refusalsOf(textOf(cells))).toEqual([expect.stringContaining(text)]);
    expect([refusalsOf(textOf(mended)), codesOf(mended)]).toEqual([[], []]);
  });

  it.each([
    ['fractions_ignored', '2.4 hours', ['5.25', '5.29', '9005.9'], ['5', '5', '9005']],
    ['fractions_ignored', '2.4 hours', ['5.01', '5.02', '9005'], ['5.01', '5.02', '8005']],
    ['times_look_rounded', 'minutes', ['09:30:00', '09:30:00', '09:31:00'], ['0', '0', '60']],
    ['times_look_rounded', 'minutes', ['1772360000000', '1772360000000'], ['1772360001000', '1772360003000']],
    ['pause_in_times', 'row 3 of', ['0', '2', '86397', '86399'], ['1772323197', '1772323199', '1772323200']],
    [
      'pause_in_times',
      'change of the clocks',
      ['2026-03-29 01:59:58', '2026-03-29 01:59:59', '2026-03-29 03:00:01'],
      ['2026-03-29 01:59:58+01:00', '2026-03-29 01:59:59+01:00', '2026-03-29 03:00:01+02:00'],
    ],
  ])('get %s with "%s" for %j, until the advice is followed', (code, text, cells, mended) => {
    expect(warningsOf(cells)).toMatchObject([
      { code, subject: 'set:log', text: expect.stringContaining(text) as string },
    ]);
    expect(codesOf(mended)).toEqual([]);
  });

  it.each([
    [['0', '0', '0']],
    [['0', '0.125', '0.25']],
    [['46082.395', '46090.5', '46300.25']],
    [['09:00:00', '10:00:00', '11:00:00']],
    [['5.25', '9005.9']],
    [['2026-03-01T09:00:01Z', '2026-03-01T09:00:02Z', '2026-03-01T19:00:00Z']],
  ])('%j raise no doubt', (cells) => {
    expect([refusalsOf(textOf(cells)), codesOf(cells)]).toEqual([[], []]);
  });

  it.each(['1.77239E+12', '2e+09', '1.77239E12'])('%s is refused with advice to go back to the original', (cell) => {
    const [problem] = problemsOf(textOf([cell, cell]));
    expect(problem).toMatch(/row 1 .*lost.*export the times again/);
    expect(problem).not.toContain('yyyy');
  });

  it.each([
    [['12:59:59', '01:00:00'], true],
    [['22:10:00', '00:30:00'], true],
    [['86399', '0'], true],
    [['2026-10-25 02:59:59', '2026-10-25 02:00:00'], true],
    [['2026-10-25 02:59:59', '2026-10-25 02:59:58'], false],
    [['2026-10-25 02:59:59Z', '2026-10-25 02:00:00Z'], false],
  ])('%j are refused with advice that fits', (cells, mayWrap) => {
    const [problem = ''] = problemsOf(textOf(cells));
    expect([problem.includes('row 2 is earlier'), problem.includes('date and zone')]).toEqual([true, mayWrap]);
  });
});
