import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { renderMetrics } from '../../../node/src/report/metrics/prometheus.ts';
import { buildReport } from '../../../node/src/load/aggregate/build-report.ts';
import { createTimes } from '../../../node/src/load/measure/answer-times.ts';
import { SparseHistogram } from '../../../node/src/load/measure/histogram/sparse-histogram.ts';
import { phases } from '../../../node/src/load/measure/phases.ts';
import { createMeasurements } from '../../../node/src/load/measure/merge.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { input, node } from '../load/result/sample.ts';

it('the time that users were held back is a counter in seconds over all nodes', async () => {
  const nodes = [node('a', { heldUserMs: 1_500 }), node('b', { heldUserMs: 250 })];
  const { text } = await renderMetrics(buildReport(input({ planned: null, users: 5, nodes })), null);
  expect(text).toContain('# HELP tutti_users_held_seconds_total ');
  expect(text).toContain('# TYPE tutti_users_held_seconds_total counter');
  expect(text).toMatch(/^tutti_users_held_seconds_total\{run_id="r-1",tenant=""\} 1\.75$/m);
});

it('counters of errors are there before the first error, under both names', async () => {
  const { text } = await renderMetrics(buildReport(input({ nodes: [node('a', {})] })), null);
  for (const name of ['tutti_request_errors_total', 'tutti_request_errors_by_category']) {
    const samples = text.split('\n').filter((line) => line.startsWith(`${name}{`) && line.includes('"timeout_error"'));
    expect(samples.length).toBeGreaterThan(0);
    expect(samples.every((line) => line.endsWith(' 0'))).toBe(true);
  }
});

/** A report with `count` steps, each with a sample of its own in most metrics. */
function reportOfSteps(count: number): RunReport {
  const steps = Array.from({ length: count }, (_, index) => ({ name: `step ${index}` }));
  const plan = { scenarios: [{ name: 'large', steps }] };
  return buildReport(input({ plan, regions: [{ region: 'eu', measurements: createMeasurements(plan) }] }));
}

it('each metric of a large plan is described once and has every step', { tags: 'long' }, async () => {
  const { text } = await renderMetrics(reportOfSteps(1_200), null);
  const lines = text.split('\n');
  expect(lines.filter((line) => line.startsWith('# TYPE tutti_requests_total '))).toHaveLength(1);
  const steps = lines.filter((line) => line.startsWith('tutti_requests_total{'));
  expect(new Set(steps).size).toBe(1_200);
  expect(text).not.toContain('tutti_metrics_omitted');
});

it('a node can do other work while it renders the metrics of a large plan', async () => {
  const rendered = renderMetrics(reportOfSteps(1_200), null, { pause: nextTurn }).then(() => 'rendered');
  expect(await Promise.race([rendered, nextTurn('other work')])).toBe('other work');
});

it('metrics that would make the page too large are left out as a whole, and named', async () => {
  const report = reportOfSteps(100);
  const maxBytes = 30_000;
  const { text } = await renderMetrics(report, null, { maxBytes });
  const omitted = [...text.matchAll(/^tutti_metrics_omitted\{metric="(\w+)"\} 1$/gm)].map(([, name]) => name!);
  expect(omitted).toContain('tutti_request_errors_total');
  for (const name of omitted) expect(text).not.toContain(`\n${name}{`);
  expect(text.match(/^tutti_requests_total\{/gm)).toHaveLength(100);
  expect(text).toContain('tutti_iterations_total{');
  expect(text.slice(0, text.indexOf('# HELP tutti_metrics_omitted')).length).toBeLessThanOrEqual(maxBytes);
});

it('the buckets of a histogram count the times up to their bound, including the waits for no response', async () => {
  const measured = input();
  const step = measured.regions[0]!.measurements.scenarios[1]!.steps[0]!;
  (step.unanswered = createTimes()).responseUs.record(90e6, 3);
  const { text } = await renderMetrics(buildReport(measured), null, { measured });
  const valueOf = (suffix: string, le = ''): number =>
    Number(new RegExp(`^tutti_response_time_seconds_${suffix}\\{.*step="log in"${le}\\} (.*)$`, 'm').exec(text)![1]);
  // The sample has a request every 99 µs, from 1 to 100 ms.
  for (const ms of [1.5, 10, 25, 75])
    expect(Math.abs(valueOf('bucket', `,le="${ms / 1_000}"`) - (ms - 1) / 0.099)).toBeLessThan(2);
  expect(valueOf('bucket', ',le="75"')).toBe(1_000);
  expect([valueOf('bucket', ',le="\\+Inf"'), valueOf('count')]).toEqual([1_003, 1_003]);
  expect(valueOf('sum')).toBeCloseTo(50.45 + 270, 2);
  expect(text.match(/^# TYPE tutti_\w+ histogram$/gm)).toHaveLength(3);
});

it('the time of a phase is exact, so that its counter never falls', async () => {
  const measured = input();
  const { phasesUs, failedPhasesUs } = measured.regions[0]!.measurements.scenarios[1]!.steps[0]!;
  const tls = phases.indexOf('tls');
  for (const us of [1, 1, 2]) (phasesUs[tls] ??= new SparseHistogram()).record(us);
  (failedPhasesUs[tls] = new SparseHistogram()).record(1_001);
  const { text } = await renderMetrics(buildReport(measured), null, { measured });
  expect(text.match(/^tutti_request_phase_seconds_total.*/gm)).toEqual([
    expect.stringMatching(/step="log in",phase="tls"\} 0\.001005$/),
  ]);
});

it('a page that is too large loses its buckets before any other metric', async () => {
  const steps = Array.from({ length: 100 }, (_, index) => ({ name: `step ${index}` }));
  const plan = { scenarios: [{ name: 'large', steps }] };
  const measured = input({ plan, regions: [{ region: 'eu', measurements: createMeasurements(plan) }] });
  const report = buildReport(measured);
  const { text: whole } = await renderMetrics(report, null, { measured });
  const numbers = whole.slice(0, whole.indexOf('# HELP tutti_response_time_seconds '));
  const { text: tight } = await renderMetrics(report, null, { measured, maxBytes: numbers.length });
  expect(tight.startsWith(numbers)).toBe(true);
  expect(tight).toContain('tutti_metrics_omitted{metric="tutti_response_time_seconds"} 1');
  // This leaves out a large counter, and so has room for the small histogram of lateness.
  const { text: tighter } = await renderMetrics(report, null, { measured, maxBytes: numbers.length * 0.9 });
  expect(tighter).not.toContain('_bucket{');
});

it('a long tenant, which earlier versions accepted, is shortened on each line', async () => {
  const { run } = input();
  const report = buildReport(input({ run: { ...run, id: 'r'.repeat(1e6), tenant: 't'.repeat(1e6) } }));
  const { text } = await renderMetrics(report, null);
  expect(text).toContain(`{run_id="${'r'.repeat(200)}",tenant="${'t'.repeat(200)}"`);
  expect(Math.max(...text.split('\n').map((line) => line.length))).toBeLessThan(1_000);
});
