import type { ErrorCategory } from '../../measure/measurements.ts';
import type { RunReport, StepReport } from '../../result/schema/report.ts';

/** Returns the causes of failed requests with their counts, the most frequent first. */
export const errorsByCount = (errors: RunReport['totals']['errors']): [ErrorCategory, number][] =>
  (Object.entries(errors) as [ErrorCategory, number][]).sort(([, a], [, b]) => b - a);

export const errorMeanings = {
  dns_error: 'the host name of the target could not be resolved',
  connect_error: 'the target did not accept the connection',
  tls_error: 'no TLS connection could be established',
  timeout_error: 'no complete response arrived within the timeout',
  reset_error: 'the connection closed before the response was complete',
  protocol_error: 'the response was not valid HTTP or exceeded a limit',
  client_error: 'the target responded with status 4xx',
  server_error: 'the target responded with status 5xx',
  assertion_failed: 'the response did not meet an assertion of the plan',
  template_error: 'the request could not be built because a variable or an expression had no usable value',
  local_error: 'the generating machine ran out of sockets, ports or memory',
  auth_error: 'the request was not sent because no token could be obtained',
} as const satisfies Record<ErrorCategory, string>;

export const meaningsWithGrpc = {
  ...errorMeanings,
  client_error: 'the target responded with status 4xx, or with a gRPC status that blames the call',
  server_error: 'the target responded with status 5xx, or with a gRPC status that blames the server',
};

/** Returns the meaning of each error category. The texts mention gRPC only if one of the steps has gRPC statuses. */
export const meaningsFor = (...steps: readonly StepReport[]): Readonly<Record<ErrorCategory, string>> =>
  steps.some(({ statuses }) => Object.keys(statuses).some((status) => Number.isNaN(Number(status))))
    ? meaningsWithGrpc
    : errorMeanings;

export const meaningsIn = ({ scenarios }: RunReport): Readonly<Record<ErrorCategory, string>> =>
  meaningsFor(...scenarios.flatMap(({ steps }) => steps));
