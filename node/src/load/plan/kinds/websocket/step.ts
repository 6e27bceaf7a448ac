import {
  noBody,
  omit,
  type BodySpec,
  type RequestSpec,
  type StepBase,
  type StepKind,
  type TargetSpec,
} from '../kind.ts';
import { httpStatuses } from '../request/statuses.ts';

/** Opens a WebSocket for its inner steps. Its `path` has http(s) in place of ws(s). */
export interface WebSocketStep extends StepBase, TargetSpec {
  readonly kind: 'websocket';
  readonly subprotocols?: readonly string[];
}

export interface SendStep extends StepBase, BodySpec {
  readonly kind: 'send';
  /** Present if the message is a file, or the bytes that `body` has in base64. */
  readonly binary?: true;
}

export interface ReceiveStep extends StepBase {
  readonly kind: 'receive';
  /** The condition that a `message` must meet. Messages that do not meet it are skipped. */
  readonly until?: string;
}

/** Returns the request that opens a socket, without the headers of the upgrade. */
export const handshakeRequest = (step: WebSocketStep): RequestSpec => ({ ...step, method: 'GET', ...noBody });

export const websocket: StepKind<WebSocketStep> = {
  opensScope: true,
  binding: 'response',
  statuses: httpStatuses,
  connection: 'own',
  protocolOf: () => 'WebSocket',
  requestOf: handshakeRequest,
  restore: (stored) => ({ ...omit(stored, 'method', 'body', 'bodyBytes'), kind: 'websocket' }),
};

const message = { opensScope: false, statuses: null, connection: null, protocolOf: () => null, requestOf: () => null };
const requestKeys = ['method', 'path', 'queryParams', 'headers'] as const;

export const send: StepKind<SendStep> = {
  ...message,
  binding: 'response',
  restore: (stored) => ({ ...omit(stored, ...requestKeys), kind: 'send' }),
};

export const receive: StepKind<ReceiveStep> = {
  ...message,
  binding: 'message',
  restore: (stored) => ({ ...omit(stored, ...requestKeys, 'body', 'bodyBytes'), kind: 'receive' }),
};
