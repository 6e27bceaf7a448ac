import { describeThreshold, isUpperLimit, type Threshold } from '../plan/thresholds.ts';
import type { TimeSpan } from '../result/rates.ts';
import type { HeldLoad, Overload, Period, RunReport } from '../result/schema/report.ts';
import type { ReportInput } from './report-input.ts';
import { loadPeriodOf, periodOf } from './periods.ts';
import { mergeSpans, type Series } from '../measure/timeline/timeline.ts';
import { splitByPlan } from '../judge/thresholds/each.ts';
import { type Activity, type GrowingLoad, growingLoadOf } from './growing-load.ts';
import {
  allowedFailedShare,
  dropsIn,
  failuresIn,
  failuresOfSteps,
  growthOf,
  type Timelines,
} from '../judge/capacity/rule.ts';
import { backlogsOf } from '../judge/course/throughput.ts';
import { during, medianOf, overlap, rateOf, timeOf, total, within } from '../judge/course/division.ts';
import { type Episode, hasThroughput, idOf, isFailure, isStall, type Subject } from '../judge/course/episode.ts';
import { episodesOf } from '../judge/course/find-episodes.ts';
import { scheduleWords } from '../judge/figures/names.ts';
import { subjectWords } from '../judge/findings/course-words.ts';
import type { Course } from './build-course.ts';
import { rulesOf } from '../result/compat/counting-rules.ts';
import { choosesStep } from '../plan/step-classes.ts';
import { choosesScenario, isMeasured } from '../plan/metrics.ts';
import type { Schedule } from '../plan/schedules.ts';

/** A shorter window has too few requests for a rate. */
const minWindowSeconds = 5;
/** These limits bound the work for a long run. */
const windowsPerRun = 20;
const maxWindows = 60;

/** On a ramp, the responses trail the arrivals. The rate that held may exceed the one that was served by this factor. */
const maxLead = 1.03;
/**
 * A queue takes a while to show, so a rate does not count if the target later turned out to serve less. If the rate was
 * higher by more than this factor, the target has lost capacity since.
 */
const maxUnnoticedExcess = 1.5;

interface Judged extends TimeSpan {
  readonly periods: readonly Activity[];
  readonly ratePerSecond: number;
  /** A window may lack the evidence both for holding and for an overload. */
  readonly hasHeld: boolean;
  readonly overload: Overload | null;
}

/** A time in which a backlog grew or requests hung. `overload` is null if chance may explain it. */
interface Setback extends TimeSpan {
  readonly overload: Overload | null;
}

/** Returns the highest rate that held, if the run has ended, its load grew, and it was long enough to tell. */
export function heldLoadOf(input: ReportInput, timelines: Timelines, course: Course): Pick<RunReport, 'held'> {
  // Requests that got no response are the sign of overload.
  if (!input.settled || !rulesOf(input.run).timesUnanswered) return {};
  const load = growingLoadOf(input, timelines);
  if (load === null) return {};
  const subject =
    course.subjects.find(({ kind, name }) => kind === 'load' && name === load.name) ?? course.subjects[0]!;
  const setbacks = setbacksOf(course, subject, timelines);
  const limits = course.subjects
    .filter(
      ({ kind, loads }) => kind !== 'region' && loads.length === 1 && subject.loads.every((at) => at === loads[0]),
    )
    .flatMap(episodesOf)
    .filter(hasThroughput);
  const windows = windowsOf(load).flatMap((window): Judged[] => {
    const periods = within(load.activity, window);
    if (periods.length === 0) return [];
    const time = timeOf(periods);
    const met = setbacks.filter((each) => overlap(each, time));
    const overload = overloadIn(input, timelines, load, time, met.find((each) => each.overload)?.overload ?? null);
    const started = rateOf(periods, 'started');
    const ratePerSecond = Number(
      Math.min(started, overload ? Infinity : maxLead * servedIn(time, subject)).toPrecision(4),
    );
    const isTooHigh =
      !load.isClosed && limits.some((limit) => limit.toMs > time.fromMs && exceeds(ratePerSecond, limit));
    const sent = during(subject.points, time);
    const isAnswered = total(sent, 'unanswered') <= total(sent, 'timed') * allowedFailedShare(input.plan.thresholds);
    return [
      { ...time, periods, ratePerSecond, overload, hasHeld: !overload && met.length === 0 && !isTooHigh && isAnswered },
    ];
  });
  const [best] = windows
    .filter((each) => each.hasHeld && each.ratePerSecond > 0)
    .sort((one, other) => other.ratePerSecond - one.ratePerSecond);
  // Compare virtual users by their number and not by their rate, because a slow target lowers their rate.
  const higher = windows.filter((each) => each.overload && (!best || amountOf(each, load) >= amountOf(best, load)));
  const limit = (higher.find(({ fromMs }) => fromMs > (best?.fromMs ?? -1)) ?? higher[0])?.overload;
  const common = { ...(limit && { limit }), ...(load.name !== undefined && { load: load.name }) };
  if (best === undefined) return limit ? { held: { ratePerSecond: null, ...common } } : {};
  return { held: { ...figuresOf(best, load), ...common } };
}

function exceeds(ratePerSecond: number, { figures, subject }: Episode): boolean {
  const excess = (ratePerSecond * subject.requestsPerIteration) / figures.servedPerSecond!;
  return excess > 1 && excess < maxUnnoticedExcess;
}

/** Returns the iterations a second whose requests ended. The later steps of a long journey meet a rising load much later. */
function servedIn(time: TimeSpan, { points, loads, requestsPerIteration: planned }: Subject): number {
  const served = during(points, time);
  // The mix of several loads may change, so their requests say nothing about their iterations.
  if (loads.length > 1 || served.length === 0) return Infinity;
  return (rateOf(served, 'succeeded') + rateOf(served, 'failed')) / planned || 0;
}

/** Lists the overloads and stalls of the course, and then every queue that was too small to become an episode. */
function setbacksOf({ episodes, subjects }: Course, growing: Subject, timelines: Timelines): readonly Setback[] {
  const growthAt = (subject: Subject): Overload =>
    growthOf(subject === growing ? null : subjectWords(idOf(subject), timelines));
  const queues = subjects.flatMap((subject) => backlogsOf(subject).map((each) => ({ ...each, subject })));
  const delays = episodes.filter((each) => !isFailure(each));
  return [
    ...delays
      .filter((each) => isStall(each) || each.code === 'target_overloaded')
      .map((each) => ({ ...each, overload: growthAt(each.subject) })),
    ...queues.map((queue) => {
      const told = delays.find((each) => overlap(each, queue));
      return {
        ...queue,
        overload:
          queue.growth === 'clear' || (told && queue.growth === 'possible') ? growthAt((told ?? queue).subject) : null,
      };
    }),
  ];
}

function windowsOf({ fromMs, toMs }: TimeSpan): readonly TimeSpan[] {
  const end = Math.floor(toMs / 1_000);
  const seconds = end - Math.ceil(fromMs / 1_000);
  const length = Math.max(minWindowSeconds, Math.floor(seconds / windowsPerRun));
  const stride = Math.max(1, Math.floor(seconds / maxWindows));
  const count = Math.max(0, Math.floor((seconds - length) / stride) + 1);
  return Array.from({ length: count }, (_, index) => {
    const to = end - (count - 1 - index) * stride;
    return { fromMs: (to - length) * 1_000, toMs: to * 1_000 };
  });
}

const usersOf = ({ periods }: Judged): number => Math.round(medianOf(periods.map(({ users }) => users)));
const amountOf = (window: Judged, { isClosed }: GrowingLoad): number =>
  isClosed ? usersOf(window) : window.ratePerSecond;

function overloadIn(
  input: ReportInput,
  timelines: Timelines,
  load: GrowingLoad,
  time: TimeSpan,
  growth: Overload | null,
): Overload | null {
  const { plan, timeline, loads = [] } = input;
  const allowed = allowedFailedShare(plan.thresholds);
  /** Names the load that shows an overload, unless it is the growing one. */
  const ofLoads = (judge: (schedule: Schedule) => Overload | null): Overload | undefined =>
    loads.flatMap(({ schedule }) => {
      const found = loads.length > 1 ? judge(schedule) : null;
      return found && schedule.name !== load.name
        ? { ...found, text: `${found.text} in ${scheduleWords(schedule, plan)}` }
        : (found ?? []);
    })[0];
  const failed = (plan.thresholds ?? [])
    .flatMap((each) => splitByPlan(each, plan))
    .find((threshold) => fails(threshold, input, time));
  return (
    failuresIn(within(load.requests, time), allowed) ??
    ofLoads(({ scenarios }) =>
      failuresIn(
        scenarios.flatMap((at) =>
          isMeasured(plan.scenarios[at]!) ? within(timelines.scenarios[at]!.timeline, time) : [],
        ),
        allowed,
      ),
    ) ??
    growth ??
    failuresOfSteps(timelines, time, allowed) ??
    ofLoads(({ index }) => dropsIn(within(timeline.loads?.[index]?.map(loadPeriodOf), time))) ??
    dropsIn(within(timelines.timeline, time)) ??
    (failed ? { cause: 'threshold', text: `${describeThreshold(failed)} failed` } : null)
  );
}

function merged(series: readonly Series[], { fromMs, toMs }: TimeSpan): Period | null {
  const spans = series.flatMap((each) => each.filter(({ from, to }) => from * 1_000 >= fromMs && to * 1_000 <= toMs));
  return spans.length === 0 ? null : periodOf(mergeSpans(spans));
}

const statistics = ['mean', 'p50', 'p90', 'p95', 'p99', 'max'] as const;

/**
 * Returns whether a threshold fails in this window. A timeline has the figures only for upper limits on response times
 * and on the share of failed requests, so other thresholds never fail here.
 */
function fails(threshold: Threshold, { plan, timeline }: ReportInput, window: TimeSpan): boolean {
  const { metric, statistic, limit, region, status, outcome, fromMs = 0, toMs = Infinity } = threshold;
  if (!isUpperLimit(threshold) || (region ?? status ?? outcome) !== undefined) return false;
  if (window.fromMs < fromMs || window.toMs > toMs) return false;
  const isChosen = plan.scenarios.flatMap((scenario) =>
    scenario.steps.map((each) => choosesScenario(threshold, scenario) && choosesStep(threshold, each)),
  );
  const period = merged(
    isChosen.includes(false) ? timeline.steps.filter((_, at) => isChosen[at]) : [timeline.run],
    window,
  );
  if (period === null) return false;
  if (metric === 'failedRequests' && statistic === 'share') return period.failed > Math.max(1, period.requests * limit);
  const known = statistics.find((each) => each === statistic);
  return metric === 'responseTime' && known !== undefined && period.response[known] > limit;
}

/**
 * Estimates this in two ways, and takes the higher. Both are too low: the count up to `toMs` misses requests that are
 * still to come, and the whole run includes iterations that failures cut short.
 */
function requestsPerIteration({ requests, activity }: GrowingLoad, toMs: number): number {
  const until = (endMs: number): number =>
    total(within(requests, { fromMs: 0, toMs: endMs }), 'requests') /
    total(within(activity, { fromMs: 0, toMs: endMs }), 'started');
  return Math.max(until(toMs), until(Infinity));
}

function figuresOf(window: Judged, load: GrowingLoad): HeldLoad {
  const { ratePerSecond, fromMs, toMs } = window;
  const requestsPerSecond = ratePerSecond * requestsPerIteration(load, toMs);
  return { ratePerSecond, requestsPerSecond, ...(load.isClosed && { users: usersOf(window) }), fromMs, toMs };
}
