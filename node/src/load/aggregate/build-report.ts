import type { Threshold } from '../plan/thresholds.ts';
import { describeStatus } from '../plan/steps.ts';
import { flawsBeyondLostNodes, heldLoadOf, iapQuotaText, slowdownsOf } from '../judge/index.ts';
import { rampOf } from './growing-load.ts';
import type { Finding, RunReport, ThresholdCondition, Verdict } from '../result/schema/report.ts';
import { connectionsOf, nodesOf, roundTripOf } from './build-nodes.ts';
import { neverRan, tooShortFor, withLoadTimes } from './build-rates.ts';
import { totalsOf } from './build-steps.ts';
import { prepareSummary, summaryOf } from './report-summary.ts';
import type { ReportInput } from './report-input.ts';
import { judgeDefaults, judgeIncomplete, judgeThresholds, thresholdId } from '../judge/thresholds/index.ts';
import { partsWithoutLimit, withComparison } from '../judge/baseline/index.ts';
import { withBatches, withTimelines } from './periods.ts';
import { buildCourse, type Course, examine, risesOf, type Subject, withCourse } from '../judge/course/index.ts';
import { outagesIn } from './build-outages.ts';
import { examineResponses, responsesOf, withResponses } from './build-responses.ts';
import { subjectsOf } from './course-subjects.ts';
import { rulesOf } from '../result/compat/counting-rules.ts';
import { verdictsOf } from './build-verdicts.ts';
import { isMeasured, choosesScenario } from '../plan/metrics.ts';
import { withGauges } from './build-gauges.ts';
import { withMetrics } from './build-metrics.ts';
import { withReadings } from './build-readings.ts';
import { withWarnings } from './warnings/result-warnings.ts';
import { choosesStep } from '../plan/step-classes.ts';
import { withFindings } from '../result/findings.ts';
import { withSent } from './build-sent.ts';
import { stagesOf } from './stages/build-stages.ts';
import { tooManyGaps } from '../figures/thresholds.ts';

export type { ReportInput, ReportNode } from './report-input.ts';

/** Builds the report. Throws an InvariantViolation if the measurements do not have the shape of the plan. */
export function buildReport(input: ReportInput): RunReport {
  const summary = summaryOf(input);
  const { samples } = summary;
  const { scenarios, metrics: recorded, rated } = figuresOf(input);
  const seconds = shownSeconds(input);
  const timed = withReadings({ ...withTimelines(rated, input.timeline, seconds), ...recorded }, input);
  const figures = { totals: rated.totals, scenarios: timed.scenarios };
  const responses = input.responses ?? responsesOf(input, seconds);
  const course = input.course ?? courseUntil(input, [...subjectsOf(input, rated, seconds, responses)], seconds);
  const judge = input.run.incomplete ? judgeIncomplete : judgeThresholds;
  const thresholds = judge(input.plan, samples, { ...input, durationMs: input.run.durationMs });
  const nodes = nodesOf(input);
  const { verdict, findings, missingRegions, ...accounts } = verdictsOf(
    { ...input, outages: course.outages },
    { ...summary, thresholds, nodes, timeline: timed.timeline },
    seconds,
  );
  const { possibleOverlaps = [] } = input;
  const stages = stagesOf(input, seconds, course);
  const timelines = { ...timed, ...accounts, ...stages };
  const ramp = rampOf(input, timelines, thresholds);
  const { judgesBaseline } = rulesOf(input.run);
  const report: RunReport = {
    schema: 'tutti.report/1',
    run: input.run,
    verdict: verdict.kind === 'degraded' ? { ...verdict, ...allowanceOf(input, findings, missingRegions) } : verdict,
    findings: [],
    ...tooShortFor(input, scenarios),
    ...(input.setup && { setup: input.setup }),
    ...(input.teardown && { teardown: input.teardown }),
    ...(samples.length > 0 && {
      thresholds: thresholds.map(({ threshold, report }) => ({
        ...(judgesBaseline &&
          ({ id: thresholdId(threshold), kind: threshold.baseline ? 'baseline' : 'fixed' } as const)),
        ...report,
        ...(judgesFailures(threshold, scenarios) && { judgesFailures: true }),
        condition: conditionOf(threshold),
      })),
    }),
    ...defaultsOf(input),
    ...(ramp && iapQuotaText(timed) === null && heldLoadOf(ramp, timelines, course, responses.changes)),
    ...(input.settled && slowdownsOf({ ...timed, ...accounts }, course.episodes)),
    ...neverRan(input, scenarios),
    ...(input.settled ? withBatches(figures, input) : figures),
    ...(timed.metrics && { metrics: timed.metrics }),
    ...(summary.splits && { splits: summary.splits }),
    regions: timed.regions.map((each) => ({ ...each, ...roundTripOf(each, input) })),
    ...accounts,
    ...stages,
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
  const measured = withSent(
    withSkipped(withFindings(withGaps(report), 'measurement', findings), input),
    summary.whole,
    input,
  );
  const told = withGauges(withCourse(withResponses(measured, responses, input.settled), course));
  // A value that stands out has no time of its own, so it is never the gravest episode.
  const whole = withWarnings(withFindings(told, 'target', summary.splitFindings), input);
  return judgesBaseline && input.plan.baseline ? withComparison(whole, input.plan.baseline) : whole;
}

/** Fails the thresholds that passed although too many values of their metric are missing. */
function withGaps(report: RunReport): RunReport {
  if (report.thresholds === undefined || !rulesOf(report.run).failsByDefault) return report;
  const thresholds = report.thresholds.map((each) => {
    const missing = each.passed ? tooManyGaps(each.condition!, report) : null;
    return missing === null ? each : { ...each, passed: false, missing };
  });
  return { ...report, thresholds };
}

function defaultsOf({ plan, regions, run }: ReportInput): Pick<RunReport, 'defaultThresholds'> {
  const judged = rulesOf(run).failsByDefault ? judgeDefaults(plan, regions) : [];
  // The missing part of a run might have failed them.
  const defaultThresholds = judged.map((each) => (run.incomplete && each.passed ? { ...each, passed: null } : each));
  return judged.length === 0 ? {} : { defaultThresholds };
}

/** Says what lost nodes have cost a degraded run whose plan has `allowLost`, or else why that key does not apply. */
function allowanceOf(
  { lostLoad }: ReportInput,
  findings: readonly Finding[],
  [region]: readonly string[],
): Pick<Verdict, 'lost' | 'beyondAllowance'> {
  if (lostLoad === undefined) return {};
  const others = flawsBeyondLostNodes(findings);
  if (others.length > 0) return { beyondAllowance: [...new Set(others.map(({ code }) => code))] };
  return { lost: region === undefined ? lostLoad : { share: 1, allowedShare: lostLoad.allowedShare, region } };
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
const pointsPerPass = 5;

/**
 * Returns an input for which most of the work of `buildReport` is done. It awaits `pause` between slices, so that a large
 * plan or a long run does not hold up a leader's heartbeats. The measurements must not change meanwhile.
 */
export async function prepareReport(input: ReportInput, pause: () => Promise<unknown>): Promise<ReportInput> {
  await prepareSummary(input, pause);
  if (!rulesOf(input.run).hasDetails) return input;
  const subjects: Subject[] = [];
  const [{ rated }, seconds] = [figuresOf(input), shownSeconds(input)];
  let points = 0;
  const countPass = async (length: number): Promise<void> => {
    points += pointsPerPass + length;
    if (points < pointsPerSlice) return;
    points = 0;
    await pause();
  };
  const work = examineResponses(input, seconds);
  let piece = work.next();
  for (; piece.done !== true; piece = work.next()) await countPass(piece.value);
  const responses = piece.value;
  for (const subject of subjectsOf(input, rated, seconds, responses)) {
    subjects.push(subject);
    const passes = examine(subject);
    do await countPass(subject.points.length);
    while (!passes.next().done);
    risesOf(subject);
  }
  const course = courseUntil(input, subjects, seconds);
  if (course.episodes.length > 0) await pause();
  return { ...input, course, responses };
}

function conditionOf({
  limit: _limit,
  writtenUnit: _unit,
  abortOnFail: _abort,
  each: _each,
  position: _position,
  baseline: _margin,
  regionLimits: _limits,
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

const courseUntil = (input: ReportInput, subjects: readonly Subject[], until: number): Course =>
  rulesOf(input.run).hasDetails
    ? buildCourse(subjects, (stalls) => outagesIn(input, stalls, until))
    : { subjects: [], episodes: [], outages: [] };
