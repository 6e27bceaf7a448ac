import type { Features } from '../../result/schema/report.ts';
import type { ExtrasReader, StepWords } from './kind.ts';
import { requestWords } from './request.ts';

/** `closeCodes` counts the closed WebSockets, with the close code as the key. */
const counters = ['messagesSent', 'messagesReceived', 'messagesDropped', 'closeCodes', 'openWebSockets'] as const;

function features({ count, countsByKey }: ExtrasReader<(typeof counters)[number]>): Features {
  const messages = { messagesSent: count('messagesSent'), messagesReceived: count('messagesReceived') };
  const closed = countsByKey('closeCodes');
  if (messages.messagesSent + messages.messagesReceived + closed.length + count('openWebSockets') === 0) return {};
  const closeCodes = Object.fromEntries(closed);
  return { webSocket: { ...messages, messagesDropped: count('messagesDropped'), closeCodes } };
}

export const webSocket = { counters, gauges: ['openWebSockets'] as const, features };

export const webSocketWords: StepWords = {
  ...requestWords,
  noun: 'WebSocket',
  time: 'time to open',
  unanswered: 'did not open',
  untimed: 'could not be opened',
  errors: {
    ...requestWords.errors,
    timeout_error: 'the WebSocket did not open within the timeout',
    reset_error: 'the connection closed before the WebSocket was open',
    protocol_error: 'the target did not follow the WebSocket protocol, or exceeded a limit',
    client_error: 'the target refused the WebSocket with status 4xx',
    server_error: 'the target refused the WebSocket with status 5xx',
    assertion_failed: 'the handshake did not meet an assertion of the plan',
    template_error: 'the handshake was not sent, because a variable or an expression had no usable value',
    auth_error: 'the WebSocket was not opened because no token could be obtained',
  },
};
