import { sumBy } from '../../../lib/sum.ts';
import {
  type MeasuredSecond,
  type Measurements,
  sumOfLoads,
  type Timeline,
  withSecond,
} from '../../../load/accounting.ts';
import type { CountedInterval } from '../commands.ts';
import type { OpenConnections } from '../state.ts';

/** Groups intervals by their second and region, in the order in which each pair first appears. */
export function bySecondAndRegion<Each>(
  all: readonly Each[],
  keyOf: (each: Each) => readonly [second: number, region: string],
): readonly (readonly Each[])[] {
  const groups = new Map<string, Each[]>();
  for (const each of all) {
    const key = keyOf(each).join(' ');
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [each]);
    else group.push(each);
  }
  return [...groups.values()];
}

/**
 * Adds an interval batch to the timeline. `measured` has one element for each group of `bySecondAndRegion`, in the same
 * order, so each element's second is known without a field that older nodes could not read. A leader of version 0.1.0
 * merges all seconds of a region instead. If its batch spans several seconds, everything is counted in the last second.
 */
export function countSeconds(
  timeline: Timeline,
  intervals: readonly CountedInterval[],
  measured: readonly { readonly region: string; readonly measurements: Measurements }[],
  scenarios?: MeasuredSecond['scenarios'],
): Timeline {
  const groups = bySecondAndRegion(intervals, ({ number, agent }) => [number, agent.region]);
  const isBySecond =
    groups.length === measured.length &&
    groups.every(([first], index) => first!.agent.region === measured[index]!.region);
  return measured.reduce((before, { region, measurements }, index) => {
    const own = isBySecond ? groups[index]! : intervals.filter(({ agent }) => agent.region === region);
    if (own.length === 0) return before;
    const second = Math.max(...own.map(({ number }) => number));
    const iterations = {
      started: sumBy(own, ({ books }) => books.fired),
      dropped: sumBy(own, ({ books }) => books.dropped),
      inFlight: sumBy(own, ({ number, inFlight }) => (number === second ? inFlight : 0)),
    };
    const loads = own[0]!.loads?.map((_, at) => sumOfLoads(own.flatMap((each) => each.loads?.[at] ?? [])));
    return withSecond(before, { second, region, measurements, iterations, loads, scenarios });
  }, timeline);
}

/** If an agent reports a second later than this, its connections are missing from the sum for that second. */
const maxLagSeconds = 120;

/** Adds up the open connections of each second over the agents, and keeps the highest sum. */
export function countConnections(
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
