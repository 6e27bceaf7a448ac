import type { Features } from '../../result/schema/report.ts';
import type { ExtrasReader, StepWords } from './kind.ts';
import { requestWords } from './request.ts';

/**
 * These counters belong to the step that opened a conversation: a socket, or a stream or a gRPC call with inner steps.
 */
const counters = [
  // The target ended the conversation while the user was still meant to stay, whether or not that is a failure.
  'endedEarly',
  // The part of `notBuilt` in which such an early end failed the opening step after its inner steps.
  'failedByClose',
  // The part of `failedByClose` that `onMessage` closed.
  'failedByMessage',
] as const;

function features({ count }: ExtrasReader<(typeof counters)[number]>): Features {
  const failedByMessage = count('failedByMessage');
  const conversations = {
    endedEarly: count('endedEarly'),
    failedByClose: count('failedByClose'),
    ...(failedByMessage > 0 && { failedByMessage }),
  };
  return conversations.endedEarly + conversations.failedByClose === 0 ? {} : { conversations };
}

export const conversation = { counters, inTimeline: ['endedEarly', 'failedByClose'] as const, features };

/** A `send` step has a time only if it gave up waiting for a target that does not read. */
export const sendWords: StepWords = {
  noun: 'message',
  awaited: 'progress',
  time: 'time blocked',
  succeeded: 'sent',
  unanswered: 'could not be sent in time',
  untimed: 'could not be sent',
  errors: {
    ...requestWords.errors,
    timeout_error: 'the target did not read the message within the timeout',
    reset_error: 'the conversation ended before the message was sent',
    protocol_error: 'the message was not sent because the target broke the protocol or exceeded a limit',
    client_error: 'the target rejected the conversation before the message was sent',
    server_error: 'the target ended the conversation with an error before the message was sent',
    template_error: 'the message was not sent, because a variable or an expression had no usable value',
  },
};

export const receiveWords: StepWords = {
  noun: 'message',
  awaited: 'message',
  time: 'time to the message',
  succeeded: 'received',
  unanswered: 'did not arrive',
  untimed: 'did not arrive',
  errors: {
    ...requestWords.errors,
    timeout_error: 'the expected message did not arrive within the timeout',
    reset_error: 'the conversation ended before the message arrived',
    protocol_error: 'no message was received because the target broke the protocol or exceeded a limit',
    client_error: 'the target rejected the conversation before the message arrived',
    server_error: 'the target ended the conversation with an error before the message arrived',
    assertion_failed: 'the message did not meet an assertion of the plan',
    template_error: 'the step could not run because a variable or an expression had no usable value',
  },
};
