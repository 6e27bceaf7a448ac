import * as z from 'zod';
import { jsonOf } from '../../build/values.ts';
import type { Call } from '../../flow-node.ts';
import { planLimits } from '../../limits.ts';
import type { Finding } from '../../problems.ts';
import { atKey, type RawStep } from '../../raw-steps.ts';
import { at, listAt } from '../../raw-values.ts';
import { checkedText } from '../../schema/fields.ts';
import { variableNameProblem } from '../../schema/response.ts';
import type { StepPlace, StepSyntax } from '../step-syntax.ts';
import type { CallStep } from './call-step.ts';

export const callKeys = {
  call: z
    .string()
    .max(planLimits.nameLength)
    .meta({
      title: 'the name of a function',
      description: 'Instead of `request`: calls a function that `code` exports, and gives it `with`.',
      mask: 'prose',
    })
    .optional(),
  as: checkedText(
    { title: 'a variable name', description: 'The variable that gets the result of `call`.', mask: 'prose' },
    variableNameProblem,
  ).optional(),
  measured: z
    .boolean()
    .meta({
      title: 'true or false',
      description: 'With true, a `call` has a row in the report, like a request.',
      mask: 'prose',
    })
    .optional(),
};

type Input = z.output<z.ZodObject<typeof callKeys>> & { readonly with?: unknown };

export const buildCall = (input: Input, { path, document }: Pick<StepPlace, 'path' | 'document'>): Call => ({
  function: input.call!,
  with: jsonOf(input.with ?? {}, [...path, 'with'], document),
  ...(input.as !== undefined && { as: input.as }),
});

/** Finds the keys of a call that need a row in the report. */
export const unmeasuredFindings = (raw: RawStep): readonly Finding[] =>
  ['name', 'assertions', 'onFailure']
    .filter((key) => at(raw.step, key) !== undefined)
    .map((key) =>
      atKey(raw, key, 'has no effect on a call that reports do not show; add "measured: true", or remove it'),
    );

const needsResponse = 'cannot be checked, because the result of a function has no status and no headers; remove it';

export const call: StepSyntax<Input, CallStep> = {
  otherKeys: ['as', 'measured', 'assertions', 'timeout', 'onFailure'],
  conditions: () => [],
  findings: ({ step, path }) =>
    listAt(step, 'assertions').flatMap((assertion, index) =>
      ['statusCode', 'headerExists'].includes(at(assertion, 'type') as string)
        ? [{ path: [...path, 'assertions', index], message: needsResponse }]
        : [],
    ),
  statusProblem: () => null,
  templates: () => [],
  build: (input, place) => ({ kind: 'call', call: buildCall(input, place) }),
};
