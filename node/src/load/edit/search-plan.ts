import { TuttiError } from '../../lib/errors.ts';
import { invariant } from '../../lib/invariant.ts';
import { sumBy } from '../../lib/sum.ts';
import { formatDurationMs } from '../../lib/text/units.ts';
import type { Capacity, PlannedRun } from '../judge/index.ts';
import { covers, splitByRegion } from '../judge/thresholds/index.ts';
import { journeyMs, rateOf } from '../plan/estimates.ts';
import { gracefulStopMsOf, planLimits } from '../plan/limits.ts';
import { monitoringLimits, queryOf } from '../plan/monitoring.ts';
import type { Plan } from '../plan/plan.ts';
import { at, listAt } from '../plan/raw-values.ts';
import { type Schedule, schedulesOf } from '../plan/schedules.ts';
import {
  describeLimit,
  describeThreshold,
  isKnownOnlyAtEnd,
  isUpperLimit,
  type Threshold,
} from '../plan/thresholds.ts';
import { readDocument } from '../plan/document.ts';
import { withValue } from './apply-overrides.ts';
import { type LoadedPlan, withText } from './loaded-plan.ts';
import { arrivalsInSearch, type SearchedPlan } from './raised-load.ts';

// Derives the plan for each run of a search. These plans are YAML text, so that the nodes of a cluster get ordinary
// plans.

/** Returns the longest total think time of an iteration, rounded up to whole seconds. Loops count once. */
export function thinkTimeMs({ scenarios }: Plan): number {
  const times = scenarios.map(({ steps }) => sumBy(steps, ({ thinkTime }) => thinkTime?.maxMs ?? 0));
  return Math.ceil(Math.max(...times) / 1_000) * 1_000;
}

/** Returns the warm-up of each run, which is not typical of the run's rate. Rounds down to whole seconds. */
export const warmUpMs = (plan: Plan, durationMs: number): number =>
  Math.floor(Math.min(durationMs / 2, Math.max(durationMs / 5, thinkTimeMs(plan))) / 1_000) * 1_000;

/**
 * Returns whether a threshold judges the amount of load, as `perSecond >= 100` does. The search chooses that amount
 * itself.
 */
function judgesLoad(threshold: Threshold): boolean {
  const { metric, statistic, status, outcome, error } = threshold;
  if (statistic !== 'count' && statistic !== 'perSecond') return false;
  const countsAll = (metric === 'requests' || metric === 'iterations') && (status ?? outcome ?? error) === undefined;
  return countsAll || !isUpperLimit(threshold);
}

const isSlow = ({ monitoring }: Plan): boolean => (monitoring?.delayMs ?? 0) > monitoringLimits.delayInSearchMs;
const judgesQuery = (plan: Plan): boolean =>
  (plan.thresholds ?? []).some(({ metric }) => queryOf(plan, metric) !== undefined);
/** Metrics that are only shown are not worth minutes after each run. */
const isTooLate = (plan: Plan): boolean => isSlow(plan) && !judgesQuery(plan);

/** Says so if a search runs without the plan's `monitoring`. */
export const skippedMonitoringOf = (plan: Plan): Pick<Capacity, 'skippedMonitoring'> =>
  isTooLate(plan) ? { skippedMonitoring: { delayMs: plan.monitoring!.delayMs } } : {};

function withoutMonitoring(text: string, plan: Plan): string {
  const recorded = (plan.metrics ?? []).flatMap(({ name, type }) =>
    queryOf(plan, name) ? [] : [[name, { type }] as const],
  );
  const metrics = recorded.length === 0 ? undefined : Object.fromEntries(recorded);
  return withValue(withValue(text, ['monitoring']), ['metrics'], metrics);
}

const ownLimitOf = ({ isClosed, workers }: Schedule): number | null => (isClosed ? null : workers);

/** Says what the search does with the parts of a plan that were written for a single run. */
export function notesOn(searched: SearchedPlan): readonly string[] {
  const { plan, raised } = searched;
  const { standby, setup, teardown, thresholds = [] } = plan;
  const users = schedulesOf(plan).length === 1 ? "the plan's users" : `the users of "${raised.name}"`;
  const fixed = ['iterationsPerUser', 'iterations'].find((key) => key in raised.load);
  return [
    raised.isClosed && `the search uses rates instead of ${users}`,
    fixed !== undefined && `the search ignores load.${fixed}: each rate is tested for a fixed duration`,
    ownLimitOf(raised) !== null && `the plan limits the raised load to ${raised.workers} iterations in flight`,
    standby !== undefined && 'no standby load is sent, so that the target can recover',
    (setup ?? teardown) !== undefined && 'setup and teardown are repeated for every run of the search',
    isSlow(plan) &&
      judgesQuery(plan) &&
      `each run waits up to ${formatDurationMs(plan.monitoring!.delayMs)} for the metrics that its thresholds need`,
    ...thresholds.map((each) =>
      judgesLoad(each)
        ? `skipping a threshold that depends on the rate: ${describeThreshold(each)}`
        : (each.fromMs ?? each.toMs) !== undefined &&
          `this threshold applies to every rate: ${describeThreshold(each)}`,
    ),
  ].filter((note) => note !== false);
}

interface Timing {
  /** The end of the warm-up. */
  readonly fromMs: number;
  /** How far the query of each metric looks back. */
  readonly windowsMs?: ReadonlyMap<string, number>;
}

/** Returns the plan for one run of the search. Rejects with PLAN_INVALID or SETTINGS_INVALID if it is not valid. */
export async function planFor(
  searched: SearchedPlan,
  { purpose, ratePerSecond, durationMs }: PlannedRun,
  { number, ...timing }: Timing & { readonly number: number },
): Promise<LoadedPlan> {
  const { plan, raised } = searched;
  invariant(schedulesOf(plan).includes(raised), 'the raised load is not one of the plan');
  const { metadata } = plan;
  const root = readDocument(searched.text).document?.value;
  const thresholds = purpose === 'probe' ? [] : thresholdsFor(searched, root, timing, durationMs);
  let text = withValue(searched.text, ['config', 'duration'], `${durationMs}ms`);
  for (const schedule of schedulesOf(plan)) {
    const position = schedule.scenarios[0]!;
    const own = at(listAt(root, 'scenarios')[position], 'load');
    const target = schedule === raised ? ratePerSecond : rateOf(schedule);
    const keptKeys = schedule === raised ? ['regions'] : ['regions', 'pacing', 'iterations', 'iterationsPerUser'];
    const arrivals = arrivalsInSearch(searched, schedule);
    const load = {
      ...(target === null ? { model: 'concurrent' } : { model: 'rps', target, arrivals }),
      ...Object.fromEntries(keptKeys.map((key) => [key, at(own ?? at(root, 'load'), key)])),
    };
    const workers = target === null ? schedule.workers! : (ownLimitOf(schedule) ?? roomFor(target, durationMs));
    const path = own === undefined ? ['load'] : ['scenarios', position, 'load'];
    text = withValue(text, path, { ...load, [target === null ? 'users' : 'maxInFlight']: workers });
  }
  const [longestMs, gracefulMs] = [Math.max(...plan.scenarios.map(journeyMs)), gracefulStopMsOf(plan, 'completed')];
  // A probe is far shorter than other runs, and a plan whose last steps would never run is refused.
  if (purpose === 'probe' && longestMs > gracefulMs) {
    const neededMs = Math.min(Math.ceil(longestMs) + gracefulMs, planLimits.gracefulStopMs);
    text = withValue(text, ['config', 'gracefulStop'], `${neededMs}ms`);
  }
  text = withValue(text, ['config', 'workers']);
  text = withValue(text, ['standby']);
  // A probe has no thresholds, and is over before most sources take a sample.
  if (plan.monitoring && (purpose === 'probe' || isTooLate(plan))) text = withoutMonitoring(text, plan);
  text = withValue(text, ['thresholds'], thresholds.length === 0 ? undefined : thresholds);
  if (metadata.runId !== null) text = withValue(text, ['metadata', 'run_id'], `${metadata.runId}-${number}`);
  return withText(searched, text);
}

/**
 * Returns an in-flight limit that a run cannot reach, because the default would drop iterations of a plan with long
 * think times. The search stops an overloaded run instead.
 */
const roomFor = (ratePerSecond: number, durationMs: number): number =>
  Math.min(planLimits.workers, Math.ceil((ratePerSecond * durationMs) / 1_000) + 100);

/**
 * Returns the thresholds in their YAML form, adapted to a run of the search. Their time windows were written for the
 * plan's own load, so `to` is removed and `from` becomes the end of the warm-up.
 */
function thresholdsFor(
  { plan, raised }: SearchedPlan,
  root: unknown,
  { fromMs, windowsMs }: Timing,
  durationMs: number,
): object[] {
  const { scenarios, thresholds = [], baselineThresholds = [] } = plan;
  const all = listAt(root, 'thresholds') as readonly object[];
  const fixed = all.filter((_, index) => baselineThresholds.every(({ position }) => position !== index));
  // A threshold on the baseline can have no time window, so the search writes its limit out.
  const parts = thresholds.flatMap((threshold): readonly (readonly [Threshold, object])[] => {
    if (threshold.position === undefined) return [[threshold, fixed.shift()!]];
    const regions = (threshold.regionLimits ?? []).map(([region]) => ({ region }));
    return splitByRegion(threshold, regions).map((part) => {
      const { statistic, operator, scenario, step, region } = part;
      const expect = `${statistic} ${operator} ${describeLimit(part)}`;
      return [part, { ...all[threshold.position!], expect, each: part.split, scenario, step, region }];
    });
  });
  return parts.flatMap(([threshold, written]) => {
    if (judgesLoad(threshold)) return [];
    // A background load may have used up its iterations by the end of the warm-up.
    const isOfRaised = raised.scenarios.some((position) => covers(threshold, scenarios[position]!));
    const ownMs = threshold.fromMs === undefined || !isOfRaised ? undefined : fromMs;
    // The first values of a query with a window would judge the run before this one, which may have been an overload.
    const windowMs = 1_000 * Math.ceil((windowsMs?.get(threshold.metric) ?? 0) / 1_000);
    if (windowMs >= durationMs)
      throw new TuttiError(
        'SETTINGS_INVALID',
        `the query of ${threshold.metric} looks back ${formatDurationMs(windowMs)}, so a run of ${formatDurationMs(durationMs)} cannot judge its threshold; shorten its window, or add --duration ${formatDurationMs(2 * windowMs)}`,
      );
    const startMs = windowMs > (ownMs ?? 0) ? windowMs : ownMs;
    const from = startMs === undefined ? undefined : `${startMs}ms`;
    const abortOnFail = isKnownOnlyAtEnd(threshold) ? undefined : at(written, 'abortOnFail');
    return [{ ...written, from, to: undefined, abortOnFail }];
  });
}
