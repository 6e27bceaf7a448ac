import { parse as parseCsv } from 'csv-parse/sync';
import { describe, expect, it } from 'vitest';
import { headlineOf } from '../../../node/src/load/judge/findings/headline.ts';
import { createTimes } from '../../../node/src/load/measure/answer-times.ts';
import { countExtra } from '../../../node/src/load/measure/extras.ts';
import type { ErrorCategory, StepMeasurements } from '../../../node/src/load/measure/measurements.ts';
import { createMeasurements } from '../../../node/src/load/measure/merge.ts';
import { noStatus, recordAnswer } from '../../../node/src/load/measure/statuses.ts';
import { emptyTimeline, withSecond } from '../../../node/src/load/measure/timeline/timeline.ts';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import { readResult } from '../../../node/src/load/history/read-result.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { timeNotes } from '../../../node/src/load/judge/findings/time-notes.ts';
import { attemptsOf, failedShare } from '../../../node/src/load/figures/times.ts';
import { renderMetrics } from '../../../node/src/report/metrics/prometheus.ts';
import { renderAs } from '../../../node/src/report/render.ts';
import { renderReport } from '../../../node/src/report/text/render-report.ts';
import { input } from '../load/result/sample.ts';
import { measure } from '../../../node/src/load/judge/thresholds/measure.ts';
import { createSample } from '../../../node/src/load/judge/thresholds/sample.ts';
import type { Threshold } from '../../../node/src/load/plan/thresholds.ts';

const steps = [
  { name: 'page', kind: 'request' },
  { name: 'feed', kind: 'request', stream: 'sse' },
  { name: 'talk', kind: 'grpc' },
  { name: 'live', kind: 'websocket' },
  { name: 'ask', kind: 'send' },
  { name: 'hear', kind: 'receive' },
] as const;
type Steps = Record<(typeof steps)[number]['name'], StepMeasurements>;

/** Returns the report of a run in which every step succeeded ten times, and `change` has added to that. */
function reportOf(change: (measured: Steps) => void): RunReport {
  const plan = { scenarios: [{ name: 'chat', steps }] };
  const measurements = createMeasurements(plan);
  const scenario = Object.assign(measurements.scenarios[0]!, { succeeded: 10 });
  const measured = Object.fromEntries(steps.map(({ name }, at) => [name, scenario.steps[at]!])) as Steps;
  const { page, feed, talk, live, hear } = measured;
  for (let n = 0; n < 10; n++) {
    for (const step of scenario.steps) step.requests++;
    for (const [step, status] of [[page, 200] as const, [feed, 200] as const, [live, 101] as const])
      recordAnswer(step, status, false, 5_000, 5_000);
    recordAnswer(hear, noStatus, false, 50_000, 50_000);
  }
  // A call with inner steps has its status only after them, and no time with it.
  talk.statuses.set('OK', 10);
  countExtra(feed, 'events', 30);
  countExtra(live, 'messagesSent', 10);
  hear.slowest = [{ atMs: 0, ms: 50, node: 'a' }];
  change(measured);
  const iterations = { started: 10, dropped: 0, inFlight: 0 };
  const timeline = withSecond(emptyTimeline, { second: 0, region: 'eu', measurements, iterations });
  const run = { ...input().run, rules: 2 as const };
  return buildReport(input({ run, plan, timeline, regions: [{ region: 'eu', measurements }] }));
}

function fail(step: StepMeasurements, cause: ErrorCategory, count: number, as: 'requests' | 'notBuilt' = 'requests') {
  step[as] += count;
  step.failed += count;
  step.errors.set(cause, count);
  if (cause !== 'timeout_error') return;
  for (const us of Object.values<Steps['page']['responseUs']>({ ...(step.unanswered = createTimes()) }))
    us.record(2e6, count);
}

const textOf = (format: (typeof formats)[number], report: RunReport): string =>
  format === 'text' ? renderReport(report, { color: false, width: 300, verbose: true }) : renderAs(format, report);
const formats = ['text', 'html', 'md', 'xml'] as const;

/** Returns the result as release 0.3.0 wrote it. */
const ofOlderRelease = (report: RunReport): Promise<RunReport> => {
  const isNewer = (key: string, value: unknown): boolean =>
    key === 'conversations' || (key === 'kind' && [...steps.map(({ kind }) => kind), 'stream'].includes(String(value)));
  const json = JSON.stringify(report, (key, value: unknown) => (isNewer(key, value) ? undefined : value));
  return readResult(Buffer.from(json), 'result');
};

describe('a conversation that the target closed', () => {
  const report = reportOf(({ page, feed, live }) => {
    fail(page, 'template_error', 1, 'notBuilt');
    fail(live, 'reset_error', 4, 'notBuilt');
    countExtra(live, 'endedEarly', 6);
    countExtra(live, 'failedByClose', 4);
    countExtra(feed, 'endedEarly', 2);
  });

  it('is counted in JSON, CSV and the metrics, whose other figures keep their meaning', async () => {
    const conversations = { endedEarly: 8, failedByClose: 4 };
    expect(report.totals).toMatchObject({ failedRequests: 5, notBuilt: 5, conversations });
    const rows = parseCsv<Record<string, string>>(renderAs('csv', report), { columns: true });
    for (const scope of ['run', 'period']) {
      const row = rows.find((each) => each['scope'] === scope)!;
      expect(row).toMatchObject({ not_built: '5', reset_error: '4' });
      expect(Object.entries(row).join()).toContain('ended_early,8,failed_by_close,4,profile,');
    }
    const { text } = await renderMetrics(report, null);
    expect(text).toMatch(/^tutti_conversations_ended_early_total\{.*step="live"\} 6$/m);
    expect(text).toMatch(/^tutti_conversations_failed_by_close_total\{.*step="live"\} 4$/m);
  });

  it('counts once in the share of failures, in the report and in thresholds', () => {
    expect(failedShare(report.scenarios[0]!.steps[3]!)).toMatch(/^40(\.0)? %$/);
    expect([report.totals, report.regions[0]!.totals!].map(attemptsOf)).toEqual([61, 61]);
    const plan = { scenarios: [{ name: 'chat', steps }] };
    const measurements = createMeasurements(plan);
    const live = measurements.scenarios[0]!.steps[3]!;
    fail(live, 'reset_error', 4, 'notBuilt');
    countExtra(live, 'failedByClose', 4);
    const shareOf = (threshold: object): number[] => {
      const sample = createSample();
      measure(sample, { statistic: 'share', ...threshold } as Threshold, plan, measurements);
      return [sample.matching, sample.all];
    };
    // A window may have only the closes of conversations that opened before it.
    expect(shareOf({ metric: 'failedRequests' })).toEqual([4, 4]);
    live.requests = 10;
    expect(shareOf({ metric: 'failedRequests' })).toEqual([4, 10]);
    expect(shareOf({ metric: 'requests', outcome: 'succeeded' })).toEqual([6, 10]);
  });

  it.each(formats)('is not called "not sent" in %s, also in a result of 0.3.0', async (format) => {
    for (const text of [textOf(format, report), textOf(format, await ofOlderRelease(report))]) {
      expect(text).toContain('1 not sent; 4 closed by the target');
      expect(text).toContain('Not included in these times: 1 step with a missing or invalid value.');
      expect(text).toMatch(/reset_error.*closed by the target before the user was done/);
    }
  });

  it.each(formats)('is named in %s even if that is no failure', (format) => {
    const allowed = reportOf(({ feed, live }) => {
      countExtra(feed, 'endedEarly');
      countExtra(live, 'endedEarly', 3);
    });
    expect(headlineOf(allowed).reason).toMatch(/^no step failed.*, but 4 users lost their connection$/);
    expect(headlineOf(allowed).tone).toBe('warning');
    expect(textOf(format, allowed)).toContain('1 stream, 3 WebSockets ended early, closed by the target');
  });
});

describe('each kind of step', () => {
  const report = reportOf((measured) => {
    Object.values(measured).forEach((step, at) => fail(step, 'timeout_error', at + 1));
    for (const step of [measured.page, measured.live, measured.ask, measured.hear]) fail(step, 'reset_error', 1);
  });

  it('is named in the result', () => {
    const kinds = report.scenarios[0]!.steps.map(({ kind }) => kind);
    expect(kinds).toEqual(['request', 'stream', 'grpc', 'websocket', 'send', 'receive']);
  });

  it.each(formats)('has its own words in %s, also in a result of 0.3.0', async (format) => {
    const text = textOf(format, report);
    for (const meaning of [
      'no complete response arrived within the timeout',
      'the stream did not open, or did not finish, within the timeout',
      'the call exceeded its timeout',
      'the WebSocket did not open within the timeout',
      'the target did not read the message within the timeout',
      'the expected message did not arrive within the timeout',
    ])
      expect(text).toContain(meaning);
    expect(textOf(format, await ofOlderRelease(report))).toBe(text);
  });

  it('has its own words in the summary, which lists the most frequent causes', () => {
    const text = renderReport(report, { color: false, width: 300 });
    expect(text).toContain('6  hear: the expected message did not arrive within the timeout');
    expect(text).toContain('2  feed: the stream did not open, or did not finish, within the timeout');
  });

  it('has its own words in the notes on times, which leave out successes without a time', () => {
    expect(timeNotes(report)).toEqual([
      '≥ is a lower bound: 1 request got no response, 2 streams did not finish, 3 gRPC calls did not finish, ' +
        '4 WebSockets did not open, 5 messages could not be sent in time, 6 messages did not arrive.',
      'Not included in these times: 1 request that failed without a response, 1 WebSocket that could not be opened, ' +
        '1 message that could not be sent, 1 message that did not arrive.',
      'Totals include all steps. Requests alone: p50 5.00 ms, p99 ≥ 2.00 s.',
    ]);
  });

  it('says that a message was received', () => {
    expect(textOf('text', report)).toContain('step hear: received after 50.0 ms');
  });
});

it.each(formats)('blames neither the request for a call nor the target for onMessage in %s', (format) => {
  const report = reportOf(({ page, live }) => {
    fail(page, 'code_error', 3, 'notBuilt');
    fail(live, 'assertion_failed', 2, 'notBuilt');
    countExtra(live, 'failedByClose', 2);
    countExtra(live, 'failedByMessage', 2);
  });
  expect(textOf(format, report)).toContain('3 in calls of code; 2 failed by onMessage');
  expect(textOf(format, report)).not.toMatch(/not (be )?built|closed by the target/i);
});
