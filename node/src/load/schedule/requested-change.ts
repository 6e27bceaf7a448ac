import { TuttiError } from '../../lib/errors.ts';
import { describeAmount } from '../plan/describe-load.ts';
import { planLimits } from '../plan/limits.ts';
import type { Plan } from '../plan/plan.ts';
import { plannedExcess } from '../plan/request-limit.ts';
import { followsTimestamps, type Schedule, scheduleOf, schedulesOf } from '../plan/schedules.ts';
import { isWaiting } from './chains.ts';
import { isSameRate, isSameUsers } from './load-changes.ts';
import { iterationsPerUser } from './pools.ts';
import type { LoadTerms } from './types.ts';
import { clockTime } from '../../lib/text/format-number.ts';

/**
 * Enough for a change every minute of a working day. Each change adds a stripe table that is kept for the whole run and
 * sent to every generator.
 */
export const maxLoadChanges = 500;

/** What a user wants to change in a run that is in progress. The rest stays as it is. */
export interface LoadChange {
  /** A scenario of the load whose rate or users change. Needed only if the plan has several loads. */
  readonly scenario?: string;
  readonly ratePerSecond?: number;
  readonly users?: number;
  /** Counted from the start of the run. */
  readonly durationMs?: number;
}

/**
 * Returns the terms of each load after the change. Throws PLAN_INVALID as `changedTerms` does, and if it is not clear
 * which load is meant, if that load cannot change any more, if it would send more than `auth` allows, or if the run
 * would end before a load starts.
 */
export function changedLoads(
  plan: Plan,
  all: readonly LoadTerms[],
  change: LoadChange,
  fromMs: number,
): readonly LoadTerms[] {
  if (schedulesOf(plan).some(followsTimestamps))
    throw invalid(
      'the timestamps of a data set decide the rate and the length of this run; stop it, and start one with another speed',
    );
  const { scenario, ratePerSecond, users, ...duration } = change;
  const named = plan.scenarios.findIndex(({ name }) => name === scenario);
  const hasAmount = (ratePerSecond ?? users) !== undefined;
  const names = plan.scenarios.map(({ name }) => JSON.stringify(name)).join(', ');
  if (scenario !== undefined && named < 0) throw invalid(`"scenario" must be one of ${names}`);
  if (scenario === undefined && hasAmount && all.length > 1)
    throw invalid(`this run has several loads; set "scenario" to one of ${names}`);
  if (scenario !== undefined && !hasAmount && all.length > 1)
    throw invalid('the duration belongs to the whole run; leave out "scenario"');
  const schedule = scheduleOf(plan, Math.max(0, named));
  if (hasAmount && (schedule.load.untilMs ?? Infinity) <= fromMs) throw invalid(`${wordsOf(schedule)} has ended`);
  if (users !== undefined && iterationsPerUser(schedule) !== null)
    throw invalid('with iterationsPerUser, the number of users is fixed');
  const changed = all.map((terms, index) => changedTerms(terms, index === schedule.index ? change : duration, fromMs));
  const excess = hasAmount ? plannedExcess(plan, changed, fromMs) : null;
  if (excess !== null) throw invalid(excess);
  const soonestStartMs = (each: Schedule): number => (isWaiting(each) ? each.load.follows!.earliestMs : each.startMs);
  const late = schedulesOf(plan).find((each) => soonestStartMs(each) >= (change.durationMs ?? Infinity));
  if (late !== undefined)
    throw invalid(
      `${wordsOf(late)} starts at ${clockTime(soonestStartMs(late))}, so the duration must be longer; to end the run, stop it`,
    );
  return changed;
}

/**
 * Returns the terms after the change. A rate or a number of users replaces a curve. Throws PLAN_INVALID if a plan could
 * not have these terms, if the load model would change, or if the run would end before `fromMs`, the run time at which
 * the change takes effect.
 */
export function changedTerms(
  terms: LoadTerms,
  { ratePerSecond, users, durationMs }: LoadChange,
  fromMs: number,
): LoadTerms {
  const isOpen = terms.ratePerSecond !== null;
  if (isOpen && users !== undefined) throw invalid('it has a rate (model rps), not a number of users');
  if (!isOpen && ratePerSecond !== undefined) throw invalid('it has users (model concurrent), not a rate');
  if (users !== undefined && !Number.isInteger(users)) throw invalid('the number of users must be a whole number');
  checkRange('the rate per second', ratePerSecond, planLimits.ratePerSecondMin, planLimits.ratePerSecond);
  checkRange('the number of users', users, 1, planLimits.workers);
  checkRange('the duration in milliseconds', durationMs, 1, planLimits.durationMs);
  if (durationMs !== undefined && durationMs < fromMs + 1) {
    const reached = inSeconds(Math.ceil(fromMs / 1_000) * 1_000);
    throw invalid(
      `the duration counts from the start of the run, so it must be more than ${reached}; to end the run, stop it`,
    );
  }
  const keepsCurve = ratePerSecond === undefined && users === undefined;
  return {
    ratePerSecond: ratePerSecond ?? terms.ratePerSecond,
    workers: users ?? terms.workers,
    durationMs: durationMs === undefined ? terms.durationMs : Math.round(durationMs),
    ...(keepsCurve && terms.curve && { curve: terms.curve }),
  };
}

function checkRange(what: string, value: number | undefined, min: number, max: number): void {
  if (value !== undefined && !(value >= min && value <= max))
    throw invalid(`${what} must be from ${min} to ${max}, not ${value}`);
}

const inSeconds = (ms: number): string => `${Math.round(ms) / 1_000} s`;

const wordsOf = ({ name, scenarios }: Schedule): string =>
  scenarios.length > 1 ? 'the shared load' : `the load of ${name}`;

const invalid = (why: string): TuttiError => new TuttiError('PLAN_INVALID', `the load cannot change: ${why}`);

/** Returns a sentence such as "the load changed: 50/s to 80/s", or null if the terms are the same. */
export function describeChange(plan: Plan, from: readonly LoadTerms[], to: readonly LoadTerms[]): string | null {
  const parts = schedulesOf(plan).flatMap(({ index, name, scenarios }) =>
    changedAmounts(from[index]!, to[index]!).map((text) =>
      from.length === 1 ? text : `${text} for ${scenarios.length > 1 ? 'the shared load' : name}`,
    ),
  );
  const [fromMs, toMs] = [from[0]!.durationMs, to[0]!.durationMs];
  if (fromMs !== toMs) parts.push(`duration ${inSeconds(fromMs)} to ${inSeconds(toMs)}`);
  return parts.length === 0 ? null : `the load changed: ${parts.join(', ')}`;
}

function changedAmounts(from: LoadTerms, to: LoadTerms): readonly string[] {
  const isRate = from.ratePerSecond !== null;
  return [
    isRate && !isSameRate(from, to) ? [`${describeAmount(from)}/s to ${describeAmount(to)}/s`] : [],
    isRate && from.workers !== to.workers ? [`workers ${from.workers ?? 'derived'} to ${to.workers ?? 'derived'}`] : [],
    !isRate && !isSameUsers(from, to) ? [`users ${describeAmount(from)} to ${describeAmount(to)}`] : [],
  ].flat();
}
