import { maxLagSeconds, withConnectWaits } from '../../../load/measure/connect-waits.ts';
import { groupBy } from '../../../lib/collections.ts';
import { TuttiError } from '../../../lib/errors.ts';
import {
  copySeries,
  countInterval,
  extendSeries,
  type MergedIntervals,
  noIntervals,
} from '../../../load/aggregate/counting.ts';
import { decodeRegion, mergeRegions, mismatchOf } from '../../../load/aggregate/regions.ts';
import { schedulesOf } from '../../../load/plan/schedules.ts';
import { byAgent, isReady } from '../by-agent.ts';
import type { CountedInterval } from '../commands.ts';
import { agentKey, type AgentProgress, type OpenConnections, type Run } from '../state.ts';
import type { CommandOf, RunOrRefusal } from './apply-result.ts';

/**
 * Intervals are accepted up to one hour after the run should have finished. The limit keeps an interval with an absurd
 * number from filling the memory.
 */
const maxSecondsAfterPlan = 3_600;

type CountIntervals = CommandOf<'countIntervals'>;

/**
 * Counts a batch of intervals, or returns why it is refused as a whole. Each interval, identified by run, node, session
 * and number, counts at most once. Returns a new run and leaves `run` as it is.
 */
export function countIntervals(run: Run, command: CountIntervals): RunOrRefusal {
  const agents = new Map(byAgent(run.agents));
  for (const interval of command.intervals) {
    const key = agentKey(interval.agent);
    const why = refusal(run, agents.get(key), interval);
    if (why !== null) return `interval ${interval.number} of ${key}: ${why}`;
    agents.set(key, advanced(agents.get(key), interval));
  }
  const added = decodeRegions(run, command.regions);
  if (typeof added === 'string') return added;
  // Extend the series first, because merging changes the decoded measurements.
  const series = extendSeries(copySeries(run), run.plan, command.intervals, partsOf(command.intervals, added));
  const connections = countConnections(run.connections, command.intervals);
  const connectWaits = withConnectWaits(run.connectWaits, command.intervals);
  return {
    ...run,
    agents: [...agents.values()],
    regions: mergeRegions(run.regions, added),
    ...series,
    ...(connections && { connections }),
    ...(connectWaits && { connectWaits }),
  };
}

function refusal(run: Run, known: AgentProgress | undefined, interval: CountedInterval): string | null {
  if (interval.number > (run.plan.durationMs + (run.plan.gracefulStopMs ?? 0)) / 1_000 + maxSecondsAfterPlan)
    return 'it is far beyond the end of the plan';
  if (interval.loads !== undefined && interval.loads.length !== schedulesOf(run.plan).length)
    return 'it does not have the loads of the plan';
  if (known === undefined)
    return isReady(run, agentKey(interval.agent)) ? null : 'the agent has not acknowledged the run';
  if (known.final) return `the agent's last interval, ${known.lastInterval}, has already been counted`;
  if (interval.number !== known.lastInterval + 1) return `the last interval counted was ${known.lastInterval}`;
  return null;
}

function advanced(known: AgentProgress | undefined, interval: CountedInterval): AgentProgress {
  const brakedAtMs = known?.brakedAtMs ?? interval.brakedAtMs;
  return {
    agent: known?.agent ?? interval.agent,
    ...countInterval(known ?? noIntervals, interval),
    start: known?.start ?? interval.start,
    ...(brakedAtMs !== undefined && { brakedAtMs }),
  };
}

function decodeRegions(run: Run, encoded: CountIntervals['regions']): Run['regions'] | string {
  let regions: Run['regions'];
  try {
    regions = encoded.map(decodeRegion);
  } catch (thrown) {
    // The batch is in the log, so every node must refuse it in the same way instead of failing.
    return TuttiError.from(thrown).message;
  }
  return mismatchOf(regions, run.plan) ?? regions;
}

/** Groups intervals by their second and region, in the order in which each pair first appears. */
export function bySecondAndRegion<Each>(
  all: readonly Each[],
  keyOf: (each: Each) => readonly [second: number, region: string],
): readonly (readonly Each[])[] {
  return [...groupBy(all, (each) => keyOf(each).join(' ')).values()];
}

/**
 * Finds the intervals behind each element of `measured`. It has one element for each group of `bySecondAndRegion`, in
 * the same order. In the log of version 0.1.0, an element has all seconds of a region instead.
 */
function partsOf(intervals: readonly CountedInterval[], measured: Run['regions']): readonly MergedIntervals[] {
  const groups = bySecondAndRegion(intervals, ({ number, agent }) => [number, agent.region]);
  const isBySecond =
    groups.length === measured.length &&
    groups.every(([first], index) => first!.agent.region === measured[index]!.region);
  return measured.map((each, index) => ({
    ...each,
    intervals: isBySecond ? groups[index]! : intervals.filter(({ agent }) => agent.region === each.region),
  }));
}

/** Adds up the open connections of each second over the agents, and keeps the highest sum. */
function countConnections(
  before: OpenConnections | undefined,
  intervals: readonly CountedInterval[],
): OpenConnections | undefined {
  if (intervals.every(({ usage }) => usage === undefined)) return before;
  const bySecond = { ...before?.bySecond };
  for (const { number, usage } of intervals) bySecond[number] = (bySecond[number] ?? 0) + (usage?.mostConnections ?? 0);
  return {
    most: Math.max(before?.most ?? 0, ...Object.values(bySecond)),
    // An object lists integer keys in ascending order, so this keeps the latest seconds.
    bySecond: Object.fromEntries(Object.entries(bySecond).slice(-maxLagSeconds)),
  };
}

/**
 * Merges neighbouring steps of the time series in pairs, so that they stay short in a run of many days. Does nothing if
 * the steps already have this width.
 */
export function widenSteps(run: Run, { secondsPerStep }: CommandOf<'widenSteps'>): RunOrRefusal {
  if (secondsPerStep === run.secondsPerStep) return run;
  if (secondsPerStep !== 2 * run.secondsPerStep)
    return `steps of ${secondsPerStep} s do not follow those of ${run.secondsPerStep} s`;
  return {
    ...run,
    secondsPerStep,
    firedPerSecond: inPairs(run.firedPerSecond),
    endedPerSecond: inPairs(run.endedPerSecond),
  };
}

function inPairs(series: readonly number[]): readonly number[] {
  return Array.from(
    { length: Math.ceil(series.length / 2) },
    (_, pair) => series[2 * pair]! + (series[2 * pair + 1] ?? 0),
  );
}
