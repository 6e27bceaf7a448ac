import { sumBy } from '../../../lib/sum.ts';
import { perSecondOf } from '../../result/rates.ts';
import type { Threshold } from '../../plan/thresholds.ts';
import type { DataUse, Overload, Period, RunReport } from '../../result/schema/report.ts';
import { clip } from '../../../lib/text/clip.ts';
import { formatCount, formatMs, formatShare } from '../../../lib/text/format-number.ts';
import { totalFailure } from '../findings/failed-requests.ts';
import { teardownFailure } from '../findings/remarks.ts';
import { describeActual, failedThresholds, onlyLacksValues, thresholdSentence } from '../../figures/thresholds.ts';
import { gaugesIn } from '../../figures/gauges.ts';
import { worstFailures } from '../../figures/undiluted.ts';
import type { PlannedRun, SearchRun } from './capacity.ts';
import { chanceIn, growthIn, judgeGrowth } from '../course/open-work.ts';
import { isMost, within } from '../course/division.ts';
import { loadWords } from '../../figures/names.ts';
import { measuredSteps } from '../../figures/steps.ts';
import { doubtsSince } from '../responses/between-runs.ts';
import { iapQuotaText } from '../iap-quota.ts';
import { keepingUp, workIn } from './keeping-up.ts';
import {
  allowedFailedShare,
  allowedInSearch,
  dropsIn,
  failuresIn,
  failuresOfSteps,
  growthOf,
  isSlowerThan,
} from './rule.ts';

/** The criteria by which a search judges the reports of its runs. */
export interface Criteria {
  /** The position of the load that the search raises. */
  readonly raised: number;
  readonly thresholds: readonly Threshold[];
  /** Growth during the warm-up is ignored, because connections are still opening and iterations have just begun. */
  readonly warmUpMs: number;
  /** A run of this length is not repeated for longer, so it must decide. */
  readonly longestMs: number;
  /** The first run that held. It shows how the target responds when it is healthy. */
  readonly usual: SearchRun | undefined;
  /** The results of the runs that held, which show what the right responses are. */
  readonly heldReports?: readonly RunReport[];
  /** The names of the data sets from which each user needs a row of its own. */
  readonly accounts?: readonly string[];
  /** What the plan's `auth` allows. */
  readonly maxRequestsPerSecond?: number | null;
}

/** A longer run also has a longer warm-up, in which the backlog of a slow target can settle. */
const warmUpShare = 0.2;
/** A run is stopped early if this many seconds in a row show an overload. */
const evidentSeconds = 3;
const evidentFailedShare = 0.1;
/** A few seconds may exceed the share of failures that a plan allows for the whole run, but not by this factor. */
const evidentTimesAllowed = 2;
/** The backlog must grow by this share of the load in each of these seconds. */
const evidentShortfall = 0.05;
/** The question is asked again every second, so the answer needs more evidence than at the end of a run. */
const evidentDeviations = 4;
/** A probe has few requests, so its slowest shows a queue only if it took this much longer than any usual one. */
const probeOutlier = { factor: 2, plusMs: 1_000 };

type Totals = Pick<RunReport['totals'], 'requests' | 'failedRequests' | 'notBuilt' | 'response' | 'service' | 'only'>;

/** Returns the figures of the raised load. */
const totalsOf = ({ loads, totals }: RunReport, { raised }: Criteria): Totals => loads?.[raised]?.totals ?? totals;

/** Returns the periods of one load: those of each of its scenarios, or those of the run if it has no other load. */
function periodsOf({ loads = [], scenarios, timeline = [] }: RunReport, load: number): readonly Period[] {
  if (loads.length <= 1) return timeline;
  return scenarios.flatMap((each) => (loads[load]!.scenarios.includes(each.name) ? (each.timeline ?? []) : []));
}

/** Judges each load by itself, because the failures of a small load would vanish among the requests of a large one. */
function failuresOfLoads(report: RunReport, allowedShare: number): string | undefined {
  const { loads = [], timeline = [] } = report;
  if (loads.length <= 1) return failuresIn(timeline, allowedShare)?.text;
  return loads.flatMap(({ scenarios }, load) => {
    const failures = failuresIn(periodsOf(report, load), allowedShare);
    return failures === null ? [] : `${failures.text} in ${loadWords(scenarios)}`;
  })[0];
}

/** A rate that would fail as a run of its own does not pass in a search. */
function failureByDefault(report: RunReport): string | undefined {
  const failed = failedThresholds(report).find(({ isDefault }) => isDefault);
  return totalFailure(report) ?? (failed && thresholdSentence(failed, report));
}

function meanMsOf(periods: readonly Period[]): number {
  const count = sumBy(periods, ({ response }) => response.count);
  return count === 0 ? 0 : sumBy(periods, ({ response }) => response.mean * response.count) / count;
}

/** Returns the overload that a run in progress already shows beyond doubt, so that more load would only do harm. */
export function evidentOverload(report: RunReport, { raised, thresholds, usual }: Criteria): Overload | null {
  const periods = periodsOf(report, raised);
  const starts = [...new Set(periods.map(({ fromMs }) => fromMs))].slice(-evidentSeconds);
  const latest = starts.map((ms) => periods.filter(({ fromMs }) => fromMs === ms));
  const share = Math.max(evidentFailedShare, evidentTimesAllowed * allowedInSearch(thresholds));
  if (latest.length === evidentSeconds && latest.every((second) => failuresIn(second, share) !== null))
    return failuresIn(latest.flat(), share);
  // Also require that the target is slower than usual, because the backlog of a slow target grows at the start of any
  // run.
  if (usual === undefined || !isSlowerThan(meanMsOf(latest.at(-1) ?? []), usual.response.p99)) return null;
  const work = workIn(report, report.timeline ?? [], measuredSteps(report));
  const behind = work.slice(work.findLastIndex((each) => growthIn([each]) <= evidentShortfall * each.jobs) + 1);
  const isEvident = behind.length >= evidentSeconds && growthIn(behind) > evidentDeviations * (1 + chanceIn(behind));
  return isEvident && judgeGrowth(behind) === 'clear' ? growthOf() : null;
}

/** Judges one run of a search. `stoppedFor` is the overload for which the search stopped the run early, or null. */
export function judgeRun(
  planned: PlannedRun,
  report: RunReport,
  criteria: Criteria,
  stoppedFor: Overload | null,
): SearchRun {
  const { run } = report;
  const totals = totalsOf(report, criteria);
  const [result, reason = null] =
    flawOf(report, criteria, stoppedFor) ??
    unbuiltOf(report, criteria) ??
    withDoubt(
      planned.purpose === 'probe' ? recoveryOf(report, criteria) : resultOf(planned, report, criteria, stoppedFor),
      report,
      criteria,
    );
  const { response, service } = totals;
  // This is the steady rate. The report's own rate is lower, because at the start few iterations have reached their
  // later steps.
  const requestsPerSecond = perSecondOf(totals.requests, run);
  const figures = { sentMs: run.durationMs, requestsPerSecond, failedShare: failedShareOf(totals), response, service };
  // A run that was stopped early may have ended within its warm-up.
  const steady = { fromMs: Math.min(criteria.warmUpMs, run.durationMs / 2), toMs: run.durationMs };
  const gauges = planned.purpose === 'probe' ? [] : gaugesIn(report, steady);
  return { ...planned, runId: run.id, result, reason, ...figures, ...(gauges.length > 0 && { gauges }) };
}

type Result = readonly [result: SearchRun['result'], reason?: string | undefined];

/** A target that answers with another page has not shown that it holds the rate, however quick it was. */
function withDoubt([result, reason]: Result, report: RunReport, { heldReports = [] }: Criteria): Result {
  const [doubt] = doubtsSince(heldReports, report, 'the runs that passed');
  if (doubt === undefined) return [result, reason];
  return ['failed', result === 'failed' ? `${reason}, and ${doubt}` : doubt];
}

function failedShareOf(totals: Totals): number {
  const { failed, attempts } = worstFailures(totals);
  return failed / Math.max(1, attempts);
}

/** Returns why a run says nothing about the target, or null. */
function flawOf(report: RunReport, criteria: Criteria, stoppedFor: Overload | null): Result | null {
  const { run, verdict, books, nodes, setup, thresholds = [] } = report;
  if (run.ended === 'stopped' && stoppedFor === null && !thresholds.some(({ stoppedRun }) => stoppedRun))
    return ['stopped'];
  const quota = iapQuotaText(report);
  if (quota !== null) return ['aborted', quota];
  if (run.state === 'aborted') {
    const wouldRecur =
      setup?.state === 'failed' ||
      perSecondOf(report.totals.requests, run) > (criteria.maxRequestsPerSecond ?? Infinity);
    return [wouldRecur ? 'aborted' : 'lost', run.ended ?? undefined];
  }
  // A hanging target also makes a run degraded, but that run is a valid finding and must not count as lost.
  const isMissing = books.lost + books.notFired > 0 || nodes.some(({ lost }) => lost !== null);
  if (verdict.kind === 'degraded' && isMissing) return ['lost', verdict.reasons[0]];
  const teardown = teardownFailure(report);
  return teardown === null ? null : ['aborted', teardown];
}

/** Judges a run in which many requests could not be built. That is a fault of the plan, unless the target caused it. */
function unbuiltOf(report: RunReport, criteria: Criteria): Result | null {
  const { totals, loads } = report;
  const parts = loads?.map((each) => ({ totals: each.totals, notBuilt: each.totals.notBuilt ?? 0 })) ?? [
    { totals, notBuilt: totals.errors.template_error ?? 0 },
  ];
  const attemptsIn = (part: (typeof parts)[number]): number =>
    Math.max(part.notBuilt, worstFailures(part.totals).attempts);
  const load = parts.findIndex(
    (part) =>
      isMost(part.notBuilt, part.totals.failedRequests) && part.notBuilt > attemptsIn(part) * allowedFailedShare(),
  );
  if (load < 0) return null;
  const share = formatShare(parts[load]!.notBuilt, attemptsIn(parts[load]!));
  if ((totals.errors.code_error ?? 0) > (totals.errors.template_error ?? 0))
    return ['aborted', `${share} of the steps failed, mostly in calls of code; tutti try shows why`];
  const busy = busyAccounts(report, load, parts[load]!.notBuilt, criteria);
  if (busy !== undefined)
    return ['failed', `requests piled up until all ${formatCount(busy.rows)} rows of "${clip(busy.name)}" were in use`];
  const [reason] = measuredSteps(report).flatMap(({ errorReasons }) => errorReasons?.template_error ?? []);
  const unbuilt = `${share} of the requests were not sent, because a value was missing or invalid: ${reason ?? 'tutti try shows which'}`;
  return ['aborted', unbuilt + slowdownIn(report, criteria)];
}

/** The fault of a plan must not hide that the target was in trouble too. */
function slowdownIn(report: RunReport, criteria: Criteria): string {
  const [{ p50 }, usual] = [totalsOf(report, criteria).response, criteria.usual?.response];
  if (usual === undefined || !isSlowerThan(p50, usual.p50)) return '';
  return `; the target had also slowed down in that run: p50 was ${formatMs(p50)}, and ${formatMs(usual.p50)} at first`;
}

/**
 * Returns the accounts of a load if they ran out only because the response times rose. By Little's law, that is so if
 * the added waits took a larger share of the accounts' time than the share of the iterations that found no account.
 */
function busyAccounts(report: RunReport, load: number, notBuilt: number, criteria: Criteria): DataUse | undefined {
  const { books, totals, scenarios } = report.loads?.[load] ?? { ...report, scenarios: null };
  const first = periodsOf(report, load).find(({ response }) => response.count > 0);
  const known = load === criteria.raised ? criteria.usual : undefined;
  const usualMs = Math.min(first?.response.mean ?? 0, known?.response.mean ?? Infinity);
  const { mean, count } = totals.response;
  if (!isSlowerThan(mean, usualMs)) return undefined;
  const waitingAccounts = ((mean - usualMs) * count) / report.run.durationMs;
  return report.data?.find(
    (set) =>
      criteria.accounts?.includes(set.name) &&
      set.scenarios.some((name) => scenarios?.includes(name) ?? true) &&
      waitingAccounts / set.rows > notBuilt / books.fired,
  );
}

/** Judges a probe by its service times, because a late generator does not affect them. */
function recoveryOf(report: RunReport, criteria: Criteria): Result {
  const { thresholds, usual } = criteria;
  const failures = failuresOfLoads(report, allowedInSearch(thresholds));
  if (failures !== undefined) return ['failed', failures];
  const { p90: ms, p99 } = totalsOf(report, criteria).service;
  // The queue of a rare step shows only in the tail.
  if (!isSlowerThan(ms, usual!.service.p99) && p99 > usual!.service.max * probeOutlier.factor + probeOutlier.plusMs)
    return ['failed', `p99 was ${formatMs(p99)}, and ${formatMs(usual!.service.p99)} at first`];
  return isSlowerThan(ms, usual!.service.p99)
    ? ['failed', `p90 was ${formatMs(ms)}, and ${formatMs(usual!.service.p90)} at first`]
    : ['held'];
}

function resultOf(planned: PlannedRun, report: RunReport, criteria: Criteria, stoppedFor: Overload | null): Result {
  const { run, verdict, totals, thresholds = [] } = report;
  const [allowed, inParts] = [allowedFailedShare(criteria.thresholds), allowedInSearch(criteria.thresholds)];
  const failed = thresholds.find((each) => each.passed === false && !onlyLacksValues(each));
  const isLongest = planned.durationMs >= criteria.longestMs;
  const kept = keepingUp(report, stoppedFor ? 0 : Math.max(criteria.warmUpMs, run.durationMs * warmUpShare), allowed);
  const drops = dropsIn(within(report.timeline, { fromMs: criteria.warmUpMs, toMs: run.durationMs }));
  const growth = 'overload' in kept ? kept.overload : null;
  const reason =
    // The whole result can name the step, which a run in progress cannot.
    (stoppedFor?.cause === 'growth' ? (growth ?? stoppedFor) : stoppedFor)?.text ??
    (failed && `${failed.text} failed with ${describeActual(failed)}${failed.series ? ` in ${failed.series}` : ''}`) ??
    failuresOfLoads(report, inParts) ??
    (kept.state === 'behind' || isLongest || drops ? growth?.text : undefined) ??
    failuresOfSteps(report, { fromMs: 0, toMs: Infinity }, inParts)?.text ??
    failureByDefault(report) ??
    drops?.text;
  if (verdict.kind !== 'generator-limited') {
    if (reason !== undefined) return ['failed', reason];
    // Missing values prove no overload, and confirm no rate. A longer run may yet show the overload that hid them.
    const blind = growth ? undefined : thresholds.find(onlyLacksValues);
    if (blind) return ['aborted', `${blind.text} cannot be judged, because values are missing: ${blind.missing!}`];
    // Only the answer of the search has to be proven.
    const needsProof = kept.state === 'unproven' && planned.purpose === 'confirm' && !isLongest;
    return growth || needsProof ? ['unclear'] : ['held'];
  }
  if (verdict.limitedBy === 'stall') return ['failed', reason ?? 'the target stalled'];
  if (verdict.limitedBy === 'pacing') return ['failed', reason ?? verdict.reasons[0]];
  // The target may be to blame even if the verdict says `generator-limited`: an overloaded target fills the limit on
  // iterations in flight, and makes generators open many connections.
  const worst = worstFailures(totals);
  const targetFailures = worst.failed - (totals.errors.local_error ?? 0);
  const usualMs = criteria.usual?.service.p95 ?? Infinity;
  // Subtract the lateness, because a generator that sends requests late may read responses just as late.
  const isSlow = isSlowerThan(totalsOf(report, criteria).service.p90 - totals.lateness.max, usualMs);
  if (reason !== undefined && (isSlow || targetFailures > worst.attempts * allowed)) return ['failed', reason];
  return [verdict.limitedBy === undefined ? 'generators' : 'workers', verdict.reasons[0]];
}
