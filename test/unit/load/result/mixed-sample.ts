import { addToWindows, createWindows } from '../../../../node/src/load/judge/thresholds/windows.ts';
import { tally } from '../../../../node/src/load/measure/during-load.ts';
import { zeroCounts } from '../../../../node/src/load/measure/measurements.ts';
import { addCounts, addMeasurements, createMeasurements } from '../../../../node/src/load/measure/merge.ts';
import { emptyTimeline, withSecond } from '../../../../node/src/load/measure/timeline/timeline.ts';
import { parsePlan } from '../../../../node/src/load/plan/parse.ts';
import { schedulesOf } from '../../../../node/src/load/plan/schedules.ts';
import type { ReportInput } from '../../../../node/src/load/aggregate/build-report.ts';
import { input, node } from './sample.ts';

export const mixedText = (thresholds = ''): string => `version: '1.0'
config: { baseUrl: 'http://127.0.0.1:1', duration: 40s }
load: { model: rps, target: 1000 }
thresholds: [${thresholds}]
scenarios:
  - name: browse
    steps: [{ name: read, request: { method: GET, path: /read } }]
  - name: edit
    load: { model: concurrent, users: 3, pacing: 1s }
    onStart: [{ name: log in, request: { method: GET, path: /login } }]
    steps: [{ name: save, request: { method: GET, path: /save } }]
  - name: export
    load: { model: rps, target: 2, after: 20s, duration: 10s }
    steps: [{ name: dump, request: { method: GET, path: /dump } }]
`;

/** The first `seconds` of a run with three loads. Readers take 80 ms instead of 5 ms while the export is on. */
export function mixedInput({ text = mixedText(), seconds = 40, dropsExports = false } = {}): ReportInput {
  const parsed = parsePlan(text);
  if (!parsed.ok) throw new Error(parsed.problems.map(({ message }) => message).join('\n'));
  const { plan } = parsed;
  const schedules = schedulesOf(plan);
  const rates = schedules.map(({ load }) => ('ratePerSecond' in load ? load.ratePerSecond : null));
  const [whole, windows, total] = [createMeasurements(plan), createWindows(plan), zeroCounts()];
  const sums = schedules.map(() => ({ books: zeroCounts(), inFlight: 0, users: 0, overruns: 2, lost: null }));
  let timeline = emptyTimeline;
  for (let second = 0; second < seconds; second++) {
    const measurements = createMeasurements(plan);
    const isOn = schedules.map(({ startMs, endMs }) => startMs <= second * 1_000 && second * 1_000 < endMs);
    const loads = measurements.scenarios.map((scenario, at) => {
      const due = isOn[at] ? (rates[at] ?? 3) : 0;
      const fired = at === 2 && dropsExports ? due / 2 : due;
      const us = [isOn[2] ? 80_000 : 5_000, 10_000, 800_000][at]!;
      scenario.succeeded = fired;
      tally(scenario, 0, 'begun', fired);
      if (fired > 0) scenario.durationUs.record(us, fired);
      for (const step of fired === 0 ? [] : scenario.steps.slice(second === 0 ? 0 : -1)) {
        step.requests = fired;
        step.responseUs.record(us, fired);
        step.latenessUs.record(500, fired);
        tally(step, 0, 'begun', fired);
      }
      const books = { ...zeroCounts(), fired, answered: fired, dropped: due - fired };
      for (const sum of [sums[at]!.books, total]) addCounts(sum, books);
      return { books, inFlight: 0, users: at === 1 ? 3 : 0, overruns: 0 };
    });
    addMeasurements(whole, measurements);
    addToWindows(windows, plan, second, measurements);
    const iterations = { started: loads.reduce((sum, { books }) => sum + books.fired, 0), dropped: 0, inFlight: 0 };
    timeline = withSecond(timeline, { second, region: 'eu', measurements, iterations, loads });
  }
  const durationMs = seconds * 1_000;
  const loads = schedules.map((schedule, at) => {
    const [fromMs, toMs] = [Math.min(durationMs, schedule.startMs), Math.min(durationMs, schedule.endMs)];
    const terms = { ratePerSecond: rates[at] ?? null, workers: schedule.workers, durationMs };
    const planned = terms.ratePerSecond && (terms.ratePerSecond * (toMs - fromMs)) / 1_000;
    return { schedule, terms, fromMs, toMs, planned, users: schedule.workers };
  });
  return input({
    run: { ...input().run, rules: 4, durationMs, plannedDurationMs: plan.durationMs },
    plan,
    planned: null,
    users: 3,
    loads,
    regions: [{ region: 'eu', measurements: whole, ...(windows && { windows }) }],
    nodes: [node('a', total, { loads: sums })],
    timeline,
  });
}
