import type { ErrorCategory } from '../../../measure/measurements.ts';
import type { FlowKey } from '../../../plan/plan.ts';
import type { ResourceQueue, StepContext } from '../step-protocol.ts';
import type { Variables } from '../values/variables.ts';
import type { RecordedValue } from '../metrics/metric-sink.ts';

/** Why a step failed. `reason` is empty if the category says it all, and is not masked yet. */
export interface Failure {
  readonly row: number;
  readonly category: ErrorCategory;
  readonly reason: string;
  /** Present if the step had opened a conversation, and failed after its inner steps. */
  readonly isAfterInnerSteps?: true;
}

/** What the flow did between two requests. Rounds and retries count from 1. */
export type Decision =
  /** One of the lists of a scenario begins. */
  | { readonly type: 'flow'; readonly key: FlowKey }
  | { readonly type: 'row'; readonly set: string; readonly row: number; readonly names: readonly string[] }
  /** An expression has computed a think time. */
  | { readonly type: 'thinkTime'; readonly ms: number }
  | { readonly type: 'set'; readonly names: readonly string[] }
  /** A metric was recorded between steps, or by `onMessage`. */
  | { readonly type: 'recorded'; readonly recorded: RecordedValue }
  /** An effect that has no values to show. */
  | { readonly type: 'effect'; readonly words: string }
  /** The resources of a page have been loaded. */
  | ({ readonly type: 'resources'; readonly requests: number } & Omit<ResourceQueue, 'next' | 'isCut'>)
  | { readonly type: 'call'; readonly function: string; readonly as?: string }
  | { readonly type: 'if'; readonly source: string; readonly holds: boolean }
  | { readonly type: 'forEach'; readonly source: string; readonly rounds: number; readonly isCut: boolean }
  | { readonly type: 'element'; readonly name: string; readonly round: number; readonly of: number }
  | { readonly type: 'round'; readonly round: number; readonly max: number; readonly until: Until | null }
  | { readonly type: 'retry'; readonly retry: number; readonly of: number; readonly waitMs: number }
  | { readonly type: 'parallel'; readonly branches: number }
  | { readonly type: 'group'; readonly group: number; readonly ms: number; readonly hasFailed: boolean }
  | { readonly type: 'continued'; readonly row: number }
  /** A failure outside an attempt: of an expression or a loop, or of a step after its inner steps. */
  | { readonly type: 'failed'; readonly failure: Failure };

interface Until {
  readonly source: string;
  readonly holds: boolean;
}

/** Follows an iteration for `tutti try`. */
export interface FlowObserver {
  /** Returns whether to go on without sending a step. It must not skip a step that opens a conversation. */
  skips?(row: number): boolean;
  /** Each retry and each round of a step is an attempt of its own. */
  attemptBegins(context: StepContext, row: number): void;
  attemptEnded(context: StepContext, row: number): void;
  decided(decision: Decision, variables: Variables): void;
}
