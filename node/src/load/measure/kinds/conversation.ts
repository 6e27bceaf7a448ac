import type { Features } from '../../result/schema/report.ts';
import type { ExtrasReader } from './kind.ts';

/** The step that opened a conversation counts these: a socket, or a stream or a gRPC call with inner steps. */
const counters = [
  // The target ended the conversation while the user was still meant to stay, whether or not that is a failure.
  'endedEarly',
  // The part of `notBuilt` in which the opening step failed after its inner steps because of such an end.
  'failedByClose',
] as const;

function features({ count }: ExtrasReader<(typeof counters)[number]>): Features {
  const conversations = { endedEarly: count('endedEarly'), failedByClose: count('failedByClose') };
  return conversations.endedEarly + conversations.failedByClose === 0 ? {} : { conversations };
}

export const conversation = { counters, features };
