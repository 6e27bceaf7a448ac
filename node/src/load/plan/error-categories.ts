/**
 * The causes of failed requests. Each failed request has exactly one. They are ordered by origin: the transport, the
 * response, the assertions of the plan, tutti itself, and the plan's code.
 */
export const errorCategories = [
  'dns_error',
  'connect_error',
  'tls_error',
  'timeout_error',
  'reset_error',
  'protocol_error',
  'client_error',
  'server_error',
  'assertion_failed',
  'template_error',
  'local_error',
  'auth_error',
  'code_error',
] as const;
export type ErrorCategory = (typeof errorCategories)[number];

/** What the status codes of a protocol mean for a step. */
export interface StatusCodes {
  /** Returns how a status fails a step that does not expect it, or null for a success. */
  failureOf(status: number): ErrorCategory | null;
  /** The statuses after which a retry may succeed. */
  readonly transient: readonly number[];
  /** The status with which a server rejects a token. */
  readonly unauthenticated: number;
}
