import * as z from 'zod';
import { errorCategories } from '../statuses.ts';
import { planLimits } from '../limits.ts';
import type { Plan } from '../plan.ts';
import { parseExpectedStatus, statusSyntax } from '../kinds/expected-status.ts';
import {
  conditionSyntax,
  builtinMetrics,
  isThresholdPart,
  maxThresholds,
  outcomes,
  parseCondition,
  thresholdParts,
  type BaselineThreshold,
  type Threshold,
} from '../thresholds.ts';
import { checkedText, duration, plainText, valueOrIssue } from './fields.ts';
import { invariant } from '../../../lib/invariant.ts';
import type { MetricType } from '../metrics.ts';
import { selections } from '../step-classes.ts';

const windowBounds = { minMs: 0, maxMs: planLimits.durationMs };

const threshold = z
  .strictObject({
    metric: z.string().meta({
      title: `one of ${builtinMetrics.join(', ')}, a name under metrics, or serverTiming.NAME`,
      description: 'The metric that the threshold checks.',
      hasSyntax: true,
      examples: [...builtinMetrics],
    }),
    // The syntax of the limit depends on the metric, so rules/threshold-rules.ts checks it.
    expect: checkedText(
      {
        title: conditionSyntax,
        description:
          'The condition to meet. For a time, compare `min`, `mean`, `max` or a percentile such as `p99.9` with a duration. For a value, compare one of these with a number. A gauge has `last` instead of percentiles, and with a `query` its limit may have a unit, as in `300ms`, `80%` or `500MB`. For other metrics, use `count`, `share` or `perSecond`. With `--baseline`, the limit may refer to an earlier run, as in `p95 < baseline + 10%`.',
      },
      () => null,
    ),
    scenario: plainText('text', 'Only this scenario.').optional(),
    step: plainText('text', 'Only steps of this name, or the total time of a group.').optional(),
    region: plainText('text', 'Only nodes of this region. The region of `tutti run` is `local`.').optional(),
    only: z
      .enum(selections)
      .meta({
        title: `one of ${selections.join(', ')}`,
        description:
          'Only steps of this class, so that many fast messages cannot hide slow or failed requests. The `resources` of pages count only if `only` or `step` names them. For your own metrics, `measured` leaves out the scenarios with `measured: false`.',
      })
      .optional(),
    each: z
      .string()
      .meta({
        title: `one of ${thresholdParts.join(', ')}, or a name under config.splitBy`,
        description: 'Checks every step, scenario, region or value of a split separately.',
        hasSyntax: true,
        examples: [...thresholdParts],
      })
      .optional(),
    status: z
      .union([z.number(), z.string(), z.array(z.union([z.number(), z.string()]))])
      .transform((written, context) => valueOrIssue(parseExpectedStatus(written), written, context))
      .meta({
        title: statusSyntax,
        description: 'Only requests with such a status. For `requests`, `responseTime` and `serviceTime`.',
      })
      .optional(),
    outcome: z
      .enum(outcomes)
      .meta({
        title: outcomes.join(' or '),
        description: 'Only requests with this outcome. For `requests`, `responseTime` and `serviceTime`.',
      })
      .optional(),
    error: z
      .enum(errorCategories)
      .meta({
        title: `one of ${errorCategories.join(', ')}`,
        description: 'Only `requests` that failed for this reason.',
      })
      .optional(),
    from: duration(
      'When the time window begins, in whole seconds since the start of the run.',
      windowBounds,
    ).optional(),
    to: duration('When the time window ends, in whole seconds since the start of the run.', windowBounds).optional(),
    abortOnFail: z
      .boolean()
      .meta({ title: 'true or false', description: 'Stops the run as soon as the threshold fails.' })
      .default(false),
  })
  .meta({ title: 'a mapping with metric and expect', description: 'A condition on the merged result.' });

export const thresholdsSchema = z.array(threshold).max(maxThresholds).meta({
  title: 'a list of thresholds',
  description: 'Conditions that the result must meet. If one fails, the exit code is 99.',
  mask: 'prose',
});

type ThresholdInput = z.output<typeof threshold>;

/** Leaves out everything that the plan does not use. */
export function buildThresholds(
  inputs: readonly ThresholdInput[],
  typeOf: (metric: string) => MetricType | undefined,
  isQueried: (metric: string) => boolean,
): Pick<Plan, 'thresholds' | 'baselineThresholds'> {
  const built = inputs.map((input) => buildThreshold(input, typeOf(input.metric), isQueried(input.metric)));
  const thresholds = built.filter((each) => 'limit' in each);
  const baselineThresholds = built.flatMap((each, position) => ('limit' in each ? [] : [{ ...each, position }]));
  return { ...(thresholds.length > 0 && { thresholds }), ...(baselineThresholds.length > 0 && { baselineThresholds }) };
}

function buildThreshold(
  { metric, expect, each, from, to, abortOnFail, ...rest }: ThresholdInput,
  type: MetricType | undefined,
  isQueried: boolean,
): Threshold | Omit<BaselineThreshold, 'position'> {
  const condition = parseCondition(expect, type, isQueried);
  invariant(condition.ok, 'the rules have accepted an invalid condition');
  return {
    metric,
    ...condition.value,
    ...(Object.fromEntries(Object.entries(rest).filter(([, value]) => value !== undefined)) as Partial<
      Omit<Threshold, 'limit'>
    >),
    ...(each !== undefined && (isThresholdPart(each) ? { each } : { split: each })),
    ...(from !== undefined && from > 0 && { fromMs: from }),
    ...(to !== undefined && { toMs: to }),
    ...(abortOnFail && { abortOnFail }),
  };
}
