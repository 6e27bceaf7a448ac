import { inFlightLimit } from '../../../schedule/arrivals.ts';
import { flowOf, sequencesOf } from '../../flow.ts';
import { timeToFinishMs } from '../../graceful-stop.ts';
import { planLimits } from '../../limits.ts';
import type { Plan, Scenario } from '../../plan.ts';
import { formatDurationMs } from '../../values/units.ts';
import { formatCount, formatCounted } from '../../../../lib/text/format-number.ts';
import { skippedBaselines } from '../../../judge/thresholds/baseline.ts';
import { gracefulStopFor, journeyMs, weightedMean } from '../../extent.ts';
import { dataWarnings } from './data-warnings.ts';
import { requestWarnings } from './request-warnings.ts';
import { urlWarnings } from './url-warnings.ts';
import { requestOf } from '../../kinds/kinds.ts';

/** Returns the mean think time of an iteration, on the shortest way through its flow. */
export function meanThinkMs(plan: Plan): number {
  return weightedMean(plan, journeyMs);
}

/**
 * Lists warnings about a valid plan that will probably not work as intended. By default it reads only as many rows of
 * test data as a node can read without delaying its heartbeats.
 */
export function planWarnings(plan: Plan, maxRows = 10_000): readonly string[] {
  return [
    ...(plan.warnings ?? []),
    ...skippedBaselines(plan),
    ...tooFewWorkers(plan),
    ...longJourneys(plan),
    ...cutShortJourneys(plan),
    ...typographicQuotes(plan),
    ...requestWarnings(plan),
    ...dataWarnings(plan),
    ...urlWarnings(plan, maxRows),
  ];
}

function tooFewWorkers(plan: Plan): string[] {
  const { load, workers } = plan;
  const thinkSeconds = meanThinkMs(plan) / 1000;
  if (load.model !== 'rps' || thinkSeconds === 0) return [];
  const limit = inFlightLimit(plan);
  const possible = limit / thinkSeconds;
  if (possible >= load.ratePerSecond) return [];
  const who =
    workers === null ? `${formatCounted(limit, 'iteration')} at a time, the default,` : formatCounted(limit, 'worker');
  const needed = Math.ceil(load.ratePerSecond * thinkSeconds);
  const remedy =
    needed < planLimits.workers
      ? `set config.workers to more than ${formatCount(needed)}, or shorten thinkTime`
      : 'shorten thinkTime or reduce the load';
  return [
    `${who} with ${formatDurationMs(Math.round(thinkSeconds * 1000))} of think time allow ${Number(possible.toFixed(1))} iterations/s, not ${load.ratePerSecond}; ${remedy}`,
  ];
}

/** Warns of iterations that are too long for the run. The report has the same warning for measured iterations. */
function longJourneys({ durationMs, scenarios, load }: Plan): string[] {
  return scenarios.flatMap((scenario) => {
    const meanMs = journeyMs(scenario);
    // Arrivals at a rate do not wait for each other, so a think time after the last request does not change their load.
    const spanMs = load.model === 'rps' ? meanMs - lastThinkMs(scenario) : meanMs;
    if (load.iterations !== undefined || spanMs <= durationMs / 2) return [];
    return (
      `an iteration of "${scenario.name}" has ${formatDurationMs(meanMs)} of think time, so a run of ` +
      `${formatDurationMs(durationMs)} is too short to reach a steady load; ` +
      `set config.duration to at least ${formatDurationMs(Math.ceil(meanMs / 500) * 1_000)}`
    );
  });
}

function cutShortJourneys(plan: Plan): string[] {
  // Without a duration, a fixed number of iterations all run to their end.
  if (plan.load.iterations !== undefined && plan.durationMs === planLimits.durationMs) return [];
  const allowedMs = timeToFinishMs(plan, 'completed');
  return plan.scenarios
    .filter((scenario) => journeyMs(scenario) > allowedMs)
    .map(
      (scenario) =>
        `an iteration of "${scenario.name}" has ${formatDurationMs(journeyMs(scenario))} of think time, but gets only ` +
        `${formatDurationMs(allowedMs)} to finish after the load, so the last ones are cut short; ` +
        `set config.gracefulStop to ${formatDurationMs(gracefulStopFor(scenario))}`,
    );
}

/** Returns the mean think time with which an iteration ends. */
function lastThinkMs(scenario: Scenario): number {
  let last = flowOf(scenario).at(-1);
  while (last?.type === 'group') last = last.steps.at(-1);
  const time = last?.type === 'step' ? scenario.steps[last.step]!.thinkTime : last?.type === 'pause' ? last : null;
  return time ? (time.minMs + Math.max(time.minMs, time.maxMs)) / 2 : 0;
}

/** YAML treats typographic quotes as text. Only paths get a warning, because elsewhere the quotes may be intended. */
function typographicQuotes(plan: Plan): string[] {
  return sequencesOf(plan)
    .flatMap(({ steps }) => steps)
    .filter((step) => /^[“”„‘’‚]/.test(requestOf(step)?.path ?? ''))
    .map(({ name }) => `the path of "${name}" begins with a typographic quote, which is sent; write " or no quotes`);
}
