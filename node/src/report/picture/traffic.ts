import { sum, sumBy } from '../../lib/sum.ts';
import { measuredSteps } from '../../load/figures/steps.ts';
import { findingsOf } from '../../load/result/findings.ts';
import type { LoadPeriod, RunPeriod, RunReport, ScenarioReport } from '../../load/result/schema/report.ts';
import type { Span } from '../series.ts';
import { covers } from './picture.ts';

/** A period with its load and its responses in one unit. Messages and calls count like requests, as in the totals. */
export interface Traffic extends RunPeriod {
  readonly sent: number;
  /** The requests that were sent, plus those that could not be built, were held back, or were dropped. */
  readonly offered: number;
  readonly succeeded: number;
}

/**
 * A timeline counts requests when they end, so those that began are those that ended plus the growth of the waiting
 * ones. Unlike a multiple of the started iterations, this also holds for think times, loops, branches and users.
 */
export function trafficOf(report: RunReport): readonly Traffic[] {
  const { timeline = [], nodes } = report;
  const ofDropped = requestCounter(report, 'dropped');
  const planned = offersInOverloads(report, ofDropped);
  const waitingAtEnd = timeline.map((period, at) => waitingBetween(period, timeline[at + 1]));
  return timeline.map((period, at) => {
    const { fromMs, requests, failed, notBuilt = 0, failedByClose = 0 } = period;
    const followsGap = fromMs !== (timeline[at - 1]?.toMs ?? 0);
    const growth = followsGap ? 0 : waitingAtEnd[at]! - (waitingAtEnd[at - 1] ?? 0);
    // The waiting requests of a lost node leave the count without having ended.
    const losesNode = growth < 0 && nodes.some(({ lost, countedMs }) => covers(period, lost?.fromMs ?? countedMs));
    const sent = Math.max(0, requests + (losesNode ? 0 : growth));
    return {
      ...period,
      sent,
      offered: planned.get(period) ?? sent + notBuilt - failedByClose + ofDropped(period),
      succeeded: Math.max(0, requests + notBuilt - failed),
    };
  });
}

/**
 * A growing queue holds back the later steps of a journey. The finding of an overload counts them as offered, and
 * knows their number from the plan. So this counts whole iterations during an overload, and scales them up to its rate.
 */
function offersInOverloads(report: RunReport, ofDropped: (period: RunPeriod) => number): ReadonlyMap<Span, number> {
  const { books, timeline = [] } = report;
  const ofStarted = requestCounter(report, 'started');
  const offers = findingsOf(report, 'target').flatMap(({ code, subject, figures, fromMs = 0, toMs = 0 }) => {
    if (code !== 'target_overloaded' || subject !== 'run' || books.planned === null) return [];
    const periods = timeline.filter((period) => covers({ fromMs, toMs }, period.fromMs));
    const counts = periods.map((period) => ofStarted(period) + ofDropped(period));
    const total = ((figures.offeredPerSecond ?? 0) * sumBy(periods, lengthOf)) / 1_000;
    const factor = Math.max(1, total / Math.max(1, sum(counts)));
    return periods.map((period, at) => [period, counts[at]! * factor] as const);
  });
  return new Map(offers);
}

const lengthOf = ({ fromMs, toMs }: Span): number => toMs - fromMs;

/** `waiting` is the mean over the ends of a period's seconds, so the end of a longer period is interpolated. */
function waitingBetween(period: RunPeriod, next: RunPeriod | undefined): number {
  if (next?.fromMs !== period.toMs) return period.waiting;
  const share = (lengthOf(period) - 1_000) / (lengthOf(period) + lengthOf(next));
  return period.waiting + share * (next.waiting - period.waiting);
}

/** Returns a function that estimates the requests of a period's iterations, by the loads to which they belong. */
function requestCounter(
  { scenarios, books, loads = [] }: RunReport,
  which: 'started' | 'dropped',
): (period: RunPeriod) => number {
  const ofRun = requestsPerIteration(scenarios, books.fired);
  const parts = loads.flatMap((load) => {
    const own = scenarios.filter(({ name }) => load.scenarios.includes(name));
    const size = requestsPerIteration(own, load.books.fired);
    return load.timeline.map((period) => ({ ...period, size }));
  });
  return (period) => {
    if (period[which] === 0) return 0;
    const meanwhile = parts.filter(({ fromMs, toMs }) => fromMs < period.toMs && toMs > period.fromMs);
    const count = sumBy(meanwhile, (each) => each[which]);
    return period[which] * (count === 0 ? ofRun : sumBy(meanwhile, (each) => each[which] * each.size) / count);
  };
}

const requestsPerIteration = (scenarios: readonly ScenarioReport[], iterations: number): number =>
  sumBy(measuredSteps({ scenarios }), ({ requests, duringLoad }) => Math.max(requests, duringLoad?.begun ?? 0)) /
  Math.max(1, iterations);

/** Returns the virtual users of all loads over time, or nothing if the run has only rates. */
export function usersOf({ run, books, loads, timeline = [] }: RunReport): readonly (Span & { users: number })[] {
  // Results up to 0.9.0 have only the iterations in flight, which miss the users that pause after a failure.
  const ofRun = books.planned === null ? [timeline.map((period) => ({ users: period.inFlight, ...period }))] : [];
  // The timelines of all loads have the same periods.
  const all: readonly (readonly LoadPeriod[])[] =
    loads?.flatMap((load) => (load.users === null ? [] : [load.timeline])) ?? ofRun;
  const endMs = run.ended === null ? Infinity : run.durationMs;
  return (all[0] ?? [])
    .filter(({ fromMs }) => fromMs < endMs)
    .map(({ fromMs, toMs }, at) => {
      // Users are counted at the end of a second, and have begun to leave at the end of the last one.
      const counted = toMs < endMs ? at : at - 1;
      return { fromMs, toMs, users: sumBy(all, (periods) => periods[counted]?.users ?? 0) };
    });
}
