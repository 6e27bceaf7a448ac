import { describe, expect, it } from 'vitest';
import { buildReport, buildReportInSlices } from '../../../node/src/load/aggregate/build-report.ts';
import { buildLiveRun } from '../../../node/src/load/aggregate/live-run.ts';
import { findingsOf } from '../../../node/src/load/result/findings.ts';
import type { RunProgress } from '../../../node/src/load/result/progress.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { keyFigures } from '../../../node/src/report/content/summary.ts';
import type { Ailment, Case } from './cases.ts';
import { runCase } from './run-case.ts';
import { mistakesIn } from './score.ts';

const calm: Case = {
  seed: 1,
  seconds: 40,
  shape: 'steady',
  rate: 20,
  users: null,
  maxInFlight: 260,
  timeoutMs: 30_000,
  stepsMs: [50],
  thinkMs: 0,
  spread: 0.05,
  tailShare: 0,
  wobble: 0,
  wobbleSeconds: 1,
  failedShare: 0,
  capacity: 10_000,
  regions: ['near'],
  ailments: [],
};

const ailment = (kind: Ailment['kind'], from: number, to: number, size: Partial<Ailment>): Ailment => ({
  kind,
  fromMs: from * 1_000,
  toMs: to * 1_000,
  ...size,
});
const outage = (from: number, to: number): Ailment => ailment('outage', from, to, { failedShare: 1 });
const reportOf = (run: Partial<Case>, ...ailments: Ailment[]): RunReport =>
  buildReport(runCase({ ...calm, ...run, ailments }));
const textOf = (report: RunReport): string =>
  findingsOf(report, 'target')
    .map(({ text }) => text)
    .join('. ');

describe('the course of a run', () => {
  it('is the same when a node examines a long run in slices', { tags: 'long' }, async () => {
    const input = runCase({ ...calm, seconds: 300, rate: 2, stepsMs: [50, 80], ailments: [outage(100, 130)] });
    let pauses = 0;
    expect(await buildReportInSlices(input, () => Promise.resolve(pauses++))).toEqual(buildReport(input));
    expect(pauses).toBeGreaterThan(0);
  });

  it('gives the throughput of an overloaded target, whose queue is no stall', () => {
    const report = reportOf({ rate: 52 }, ailment('overload', 0, 40, { capacity: 40 }));
    expect(textOf(report)).toMatch(
      /^from the start, the target served 40 requests a second of the 52 requested, and its queue grew until p95 reached 6\.\d+ s$/,
    );
    expect(report.stalls).toBeUndefined();
    expect(keyFigures(report)[1]!.label).toBe('Sent per second');
  });

  it.each<[string, Partial<Case>, Ailment[], RegExp]>([
    [
      'a drift',
      {},
      [ailment('drift', 0, 40, { factor: 17 })],
      /^from the start, p50 rose steadily from [5-7]\d\.\d ms to 8\d\d ms under the same load$/,
    ],
    [
      'a small but straight drift',
      {},
      [ailment('drift', 0, 40, { factor: 1.5 })],
      /rose steadily from 5\d\.\d ms to 7\d\.\d ms/,
    ],
    [
      'a cold start',
      {},
      [ailment('coldStart', 0, 8, { factor: 18 })],
      /^until 0:0[89], p50 was (8[5-9]|9\d)\d ms, and later 5\d\.\d ms$/,
    ],
    [
      'an outage',
      {},
      [outage(15, 22)],
      /^from 0:15 to 0:22, all requests failed with status 503; then the target recovered$/,
    ],
    [
      'an outage until the end',
      {},
      [outage(8, 40)],
      /^from 0:08, all requests failed with status 503; the target did not recover$/,
    ],
    [
      'an overload whose first seconds were sent late',
      { late: { fromMs: 0, toMs: 2_000, ms: 400, isReading: false } },
      [ailment('overload', 0, 40, { capacity: 15 })],
      /served 15 requests a second of the 20 requested/,
    ],
    [
      'the end of a cold start on a busy machine',
      { late: { fromMs: 0, toMs: 12_000, ms: 20, isReading: false } },
      [ailment('coldStart', 0, 8, { factor: 18 })],
      /^until 0:0[89], /,
    ],
    [
      'a restart, which is over only when the times are back to normal',
      {},
      [outage(10, 17), ailment('slowSpell', 17, 25, { factor: 10 })],
      /^from 0:10 to 0:1[78], [^;]+ 503\. from 0:1[78] [^;]+; then the target recovered$/,
    ],
    [
      'a recovery during which the generators were a little late',
      { late: { fromMs: 25_000, toMs: 40_000, ms: 25, isReading: false } },
      [outage(10, 17), ailment('slowSpell', 17, 25, { factor: 15 })],
      /503\. from 0:1[78] to 0:2[56], [^;]+; .* recovered( by 0:2[67])?$/,
    ],
    [
      'no recovery if late generators hide that the target stayed slow',
      { late: { fromMs: 25_000, toMs: 40_000, ms: 400, isReading: false } },
      [ailment('slowSpell', 17, 40, { factor: 15 })],
      /^from 0:1[78] [^;]+$/,
    ],
    [
      'the wait at the end of a queue that outlasts the load',
      { seconds: 20, rate: 15 },
      [ailment('overload', 0, 40, { capacity: 10 })],
      /until p95 reached (9|10)\.\d+ s$/,
    ],
    [
      'two outages',
      {},
      [outage(5, 12), outage(25, 28)],
      /^from 0:05 to 0:12, .* \(the worst of 2 such periods between 0:05 and 0:28\); the target had recovered by 0:28$/,
    ],
    [
      'a rate limit',
      { shape: 'ramp', rate: 80 },
      [ailment('rateLimit', 20, 40, { limit: 40 })],
      /^from 0:2\d, the target served 40 requests a second of the 6\d requested on average, and the others failed with status 429$/,
    ],
    [
      'a rate limit with the status of an outage, on a site with uneven response times',
      { rate: 200, stepsMs: [600], spread: 0.8, wobble: 0.3 },
      [ailment('rateLimit', 0, 40, { limit: 120, status: 503 })],
      /^from the start, the target served 1(19|2[01]) requests a second .* failed with status 503$/,
    ],
    [
      'too many users',
      { shape: 'ramp', users: 60, thinkMs: 450 },
      [ailment('kneeWithUsers', 13, 40, { capacity: 40 })],
      /^from 0:1[2-4], the target levelled off at 40 requests a second with about 2[0-2] users; with (59|60), /,
    ],
    [
      'a queue that drains',
      {},
      [ailment('lostCapacity', 10, 25, { capacity: 12 })],
      /^from 0:10 to 0:\d\d, the target served 12 .* recovered( by 0:3\d)?$/,
    ],
    [
      'a queue that outgrows the timeout',
      { timeoutMs: 8_000 },
      [ailment('overload', 0, 40, { capacity: 12 })],
      /^until 0:(19|2\d), the target served 12 .* failed with a timeout; the target did not recover$/,
    ],
    [
      'a slow region',
      { regions: ['near', 'far'] },
      [ailment('slowSpell', 10, 20, { factor: 4, region: 'far' })],
      /^from 0:1[01] to 0:2[01], only in region "far", [^;]+; then the target recovered$/,
    ],
    [
      'a cold start and a drift',
      {},
      [ailment('coldStart', 0, 5, { factor: 10 }), ailment('drift', 0, 40, { factor: 5 })],
      /^until 0:0[56], .* rose steadily/,
    ],
    [
      'the gravest of three things first',
      { seconds: 60 },
      [ailment('coldStart', 0, 5, { factor: 8 }), outage(20, 25), ailment('slowSpell', 40, 50, { factor: 5 })],
      /^from 0:20 to 0:25, .*\. from 0:40 to 0:5[01], .*\. until 0:0[56], /,
    ],
  ])('tells %s', { tags: 'long' }, (_, run, ailments, expected) =>
    expect(textOf(reportOf(run, ...ailments))).toMatch(expected),
  );

  it('tells an outage and a drift in a run of hours', { tags: 'long' }, () => {
    const report = reportOf(
      { seconds: 10_800, rate: 2 },
      outage(3_840, 4_160),
      ailment('drift', 0, 10_800, { factor: 2 }),
    );
    expect(textOf(report)).toMatch(
      /^from 1:04:00 to 1:09:20, all requests failed .*\. from the start, .* rose steadily/,
    );
  });

  it('does not take the slowest seconds of late generators for a slow period', { tags: 'long' }, () => {
    expect([392, 100_945].flatMap((seed) => mistakesIn(seed, 1, false))).toEqual([]);
  });

  it('has a stall if a few users of a slow target time out', () => {
    const hang = ailment('slowSpell', 10, 12, { factor: 100 });
    expect(reportOf({ users: 4, stepsMs: [800], timeoutMs: 3_000 }, hang).stalls).toHaveLength(1);
  });

  it('names the step that suffers while the run is in progress', () => {
    const input = runCase(
      { ...calm, stepsMs: [50, 50, 50], ailments: [ailment('slowSpell', 10, 40, { factor: 5, step: 1 })] },
      20,
    );
    const terms = { ratePerSecond: 20, workers: null, durationMs: 40_000 };
    expect(textOf(buildLiveRun(input, {} as RunProgress, terms, terms).report)).toMatch(
      /^from 0:10, only in step "page 1", [^;]+; the target has not recovered yet$/,
    );
  });

  it.each<[string, Partial<Case>]>([
    ['generators that send late', { late: { fromMs: 10_000, toMs: 25_000, ms: 500, isReading: false } }],
    ['generators that read late', { late: { fromMs: 10_000, toMs: 25_000, ms: 500, isReading: true } }],
    ['the loss of the nearest region', { stepsMs: [3], regions: ['near', 'far'], lostAtMs: 20_000 }],
    [
      'that loss in a fast step among slow ones',
      { stepsMs: [900, 3, 900], regions: ['near', 'far'], lostAtMs: 20_000 },
    ],
    ['a slower load that joins', { other: { fromMs: 20_000, rate: 40, ms: 800 } }],
    ['users that reach a slower step', { stepsMs: [10, 800], thinkMs: 15_000, maxInFlight: 1_000 }],
    ['a ramp on a target that is always slow', { shape: 'ramp', stepsMs: [6_000], spread: 0.4 }],
    ['thinking users at the limit in flight', { thinkMs: 5_000, maxInFlight: 20 }],
    ['failures that never change', { failedShare: 0.3 }],
    ['a long tail', { rate: 5, seconds: 120, stepsMs: [600], spread: 0.7 }],
  ])('says nothing about %s', { tags: 'long' }, (_, run) => {
    const report = reportOf(run);
    expect([textOf(report), report.stalls]).toEqual(['', undefined]);
  });
});
