import {
  noBody,
  omit,
  type RequestSpec,
  type StepBase,
  type StepKind,
  type TargetSpec,
  type MessageSpec,
} from '../kind.ts';
import { expression, template } from '../declare.ts';
import { messageFields } from '../message/message-step.ts';
import { headerFields } from '../request/request-step.ts';
import { httpStatuses } from '../../statuses.ts';

/** Opens a WebSocket for its inner steps. Its `path` has http(s) in place of ws(s). */
export interface WebSocketStep extends StepBase, TargetSpec {
  readonly kind: 'websocket';
  readonly subprotocols?: readonly string[];
  /** The first reply whose condition holds for a `message` is sent, and no `receive` gets that message. */
  readonly replies?: readonly (MessageSpec & { readonly when: string })[];
  readonly heartbeat?: MessageSpec & { readonly everyMs: number };
  /** Whether a close by the target after the last message fails the step. Absent if the close code decides. */
  readonly onClose?: 'fail' | 'allow';
}

/** Returns the request that opens a socket, without the headers of the upgrade. */
const handshakeRequest = (step: WebSocketStep): RequestSpec => ({ ...step, method: 'GET', ...noBody });

export const websocket: StepKind<WebSocketStep> = {
  opensScope: 'always',
  statuses: httpStatuses,
  connection: 'own',
  protocolOf: () => 'WebSocket',
  requestOf: handshakeRequest,
  fields: {
    path: template('path', 'websocket.path'),
    queryParams: { name: null, value: template('query', 'websocket.queryParams') },
    // Subprotocols with variables have become a header.
    ...headerFields('header', 'websocket.headers', 'websocket.subprotocols'),
    subprotocols: null,
    replies: { when: expression('condition', 'websocket.reply.when'), ...messageFields('websocket.reply') },
    heartbeat: messageFields('websocket.heartbeat'),
  },
  restore: (stored) => ({ ...omit(stored, 'method', 'body', 'bodyBytes'), kind: 'websocket' }),
};
