import * as z from 'zod';
import { hashOfText } from '../../../lib/text/hash.ts';
import { parseJson } from '../../../lib/text/parse-json.ts';
import type { Plan } from '../plan.ts';
import { describeThreshold, thresholdParts } from '../thresholds.ts';

/** Before this log format, a command wrote the limits of a baseline into the thresholds, and the rest into tags. */
const baselineFormat = 29;

const responsesShape = z.object({
  isByScenario: z.boolean(),
  steps: z.record(
    z.string(),
    z.unknown().transform((bins) => JSON.stringify(bins)),
  ),
});

const originShape = z.object({
  /** The hash of the thresholds, which tells whether somebody has edited them since. */
  resolved: z.number(),
  /** The thresholds with `each`. The parts that got a limit are in `thresholds`, from position `first` on. */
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

/** Gives a stored plan the baseline of its tags, so that the result of its run stays the same. */
export function fromBaselineTags(plan: Plan, format: number): Plan {
  const valueOf = (key: string): string | undefined =>
    plan.metadata.tags.findLast((tag) => tag.startsWith(`tutti.${key}=`))?.replace(/^[^=]*=/, '');
  const name = valueOf('baseline');
  const responses = parseJson(responsesShape, valueOf('responses') ?? '');
  if (format >= baselineFormat || (name ?? responses) === null) return plan;
  // Such a run does not fail for what it could not compare.
  const baseline = { kind: 'unused', limits: [], ...(name && { name }), ...(responses && { responses }) } as const;
  const { thresholds = [] } = plan;
  const origin = parseJson(originShape, valueOf('thresholds') ?? '');
  const hash = hashOfText(JSON.stringify(thresholds.map((each) => [describeThreshold(each), each.abortOnFail])));
  const split = origin?.resolved === hash ? origin.split.filter(({ first }) => first < thresholds.length) : [];
  if (split.length === 0) return { ...plan, baseline };
  return {
    ...plan,
    baseline,
    thresholds: thresholds.map((each, at) => {
      const whole = split.find(({ first, count }) => at >= first && at < first + count);
      return whole ? { ...each, position: whole.first, baseline: whole.baseline } : each;
    }),
    baselineThresholds: split.map(({ first, count: _count, ...written }) => {
      const { limit: _limit, scenario: _scenario, ...shared } = thresholds[first]!;
      if (written.each === 'step') delete shared.step;
      if (written.each === 'region') delete shared.region;
      return { ...shared, ...written, position: first };
    }),
  };
}
