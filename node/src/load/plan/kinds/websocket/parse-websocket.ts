import { automaticMessages } from '../../draft/steps.ts';
import { buildTarget } from '../request/build.ts';
import { requestViolations, requestTemplates } from '../request/rules.ts';
import { request } from '../request/parse-request.ts';
import type { TargetSpec } from '../kind.ts';
import type { StepSyntax } from '../step-syntax.ts';
import type { WebSocketStep } from './websocket-step.ts';
import { buildMessage, messageViolations, messageTemplates } from '../message/parse-message.ts';
import { textsAt } from '../../draft/draft.ts';
import { asHttpUrl } from './schema.ts';

/** Subprotocols with variables become a header, which nodes of every release fill in and check the handshake against. */
function offering(
  subprotocols: readonly string[] | undefined,
  target: TargetSpec,
): TargetSpec & Pick<WebSocketStep, 'subprotocols'> {
  if (subprotocols === undefined) return target;
  const value = subprotocols.join(', ');
  if (!value.includes('${')) return { ...target, subprotocols };
  return { ...target, headers: [...target.headers, { name: 'Sec-WebSocket-Protocol', value }] };
}

export const websocket: StepSyntax<WebSocketStep> = {
  ...request,
  otherKeys: ['extract', 'assertions', 'timeout', 'steps'],
  conditions: ({ step, path }) =>
    (step.websocket?.reply ?? []).flatMap((each, index) =>
      textsAt(each, [...path, 'websocket', 'reply', index], ['when']),
    ),
  violations: (placed, _scope, generalHeaders) => [
    ...requestViolations(placed.step.websocket, [...placed.path, 'websocket'], generalHeaders),
    ...automaticMessages(placed).flatMap(messageViolations),
  ],
  templates: (placed) => [
    ...requestTemplates(placed.step.websocket, [...placed.path, 'websocket']),
    ...textsAt(placed.step.websocket, [...placed.path, 'websocket'], ['subprotocols']),
    ...automaticMessages(placed).flatMap(messageTemplates),
  ],
  build(input, place) {
    const { subprotocols, reply = [], heartbeat, onClose, ...target } = input.websocket!;
    const path = [...place.path, 'websocket'];
    const replies = reply.map((each, index) => ({
      ...buildMessage(each, [...path, 'reply', index], place),
      when: each.when,
    }));
    return {
      kind: 'websocket',
      ...offering(subprotocols, buildTarget({ ...target, path: asHttpUrl(target.path) }, path, place.document)),
      ...(replies.length > 0 && { replies }),
      ...(heartbeat && {
        heartbeat: { ...buildMessage(heartbeat, [...path, 'heartbeat'], place), everyMs: heartbeat.every },
      }),
      ...(onClose && { onClose }),
    };
  },
};
