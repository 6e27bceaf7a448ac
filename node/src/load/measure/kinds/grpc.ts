import type { StepWords } from './kind.ts';
import { requestWords } from './request.ts';

/** gRPC has no measurements of its own: the messages that a server streams count as events. */
export const grpcWords: StepWords = {
  ...requestWords,
  noun: 'gRPC call',
  unanswered: 'did not finish',
  untimed: 'failed without a time',
  errors: {
    ...requestWords.errors,
    timeout_error: 'the call exceeded its timeout or a deadline of the target',
    reset_error: 'the call ended before it was complete',
    protocol_error: 'the response was not valid gRPC or exceeded a limit',
    client_error: 'the target rejected the call',
    server_error: 'the target could not carry out the call',
    template_error: 'the call was not sent, because a variable or an expression had no usable value',
    auth_error: 'the call was not made because no token could be obtained',
  },
};
