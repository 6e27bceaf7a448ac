import { TuttiError } from '../../../lib/errors.ts';
import {
  addCounts,
  addMeasurements,
  addSample,
  createWindows,
  decodeMeasurements,
  decodeSample,
  loadsAfter,
  type MeasuredRegion,
  type Measurements,
  sameShape,
  type Sample,
  withUsage,
  zeroCounts,
} from '../../../load/accounting.ts';
import { schedulesOf } from '../../../load/plans.ts';
import { byAgent, isReady } from '../by-agent.ts';
import type { CountedInterval } from '../commands.ts';
import { agentKey, type AgentProgress, type Run } from '../state.ts';
import type { CommandOf, RunOrRefusal } from './apply-result.ts';
import { countConnections, countSeconds } from './count-seconds.ts';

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
  // Update the timeline first, because merging changes the decoded measurements.
  const timeline = countSeconds(run.timeline, command.intervals, added, run.plan.scenarios);
  const connections = countConnections(run.connections, command.intervals);
  return {
    ...run,
    agents: [...agents.values()],
    regions: mergedRegions(run, added),
    timeline,
    ...(connections && { connections }),
    firedPerSecond: withIntervals(run.firedPerSecond, run, command, (each) => each.books.fired),
    endedPerSecond: withIntervals(run.endedPerSecond, run, command, (each) => each.books.answered + each.books.failed),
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
  const counts = zeroCounts();
  if (known !== undefined) addCounts(counts, known.books);
  addCounts(counts, interval.books);
  const usage = withUsage(known?.usage, interval.usage);
  const brakedAtMs = known?.brakedAtMs ?? interval.brakedAtMs;
  return {
    agent: known?.agent ?? interval.agent,
    lastInterval: interval.number,
    intervals: (known?.intervals ?? 0) + 1,
    final: interval.final,
    books: counts,
    inFlight: interval.inFlight,
    ...(interval.loads && { loads: loadsAfter(known?.loads, interval.loads) }),
    start: known?.start ?? interval.start,
    ...(usage && { usage }),
    ...(brakedAtMs !== undefined && { brakedAtMs }),
  };
}

function decodeRegions(run: Run, encoded: CountIntervals['regions']): Run['regions'] | string {
  const windowCount = createWindows(run.plan)?.length ?? 0;
  const decoded: MeasuredRegion[] = [];
  for (const { region, measurements: encodedMeasurements, windows: encodedWindows = [] } of encoded) {
    let measurements: Measurements;
    let windows: readonly Sample[];
    try {
      measurements = decodeMeasurements(encodedMeasurements);
      windows = encodedWindows.map(decodeSample);
    } catch (thrown) {
      // The batch is in the log, so every node must refuse it in the same way instead of failing.
      return TuttiError.from(thrown).message;
    }
    if (!sameShape(measurements, run.plan)) return `the measurements of region ${region} do not have the plan's shape`;
    if (windows.length !== windowCount) return `region ${region} does not have a sample for each time window`;
    decoded.push({ region, measurements, ...(windowCount > 0 && { windows }) });
  }
  return decoded;
}

/** Merges into the new measurements, not into the old ones, which other code may still be reading. */
function mergedRegions(run: Run, added: Run['regions']): Run['regions'] {
  const regions = new Map(run.regions.map((each) => [each.region, each]));
  for (const each of added) {
    const before = regions.get(each.region);
    if (before !== undefined) addMeasurements(each.measurements, before.measurements);
    before?.windows?.forEach((sample, index) => addSample(each.windows![index]!, sample));
    regions.set(each.region, each);
  }
  return [...regions.values()].sort((one, other) => (one.region < other.region ? -1 : 1));
}

/** Adds the intervals to one of the run's time series. */
function withIntervals(
  series: readonly number[],
  { secondsPerStep }: Run,
  { intervals }: CountIntervals,
  amount: (interval: CountedInterval) => number,
): readonly number[] {
  const longer = [...series];
  for (const interval of intervals) {
    const step = Math.floor(interval.number / secondsPerStep);
    while (longer.length <= step) longer.push(0);
    longer[step]! += amount(interval);
  }
  return longer;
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
