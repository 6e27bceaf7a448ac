import { parseDurationMs } from '../../../../lib/text/units.ts';
import { ExpressionFailure } from '../../../syntax/expression/budget.ts';
import { compileProgram } from '../../../syntax/expression/program.ts';
import { Boxed, numberOf } from '../../../syntax/expression/types.ts';
import { planLimits } from '../../../plan/limits.ts';
import type { Step } from '../../../plan/plan.ts';
import { evaluateBetweenSteps } from './expressions.ts';
import type { Random } from './random.ts';
import type { Variables } from './variables.ts';

export interface PauseInputs {
  readonly variables: Variables;
  readonly random: Random;
}

/** A think time or a pacing. */
export interface Pause {
  /** Returns null if the expression fails. `problem` of the variables then says why. */
  drawMs(inputs: PauseInputs): number | null;
  /** What a user waits if the expression fails, so that a failing user sends no more than the others. */
  readonly fallbackMs: number;
  readonly isComputed: boolean;
}

/** A virtual user without a token or data pauses before it fails, or it would fail thousands of times a second. */
export const pauseBeforeGivingUpMs = 1_000;
const unknownPauseMs = 1_000;

/** Throws if the expression is invalid. */
export function compilePause({ minMs, maxMs, expression }: NonNullable<Step['thinkTime']>): Pause {
  const fallbackMs = (minMs + maxMs) / 2 || unknownPauseMs;
  if (expression === undefined)
    return { fallbackMs, isComputed: false, drawMs: ({ random }) => minMs + random() * Math.max(0, maxMs - minMs) };
  const program = compileProgram(expression);
  const compute = (variables: Variables): number | null => variables.evaluate(expression, program, asPauseMs);
  return { fallbackMs, isComputed: true, drawMs: ({ variables }) => evaluateBetweenSteps(compute, variables) };
}

function asPauseMs(typed: unknown): number {
  const ms = millisecondsOf(typed);
  if (Number.isNaN(ms))
    throw new ExpressionFailure('its value is neither a number of seconds nor a duration such as "500ms"');
  return Math.min(Math.max(0, ms), planLimits.thinkTimeMs);
}

function millisecondsOf(typed: unknown): number {
  if (typed instanceof Boxed && typed.type === 'duration') return Number(typed.value) / 1e6;
  if (typeof typed !== 'string') return Number(numberOf(typed) ?? NaN) * 1_000;
  if (typed.length > 100 || typed.trim() === '') return NaN;
  const parsed = parseDurationMs(typed);
  return parsed.ok ? parsed.value : Number(typed) * 1_000;
}
