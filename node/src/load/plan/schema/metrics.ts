import * as z from 'zod';
import { recordedValues, recordSchema } from '../effects.ts';
import { planLimits } from '../limits.ts';
import { metricTypes } from '../metrics.ts';
import { monitoringLimits } from '../monitoring.ts';
import type { NameValue, Step } from '../plan.ts';
import { checkedText, expression } from './fields.ts';

const metric = z
  .strictObject({
    type: z
      .enum(metricTypes)
      .meta({
        title: `one of ${metricTypes.join(', ')}`,
        description: 'What its values are. Required without `query`.',
      })
      .optional(),
    query: checkedText(
      {
        title: 'a query in PromQL',
        description: `Makes the metric a gauge that is read from \`monitoring\` after the load. It may give up to ${monitoringLimits.series} series.`,
        mask: 'prose',
      },
      (text) =>
        text.length > monitoringLimits.queryLength
          ? `is longer than ${monitoringLimits.queryLength} characters; shorten it`
          : null,
    ).optional(),
  })
  .meta({ title: 'a mapping with type or query', description: 'One metric.' });

export const metricsSchema = z.record(z.string(), metric).meta({
  title: 'a mapping of names to metrics',
  description: `Metrics that steps \`record\`. Each has a \`type\`: ${metricTypes.join(', ')}. A metric with a \`query\` comes from \`monitoring\` instead.`,
  mask: 'prose',
});

export const onMessageSchema = z
  .array(
    z
      .strictObject({
        when: expression('A condition on the `message`, or in a stream on the `event`. Default: always.').optional(),
        record: recordSchema.optional(),
        fail: checkedText(
          { title: 'a reason', description: 'Ends the conversation, and fails it with this reason.', mask: 'prose' },
          () => null,
        ).optional(),
      })
      .meta({ title: 'a mapping with when, and record or fail', description: 'What to do with some messages.' }),
  )
  .max(planLimits.itemsPerList)
  .meta({
    title: 'a list of mappings with when, and record or fail',
    description: 'Looks at every message, whatever the inner `steps` are doing.',
  });

/** Returns the key `record` of a built step, or nothing if it records nothing. */
export function buildRecord(input: z.output<typeof recordSchema> = {}): { readonly record?: readonly NameValue[] } {
  const record = recordedValues(input);
  return record.length === 0 ? {} : { record };
}

export function buildOnMessage(input: z.output<typeof onMessageSchema> = []): Pick<Step, 'onMessage'> {
  const onMessage = input.map(({ when, record, fail }) => ({
    ...(when !== undefined && { when }),
    ...buildRecord(record),
    ...(fail !== undefined && { fail }),
  }));
  return onMessage.length === 0 ? {} : { onMessage };
}
