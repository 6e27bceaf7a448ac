import type { Surroundings } from './functions.ts';
import type { Subject } from './subject.ts';
import type { Value } from './values.ts';

/** The iteration in which an expression is evaluated. */
export interface Scope extends Surroundings {
  /** Returns the value of a variable for CEL, or undefined if it is not set. */
  typed(name: string): unknown;
  /** Returns a variable that the plan, a step or a row has set, without counting that as a read. */
  written?(name: string): Value | undefined;
  /** Returns a message that the variable is not set, with the reason if it is known. */
  whyUnset(name: string): string;
}

/** The state of one evaluation. */
export interface Frame {
  readonly scope: Scope;
  readonly subject: Subject | undefined;
  readonly locals: unknown[];
  rounds: number;
}

export type Run<Result = unknown> = (frame: Frame) => Result;
