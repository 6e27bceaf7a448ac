import { clip } from '../../../lib/text/clip.ts';
import { formatDurationMs } from '../../../lib/text/units.ts';
import { awaitedLoads } from '../../schedule/chains.ts';
import { Deck } from '../../schedule/deck.ts';
import { gracefulStopFor, hasNoTimeLimit, journeyMs, rateOf, weightedMean, withFlow } from '../../plan/estimates.ts';
import { iterationFlowOf } from '../../plan/flow.ts';
import { gracefulStopMsOf, planLimits } from '../../plan/limits.ts';
import type { Plan, Scenario } from '../../plan/plan.ts';
import { planOf, type Schedule, schedulesOf } from '../../plan/schedules.ts';
import { formatCount } from '../../../lib/text/format-number.ts';
import { type Warning, warning } from '../../plan/warning.ts';
import { scheduleWords } from '../../figures/names.ts';

/** Returns the mean think time of an iteration, on the shortest way through its flow. */
export function meanThinkMs(plan: Plan): number {
  return weightedMean(plan, journeyMs);
}

/** Warns of a load that does not fit its regions or its iterations. */
export function loadWarnings(whole: Plan, schedule: Schedule): readonly Warning[] {
  const plan = planOf(whole, schedule);
  const isOnlyLoad = schedulesOf(whole).length === 1;
  const which = isOnlyLoad ? '' : `in ${scheduleWords(schedule, whole)}, `;
  // The next load waits for all iterations of this one.
  const isAwaited = awaitedLoads(whole, []).includes(schedule);
  const runEndMs = Math.max(...schedulesOf(whole).map(({ endMs }) => endMs));
  return [
    ...regionsWithoutUsers(schedule).map((each) => ({ ...each, text: which + each.text })),
    ...longJourneys(whole, schedule),
    ...(isAwaited ? [] : cutShortJourneys({ ...plan, durationMs: runEndMs }, schedule)),
  ];
}

/** Returns how long the last iterations have to finish. Those of a load that ends early have the rest of the run too. */
export const finishingMs = (plan: Plan, { endMs }: Schedule): number =>
  plan.durationMs - endMs + gracefulStopMsOf(plan, 'completed');

/**
 * Says how a load with stages gets this much time at its peak, or returns null for any other load. A longer duration
 * would only hold the last stage, which often has no load at all.
 */
export function stageAdvice(schedule: Schedule, neededMs: number): string | null {
  const { load, workers, startMs, endMs } = schedule;
  if (load.curve?.model !== 'stages') return null;
  const stage = `{ target: ${rateOf(schedule) ?? workers!}, duration: ${formatDurationMs(neededMs)} }`;
  const hasDuration = endMs - startMs > load.curve.points.at(-1)!.atMs;
  return `add the stage ${stage} at the peak of the load${hasDuration ? ', and raise the duration by as much' : ''}`;
}

function regionsWithoutUsers({ name: load, isClosed, load: { regions }, workers }: Schedule): Warning[] {
  if (!isClosed || regions === undefined) return [];
  const deck = new Deck(
    regions.map(({ weight }) => weight),
    false,
  );
  return regions
    .filter((_, position) => deck.countBefore(position, workers!) === 0)
    .map(({ name }) =>
      warning(
        'region_without_users',
        `region:${name}#${load}`,
        `the region "${clip(name)}" gets no user, because the load has only ${formatCount(workers!)}; add users, or raise its weight in load.regions`,
        { users: workers! },
      ),
    );
}

/** Warns of iterations that are too long for their load. The report has the same warning for measured iterations. */
function longJourneys(whole: Plan, schedule: Schedule): Warning[] {
  const { scenarios } = planOf(whole, schedule);
  const { isClosed, load, startMs, endMs } = schedule;
  const isWholeRun = schedulesOf(whole).length === 1 && startMs === 0;
  const lengthMs = endMs - startMs;
  const [what, key] = isWholeRun ? ['a run', 'config.duration or load.duration'] : ['a load', 'its load.duration'];
  return scenarios.flatMap((scenario) => {
    const meanMs = journeyMs(scenario);
    // Arrivals at a rate do not wait for each other, so a think time after the last request does not change their load.
    const spanMs = isClosed ? meanMs : meanMs - lastThinkMs(scenario);
    if (load.iterations !== undefined || spanMs <= lengthMs / 2) return [];
    const neededMs = Math.ceil(meanMs / 500) * 1_000;
    return warning(
      'load_too_short',
      `scenario:${scenario.name}`,
      `an iteration of "${scenario.name}" has ${formatDurationMs(meanMs)} of think time, so ${what} of ` +
        `${formatDurationMs(lengthMs)} is too short to reach a steady load; ` +
        (stageAdvice(schedule, neededMs) ?? `set ${key} to at least ${formatDurationMs(neededMs)}`),
      { thinkMs: meanMs, loadMs: lengthMs, neededMs },
    );
  });
}

function cutShortJourneys(plan: Plan, schedule: Schedule): Warning[] {
  // Without a duration, a fixed number of iterations all run to their end.
  if (hasNoTimeLimit(schedule)) return [];
  const allowedMs = finishingMs(plan, schedule);
  return plan.scenarios.flatMap((scenario) => {
    const { name, onStop } = scenario;
    const ending = withFlow(scenario, [...iterationFlowOf(scenario), ...(onStop ?? [])]);
    const thinkMs = journeyMs(ending);
    const [think, allowed] = [formatDurationMs(thinkMs), formatDurationMs(allowedMs)];
    // Without any time left, the requests of onStop get no response.
    if (onStop === undefined ? thinkMs <= allowedMs : thinkMs < allowedMs) return [];
    const problem =
      onStop === undefined
        ? `an iteration of "${name}" has ${think} of think time, but gets only ${allowed} to finish after the load, so the last ones are cut short`
        : `the users of "${name}" get only ${allowed} for their last iteration and onStop${thinkMs > 0 ? `, which have ${think} of think time` : ''}, so onStop may not finish`;
    const remedy =
      thinkMs >= planLimits.gracefulStopMs
        ? `shorten the think time to less than ${allowed}`
        : `set config.gracefulStop to ${formatDurationMs(gracefulStopFor(ending))}`;
    return warning('graceful_stop_too_short', `scenario:${name}`, `${problem}; ${remedy}`, { thinkMs, allowedMs });
  });
}

/** Returns the mean think time with which an iteration ends. */
export function lastThinkMs(scenario: Scenario): number {
  let last = iterationFlowOf(scenario).at(-1);
  while (last?.type === 'group') last = last.steps.at(-1);
  const time = last?.type === 'step' ? scenario.steps[last.step]!.thinkTime : last?.type === 'pause' ? last : null;
  return time ? (time.minMs + Math.max(time.minMs, time.maxMs)) / 2 : 0;
}
