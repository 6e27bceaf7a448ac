import { createHash } from 'node:crypto';
import { sumBy } from '../../../lib/sum.ts';
import { clip } from '../../../lib/text/clip.ts';
import { hashOfText } from '../../../lib/text/hash.ts';
import { describeLoad } from '../../plan/describe-load.ts';
import { nodesOf, wholeFlowOf } from '../../plan/flow.ts';
import { queryOf } from '../../plan/monitoring.ts';
import type { Fingerprint, FlowNode, LoadCurve, Plan } from '../../plan/plan.ts';
import { schedulesOf } from '../../plan/schedules.ts';
import { type BaselineThreshold, describeThreshold, unitOf } from '../../plan/thresholds.ts';
import type { RunReport } from '../../result/schema/report.ts';
import { maskQuery } from '../../secrets/mask-query.ts';

// Results and stacks keep these digests, so the same plan must give the same ones in every release.

const digestOf = (value: unknown): string =>
  createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 16);
const hashOf = (threshold: BaselineThreshold): number => hashOfText(describeThreshold(threshold));

/** Identifies the test that a plan makes. */
export const fingerprintOf = (plan: Plan): Required<Fingerprint> => ({
  load: loadDigest(plan),
  mix: mixDigest(plan),
  thresholds: (plan.baselineThresholds ?? []).map(hashOf),
});

/** Returns whether a plan has lost or changed one of these `thresholds` of a fingerprint. */
export function lacksThreshold({ baselineThresholds = [] }: Plan, earlier: readonly number[] = []): boolean {
  // A limit on times holds for each region anyway, so that key may come and go.
  const spellings = baselineThresholds.flatMap(({ each, ...rest }) =>
    unitOf(rest) === 'ms' && (each ?? 'region') === 'region'
      ? [rest, { ...rest, each: 'region' } as const]
      : { ...rest, ...(each && { each }) },
  );
  const hashes = new Set(spellings.map(hashOf));
  return earlier.some((hash) => !hashes.has(hash));
}

/** Says why a plan cannot be compared with an earlier run, or returns null. `regions` send its load, if they are known yet. */
export function obstacleTo(plan: Plan, report: RunReport, regions?: readonly string[]): string | null {
  const { load, mix } = report.run.fingerprint ?? {};
  const hasSameMix = mix === undefined ? showsMixOf(plan, report) : mix === mixDigest(plan);
  return (
    (regions ? regionChange(plan, regions, report) : null) ??
    loadObstacle(plan, report.run, load) ??
    (hasSameMix ? null : 'the weights, steps, loops, conditions or pauses have changed') ??
    queryChange(plan, report)
  );
}

/** A query in another unit would get a limit that is wrong by that factor. */
function queryChange(plan: Plan, { metrics = [] }: RunReport): string | null {
  const hasChanged = ({ metric }: BaselineThreshold): boolean => {
    const earlier = metrics.find(({ name }) => name === metric);
    const [before, now] = [earlier?.query, queryOf(plan, metric)?.query].map((query) =>
      maskQuery(query ?? '').replace(/\s/g, ''),
    );
    return earlier !== undefined && before !== now;
  };
  const changed = plan.baselineThresholds?.find(hasChanged);
  return changed === undefined ? null : `the query of "${clip(changed.metric)}" has changed`;
}

/** Identifies the rates, users, stages and lengths of all loads of a plan, if its run lasts `durationMs`. */
function loadDigest(plan: Plan, durationMs = plan.durationMs): string {
  const loads = schedulesOf({ ...plan, durationMs }).map(({ load, workers, isClosed, startMs, endMs }) => {
    const lengthMs = (load.untilMs ?? durationMs) - startMs;
    const isStretched = durationMs !== plan.durationMs && 'random' in load;
    return [isStretched ? { ...load, random: { ...load.random, lengthMs } } : load, isClosed && workers, endMs];
  });
  return digestOf(loads);
}

/** Identifies what makes a load lighter at the same rate or users: weights, the number of steps, pauses, loops and conditions. */
function mixDigest({ scenarios }: Plan): string {
  const stepsIn = (flow: readonly FlowNode[]): readonly number[] =>
    nodesOf(flow).flatMap((node) => ('step' in node ? node.step : []));
  const shapeOf = (node: FlowNode): readonly object[] => {
    if (node.type === 'pause') return [node];
    if (node.type === 'if') return [{ ...node, steps: stepsIn(node.steps), else: stepsIn(node.else) }];
    const isLoop = node.type === 'repeat' || node.type === 'forEach';
    return isLoop || node.type === 'parallel'
      ? [{ ...node, hasOwnMax: undefined, group: null, steps: stepsIn(node.steps) }]
      : [];
  };
  const mix = scenarios.map((scenario) => [
    scenario.weight,
    scenario.measured,
    scenario.steps.map(({ thinkTime }) => thinkTime),
    nodesOf(wholeFlowOf(scenario)).flatMap(shapeOf),
  ]);
  return digestOf(mix);
}

/** Lost iterations, and those that the end cuts off, can move a scenario's share by this much, beside chance. */
const shareTolerance = 0.02;

/** A result up to 0.9.0 has no digest of its mix, but it lists the steps, and its iterations show the weights. */
function showsMixOf(plan: Plan, { scenarios }: RunReport): boolean {
  const stepCounts = (all: readonly { readonly steps: readonly unknown[] }[]): string =>
    all.map(({ steps }) => steps.length).join();
  if (stepCounts(scenarios) !== stepCounts(plan.scenarios)) return false;
  const iterationsOf = (at: number): number => scenarios[at]!.succeeded + scenarios[at]!.failed;
  const weightOf = (at: number): number => plan.scenarios[at]!.weight;
  return schedulesOf(plan).every(({ scenarios: sharing }) => {
    const [iterations, weights] = [sumBy(sharing, iterationsOf), sumBy(sharing, weightOf)];
    return sharing.every((at) => {
      const share = weightOf(at) / weights;
      const byChance = 1 + 3 * Math.sqrt(iterations * share * (1 - share));
      return Math.abs(iterationsOf(at) - iterations * share) <= iterations * shareTolerance + byChance;
    });
  });
}

/**
 * Says which region has left or joined the load since an earlier run, or returns null. The mix of distances sets the
 * percentiles, so a slower service could pass after either.
 */
function regionChange(
  plan: Plan,
  regions: readonly string[],
  report: Pick<RunReport, 'nodes' | 'regions'>,
): string | null {
  const removed = report.regions.map(({ region }) => region).filter((region) => !regions.includes(region));
  if (removed.length > 0) return `the load no longer comes from ${removed.join(', ')}`;
  const wasThere = (name: string): boolean => report.nodes.some(({ region }) => region === name);
  const sendsLoad = (name: string): boolean =>
    schedulesOf(plan).some(({ load }) => load.regions?.some((region) => region.name === name) ?? true);
  const added = regions.filter((name) => sendsLoad(name) && !wasThere(name));
  return added.length === 0 ? null : `the load now also comes from ${added.join(', ')}`;
}

/** A quiet end that makes a test longer by more than this factor can push its peak out of the percentiles. */
const maxDilution = 1.1;

/**
 * Says why a plan cannot be compared with an earlier run, or returns null if at most their durations differ. `digest` is
 * the `loadDigest` of that run, if it is known.
 */
function loadObstacle(
  plan: Plan,
  run: Pick<RunReport['run'], 'load' | 'plannedDurationMs'>,
  digest?: string,
): string | null {
  if (digest === loadDigest(plan)) return null;
  const { plannedDurationMs: durationMs } = run;
  const load = describeLoad(plan);
  if (digest === undefined ? run.load !== load : digest !== loadDigest(plan, durationMs))
    return `the load has changed${(run.load ?? load) === load ? '' : ` from ${run.load!} to ${load}`}`;
  if (durationMs === plan.durationMs) return null;
  const shorterMs = Math.min(durationMs, plan.durationMs);
  const isCut = schedulesOf(plan).some(
    ({ load: { curve, untilMs = Infinity }, startMs }) =>
      curve && Math.min(untilMs, startMs + changesForMs(curve)) > shorterMs,
  );
  if (isCut) return 'the duration has changed, and the shorter test ends while its load still rises or falls';
  const isDiluted = schedulesOf(plan).some(
    ({ load: { curve, untilMs = plan.durationMs } }) => untilMs > durationMs * maxDilution && endsBelowPeak(curve),
  );
  if (isDiluted) return 'the duration has changed, and adds quiet time after the peak';
  const hasCount = plan.baselineThresholds?.some(({ statistic }) => statistic === 'count');
  return hasCount ? 'the duration has changed, and a threshold compares a count' : null;
}

const endsBelowPeak = (curve: LoadCurve | undefined): boolean =>
  curve !== undefined &&
  'points' in curve &&
  !curve.repeats &&
  curve.points.some(({ value }) => value > curve.points.at(-1)!.value);

function changesForMs(curve: LoadCurve): number {
  if (curve.model === 'timestamps') return ((curve.counts.length / curve.slotsPerSecond) * 1_000) / curve.speed;
  return curve.points.findLast(({ value }, at) => value !== curve.points[at - 1]?.value)!.atMs;
}
