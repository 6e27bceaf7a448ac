import { expression, type Fields, json, template } from '../declare.ts';
import { omit, type MessageSpec, requestKeys, type StepBase, type StepKind, withoutRequest } from '../kind.ts';

/** Sends a message in the innermost open conversation. */
export interface SendStep extends StepBase, MessageSpec {
  readonly kind: 'send';
}

/** Waits for a message of the innermost open conversation. */
export interface ReceiveStep extends StepBase {
  readonly kind: 'receive';
  /** Messages that do not meet this condition are skipped. */
  readonly until?: string;
  /** The position in the scenario of the step from whose start the message is timed. */
  readonly since?: number;
  /** Present inside a stream, where conditions see an `event` instead of a `message`. */
  readonly takesEvents?: true;
}

export const messageFields = (key: 'send' | 'websocket.reply' | 'websocket.heartbeat'): Fields<MessageSpec> => ({
  body: template('message', `${key}.text`, `${key}.base64`),
  content: { text: json('message', `${key}.json`), fields: null, parts: null },
});

export const send: StepKind<SendStep> = {
  ...withoutRequest,
  fields: messageFields('send'),
  restore: (stored) => ({ ...omit(stored, ...requestKeys), kind: 'send' }),
};

export const receive: StepKind<ReceiveStep> = {
  ...withoutRequest,
  fields: { until: expression('condition', 'receive.until') },
  restore: (stored) => ({ ...omit(stored, ...requestKeys, 'body', 'bodyBytes'), kind: 'receive' }),
};
