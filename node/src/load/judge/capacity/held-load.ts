import { describeThreshold, isUpperLimit, type Threshold } from '../../plan/thresholds.ts';
import { overlap, type TimeSpan } from '../../result/rates.ts';
import type { JudgedPlan } from '../thresholds/sample.ts';
import type { HeldLoad, LoadPeriod, Overload, Period, ResponseChange, RunReport } from '../../result/schema/report.ts';
import { limitsFailures } from '../failure-rule.ts';
import type { JudgedThreshold } from '../thresholds/judge.ts';
import { splitByPlan } from '../thresholds/each.ts';
import { allowedFailedShare, dropsIn, failuresIn, failuresOfSteps, growthOf, type Timelines } from './rule.ts';
import { rateProver } from './proven-rate.ts';
import {
  during,
  medianOf,
  rateOf,
  secondsIn,
  secondsOf,
  stretchesOf,
  timeOf,
  total,
  widened,
  within,
} from '../course/division.ts';
import { type Course, hasThroughput, idOf, minSeconds, slowMsOf, type Subject } from '../course/episode.ts';
import { isMuchSlower } from '../course/order.ts';
import { medianMs } from '../course/points.ts';
import { scheduleWords, subjectWords } from '../../figures/names.ts';
import { wrongPageText } from '../responses/names.ts';
import { rulesOf } from '../../result/compat/counting-rules.ts';
import { choosesStep } from '../../plan/step-classes.ts';
import { choosesScenario, isMeasured } from '../../plan/metrics.ts';
import type { Schedule } from '../../plan/schedules.ts';
import { growthIn } from '../course/open-work.ts';

/** A shorter window has too few requests for a rate. */
const minWindowSeconds = 5;
/** These limits bound the work for a long run. */
const windowsPerRun = 20;
const maxWindows = 60;

/** Trouble before the rate that held is a limit only if its load was higher by more than chance. */
const minEarlierExcess = 1.2;
/** Windows whose load differs by less than this factor have the same load, as far as counting can tell. */
const sameLoad = 1.03;
/** No table has the shares of a single window, so a sentence does not quote them. */
const tooMany = 'too many';

export interface Activity extends TimeSpan {
  readonly started: number;
  readonly users: number;
  /** How many of the started iterations were due to chance. */
  readonly surplus: number;
}

/** The part of a run whose rate is judged: the one load that grew, or else the whole run. */
export interface GrowingLoad extends TimeSpan {
  /** Present if the plan has other loads. */
  readonly name?: string;
  readonly isClosed: boolean;
  readonly activity: readonly Activity[];
  /** Not in order, and periods of different scenarios overlap. */
  readonly requests: readonly Period[];
}

/** An ended run whose load grew. */
export interface Ramp {
  readonly plan: JudgedPlan;
  readonly run: RunReport['run'];
  readonly load: GrowingLoad;
  /** The run's loads, if it has several, each with its timeline. */
  readonly loads: readonly { readonly schedule: Schedule; readonly periods: readonly LoadPeriod[] }[];
  readonly thresholds: readonly JudgedThreshold[];
  /** Merges the measurements of some steps within a time. `isChosen` has an element for each step of the plan. */
  readonly periodOf: (isChosen: readonly boolean[], time: TimeSpan) => Period | null;
}

interface Judged extends TimeSpan {
  readonly periods: readonly Activity[];
  readonly ratePerSecond: number;
  /** The iterations a second that would have started without the bursts and lulls of random arrivals. */
  readonly evenPerSecond: number;
  /** A window may lack the evidence both for holding and for an overload. */
  readonly hasHeld: boolean;
  readonly overload: Overload | null;
}

/** Returns the highest rate that held, if the run was long enough to tell. */
export function heldLoadOf(
  input: Ramp,
  timelines: Timelines,
  course: Course,
  changes: readonly ResponseChange[],
): Pick<RunReport, 'held'> {
  const { load } = input;
  const windows = judgeWindows(input, timelines, course, load).map((each) => withDoubt(each, changes, timelines));
  const unplaced =
    rulesOf(input.run).failsByDefault && input.thresholds.find((each) => isUnplaced(each, windows, input));
  if (unplaced && windows.length > 0) {
    const text = `${unplaced.report.text} failed, and the run does not show at which load`;
    return { held: { ratePerSecond: null, limit: { cause: 'unplaced', text } } };
  }
  const [best] = windows
    .filter((each, at) => each.hasHeld && !givesWay(each, windows.slice(at + 1), load, course))
    .sort((one, other) => Number(isShort(one)) - Number(isShort(other)) || other.ratePerSecond - one.ratePerSecond);
  // Compare virtual users by their number and not by their rate, because a slow target lowers their rate.
  const isAbove = (window: Judged, factor: number): boolean =>
    window.overload !== null && (!best || amountOf(window, load) >= factor * amountOf(best, load));
  const limit = (
    windows.find((each) => each.fromMs > (best?.fromMs ?? -1) && isAbove(each, 1)) ??
    windows.find((each) => isAbove(each, minEarlierExcess))
  )?.overload;
  const common = { ...(limit && { limit }), ...(load.name !== undefined && { load: load.name }) };
  if (best === undefined) return limit ? { held: { ratePerSecond: null, ...common } } : {};
  return { held: { ...figuresOf(best, load), ...common } };
}

/** Returns whether a threshold has failed, but in no window that can be told. It may then have failed at any rate. */
function isUnplaced({ report, threshold }: JudgedThreshold, windows: readonly Judged[], input: Ramp): boolean {
  const limitsShare = limitsFailures(threshold) && threshold.statistic === 'share';
  const showsIt = (window: Judged): boolean =>
    (limitsShare && window.overload?.cause === 'failures') || fails(threshold, input, window);
  return report.passed === false && !windows.some(showsIt);
}

/** A quick wrong page does not show that the target can serve the right one. */
function withDoubt(window: Judged, changes: readonly ResponseChange[], timelines: Timelines): Judged {
  const met = changes.filter((change) => (change.times ?? [change]).some((time) => overlap(time, window)));
  if (met.length === 0) return window;
  const doubt: Overload = { cause: 'responses', text: wrongPageText(met, timelines) };
  return { ...window, hasHeld: false, overload: window.overload ?? doubt };
}

/** A buffer can absorb a shorter burst, so it counts only if nothing else has held. */
const isShort = (window: Judged): boolean => secondsOf(window) < minWindowSeconds;

/** Returns whether the target later broke down under the same load, and never held it again. */
function givesWay(window: Judged, later: readonly Judged[], load: GrowingLoad, { episodes }: Course): boolean {
  const sentIn = (each: Judged): number => (load.isClosed ? usersOf(each) : each.evenPerSecond);
  const last = later.findLastIndex((each) => each.hasHeld && sentIn(each) * sameLoad >= sentIn(window));
  const broken = later
    .slice(last + 1)
    .find(
      (each) =>
        each.overload && (each.overload.cause === 'responses' || episodes.some((episode) => overlap(episode, each))),
    );
  if (broken === undefined) return false;
  const brokenAt = load.isClosed ? usersAfter(broken, load) : broken.evenPerSecond;
  return brokenAt <= sentIn(window) * sameLoad && brokenAt * minEarlierExcess >= sentIn(window);
}

/** The first window with an overload shows it only in its last period, so most of its users are those from before. */
function usersAfter(window: Judged, { activity }: GrowingLoad): number {
  const { fromMs } = window.periods.at(-1)!;
  return usersOf({ periods: during(activity, { fromMs, toMs: fromMs + window.toMs - window.fromMs }) });
}

function judgeWindows(input: Ramp, timelines: Timelines, course: Course, load: GrowingLoad): readonly Judged[] {
  const whole = course.subjects.find(({ kind, name }) => kind === 'load' && name === load.name) ?? course.subjects[0]!;
  const prove = rateProver(course, whole);
  const stages = (timelines.stages ?? []).filter((each) => each.load === load.name);
  const jumpsMs = stages.flatMap(({ fromMs, planned }, at) =>
    at > 0 && planned?.from !== stages[at - 1]!.planned?.to ? fromMs : [],
  );
  const regular = windowsOf(load);
  // A short stage between two jumps may have no room for a regular window.
  const short = stages.filter(
    (each) =>
      jumpsMs.length > 0 && secondsOf(each) >= minSeconds && secondsOf(each) < 2 * secondsOf(regular[0] ?? each),
  );
  const windows = [...regular, ...short];
  return windows
    .sort((one, other) => one.toMs - other.toMs)
    .flatMap((window): Judged[] => {
      const periods = within(load.activity, window);
      if (periods.length === 0) return [];
      const [time, started] = [timeOf(periods), rateOf(periods, 'started')];
      const { perSecond, behind } = prove(time, started);
      const growth = behind ? growthOf(behind === whole ? null : subjectWords(idOf(behind), timelines)) : null;
      const overload = overloadIn(input, timelines, load, time, growth);
      // The timeouts of this window's requests may come much later.
      const sent = during(whole.points, time);
      const isAnswered = total(sent, 'unanswered') <= total(sent, 'timed') * allowedFailedShare(input.plan.thresholds);
      // The mean of the rates before and after a jump was never sent.
      const spansJump = jumpsMs.some((ms) => time.fromMs < ms && ms < time.toMs);
      const hasHeld =
        overload === null && perSecond !== null && isAnswered && !spansJump && !usersWaited(time, whole, course);
      const evenPerSecond = evenRateOf(periods);
      const rate = hasHeld ? withoutLuck(perSecond, periods, load, whole) : evenPerSecond;
      return [{ ...time, periods, ratePerSecond: Number(rate.toPrecision(6)), evenPerSecond, overload, hasHeld }];
    });
}

/** Users send less while they wait, so only their times show that the target could not serve them. */
function usersWaited(time: TimeSpan, whole: Subject, { episodes }: Course): boolean {
  return episodes.some((episode) => {
    const { code, subject, figures } = episode;
    if (!whole.isClosed || !subject.loads.some((at) => whole.loads.includes(at)) || !overlap(episode, time))
      return false;
    // The figure of a drift is that of its end. And up to a limit, the users get the rate that the finding gives.
    const slowMs = code === 'target_slowing' ? medianMs(during(subject.points, time)) : slowMsOf(episode);
    return !hasThroughput(episode) && isMuchSlower({ ...figures, slowMs });
  });
}

/** Luck evens out over this many windows on each side. Further away, the target may have changed. */
const neighbourWindows = 3;

const evenRateOf = (periods: readonly Activity[]): number => rateOf(periods, 'started') - rateOf(periods, 'surplus');

/**
 * The best of many windows has had luck, with quick responses to its users or with a burst of random arrivals. This
 * lowers the rate that it proved to what the same load achieved around it.
 */
function withoutLuck(perSecond: number, periods: readonly Activity[], load: GrowingLoad, whole: Subject): number {
  if (!load.isClosed && !whole.isRandom) return perSecond;
  const levelOf = load.isClosed ? (some: readonly Activity[]): number => usersOf({ periods: some }) : evenRateOf;
  const [time, level] = [timeOf(periods), levelOf(periods)];
  const alike = stretchesOf(
    within(load.activity, widened(time, neighbourWindows * (time.toMs - time.fromMs))),
    (each) => overlap(each, time) || Math.abs(levelOf([each]) / level - 1) < sameLoad - 1,
  ).find((stretch) => stretch.includes(periods[0]!))!;
  if (load.isClosed) return perSecond * Math.min(1, rateOf(alike, 'started') / rateOf(periods, 'started'));
  const unserved = Math.max(0, growthIn(during(whole.points, timeOf(alike))) || 0);
  return Math.min(perSecond, level, Math.max(0, total(alike, 'started') - unserved) / secondsIn(alike));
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

const usersOf = ({ periods }: Pick<Judged, 'periods'>): number =>
  Math.round(medianOf(periods.map(({ users }) => users)));
const amountOf = (window: Judged, { isClosed }: GrowingLoad): number =>
  isClosed ? usersOf(window) : window.ratePerSecond;

function overloadIn(
  input: Ramp,
  timelines: Timelines,
  load: GrowingLoad,
  time: TimeSpan,
  growth: Overload | null,
): Overload | null {
  const { plan, loads } = input;
  const allowed = allowedFailedShare(plan.thresholds);
  /** Names the load that shows an overload, unless it is the growing one. */
  const ofLoads = (judge: (each: Ramp['loads'][number]) => Overload | null): Overload | undefined =>
    loads.flatMap(({ schedule, periods }) => {
      const found = judge({ schedule, periods });
      return found && schedule.name !== load.name
        ? { ...found, text: `${found.text} in ${scheduleWords(schedule, plan)}` }
        : (found ?? []);
    })[0];
  const failed = (plan.thresholds ?? [])
    .flatMap((each) => splitByPlan(each, plan))
    .find((threshold) => fails(threshold, input, time));
  return (
    failuresIn(within(load.requests, time), allowed, tooMany) ??
    ofLoads(({ schedule: { scenarios } }) =>
      failuresIn(
        scenarios.flatMap((at) =>
          isMeasured(plan.scenarios[at]!) ? within(timelines.scenarios[at]!.timeline, time) : [],
        ),
        allowed,
        tooMany,
      ),
    ) ??
    growth ??
    failuresOfSteps(timelines, time, allowed, tooMany) ??
    ofLoads(({ periods }) => dropsIn(within(periods, time), tooMany)) ??
    dropsIn(within(timelines.timeline, time), tooMany) ??
    (failed ? { cause: 'threshold', text: `${describeThreshold(failed)} failed` } : null)
  );
}

const statistics = ['mean', 'p50', 'p90', 'p95', 'p99', 'max'] as const;

/**
 * Returns whether a threshold fails in this window. A timeline has the figures only for upper limits on response times
 * and on the share of failed requests, so other thresholds never fail here.
 */
function fails(threshold: Threshold, { plan, periodOf }: Ramp, window: TimeSpan): boolean {
  const { metric, statistic, limit, region, status, outcome, fromMs = 0, toMs = Infinity } = threshold;
  if (!isUpperLimit(threshold) || (region ?? status ?? outcome ?? threshold.split) !== undefined) return false;
  if (window.fromMs < fromMs || window.toMs > toMs) return false;
  const isChosen = plan.scenarios.flatMap((scenario) =>
    scenario.steps.map((each) => choosesScenario(threshold, scenario) && choosesStep(threshold, each)),
  );
  const period = periodOf(isChosen, window);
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
