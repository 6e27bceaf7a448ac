import type { Threshold } from '../plan/thresholds.ts';
import { describeStatus } from '../plan/values/statuses.ts';
import { heldLoadOf } from './held-load.ts';
import type { RunReport, ThresholdCondition } from '../result/schema/report.ts';
import { connectionsOf, nodesOf, roundTripOf } from './build-nodes.ts';
import { neverRan, tooShortFor, withLoadTimes } from './build-rates.ts';
import { totalsOf } from './build-steps.ts';
import { prepareSummary, summaryOf } from './report-summary.ts';
import type { ReportInput } from './report-input.ts';
import { partsWithoutLimit } from '../judge/thresholds/applied-baseline.ts';
import { judgeIncomplete, judgeThresholds } from '../judge/thresholds/judge.ts';
import { withBatches, withTimelines } from './periods.ts';
import { buildCourse, withCourse } from './build-course.ts';
import { subjectsOf } from './course-subjects.ts';
import type { Subject } from '../judge/course/episode.ts';
import { episodesOf } from '../judge/course/find-episodes.ts';
import { rulesOf } from '../result/compat/counting-rules.ts';
import { verdictsOf } from './build-verdicts.ts';
import { isMeasured, choosesScenario } from '../plan/metrics.ts';
import { withMetrics } from './build-metrics.ts';
import { regionsWithoutLoad } from '../judge/missing-regions.ts';
import { slowdownsOf } from '../judge/slowdowns.ts';
import { withWarnings } from './warnings/result-warnings.ts';
import { choosesStep } from '../plan/step-classes.ts';
import { withFindings } from '../result/findings.ts';
import { withSent } from './build-sent.ts';
import { seriesOfLoad, stagesOf } from './stages/build-stages.ts';

export type { ReportInput, ReportNode } from './report-input.ts';

/** Builds the report. Throws an InvariantViolation if the measurements do not have the shape of the plan. */
export function buildReport(input: ReportInput): RunReport {
  const summary = summaryOf(input);
  const { samples } = summary;
  const { scenarios, metrics, rated } = figuresOf(input);
  const seconds = shownSeconds(input);
  const timed = withTimelines(rated, input.timeline, seconds);
  const figures = { totals: rated.totals, scenarios: timed.scenarios };
  const course = buildCourse(input, rated, seconds);
  const judge = input.run.incomplete ? judgeIncomplete : judgeThresholds;
  const thresholds = judge(input.plan, samples, { ...input, durationMs: input.run.durationMs });
  const { verdict, findings, ...accounts } = verdictsOf(
    { ...input, outages: course.outages },
    { ...summary, thresholds, timeline: timed.timeline },
    seconds,
  );
  const { possibleOverlaps = [] } = input;
  const nodes = nodesOf(input);
  const missingRegions = regionsWithoutLoad({ ...accounts, nodes }, input.expectedRegions ?? []);
  const report: RunReport = {
    schema: 'tutti.report/1',
    run: input.run,
    verdict,
    findings: [],
    ...tooShortFor(input, scenarios),
    ...(input.setup && { setup: input.setup }),
    ...(input.teardown && { teardown: input.teardown }),
    ...(samples.length > 0 && {
      thresholds: thresholds.map(({ threshold, report }) => ({
        ...report,
        ...(judgesFailures(threshold, scenarios) && { judgesFailures: true }),
        condition: conditionOf(threshold),
      })),
    }),
    ...heldLoadOf(input, { ...timed, ...accounts }, course),
    ...(input.settled && slowdownsOf({ ...timed, ...accounts }, course.episodes)),
    ...neverRan(input, scenarios),
    ...(input.settled ? withBatches(figures, input) : figures),
    ...metrics,
    regions: timed.regions.map((each) => ({ ...each, ...roundTripOf(each, input) })),
    ...accounts,
    ...stagesOf(input, seconds, provisionalBacklog(input)),
    ...(summary.code && { code: summary.code }),
    ...(possibleOverlaps.length > 0 && { possibleOverlaps }),
    ...(input.lateStops && { lateStops: input.lateStops }),
    nodes,
    missing: input.missing,
    ...(missingRegions.length > 0 && { missingRegions }),
    withoutMajority: input.withoutMajority,
    stripeChanges: input.stripeChanges,
    loadChanges: input.loadChanges,
    firedPerSecond: input.firedPerSecond,
    endedPerSecond: input.endedPerSecond,
    timeline: timed.timeline,
    events: input.events,
  };
  const measured = withSent(withSkipped(withFindings(report, 'measurement', findings), input), summary.whole, input);
  return withWarnings(withCourse(measured, course), input);
}

/** Provisional: a request has waited for three times as long as the load's first responses took. */
function provisionalBacklog(input: ReportInput): (atMs: number, load: number) => boolean {
  const known: ReportInput['timeline']['run'][] = [];
  return (atMs, load) => {
    const series = (known[load] ??= seriesOfLoad(input, load));
    const usualUs = series.find(({ responseUs }) => responseUs.max > 0)?.responseUs.max ?? 0;
    return (series.findLast(({ from }) => from * 1_000 < atMs)?.longWaitsUs?.max ?? 0) > 3 * usualUs;
  };
}

type Figures = Pick<RunReport, 'totals' | 'scenarios' | 'regions'>;

function figuresOf(input: ReportInput): {
  scenarios: Figures['scenarios'];
  metrics: Pick<RunReport, 'metrics'>;
  rated: Figures;
} {
  const summary = summaryOf(input);
  const { scenarios, regions, ...metrics } = withMetrics(summary, summary.whole, input);
  const totals = {
    ...totalsOf(scenarios.filter(isMeasured), summary.allSteps, input.run.durationMs),
    ...connectionsOf(input),
  };
  return { scenarios, metrics, rated: withLoadTimes({ totals, scenarios, regions }, input) };
}

function withSkipped(report: RunReport, { plan, skippedThresholds = [] }: ReportInput): RunReport {
  const texts = [...skippedThresholds, ...partsWithoutLimit(plan, report)];
  return texts.length === 0 ? report : { ...report, skippedThresholds: texts.map((text) => ({ text })) };
}

/** Like `buildReport`, but awaits `pause` between slices of the work. The measurements must not change meanwhile. */
export async function buildReportInSlices(input: ReportInput, pause: () => Promise<unknown>): Promise<RunReport> {
  return buildReport(await prepareReport(input, pause));
}

/** A few milliseconds of work. */
const pointsPerSlice = 500;
/** Even an empty timeline costs as much as this many points. */
const pointsPerSubject = 15;

/**
 * Returns an input for which most of the work of `buildReport` is done. It awaits `pause` between slices, so that a large
 * plan or a long run does not hold up a leader's heartbeats. The measurements must not change meanwhile.
 */
export async function prepareReport(input: ReportInput, pause: () => Promise<unknown>): Promise<ReportInput> {
  await prepareSummary(input, pause);
  if (!rulesOf(input.run).hasDetails) return input;
  const subjects: Subject[] = [];
  let points = 0;
  for (const subject of subjectsOf(input, figuresOf(input).rated, shownSeconds(input))) {
    subjects.push(subject);
    episodesOf(subject);
    points += pointsPerSubject + subject.points.length;
    if (points < pointsPerSlice) continue;
    points = 0;
    await pause();
  }
  return { ...input, subjects };
}

function conditionOf({
  limit: _limit,
  abortOnFail: _abort,
  each: _each,
  status,
  ...rest
}: Threshold): ThresholdCondition {
  return { ...rest, ...(status && { status: describeStatus(status) }) };
}

function judgesFailures(threshold: Threshold, scenarios: RunReport['scenarios']): boolean {
  const { metric, status, outcome, error } = threshold;
  const chooses = metric === 'requests' && (status ?? outcome ?? error) !== undefined;
  if (!chooses && metric !== 'failedRequests' && metric !== 'failedIterations') return false;
  return scenarios
    .filter((each) => choosesScenario(threshold, each))
    .some(({ steps, groups = [] }) =>
      [...steps, ...(threshold.only ? [] : groups)].some((each) => each.failed > 0 && choosesStep(threshold, each)),
    );
}

/** Returns how many seconds the timeline shows. It omits the empty seconds after the end of the load. */
function shownSeconds({ reportedSeconds, run, settled, timeline }: ReportInput): number {
  if (!settled) return reportedSeconds;
  const last = timeline.run.findLast(
    ({ from, requests, waiting }) => from * 1_000 < run.durationMs || requests + waiting > 0,
  );
  return last?.to ?? 0;
}
