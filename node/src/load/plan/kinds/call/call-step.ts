import type { Call } from '../../flow-node.ts';
import { json, variable } from '../declare.ts';
import { omit, requestKeys, type StepBase, type StepKind, withoutRequest } from '../kind.ts';

/** A call of a function with `measured: true`. Other calls have no row, and are nodes of the flow. */
export interface CallStep extends StepBase {
  readonly kind: 'call';
  readonly call: Call;
}

export const call: StepKind<CallStep> = {
  ...withoutRequest,
  fields: { call: { function: null, with: json('message', 'with'), as: variable('result', 'as') } },
  restore: (stored) => ({ ...omit(stored, ...requestKeys, 'body', 'bodyBytes'), kind: 'call', call: stored.call! }),
};
