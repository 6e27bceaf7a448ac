import type { Features } from '../../result/schema/report.ts';
import type { ExtrasReader } from './kind.ts';

const gauges = ['openWebSockets'] as const;
/** `closeCodes` counts the closed WebSockets, with the close code as the key. */
const counters = ['messagesSent', 'messagesReceived', 'messagesDropped', 'closeCodes', ...gauges] as const;

function features({ count, countsByKey }: ExtrasReader<(typeof counters)[number]>): Features {
  const messages = { messagesSent: count('messagesSent'), messagesReceived: count('messagesReceived') };
  const closed = countsByKey('closeCodes');
  if (messages.messagesSent + messages.messagesReceived + closed.length + count('openWebSockets') === 0) return {};
  const closeCodes = Object.fromEntries(closed);
  return { webSocket: { ...messages, messagesDropped: count('messagesDropped'), closeCodes } };
}

export const webSocket = { counters, gauges, features };
