import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { describe, expect, it, onTestFinished } from 'vitest';
import { filesNamedIn } from '../../../../node/src/load/plan/files/named-files.ts';
import { schedulesOf } from '../../../../node/src/load/plan/schedules.ts';
import { arrivalsBefore, arrivalTimeMs } from '../../../../node/src/load/schedule/arrivals.ts';
import { summarizeFile } from '../../../../node/src/load/validate/summarize-file.ts';
import { planWarnings } from '../../../../node/src/load/validate/warnings/plan-warnings.ts';
import { planOf, problemsOf } from './a-plan.ts';

const steps = 'steps: [{ request: { path: / } }]';
const textOf = (times: readonly unknown[] = [5, 5, 7], keys = '') => `config: { baseUrl: 'http://shop.example' }
data: { log: { content: ${JSON.stringify(['time;id', ...times.map((time) => `${String(time)};1`)].join('\n'))} } }
load: { model: timestamps, times: log.time, ${keys} }
scenarios:
  - { name: visit, ${steps} }\n`;

describe('a load that follows timestamps', () => {
  it('starts each row once, in order and within its own second, and ends with the data', () => {
    const rows = fc.array(fc.oneof(fc.nat(2), fc.nat(50)), { minLength: 1, maxLength: 200, size: 'max' });
    const speeds = fc.constantFrom(1, 3, 0.7, 14.993, 5_000);
    fc.assert(
      fc.property(
        rows,
        speeds,
        fc.constantFrom('even', 'random'),
        fc.nat(9),
        fc.constantFrom(0, 0.9),
        (seconds, speed, arrivals, after, fraction) => {
          seconds.sort((one, other) => one - other);
          const { load, durationMs } = planOf(
            textOf(
              seconds.map((each) => each + fraction),
              `speed: ${speed}, arrivals: ${arrivals}, after: ${after}`,
            ),
          );
          const times = seconds.map((_, row) => arrivalTimeMs(load, row));
          expect(times.map((ms) => seconds[0]! + Math.floor((ms / 1_000 - after) * speed + 1e-9))).toEqual(seconds);
          expect(times.map((ms) => arrivalsBefore(load, ms))).toEqual([...seconds.keys()]);
          expect([durationMs, 1e9].map((ms) => arrivalsBefore(load, ms))).toEqual([seconds.length, seconds.length]);
          expect(durationMs).toBe(after * 1_000 + Math.ceil(((seconds.at(-1)! - seconds[0]! + 1) * 1_000) / speed));
        },
      ),
    );
  });

  it('spreads the rows of a second evenly, unless arrivals are random', () => {
    const timesWith = (keys: string) =>
      [0, 1, 2].map((row) => arrivalTimeMs(planOf(textOf([5, 5, 7], keys)).load, row));
    expect(timesWith('speed: 2')).toEqual([0, 250, 1_000]);
    expect(timesWith('speed: 2, arrivals: random').filter(Number.isInteger)).toEqual([]);
  });

  it.each([
    [
      ['5.25', '5,29', '7.9'],
      [200, 250, 2_900],
    ],
    [
      ['1772357415250', '2026-03-01T09:30:15.29Z', '1772357417.9'],
      [200, 250, 2_900],
    ],
    [
      ['5.25', '5.29', '9005.9'],
      [0, 500, 9_000_000],
    ],
  ])('keeps the tenths of %j if they fit into a plan', (times, expected) => {
    const { load } = planOf(textOf(times));
    expect([0, 1, 2].map((row) => arrivalTimeMs(load, row))).toEqual(expected);
    expect(load).toHaveProperty('ratePerSecond', 2);
  });

  it('gets no warning if the steps read no column', () => {
    expect(planWarnings(planOf(textOf()))).toEqual([]);
  });

  it('ends sooner with a duration but never later, and other loads can wait for it', () => {
    expect(['2s', '1m'].map((time) => planOf(textOf([5, 5, 7], `duration: ${time}`)).durationMs)).toEqual([
      2_000, 3_000,
    ]);
    const next = `  - { name: next, load: { model: rps, target: 1, duration: 1s, afterScenario: visit }, ${steps} }`;
    expect(schedulesOf(planOf(textOf() + next))[1]!.startMs).toBe(3_000);
  });

  it.each([
    ['0.9', '0,1', '2.0'],
    ['1772357415', '1772357415099', '1772357417000000000'],
    ['2026-03-01T00:00:00Z', '2026-02-28T18:30:00.05-05:30', '2026-03-01 01:00:02 +0100'],
    ['2026-12-31 23:59:59.9799600', '2026/12/31 23:59:59 UTC', '2027-01-01 00:00:01+00'],
    ['9:59:59', '09:59:59', '10:00:01'],
  ])('reads %s, %s and %s', (...times) => {
    const { load } = planOf(textOf(times));
    expect([0, 1, 2, 3].map((row) => Math.floor(arrivalTimeMs(load, row) / 1_000))).toEqual([0, 0, 2, Infinity]);
  });

  it('takes the same curve from a file that is too large to travel', () => {
    const folder = mkdtempSync(join(tmpdir(), 'tutti-times-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const text = textOf()
      .replace(/content: ".*"/, 'path: log.csv')
      .replace('log.time', 'log.Start time');
    const planFrom = (content: string) => {
      writeFileSync(join(folder, 'log.csv'), content);
      return planOf(text, { 'log.csv': summarizeFile(join(folder, 'log.csv'), filesNamedIn(text)[0]!.formats) });
    };
    expect(planFrom('Start time\n5\n5\n\n7\n').load).toEqual(planOf(textOf()).load);
    expect(() => planFrom('Start time\n5\n4\n')).toThrow('in log.csv, row 2 is earlier');
    expect(() => planFrom('other\n5\n')).toThrow('has no column "Start time"');
  });

  const other =
    "  - { name: b, load: { model: rps, target: 1, duration: 1s }, steps: [{ request: { path: '/${log.id}' } }] }";
  it.each([
    ['row 3 is earlier than the row before it', textOf([1, 3, 2])],
    ['row 2 is 24 hours or more after the first', textOf([0, 86_400])],
    ...['', 'soon', '2026-02-30 10:00:00', '2026-03-01 10:00', '20260301100000'].map((time) => [
      'row 2 below any header has no valid time',
      textOf([1, time]),
    ]),
    ['row 2 is a number with an exponent', textOf([1, '1.77236E+12'])],
    ['did you mean "time"', textOf().replace('log.time', 'log.tme')],
    ['there is no set "logs"', textOf().replace('log.time', 'logs.time')],
    ['such as log.time', textOf().replace('log.time', 'time')],
    ['"per: user"', textOf().replace('content', 'per: user, content')],
    ['"strategy: random"', textOf().replace('content', 'strategy: random, content')],
    ['"nextRow"', textOf().replace('steps: [', 'steps: [{ nextRow: log }, ')],
    ['another load takes rows', textOf() + other],
    [
      'a set with "from"',
      `${textOf().replace(/content: ".*"/, 'from: list')}setup: [{ request: { path: / } }, { set: { list: '\${[1]}' } }]`,
    ],
    ['beyond config.duration', textOf().replace('baseUrl', 'duration: 2s, baseUrl')],
    ['load.speed', textOf([1], 'speed: 0')],
    ['longer than 24d', textOf([0, 80_000], 'speed: 0.001')],
    ['iterations a second', textOf(Array.from({ length: 101 }).fill(0), 'speed: 100000')],
  ])('is refused with %s', (message, text) => {
    expect(problemsOf(text)).toEqual([expect.stringContaining(message)]);
  });
});
