import type { FieldTree } from './declare.ts';
import { grpc, type GrpcStep } from './grpc/grpc-step.ts';
import { type BodySpec, noBody, type RequestSpec, type StepKind } from './kind.ts';
import type { Binding } from '../../syntax/expression/subject.ts';
import { request, type RequestStep } from './request/request-step.ts';
import { websocket, type WebSocketStep } from './websocket/websocket-step.ts';
import { receive, send, type ReceiveStep, type SendStep } from './message/message-step.ts';
import { call, type CallStep } from './call/call-step.ts';
import { resources, type ResourcesStep } from './request/resources-step.ts';

/** A step that sends or receives something, and so has a row in the report. */
export type Step = RequestStep | GrpcStep | WebSocketStep | SendStep | ReceiveStep | CallStep | ResourcesStep;

/**
 * Every kind of step, by its key in a plan. How a plan spells each kind is in syntaxes.ts, because generators and the
 * live page must not load zod.
 */
export const stepKinds = { request, grpc, websocket, send, receive, call };
export type WrittenKind = keyof typeof stepKinds;

const rowKinds = { ...stepKinds, resources };

type AnyKind = Omit<StepKind<Step>, 'fields'> & { readonly fields: FieldTree };

export const kindOf = ({ kind }: Pick<Step, 'kind'>): AnyKind => rowKinds[kind];

/** Returns whether a step also loads the resources of its page, which then have the next row. */
export const loadsResources = (step: Step): step is RequestStep & Required<Pick<RequestStep, 'resources'>> =>
  step.kind === 'request' && step.resources !== undefined;

/** Returns the HTTP request that carries a step, or null for a message. */
export const requestOf = (step: Step): RequestSpec | null => kindOf(step).requestOf(step);

/** Returns the body of the request or the message that a step sends. */
export const bodyOf = (step: Step): BodySpec => ('body' in step ? step : (requestOf(step) ?? noBody));

/** Returns the name under which the assertions of a step see what it has received. */
export const bindingOf = (step: Step): Binding =>
  step.kind !== 'receive' ? 'response' : step.takesEvents ? 'event' : 'message';

/** The kind of a step in a result: its key in the plan, or `stream` for a request that has that key. */
export type ReportedKind = Step['kind'] | 'stream';

/**
 * Returns the default name of the last of a list's `rows`: its function, or else its number. Each list counts its own
 * rows, so that adding `onStart` to a scenario renames none of its steps.
 */
export function defaultStepName(
  rows: readonly { readonly name?: unknown; readonly call?: unknown }[],
  list: string,
): string {
  const call = rows.at(-1)?.call;
  if (typeof call !== 'string') return `${list === 'steps' ? 'Step' : list} ${rows.length}`;
  const uses = rows.filter((row) => (row.name ?? row.call) === call).length;
  return `${list === 'steps' ? '' : `${list} `}${call}${uses > 1 ? ` (${uses})` : ''}`;
}
