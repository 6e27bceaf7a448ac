import type { Features } from '../../result/schema/report.ts';
import type { ExtrasReader, StepWords } from './kind.ts';

const counters = [
  // Requests that repeated a failed attempt.
  'retries',
  // How often the step needed at least one retry.
  'retriedSteps',
  // Responses, with the major version of HTTP as the key. Counted only for plans with `httpVersion`.
  'httpVersions',
] as const;

function features({ count, countsByKey }: ExtrasReader<(typeof counters)[number]>): Features {
  const retries = { requests: count('retries'), steps: count('retriedSteps') };
  const versions = countsByKey('httpVersions').map(([major, each]) => [major === 1 ? '1.1' : major, each] as const);
  return {
    ...(retries.requests > 0 && { retries }),
    ...(versions.length > 0 && { httpVersions: Object.fromEntries(versions) }),
  };
}

export const request = { counters, features };

export const requestWords: StepWords = {
  noun: 'request',
  awaited: 'response',
  time: 'response time',
  succeeded: 'succeeded',
  unanswered: 'got no response',
  untimed: 'failed without a response',
  errors: {
    dns_error: 'the host name of the target could not be resolved',
    connect_error: 'the target did not accept the connection',
    tls_error: 'no TLS connection could be established',
    timeout_error: 'no complete response arrived within the timeout',
    reset_error: 'the connection closed before the response was complete',
    protocol_error: 'the response was not valid HTTP or exceeded a limit',
    client_error: 'the target responded with status 4xx',
    server_error: 'the target responded with status 5xx',
    assertion_failed: 'the response did not meet an assertion of the plan',
    template_error: 'the request was not sent, because a variable or an expression had no usable value',
    local_error: 'the generating machine ran out of sockets, ports or memory',
    auth_error: 'the request was not sent because no token could be obtained',
    code_error: "a function of the plan's code failed",
  },
};
