import * as z from 'zod';
import { hashOfText } from '../../../lib/text/hash.ts';
import type { Plan } from '../../plan/plan.ts';
import { type BaselineThreshold, describeThreshold, type Threshold, thresholdParts } from '../../plan/thresholds.ts';
import type { RunReport } from '../../result/schema/report.ts';
import { baselineValue } from './baseline.ts';
import { splitByPlan, splitByRegion } from './each.ts';
import type { JudgedPlan } from './sample.ts';

// Applying a baseline replaces thresholds in the text of a plan. Tags keep what the nodes must know of it.

/** Names the run of the baseline. */
export const baselineTag = 'tutti.baseline=';
/** Holds the responses of the baseline (judge/responses/baseline-bins.ts). */
export const responsesTag = 'tutti.responses=';
/** Holds an `Origin` as JSON. */
const originTag = 'tutti.thresholds=';

const originShape = z.object({
  /** The hashes of the thresholds before and after the baseline was applied. */
  written: z.number(),
  resolved: z.number(),
  /** The variables that only margins used. The parser drops these, but keeps a variable that nothing uses. */
  unused: z.array(z.string()),
  /** The thresholds with `each`. The parts that got a limit are in `Plan.thresholds`, from position `first` on. */
  split: z.array(
    z.object({
      first: z.int().min(0),
      count: z.int().min(1),
      each: z.enum(thresholdParts),
      scenario: z.string().exactOptional(),
      baseline: z.object({ factor: z.number(), offset: z.number() }),
    }),
  ),
});
type Origin = z.output<typeof originShape>;

type TaggedPlan = JudgedPlan & Partial<Pick<Plan, 'metadata'>>;

const hashOf = (thresholds: readonly (Threshold | BaselineThreshold)[] = []): number =>
  hashOfText(JSON.stringify(thresholds.map((each) => [describeThreshold(each), each.abortOnFail])));

const hashOfAll = ({ thresholds = [], baselineThresholds = [] }: Plan): number =>
  hashOf([...thresholds, ...baselineThresholds]);

const variableNames = ({ variables = [] }: Plan): readonly string[] => variables.map(({ name }) => name);

/** Returns the text after the key in the last tag that has this key. */
export const valueOfTag = ({ metadata }: TaggedPlan, key: string): string | undefined =>
  metadata?.tags.findLast((tag) => tag.startsWith(key))?.slice(key.length);

/** Returns the tag that says how `resolved` came from `written`. `limited` lists the parts that got a limit. */
export function originTagOf(written: Plan, resolved: Plan, limited: readonly BaselineThreshold[]): string {
  const split = (written.baselineThresholds ?? []).flatMap(({ each, scenario, baseline, position }, index) => {
    const count = limited.filter((part) => part.position === position).length;
    if (each === undefined || count === 0) return [];
    const fixedBefore = position - index;
    const first = fixedBefore + limited.findIndex((part) => part.position === position);
    return { first, count, each, ...(scenario !== undefined && { scenario }), baseline };
  });
  const unused = variableNames(resolved).filter((name) => !variableNames(written).includes(name));
  const origin: Origin = { written: hashOfAll(written), resolved: hashOf(resolved.thresholds), unused, split };
  return originTag + JSON.stringify(origin);
}

/** Returns null if no baseline was applied, or if somebody has edited the thresholds or the tag since. */
function originOf(plan: TaggedPlan): Origin | null {
  const json = valueOfTag(plan, originTag);
  if (json === undefined) return null;
  try {
    const origin = originShape.parse(JSON.parse(json));
    return origin.resolved === hashOf(plan.thresholds) ? origin : null;
  } catch {
    return null;
  }
}

/**
 * Returns `plan` with the limits that a baseline gave `running`, if both had the same thresholds before any baseline was
 * applied. Otherwise returns `plan` as it is.
 */
export function withBaselineOf(running: Plan, plan: Plan): Plan {
  const origin = originOf(running);
  if (origin?.written !== (originOf(plan)?.written ?? hashOfAll(plan))) return plan;
  const isAdded = (tag: string): boolean => [baselineTag, responsesTag, originTag].some((key) => tag.startsWith(key));
  const tags = [...plan.metadata.tags.filter((tag) => !isAdded(tag)), ...running.metadata.tags.filter(isAdded)];
  const used = ({ variables = [] }: Plan): string =>
    JSON.stringify(
      variables.flatMap(({ name, text, isJson }) => (origin.unused.includes(name) ? [] : [name, text, isJson])),
    );
  if (used(running) !== used(plan)) return plan;
  // Applying a baseline also removes the scenarios that are turned off from the text.
  const { turnedOff: _, ...rest } = plan;
  const { thresholds = [], turnedOff, variables } = running;
  return {
    ...rest,
    ...(turnedOff && { turnedOff }),
    ...(variables && { variables }),
    thresholds,
    metadata: { ...plan.metadata, tags },
  };
}

/** Describes the thresholds that still refer to a baseline. A run skips them. */
export const unresolvedThresholds = ({ baselineThresholds = [] }: Plan): readonly string[] =>
  baselineThresholds.map(describeThreshold);

/** Describes the parts of thresholds with `each` that this run has measured and the baseline has not, such as a new step. */
export function partsWithoutLimit(plan: TaggedPlan, report: RunReport): readonly string[] {
  const scopeOf = ({ scenario, step, region }: Omit<Threshold, 'limit'>): string =>
    JSON.stringify([scenario, step, region]);
  return (originOf(plan)?.split ?? []).flatMap(({ first, count, ...asWritten }) => {
    const limited = (plan.thresholds ?? []).slice(first, first + count);
    if (limited.length === 0) return [];
    const { limit: _limit, scenario: _scenario, ...shared } = limited[0]!;
    const whole = { ...shared, ...asWritten, position: first };
    if (whole.each === 'step') delete whole.step;
    const judged = new Set(limited.map(scopeOf));
    return splitByPlan(whole, plan)
      .flatMap((part) => splitByRegion(part, report.regions))
      .filter((part) => !judged.has(scopeOf(part)) && typeof baselineValue(part, report) !== 'string')
      .map(describeThreshold);
  });
}
