import type { EffectNode } from './effects.ts';

/** A part of the tree that says in which order, and how often, the steps of a scenario run. Conditions are in CEL. */
export type FlowNode<ScopeType = 'scope'> =
  /** `step` is a position in `steps` of the scenario. */
  | { readonly type: 'step'; readonly step: number }
  | EffectNode
  /** Calls a function, without a row in the report. */
  | { readonly type: 'call'; readonly call: Call; readonly timeoutMs?: number }
  /** A think time that belongs to no row of the report. */
  | { readonly type: 'pause'; readonly minMs: number; readonly maxMs: number; readonly expression?: string }
  | (Block<'if', ScopeType> & { readonly condition: string; readonly else: readonly FlowNode<ScopeType>[] })
  /** Runs for each of the first `max` elements of the list `in`, for up to `parallel` of them at a time. */
  | (Block<'forEach', ScopeType> & {
      readonly in: string;
      readonly as: string;
      readonly max: number;
      /** Present if the plan writes the `max` that is also the default. Only the default fails for a longer list. */
      readonly hasOwnMax?: true;
      readonly parallel?: number;
    })
  /**
   * Runs `max` times, or until the condition holds after a round. If a single step is repeated, it has a `group`, and
   * its condition can read `response`. Neither is true for a repeated block of steps.
   */
  | (Block<'repeat', ScopeType> & {
      readonly group: number | null;
      readonly until: string | null;
      readonly everyMs: number;
      readonly max: number;
    })
  /** `group` is a position in `groups` of the scenario. */
  | (Block<'group', ScopeType> & { readonly group: number })
  /** Each of its steps is a branch. */
  | (Block<'parallel', ScopeType> & { readonly group: number })
  /** `step` opens something, such as a socket, that stays open for the steps inside. */
  | (Block<ScopeType, ScopeType> & { readonly step: number });

/** A call of a function of the plan's code. `with` is a template of JSON, and the variable `as` gets the result. */
export interface Call {
  readonly function: string;
  readonly with: string;
  readonly as?: string;
}

interface Block<Type, ScopeType> {
  readonly type: Type;
  readonly steps: readonly FlowNode<ScopeType>[];
}
