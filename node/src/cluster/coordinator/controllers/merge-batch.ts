import { sumBy } from '../../../lib/sum.ts';
import { agentKey, type Run } from '../../state/state.ts';
import type { CommandBody } from '../../state/commands.ts';
import { bySecondAndRegion } from '../../state/reducer/count-intervals.ts';
import { TuttiError } from '../../../lib/errors.ts';
import { addToRegion, createRegion, type EncodedRegion } from '../../../load/aggregate/regions.ts';
import { encodeSample, type MeasuredRegion } from '../../../load/live-thresholds.ts';
import { decodeMeasurements, encodeScenario } from '../../../load/measure/encoding/encoding.ts';
import type { Measurements } from '../../../load/measure/measurements.ts';
import { sameShape } from '../../../load/measure/merge.ts';
import type { WorkSlices } from '../work-slices.ts';
import type { CollectedInterval } from './interval-collector.ts';
import { rulesOf } from '../../../load/result/compat/counting-rules.ts';

type CountIntervals = Extract<CommandBody, { kind: 'countIntervals' }>;

/**
 * Applying a command takes every member up to 0.1 ms for each step of each second and region. A batch with more than
 * this is split into several commands, so that heartbeats can be sent in between.
 */
const maxStepsTogether = 100;

export interface MergedBatch {
  /** The commands that count the readable intervals. */
  readonly commands: readonly CountIntervals[];
  readonly unreadable: readonly { readonly of: CollectedInterval; readonly why: string }[];
}

/**
 * Merges the measurements of an interval batch by second and region, in slices of time. The reducer refuses a batch as
 * a whole, so an interval with invalid measurements is left out here, along with that agent's later intervals.
 */
export async function mergeBatch(
  run: Run,
  batch: readonly CollectedInterval[],
  slices: Pick<WorkSlices, 'run'>,
): Promise<MergedBatch> {
  const unreadable = new Map<string, MergedBatch['unreadable'][number]>();
  const parts: Part[] = [];
  // In this order, the intervals of each agent follow each other, however the parts are split into commands.
  const inOrder = batch.toSorted((one, other) => one.interval.number - other.interval.number);
  for (const group of bySecondAndRegion(inOrder, ({ interval, agent }) => [interval.number, agent.region])) {
    const merged = createRegion(group[0]!.agent.region, run.plan);
    const intervals: CollectedInterval[] = [];
    for (const each of group) {
      const key = agentKey(each.agent);
      if (unreadable.has(key)) continue;
      const why = await slices.run(() => add(merged, run, each));
      if (why === null) intervals.push(each);
      else unreadable.set(key, { of: each, why });
    }
    // The saved intervals of an earlier release must not give its run parts that cover only the last seconds.
    if (!rulesOf(run).hasUndilutedWindows) for (const sample of merged.windows ?? []) sample.parts = undefined;
    if (intervals.length > 0) parts.push({ intervals, encoded: await encodeRegion(merged, slices) });
  }
  const steps = sumBy(run.plan.scenarios, (scenario) => scenario.steps.length);
  const atOnce = Math.max(1, Math.floor(maxStepsTogether / steps));
  const commands: CountIntervals[] = [];
  for (let at = 0; at < parts.length; at += atOnce) commands.push(commandOf(run, parts.slice(at, at + atOnce)));
  return { commands, unreadable: [...unreadable.values()] };
}

/** The intervals of one second and one region. */
interface Part {
  readonly intervals: readonly CollectedInterval[];
  readonly encoded: EncodedRegion;
}

/** Adds the measurements of one interval to those of its region, or returns why they are invalid. */
function add(merged: MeasuredRegion, { plan }: Run, { interval }: CollectedInterval): string | null {
  let measurements: Measurements;
  try {
    measurements = decodeMeasurements(interval.measurements);
  } catch (thrown) {
    return TuttiError.from(thrown).message;
  }
  if (!sameShape(measurements, plan)) return 'the measurements do not match the plan';
  addToRegion(merged, plan, interval.number, measurements);
  return null;
}

/** Encodes one scenario at a time, since a plan may have hundreds of steps. */
async function encodeRegion(
  { region, measurements, windows }: MeasuredRegion,
  slices: Pick<WorkSlices, 'run'>,
): Promise<EncodedRegion> {
  const encoded: EncodedRegion['measurements'][number][] = [];
  for (const scenario of measurements.scenarios) encoded.push(await slices.run(() => encodeScenario(scenario)));
  return {
    region,
    measurements: encoded,
    ...(windows && { windows: await slices.run(() => windows.map(encodeSample)) }),
  };
}

function commandOf(run: Run, parts: readonly Part[]): CountIntervals {
  return {
    kind: 'countIntervals',
    runId: run.id,
    intervals: parts
      .flatMap(({ intervals }) => intervals)
      .map(({ agent, start, interval: { number, final, books, inFlight, users, loads, usage, brakedAtMs } }) => ({
        agent,
        number,
        final,
        books,
        inFlight,
        ...(users !== undefined && { users }),
        ...(loads && { loads }),
        start,
        ...(usage && { usage }),
        ...(brakedAtMs !== undefined && { brakedAtMs }),
      })),
    regions: parts.map(({ encoded }) => encoded),
  };
}
