import * as z from 'zod';
import { planLimits } from '../limits.ts';
import { configSchema } from './config.ts';
import { dataSetsSchema } from './data.ts';
import { checkedText, plainText, wholeNumber } from './fields.ts';
import { loadSchema } from './load.ts';
import { scenarioSchema } from './scenario.ts';
import { stepList } from './step.ts';
import { thresholdsSchema } from './thresholds.ts';
import { metricsSchema } from './metrics.ts';
import { monitoringSchema } from './monitoring.ts';
import { codePathProblem } from '../code/module-graph.ts';

const metadata = z
  .strictObject({
    name: plainText(
      'text',
      `Shown in reports, which otherwise use the file's name. Titles show its first ${planLimits.nameLength} characters.`,
    ).optional(),
    description: plainText('text', 'For readers of the plan.').optional(),
    author: plainText('text', 'For readers of the plan.').optional(),
    tags: z
      .array(plainText('text', 'One tag.'))
      .max(planLimits.itemsPerList)
      .meta({ title: 'a list of tags', description: 'For readers of the plan.' })
      .default([]),
    tenant: plainText(
      'text',
      'Owner of the run, used as a label in metrics. `POST /stop` for another tenant is refused.',
    ).optional(),
    run_id: plainText(
      'text',
      'Your own label for the run. `tutti run` uses it as the id; a cluster shows it beside the id.',
    ).optional(),
  })
  .meta({ title: 'a mapping', description: 'Names and labels.', mask: 'prose' });

const variable = z
  .union([z.string(), z.number(), z.boolean(), z.array(z.unknown()), z.record(z.string(), z.unknown())])
  .meta({ title: 'text, a number, true, false, a list or a mapping', description: 'The value.' });

const standbySchema = z
  .strictObject({
    rps: z
      .number()
      .min(0)
      .max(planLimits.ratePerSecond)
      .meta({
        title: `a number from 0 to ${planLimits.ratePerSecond}`,
        description: 'GET requests to `baseUrl` per second, across the cluster. With 0, the nodes are idle.',
      })
      .default(0),
    workers: wholeNumber('Maximum requests in flight, across the cluster.', {
      min: 1,
      max: planLimits.workers,
    }).default(2),
  })
  .meta({
    title: 'a mapping',
    description: 'The load of a cluster from the end of the run to the next plan.',
    mask: 'prose',
  });

/**
 * The single description of a plan, from which validation, defaults, error messages, the JSON Schema and the reference
 * page are derived.
 */
export const planSchema = z
  .strictObject({
    version: z
      .union([z.literal('1.0'), z.literal(1)])
      .meta({ title: '"1.0"', description: 'Version of this format.', mask: 'prose' })
      .default('1.0'),
    metadata: metadata.prefault({}),
    config: configSchema,
    load: loadSchema.optional(),
    standby: standbySchema.optional(),
    variables: z
      .record(z.string(), variable)
      .meta({
        title: 'a mapping of names to values',
        description: 'Variables that every iteration starts with. They are not templates.',
        mask: 'value',
      })
      .optional(),
    profiles: z
      .record(z.string(), z.record(z.string(), variable).meta({ title: 'a mapping of variables to values' }))
      .meta({
        title: 'a mapping of names to profiles',
        description: 'Profiles for different environments. Each profile overrides some `variables`.',
        mask: 'value',
      })
      .optional(),
    profile: plainText('the name of a profile', 'The profile that applies. `--profile` sets it.', 'prose').optional(),
    data: dataSetsSchema.optional(),
    code: checkedText(
      {
        title: 'a path such as "helpers.ts"',
        description: 'A module in TypeScript or JavaScript, whose functions steps can `call`. Needs `--allow-code`.',
        mask: 'prose',
        namesFile: true,
      },
      codePathProblem,
    ).optional(),
    metrics: metricsSchema.optional(),
    monitoring: monitoringSchema.optional(),
    setup: stepList(
      'Steps that run once for the whole cluster, before the load. Every iteration can use their variables.',
    ).optional(),
    teardown: stepList(
      'Steps that run once for the whole cluster, after the load, even if the run was stopped.',
    ).optional(),
    scenarios: z.array(scenarioSchema).min(1).max(planLimits.scenarios).meta({
      title: 'a list of scenarios',
      description: 'The scenarios that have no `load` of their own share the load of the plan by weight.',
    }),
    thresholds: thresholdsSchema.optional(),
  })
  .meta({ title: 'a mapping with config, load and scenarios', description: 'A load test plan for tutti.' });

/** The output of the schema: defaults filled in, durations in milliseconds, sizes in bytes. */
export type PlanInput = z.output<typeof planSchema>;
