import { automaticMessages } from '../../draft/steps.ts';
import { buildTarget } from '../request/build.ts';
import { requestViolations } from '../request/rules.ts';
import { request } from '../request/parse-request.ts';
import type { TargetSpec } from '../kind.ts';
import type { StepSyntax } from '../step-syntax.ts';
import type { WebSocketStep } from './websocket-step.ts';
import { buildMessage, messageViolations } from '../message/parse-message.ts';
import { asHttpUrl } from './schema.ts';

/** Subprotocols with variables become a header, which the generator fills in and checks the handshake against. */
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
  violations: (placed, _scope, generalHeaders) => [
    ...requestViolations(placed.step.websocket, [...placed.path, 'websocket'], generalHeaders),
    ...automaticMessages(placed).flatMap(messageViolations),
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
      subprotocols: undefined,
      ...offering(subprotocols, buildTarget({ ...target, path: asHttpUrl(target.path) }, path, place.document)),
      replies: replies.length > 0 ? replies : undefined,
      heartbeat: heartbeat && { ...buildMessage(heartbeat, [...path, 'heartbeat'], place), everyMs: heartbeat.every },
      onClose,
    };
  },
};
