import { sum } from '../../lib/sum.ts';
import { covers, splitByPlan } from '../judge/thresholds/index.ts';
import type { Plan, TimestampCurve } from '../plan/plan.ts';
import { activeMs, commonTimes, type TimeSpan, unitedTimes } from '../result/rates.ts';
import type { LostLoad } from '../result/schema/verdict-shapes.ts';
import { totalAt } from '../schedule/curve.ts';
import type { ReportedLoad } from './report-input.ts';
import { plannedStages, type TermsFrom } from './stages/planned-stages.ts';

/** A part of a run on which its result depends, so that a loss there must not vanish in the whole run's share. */
export interface CrucialTime {
  readonly during: NonNullable<LostLoad['during']>;
  /** In order and apart. A peak that comes several times has a span for each. */
  readonly spans: readonly TimeSpan[];
}

/** A load that is on for less of a window only brushes it, like a warm-up that ends just after the window opens. */
const minShareOfWindow = 0.1;
/** A load counts as being at its top from this share of its highest amount on. */
const topShare = 0.9;
/** A stage that holds the highest load for less time is only the tip of its ramps. */
const minHoldMs = 1_000;
/** The bound that this limits is generous, so only a few of a hundred steady logs get a peak. */
const maxByChance = 0.25;
/** A curve that repeats has shown its peak many times within this many stages. */
const maxStages = 2_000;

/** Lists the windows of thresholds in which a load is on, and its peak. `history` has the terms of this load. */
export function crucialTimes(
  plan: Plan,
  loads: readonly ReportedLoad[],
  load: ReportedLoad,
  history: readonly TermsFrom[],
): readonly CrucialTime[] {
  const { curve } = history[0]?.terms ?? {};
  const peaks = curve?.model === 'timestamps' ? [busiestSeconds(curve, load)] : highestStages(history, load);
  return [
    ...windowsOf(plan, loads, load).map((window): CrucialTime => ({ during: 'window', spans: [window] })),
    ...peaks.map((spans): CrucialTime => ({ during: 'peak', spans: commonTimes(unitedTimes(spans), [load]) })),
  ].filter(({ spans }) => spans.length > 0 && activeMs(spans) < activeMs([load]));
}

/** Any load that is missing relieves the target, so a window also concerns the loads that its threshold does not judge. */
function windowsOf(plan: Plan, loads: readonly ReportedLoad[], load: ReportedLoad): readonly TimeSpan[] {
  const windows = (plan.thresholds ?? [])
    .filter(({ fromMs, toMs }) => (fromMs ?? toMs) !== undefined)
    .flatMap((threshold) => splitByPlan(threshold, plan))
    .flatMap((threshold) => {
      const { fromMs = 0, toMs = Infinity } = threshold;
      const judged = loads.filter(({ schedule }) =>
        schedule.scenarios.some((at) => covers(threshold, plan.scenarios[at]!)),
      );
      const times = commonTimes(unitedTimes(judged), [{ fromMs, toMs }]);
      const own = commonTimes(times, [load]);
      if (own.length === 0 || activeMs(own) < minShareOfWindow * activeMs(times)) return [];
      return { fromMs: own[0]!.fromMs, toMs: own.at(-1)!.toMs };
    });
  return [...new Map(windows.map((window) => [`${window.fromMs} ${window.toMs}`, window])).values()];
}

/**
 * Returns the stages that hold the highest load. If only ramps reach it, returns these, and also their top, which a long
 * ramp could lose without lacking much.
 */
function highestStages(history: readonly TermsFrom[], time: TimeSpan): readonly (readonly TimeSpan[])[] {
  const stages = plannedStages(history, time, maxStages).flatMap(({ fromMs, toMs, planned }) =>
    planned ? { fromMs, toMs, ...planned } : [],
  );
  // The ends of stages are computed, so equal amounts may differ in their last digits.
  const most = Math.max(...stages.flatMap(({ from, to }) => [from, to])) * (1 - 1e-9);
  const highest = stages.filter(({ from, to }) => Math.max(from, to) >= most);
  const holds = unitedTimes(highest.filter(({ from, to }) => Math.min(from, to) >= most));
  if (holds.some(({ fromMs, toMs }) => toMs - fromMs >= minHoldMs)) return [holds];
  const tops = highest.map(({ fromMs, toMs, from, to }) => {
    const lengthMs = (toMs - fromMs) * Math.min(1, ((1 - topShare) * most) / Math.abs(to - from));
    return to > from ? { fromMs: toMs - lengthMs, toMs } : { fromMs, toMs: fromMs + lengthMs };
  });
  return [highest, tops];
}

/**
 * Timestamps have no stages, so their peak is the seconds that have about as many rows as the busiest one. Steady
 * traffic has a busiest second too, by chance, and that is no peak.
 */
function busiestSeconds(curve: TimestampCurve, { fromMs, toMs }: TimeSpan): readonly TimeSpan[] {
  const slotMs = 1_000 / (curve.slotsPerSecond * curve.speed);
  const stepMs = slotMs * Math.ceil(1_000 / slotMs);
  const startOf = (step: number): number => fromMs + step * stepMs;
  const counts = Array.from({ length: Math.ceil((toMs - fromMs) / stepMs) }, (_, step) =>
    Math.round(totalAt(curve, Math.min(toMs, startOf(step + 1))) - totalAt(curve, startOf(step))),
  );
  const most = counts.reduce((one, other) => Math.max(one, other), 0);
  const mean = sum(counts) / counts.length;
  // Chernoff's bound on the number of seconds that would have that many rows in steady, random traffic.
  const byChance = counts.length * Math.exp(most - mean - most * Math.log(most / mean));
  if (most === 0 || byChance > maxByChance) return [];
  // The counts of equally busy seconds differ by about two standard deviations.
  const least = Math.min(topShare * most, most - 2 * Math.sqrt(most));
  return counts.flatMap((count, step) => (count >= least ? { fromMs: startOf(step), toMs: startOf(step + 1) } : []));
}
