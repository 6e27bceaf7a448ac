import { formatDurationMs } from '../../../lib/text/units.ts';
import { inFlightLimit } from '../../generator/in-flight.ts';
import { hasNoTimeLimit, journeyMs, meanPacingMs, rateOf, leastThinkMs } from '../../plan/estimates.ts';
import { planLimits } from '../../plan/limits.ts';
import type { Plan } from '../../plan/plan.ts';
import { plannedExcess } from '../../plan/request-limit.ts';
import { planOf, type Schedule, schedulesOf } from '../../plan/schedules.ts';
import { formatCount, formatCounted } from '../../../lib/text/format-number.ts';
import { scheduleWords } from '../../figures/names.ts';
import { type Mistake, placeOfTable } from '../../plan/mistake.ts';
import { rowShortages } from '../row-shortages.ts';
import { finishingMs, lastThinkMs, meanThinkMs, stageAdvice } from '../warnings/load-warnings.ts';
import { arrivalsBefore } from '../../schedule/arrivals.ts';
import { awaitedLoads } from '../../schedule/chains.ts';

/** Finds what is certain to keep a plan from sending all of its load, or forbids it. */
export function loadMistakes(whole: Plan): readonly Mistake[] {
  const isOnlyLoad = schedulesOf(whole).length === 1;
  const ofRows = rowShortages(whole)
    .filter(({ isCertain }) => isCertain)
    .map(({ table, text }) => ({ ...placeOfTable(whole, table), message: text }));
  const ofLoads = schedulesOf(whole).flatMap((schedule) => {
    const plan = planOf(whole, schedule);
    const which = isOnlyLoad ? '' : `in ${scheduleWords(schedule, whole)}, `;
    const at =
      (key: string) =>
      (message: string): Mistake => ({ sequence: plan.scenarios[0], keys: ['load', key], message: which + message });
    // The other messages would advise fitting the whole load to what is most likely a slip.
    const oversized = awaitedLoads(whole, []).includes(schedule) ? [] : oversizedJourneys(plan, schedule);
    if (oversized.length > 0) return oversized;
    return [
      ...missedPacing(plan, schedule),
      ...tooFewWorkers(plan, schedule).map(at('maxInFlight')),
      ...tooManyIterations(plan, schedule, isOnlyLoad).map(at('iterationsPerUser')),
    ];
  });
  return [...ofRows, ...ofLoads, ...tooManyRequests(whole)];
}

/** Points at `auth`, because several loads may add up to the excess. */
function tooManyRequests(plan: Plan): readonly Mistake[] {
  const message = plannedExcess(plan);
  if (message === null) return [];
  if (plan.auth?.type === 'google') return [{ keys: ['config', 'auth'], message }];
  return [{ sequence: plan.scenarios.find(({ auth }) => auth?.type === 'google'), keys: ['auth'], message }];
}

/** Finds think times after which no iteration has time left, so that its last steps never run. */
function oversizedJourneys(plan: Plan, schedule: Schedule): readonly Mistake[] {
  const lengthMs = schedule.endMs - schedule.startMs;
  const allowedMs = finishingMs(plan, schedule);
  const fitting = formatDurationMs(Math.min(Math.floor(lengthMs / 2), allowedMs));
  return plan.scenarios
    .filter((each) => leastThinkMs(each, 'minMs') - lastThinkMs(each) > lengthMs + allowedMs)
    .map((sequence) => ({
      sequence,
      fragment: 'thinkTime',
      message:
        `an iteration of "${sequence.name}" has ${formatDurationMs(journeyMs(sequence))} of think time, but its load lasts only ` +
        `${formatDurationMs(lengthMs)}, so its last steps would never run; shorten the think time to ${fitting} or less in all, raise the duration or config.gracefulStop, or move the wait to the end`,
    }));
}

/** If the mean think time exceeds this share of a random pacing's draws, far more than 1 % of the iterations overrun. */
const certainShare = 0.1;

function missedPacing({ scenarios }: Plan, { load }: Schedule): readonly Mistake[] {
  const { minMs = 0, maxMs = 0 } = 'pacing' in load ? load.pacing : {};
  const pacingMs = minMs + certainShare * (maxMs - minMs);
  return scenarios
    .filter((each) => pacingMs > 0 && journeyMs(each) >= pacingMs)
    .map((sequence) => {
      const think = formatDurationMs(journeyMs(sequence));
      const problem = `an iteration of "${sequence.name}" has ${think} of think time, so its users cannot start one every ${formatDurationMs(minMs || Math.round(pacingMs))}`;
      const message = `${problem}; raise load.pacing to more than ${think}, or shorten thinkTime`;
      return { sequence, keys: ['load', 'pacing'], message };
    });
}

function tooFewWorkers(plan: Plan, schedule: Schedule): readonly string[] {
  const { index, workers } = schedule;
  const rate = rateOf(schedule);
  const thinkSeconds = meanThinkMs(plan) / 1000;
  if (rate === null || thinkSeconds === 0) return [];
  const limit = inFlightLimit(plan);
  const possible = limit / thinkSeconds;
  if (possible >= rate || busiestArrivals(schedule, thinkSeconds * 1000) <= limit) return [];
  const who = `${formatCounted(limit, 'iteration')} at a time${workers === null ? ', the default,' : ''}`;
  // A parsed plan does not say which of the two keys set the limit of its first load.
  const key = index === 0 && workers !== null ? 'load.maxInFlight or config.workers' : 'load.maxInFlight';
  const needed = Math.ceil(rate * thinkSeconds);
  const remedy =
    needed < planLimits.workers
      ? `set ${key} to more than ${formatCount(needed)}, or shorten thinkTime`
      : 'shorten thinkTime or reduce the load';
  return [
    `${who} with ${formatDurationMs(Math.round(thinkSeconds * 1000))} of think time allow ${Number(possible.toFixed(1))} iterations/s, not ${rate}; ${remedy}`,
  ];
}

/** Returns how many iterations at least begin within the busiest span of this length. */
function busiestArrivals(schedule: Schedule, spanMs: number): number {
  const { load, startMs, endMs } = schedule;
  if (load.model !== 'rps') return 0;
  const total = arrivalsBefore(load, endMs);
  if (load.curve === undefined) return Math.min(total, (load.ratePerSecond * spanMs) / 1000);
  const starts = [0, ...('points' in load.curve ? load.curve.points.map(({ atMs }) => atMs) : [])];
  const within = (fromMs: number): number =>
    arrivalsBefore(load, Math.min(endMs, fromMs + spanMs)) - arrivalsBefore(load, Math.min(endMs, fromMs));
  return Math.max(total / Math.ceil((endMs - startMs) / spanMs), ...starts.map(within));
}

function tooManyIterations(plan: Plan, schedule: Schedule, isOnlyLoad: boolean): readonly string[] {
  const { load, startMs, endMs } = schedule;
  if (!('iterationsPerUser' in load) || hasNoTimeLimit(schedule)) return [];
  const everyMs = Math.round(Math.max(meanThinkMs(plan), meanPacingMs(schedule)));
  const possible = Math.ceil((endMs - startMs) / everyMs);
  if (possible >= load.iterationsPerUser) return [];
  const neededMs = load.iterationsPerUser * everyMs;
  // Other loads may depend on the duration of the run.
  const byDuration = `raise the duration to at least ${formatDurationMs(startMs + neededMs)}${isOnlyLoad ? ', or remove the duration' : ''}`;
  return [
    `a user starts an iteration every ${formatDurationMs(everyMs)}, so ${formatDurationMs(endMs - startMs)} is enough for only ` +
      `${formatCount(possible)} of its ${formatCount(load.iterationsPerUser)} iterationsPerUser; ` +
      `${stageAdvice(schedule, neededMs) ?? byDuration}; to end the load by time, remove iterationsPerUser`,
  ];
}
