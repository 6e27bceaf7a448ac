import type { Call } from '../../flow-node.ts';
import { json, variable } from '../declare.ts';
import { omit, type StepBase, type StepKind } from '../kind.ts';

/** A call of a function with `measured: true`. Other calls have no row, and are nodes of the flow. */
export interface CallStep extends StepBase {
  readonly kind: 'call';
  readonly call: Call;
}

export const call: StepKind<CallStep> = {
  opensScope: 'never',
  statuses: null,
  connection: null,
  protocolOf: () => null,
  requestOf: () => null,
  fields: { call: { function: null, with: json('message', 'with'), as: variable('result', 'as') } },
  restore: (stored) => ({
    ...omit(stored, 'method', 'path', 'queryParams', 'headers', 'body', 'bodyBytes'),
    kind: 'call',
    call: stored.call!,
  }),
};
