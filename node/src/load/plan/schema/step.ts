import * as z from 'zod';
import { planLimits } from '../limits.ts';
import {
  checkedText,
  duration,
  expression,
  jsonValue,
  parseDurationWithin,
  valueOrIssue,
  wholeNumber,
} from './fields.ts';
import { isComputedPause, parseComputedPause } from '../template/computed-pause.ts';
import { assertionSchema, extractionSchema, variableNameProblem } from './response.ts';
import { effectSchemas } from '../effects.ts';
import { requestKeys } from '../kinds/request/schema.ts';
import { grpcKeys } from '../kinds/grpc/schema.ts';
import { callKeys } from '../kinds/call/schema.ts';
import { messageStepKeys } from '../kinds/message/schema.ts';
import { webSocketKeys } from '../kinds/websocket/schema.ts';

const thinkTimeBounds = { minMs: 0, maxMs: planLimits.thinkTimeMs };

const singlePause = z
  .union([z.number(), z.string()])
  .transform((value, context) =>
    isComputedPause(value)
      ? valueOrIssue(parseComputedPause(value), value, context)
      : valueOrIssue(parseDurationWithin(value, thinkTimeBounds), value, context),
  )
  .meta({ ...duration('A fixed pause, or a `${...}` that computes one.', thinkTimeBounds).meta() });

export const thinkTime = z
  .union([
    singlePause,
    z.strictObject({
      min: duration('Minimum duration.', thinkTimeBounds),
      max: duration('Maximum duration.', thinkTimeBounds),
    }),
  ])
  .meta({
    title: 'a duration, or a mapping with min and max',
    description:
      'Pause after the step: fixed, random between min and max, or computed as in `${randomNormal(3, 0.5)}s`.',
    mask: 'prose',
  });

const rounds = (description: string): z.ZodType<number, number> =>
  wholeNumber(description, { min: 1, max: planLimits.rounds });

const repeat = z
  .strictObject({
    until: expression(
      'Ends the loop when this condition is true. For a request, the condition can read the `response`, and only the last response is checked.',
    ).optional(),
    max: rounds(
      'Required with `until`: the step fails if the condition does not hold after this many rounds.',
    ).optional(),
    times: rounds('Instead of `until`: the number of rounds.').optional(),
    every: duration('The pause between two rounds.', thinkTimeBounds).optional(),
  })
  .meta({ title: 'a mapping with until and max, or with times', description: 'Runs the step several times.' });

const forEach = z
  .strictObject({
    in: expression('A list.'),
    as: checkedText(
      { title: 'a variable name', description: 'The variable that holds the element.', mask: 'prose' },
      variableNameProblem,
    ),
    max: rounds(
      `The maximum number of elements; further ones are skipped. Without it, a list of more than ${planLimits.defaultElements} fails.`,
    ).optional(),
    parallel: wholeNumber('How many elements are handled at the same time.', {
      min: 1,
      max: planLimits.stepsPerScenario,
    }).default(1),
  })
  .meta({ title: 'a mapping with in and as', description: 'Runs the step once for each element of a list.' });

/** All keys of a step except those that hold steps. rules/step-keys.ts says which of them go together. */
const ownKeys = z.strictObject({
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
  ...requestKeys,
  ...grpcKeys,
  ...webSocketKeys,
  ...messageStepKeys,
  ...callKeys,
  ...effectSchemas,
  include: checkedText(
    {
      title: 'a path such as "flows/log-in.yaml"',
      description: 'Instead of `steps`: a file with a list of steps, relative to the file that includes it.',
      mask: 'prose',
      namesFile: true,
    },
    () => null,
  ).optional(),
  with: z
    .record(z.string(), jsonValue('The value.'))
    .meta({
      title: 'a mapping of names to values',
      description: 'The argument of `call`, or variables that only the included steps see. Texts are templates.',
      mask: 'value',
    })
    .optional(),
  if: expression('Runs the step only if this condition is true.').optional(),
  forEach: forEach.optional(),
  repeat: repeat.optional(),
  timeout: duration('Overrides the `timeout` of the scenario or the plan.', {
    minMs: 1,
    maxMs: planLimits.timeoutMs,
  }).optional(),
  onFailure: z
    .enum(['stop', 'continue'])
    .meta({
      title: 'stop or continue',
      description: 'With `continue`, a failure is counted, but the iteration goes on.',
      mask: 'prose',
    })
    .default('stop'),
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
        'Whether redirects are followed, as part of the step. They never are if a `statusCode` assertion accepts the status of any redirect, or if the step extracts the header `Location`.',
      mask: 'prose',
    })
    .default(true),
  cache: z
    .strictObject({
      ttl: duration('How long the result is reused.', { minMs: 1, maxMs: planLimits.cacheMs }),
      session: checkedText(
        {
          title: 'a name',
          description: 'Marks the step as a login. Equal logins share a session only if they give it the same name.',
          mask: 'prose',
        },
        (text) =>
          /^[\p{L}\p{N}_][\p{L}\p{N}_ .-]{0,99}$/u.test(text)
            ? null
            : 'is not a valid name for a session; use up to 100 letters, digits, _ and -, without variables',
      ).optional(),
    })
    .meta({
      title: 'a mapping with ttl',
      description: 'Sends the step once for each user, and then reuses its variables and cookies.',
      mask: 'prose',
    })
    .optional(),
});

export interface StepInput extends z.output<typeof ownKeys> {
  readonly steps?: readonly StepInput[] | undefined;
  readonly else?: readonly StepInput[] | undefined;
  readonly parallel?: readonly StepInput[] | undefined;
}

/** A list of steps, which may hold lists of steps themselves. */
export function stepList(description: string, minLength = 1): z.ZodType<readonly StepInput[]> {
  return z
    .array(z.lazy(() => step))
    .min(minLength)
    .max(planLimits.stepsPerScenario)
    .meta({ title: 'a list of steps', description });
}

const step: z.ZodType<StepInput> = ownKeys
  .extend({
    steps: stepList(
      'Steps that run in order. With only a `name`, they are a group with a total time. Beside a socket, a `stream` or `grpc`, they run while it is open.',
    ).optional(),
    else: stepList('Steps that run if the condition of `if` does not hold.').optional(),
    parallel: stepList('Instead of `request`: steps that start together. They last as long as the slowest.').optional(),
  })
  .meta({
    id: 'step',
    title: 'a mapping with request',
    description:
      'A step of a scenario, of the setup or of the teardown: a request and what to do with its response, or a part of the flow.',
  });
