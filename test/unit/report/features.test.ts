import { parse as parseCsv } from 'csv-parse/sync';
import { describe, expect, it } from 'vitest';
import type { Threshold } from '../../../node/src/load/plan/thresholds.ts';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import { decodeMeasurements, encodeMeasurements } from '../../../node/src/load/measure/encoding/encoding.ts';
import { renderAs } from '../../../node/src/report/render.ts';
import { addMeasurements, clearMeasurements, createMeasurements } from '../../../node/src/load/measure/merge.ts';
import { renderMetrics } from '../../../node/src/report/metrics/prometheus.ts';
import type { ThresholdReport } from '../../../node/src/load/result/schema/report.ts';
import { renderReport } from '../../../node/src/report/text/render-report.ts';
import { baselineValue } from '../../../node/src/load/judge/baseline/values.ts';
import { readResult } from '../../../node/src/load/history/read-result.ts';
import { featureInput, featurePlan, featureSecond } from '../load/result/feature-sample.ts';
import { measured } from '../load/result/sample.ts';
import { plainSpaces } from '../../support/plain-spaces.ts';

describe('the measurements of groups, retries, streams and WebSockets', () => {
  const textOf = (...seconds: readonly number[]): string => {
    const sum = createMeasurements(featurePlan);
    for (const second of seconds)
      addMeasurements(sum, decodeMeasurements(JSON.parse(JSON.stringify(encodeMeasurements(featureSecond(second))))));
    return JSON.stringify(encodeMeasurements(sum));
  };

  it('survive their encoding, and merge to the same text in any order', () => {
    expect(textOf(3)).toBe(JSON.stringify(encodeMeasurements(featureSecond(3))));
    expect(textOf(0, 1, 2)).toBe(textOf(2, 0, 1));
  });

  it('take no room in a plan without them', () => {
    expect(JSON.stringify(encodeMeasurements(measured(1)))).not.toContain('extras');
  });

  it('keep only the open connections from one interval to the next', () => {
    const measurements = featureSecond(4);
    clearMeasurements(measurements);
    const [scenario] = encodeMeasurements(measurements);
    expect([scenario!, ...scenario!.steps].flatMap(({ extras }) => (extras ? [extras] : []))).toEqual([
      { openWebSockets: { 0: 50 } },
    ]);
  });

  it.each([{ unknown: { 0: 1 } }, { retries: { 0: -1 } }, { retries: { x: 1 } }, { eventGap: { 0: 5 } }])(
    'refuse %j',
    (extras) => {
      const [scenario] = encodeMeasurements(featureSecond(0));
      expect(() => decodeMeasurements([{ ...scenario, extras }])).toThrow('cannot read encoded measurements');
    },
  );
});

describe('their report', () => {
  const report = buildReport(featureInput());

  it('has them in JSON', async () => {
    const { groups, steps } = report.scenarios[0]!;
    expect(groups).toMatchObject([
      { name: 'check out', succeeded: 180, failed: 20, duration: { count: 200, max: 900 } },
    ]);
    expect(report.totals).toMatchObject({
      retries: { requests: 60, steps: 40 },
      httpVersions: { '1.1': 20, 2: 180 },
      stream: {
        events: 2_000,
        eventsPerSecond: 40,
        firstEvent: { count: 220, unanswered: 20, atLeast: ['p95', 'p99', 'p999', 'max'] },
      },
      webSocket: { messagesSent: 200, messagesReceived: 400, closeCodes: { 1000: 180, 1006: 20 } },
    });
    expect(steps[4]).toMatchObject({ statuses: { OK: 180, NOT_FOUND: 20 }, outcomes: { succeeded: { count: 180 } } });
    expect(steps[4]!.examples![0]).toMatchObject({ grpcStatus: 'NOT_FOUND' });
    expect(report.timeline![4]).toMatchObject({ openWebSockets: 50, events: 100 });
    expect(await readResult(Buffer.from(JSON.stringify(report)), 'result')).toEqual(report);
  });

  it.each<[Partial<Threshold>, Partial<ThresholdReport>]>([
    [
      { step: 'check out', statistic: 'max' },
      { actual: 900, passed: true },
    ],
    [{ step: 'check out', statistic: 'max', outcome: 'succeeded' }, { actual: 145 }],
    [
      { step: 'check out', metric: 'failedRequests', statistic: 'share' },
      { actual: 0.1, judgesFailures: true },
    ],
    [{ step: 'check out', metric: 'requests', statistic: 'count' }, { actual: 200 }],
    [{ metric: 'eventGap' }, { actual: 25, passed: true }],
    // Streams that stay silent must not let it pass.
    [
      { metric: 'firstEvent', statistic: 'p99' },
      { actual: 2_000, atLeast: true, passed: false },
    ],
    [{ metric: 'requests', statistic: 'count', status: 0 }, { actual: 180 }],
    [{ metric: 'requests', statistic: 'count', status: [{ from: 100, to: 599 }] }, { actual: 600 }],
    // No call was OK in this step, which is no sign of health.
    [
      { step: 'pay', status: 0 },
      { actual: null, passed: false },
    ],
  ])('judges the threshold %j, and finds its figure as a baseline', (given, expected) => {
    const threshold: Threshold = { metric: 'responseTime', statistic: 'p95', operator: '<', limit: 5_000, ...given };
    const [judged] = buildReport({ ...featureInput(), plan: { ...featurePlan, thresholds: [threshold] } }).thresholds!;
    expect(judged).toMatchObject(expected);
    if (threshold.metric === 'responseTime' && (given.status ?? given.outcome) !== undefined) return;
    const baseline = { ...threshold, position: 0, baseline: { factor: 1, offset: 0 } };
    expect(baselineValue(baseline, report)).toMatchObject({
      value: judged!.actual,
      isLowerBound: judged!.atLeast === true,
    });
  });

  it.each(['text', 'html', 'md', 'xml'] as const)('shows them in %s', (format) => {
    const text =
      format === 'text' ? renderReport(report, { color: false, width: 100, verbose: true }) : renderAs(format, report);
    for (const part of [
      'check out',
      '60 requests, for 40 steps',
      'HTTP/2 (90.0 %)',
      'first event',
      '1006 × 20',
      'NOT_FOUND',
    ])
      expect(plainSpaces(text)).toContain(part);
    expect(text).not.toMatch(/undefined|NaN|failed without a response/);
  });

  it('names the statuses of gRPC that caused an error', () => {
    expect(renderReport(report, { color: false, width: 200, verbose: true })).toMatch(
      /client_error .*: NOT_FOUND \(20 times\)/,
    );
  });

  it('shows them in CSV and in the metrics', async () => {
    const rows = parseCsv<Record<string, string>>(renderAs('csv', report), { columns: true });
    expect(rows[0]).toMatchObject({
      retries: '60',
      http2_responses: '180',
      event_gap_p50_ms: '25',
      messages_sent: '200',
    });
    expect(rows.at(-1)).toMatchObject({
      scope: 'group',
      step: 'check out',
      requests: '200',
      failed: '20',
      max_ms: '900',
    });
    const { text } = await renderMetrics(report, null);
    for (const line of [
      /^tutti_groups_total\{.*group="check out",outcome="failed"\} 20$/m,
      /^tutti_retried_steps_total\{.*step="pay"\} 40$/m,
      /^tutti_event_gap_seconds\{.*quantile="0.5"\} 0.025$/m,
      /^tutti_websocket_closes_total\{.*code="1006"\} 20$/m,
      /^tutti_requests_status_codes_total\{.*status_code="OK"\} 180$/m,
    ])
      expect(text).toMatch(line);
  });
});
