import * as z from 'zod';
import { planLimits } from '../limits.ts';
import { dataFileSchema } from './data.ts';
import { duration } from './fields.ts';
import { requestSchema } from './request.ts';
import { assertionSchema, extractionSchema } from './response.ts';

const thinkTimeBounds = { minMs: 0, maxMs: planLimits.thinkTimeMs };

const thinkTime = z
  .union([
    duration('A fixed pause.', thinkTimeBounds),
    z.strictObject({
      min: duration('Shortest pause.', thinkTimeBounds),
      max: duration('Longest pause.', thinkTimeBounds),
    }),
  ])
  .meta({
    title: 'a duration, or a mapping with min and max',
    description: 'Pause after the step: fixed, or random between min and max.',
    mask: 'prose',
  });

const step = z
  .strictObject({
    name: z
      .string()
      .min(1)
      .max(planLimits.nameLength)
      .meta({
        title: 'text',
        description: 'Shown in reports, unique in the scenario. Default: Step 1, Step 2, ...',
        mask: 'prose',
      })
      .optional(),
    request: requestSchema,
    extract: z
      .array(extractionSchema)
      .max(planLimits.itemsPerList)
      .meta({
        title: 'a list of extractions',
        description: 'Values of the response that later steps use as variables.',
        mask: 'prose',
      })
      .prefault([]),
    assertions: z
      .array(assertionSchema)
      .max(planLimits.itemsPerList)
      .meta({
        title: 'a list of assertions',
        description: 'Conditions that the response must meet; otherwise the step fails.',
        mask: 'prose',
      })
      .prefault([]),
    thinkTime: thinkTime.optional(),
    followRedirects: z
      .boolean()
      .meta({
        title: 'true or false',
        description:
          'Whether redirects are followed, as part of the step. They never are if a `statusCode` assertion accepts their status, or if the step extracts the header `Location`.',
        mask: 'prose',
      })
      .default(true),
    cache: z
      .strictObject({
        ttl: duration('How long the result is reused.', { minMs: 1, maxMs: planLimits.cacheMs }),
      })
      .meta({
        title: 'a mapping with ttl',
        description: 'Sends the step once for each user, and then reuses its variables and cookies.',
        mask: 'prose',
      })
      .optional(),
  })
  .meta({ title: 'a mapping with request', description: 'A request, and what to do with its response.' });

export const scenarioSchema = z
  .strictObject({
    name: z
      .string()
      .min(1)
      .max(planLimits.nameLength)
      .meta({ title: 'text', description: 'Shown in reports, unique in the plan.', mask: 'prose' }),
    weight: z
      .number()
      .positive()
      .max(planLimits.weight)
      .meta({
        title: `a number above 0, at most ${planLimits.weight}`,
        description: 'Relative share of the iterations.',
        mask: 'prose',
      })
      .default(1),
    dataFile: dataFileSchema.optional(),
    steps: z
      .array(step)
      .min(1)
      .max(planLimits.stepsPerScenario)
      .meta({ title: 'a list of steps', description: 'Sent in order; the first that fails ends the iteration.' }),
  })
  .meta({ title: 'a mapping with name and steps', description: 'A sequence of steps that one user takes.' });
