import { jsonOf } from '../../build/values.ts';
import type { Call } from '../../flow-node.ts';
import type { Violation } from '../../problems.ts';
import { type PlacedStep, refuseKey } from '../../draft/steps.ts';
import { type StepPlace, type StepSyntax, headViolations } from '../step-syntax.ts';
import type { CallStep } from './call-step.ts';
import type { StepInput } from '../../schema/step.ts';

export const buildCall = (input: StepInput, { path, document }: Pick<StepPlace, 'path' | 'document'>): Call => ({
  function: input.call!,
  with: jsonOf(input.with ?? {}, [...path, 'with'], document),
  ...(input.as !== undefined && { as: input.as }),
});

/** Finds the keys of a call that need a row in the report. */
export const unmeasuredViolations = (placed: PlacedStep): readonly Violation[] =>
  (['name', 'assertions', 'onFailure'] as const).flatMap((key) =>
    refuseKey(placed, key, 'has no effect on a call that reports do not show; add "measured: true", or remove it'),
  );

const needsResponse = 'cannot be checked, because the result of a function has no status and no headers; remove it';

export const call: StepSyntax<CallStep> = {
  otherKeys: ['as', 'measured', 'assertions', 'timeout', 'onFailure'],
  violations: (placed) => headViolations(placed, needsResponse),
  statusProblem: () => null,
  build: (input, place) => ({ kind: 'call', call: buildCall(input, place) }),
};
