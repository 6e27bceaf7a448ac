import { automaticMessages } from '../../draft/steps.ts';
import { buildTarget } from '../request/build.ts';
import { requestFindings, requestTemplates } from '../request/rules.ts';
import { request } from '../request/parse-request.ts';
import type { StepSyntax } from '../step-syntax.ts';
import type { WebSocketStep } from './websocket-step.ts';
import { buildMessage, messageFindings, messageTemplates } from '../message/parse-message.ts';
import { textsAt } from '../../draft/draft.ts';
import { asHttpUrl } from './schema.ts';

export const websocket: StepSyntax<WebSocketStep> = {
  ...request,
  otherKeys: ['extract', 'assertions', 'timeout', 'steps'],
  conditions: ({ step, path }) =>
    (step.websocket?.reply ?? []).flatMap((each, index) =>
      textsAt(each, [...path, 'websocket', 'reply', index], ['when']),
    ),
  findings: (placed, _scope, generalHeaders) => [
    ...requestFindings(placed.step.websocket, [...placed.path, 'websocket'], generalHeaders),
    ...automaticMessages(placed).flatMap(messageFindings),
  ],
  templates: (placed) => [
    ...requestTemplates(placed.step.websocket, [...placed.path, 'websocket']),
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
      ...buildTarget({ ...target, path: asHttpUrl(target.path) }, path, place.document),
      ...(subprotocols && { subprotocols }),
      ...(replies.length > 0 && { replies }),
      ...(heartbeat && {
        heartbeat: { ...buildMessage(heartbeat, [...path, 'heartbeat'], place), everyMs: heartbeat.every },
      }),
      ...(onClose && { onClose }),
    };
  },
};
