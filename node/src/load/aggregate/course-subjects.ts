import { sumBy } from '../../lib/sum.ts';
import {
  type Doubt,
  mayIdle,
  minProxyTimeoutUs,
  type Point,
  type Points,
  responsesOf,
  type Subject,
  workOf,
} from '../judge/course/index.ts';
import { countOf } from '../measure/histogram/log-histogram.ts';
import { type NamedStep, stepsOf } from '../figures/steps.ts';
import { type LoadSpan, mergeSpans, type Series, type Span } from '../measure/timeline/timeline.ts';
import { isFailedKind } from '../measure/answer-times.ts';
import { summaryOf } from './report-summary.ts';
import { isMeasured } from '../plan/metrics.ts';
import type { TimeSpan } from '../result/rates.ts';
import type { RunReport } from '../result/schema/report.ts';
import { loadOf, type ReportInput, type RunResponses } from './report-input.ts';
import { isLeftToChance, surplusOf } from './expected-arrivals.ts';

/** A load, and how many requests of a subject each of its iterations asks for. */
interface Source {
  readonly series: readonly LoadSpan[];
  readonly isClosed: boolean;
  readonly requests: number;
  /** Takes a time, and the iterations that were due in it. */
  readonly surplusIn: (time: TimeSpan, due: number) => number;
}

interface Row {
  readonly step: NamedStep;
  /** Its position among the steps of all scenarios. */
  readonly position: number;
  readonly series: Series | undefined;
  readonly load: number;
  /** The requests of this step for each iteration of its load. */
  readonly requests: number;
}

/** With a lower share of slow failures, the slowest responses of a span are more likely to be successes. */
const minSlowFailures = 0.1;

/** Lists the run, and its loads, steps and regions if it has several. Their timelines end before the second `until`. */
export function* subjectsOf(
  input: ReportInput,
  report: Pick<RunReport, 'scenarios'>,
  until: number,
  { changes }: Pick<RunResponses, 'changes'>,
): Generator<Subject> {
  const { timeline, run, loads = [], nodes } = input;
  const rows = rowsOf(input, report).filter(({ step }) => step.measured !== false);
  const ofLoads = timeline.loads ?? [timeline.run.map(onlyLoadIn)];
  const lastSeconds = nodes.map(({ lastInterval }) => lastInterval + 1);
  const failsSlowly = slowShareOfFailures(input) > minSlowFailures;
  const subject = (kind: Subject['kind'], name: string, own: readonly Row[], series: Series): Subject => {
    const positions = [...new Set(own.map(({ load }) => load))];
    const endMs = Math.min(until * 1_000, Math.max(...positions.map((at) => loads[at]?.toMs ?? run.durationMs)));
    const sources = positions.map((at) => ({
      series: ofLoads[at] ?? [],
      isClosed: (loads[at] ?? input).users !== null,
      requests: sumBy(own, ({ load, requests }) => (load === at ? requests : 0)),
      surplusIn: (time: TimeSpan, due: number) => surplusOf(input, at, time, due),
    }));
    const first = series.findIndex(({ requests, waiting }) => requests + waiting > 0);
    const spans = first < 0 ? [] : series.slice(first).filter(({ from }) => from < until);
    const steps = own.map(({ step }) => step);
    // A region's share of the load is not recorded.
    const points = pointsOf(spans, kind === 'region' ? [] : sources, { kind, steps, lastSeconds, endMs, failsSlowly });
    return {
      kind,
      name,
      steps,
      endMs,
      loads: positions,
      isClosed: sources.every(({ isClosed }) => isClosed),
      isRandom: positions.some((at) => isLeftToChance(input, at)),
      requestsPerIteration: sumBy(sources, ({ requests }) => requests),
      points: points.filter(({ fromMs }) => fromMs < endMs),
      afterLoad: points.filter(({ fromMs }) => fromMs >= endMs),
      doubts: doubtsAbout(own, changes),
    };
  };
  const { scenarios, regions } = timeline;
  yield subject('run', '', rows, timeline.run);
  for (const { schedule } of scenarios ? loads : []) {
    const own = rows.filter(({ load }) => load === schedule.index);
    if (own.length > 0) yield subject('load', schedule.name, own, seriesOfLoad(input, schedule.index));
  }
  for (const row of rows)
    if (row.series) yield subject('step', `${row.step.scenario}/${row.step.name}`, [row], row.series);
  for (const { region, series } of regions.length > 1 ? regions : []) yield subject('region', region, rows, series);
}

function doubtsAbout(rows: readonly Row[], changes: RunResponses['changes']): readonly Doubt[] {
  const requests = sumBy(rows, ({ step }) => step.requests);
  return changes.flatMap((change) => {
    const step = rows.find(({ position }) => position === change.position)?.step;
    if (step === undefined) return [];
    const share = (change.share * step.requests) / requests;
    return (change.times ?? [change]).map(({ fromMs, toMs }) => ({ fromMs, toMs, share }));
  });
}

/** Returns the requests of a load's measured scenarios, or of all its scenarios if none is measured. */
export function seriesOfLoad({ timeline: { run, scenarios }, loads, plan }: ReportInput, load: number): Series {
  if (scenarios === undefined) return run;
  const own = loads![load]!.schedule.scenarios;
  const measured = own.filter((at) => isMeasured(plan.scenarios[at]!));
  const all = (measured.length > 0 ? measured : own).map((at) => scenarios[at]!);
  return all[0]!.map((_, at) => mergeSpans(all.map((each) => each[at]!)));
}

/**
 * Returns the share of the failed responses that took long, as those of a proxy that gives up do. NaN if none failed.
 */
export function slowShareOfFailures(input: ReportInput, load = -1): number {
  const { stepsOfLoads, allSteps } = summaryOf(input);
  const steps = stepsOfLoads[load] ?? allSteps;
  const { responseUs } = steps.answers.of(steps, isFailedKind);
  return responseUs.countAbove(minProxyTimeoutUs) / responseUs.count;
}

/** Nodes up to 0.9.0 count no users of a single load, so the iterations in flight stand in for them. */
export function onlyLoadIn({ from, to, iterations }: Span): LoadSpan {
  const { started = 0, dropped = 0, inFlight = 0, users = inFlight } = iterations ?? {};
  return { from, to, started, dropped, inFlight, users };
}

function rowsOf(input: ReportInput, report: Pick<RunReport, 'scenarios'>): readonly Row[] {
  const begun = report.scenarios.map(({ duringLoad, succeeded, failed }) => duringLoad?.begun ?? succeeded + failed);
  const shares = input.plan.scenarios.flatMap(({ flow, onStart, onStop }, at) => {
    const { index: load = 0, scenarios = begun.keys() } = loadOf(input, at).schedule ?? {};
    const iterations = Math.max(
      1,
      sumBy(scenarios, (each) => begun[each]!),
    );
    // With loops and conditions, only the run can tell how often a step is due.
    const isPlain = (flow ?? onStart ?? onStop) === undefined;
    return report.scenarios[at]!.steps.map(({ requests, duringLoad }) => {
      const sent = Math.max(requests, duringLoad?.begun ?? 0);
      return { load, requests: (isPlain && sent > 0 ? begun[at]! : sent) / iterations };
    });
  });
  return stepsOf(report).map((step, at) => ({
    step,
    position: at,
    series: (input.hiddenSteps ?? input.timeline.steps)[at],
    ...shares[at]!,
  }));
}

/** Iterations that mostly think can reach the limit in flight without any help from the target. */
const minWaitingShare = 0.2;

interface Frame extends Pick<Subject, 'kind' | 'steps'> {
  /** The seconds at which the measurements of a node end. */
  readonly lastSeconds: readonly number[];
  readonly endMs: number;
  readonly failsSlowly: boolean;
}

function pointsOf(
  spans: Series,
  sources: readonly Source[],
  { kind, steps, lastSeconds, endMs, failsSlowly }: Frame,
): Points {
  const resampled = sources.map(({ series }) => resample(series, spans));
  // What a step is offered depends on the steps before it, so it counts its own arrivals.
  const isByIteration = kind !== 'step' && sources.length > 0;
  const hasRate = isByIteration && sources.every(({ isClosed }) => !isClosed);
  const losses = lastSeconds.flatMap((from) => {
    const last = from * 1_000 < endMs && spans.findLast((span) => span.from < from);
    return last ? [{ from, to: from + 1 + (last.longWaitsUs?.max ?? 0) / 1e6 }] : [];
  });
  const counts = spans.map(({ from, to, requests, responseUs, waiting, longWaitsUs }, at) => ({
    fromMs: from * 1_000,
    toMs: to * 1_000,
    requests,
    quickestMs: responseUs.min / 1_000,
    waiting: waiting / (to - from),
    longWaits: longWaitsUs ? countOf(longWaitsUs) : 0,
    started: isByIteration ? sumBy(resampled, (loads) => loads[at]!.started) : undefined,
  }));
  const responses = responsesOf(spans, failsSlowly);
  // The live view makes thousands of points every second, so this is one plain loop.
  return workOf(counts, steps.some(mayIdle)).map((work, at): Point => {
    const span = spans[at]!;
    let [offered, dropped, users, surplus] = [hasRate ? 0 : work.arrived, 0, 0, 0];
    for (let position = 0; position < sources.length; position++) {
      const { requests, isClosed, surplusIn } = sources[position]!;
      const load = resampled[position]![at]!;
      const own = span.waiting > load.inFlight * minWaitingShare ? load.dropped : 0;
      dropped += own * Math.min(1, requests);
      offered += (own + (hasRate ? load.started : 0)) * requests;
      surplus += surplusIn(work, load.started + load.dropped) * Math.min(1, requests);
      if (isClosed) users += load.users;
    }
    const isPartial = work.toMs > endMs || losses.some(({ from, to }) => from < span.to && span.from < to);
    // Spreading would make objects that are several times slower to read.
    const { fromMs, toMs, arrived, jobs, jobVariance, open, lagSeconds, queued, laggedSeconds } = work;
    const { succeeded, failed, timeouts, times, timed, unanswered, isDelayed } = responses[at]!;
    // oxfmt-ignore
    return {
      fromMs, toMs, arrived, jobs, jobVariance, open, lagSeconds, queued, laggedSeconds,
      succeeded, failed, timeouts, times, timed, unanswered, isDelayed, span, offered, dropped, users, surplus, isPartial,
    };
  });
}

/** Divides the counts of a load among spans that may have other widths. */
function resample(series: readonly LoadSpan[], spans: Series): readonly LoadSpan[] {
  let first = 0;
  return spans.map(({ from, to }) => {
    while (first < series.length && series[first]!.to <= from) first++;
    const sums = { from, to, started: 0, dropped: 0, inFlight: 0, users: 0 };
    for (let at = first; at < series.length && series[at]!.from < to; at++) {
      const load = series[at]!;
      const share = (Math.min(to, load.to) - Math.max(from, load.from)) / (load.to - load.from);
      sums.started += load.started * share;
      sums.dropped += load.dropped * share;
      sums.inFlight += load.inFlight * share;
      sums.users += load.users * share;
    }
    return sums;
  });
}
