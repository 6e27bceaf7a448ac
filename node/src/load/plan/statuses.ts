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

export const httpStatuses: StatusCodes = {
  failureOf: (status) => (status < 400 ? null : status < 500 ? 'client_error' : 'server_error'),
  transient: [429, 502, 503, 504],
  unauthenticated: 401,
};

/** The statuses that send the client elsewhere (RFC 9110, section 15.4). */
export const redirectStatuses: readonly number[] = [301, 302, 303, 307, 308];

/** In the order of their codes. The codes are below 100, so no range of HTTP statuses includes one. */
export const grpcStatusNames: readonly string[] = [
  ...'OK CANCELLED UNKNOWN INVALID_ARGUMENT DEADLINE_EXCEEDED NOT_FOUND ALREADY_EXISTS PERMISSION_DENIED'.split(' '),
  ...'RESOURCE_EXHAUSTED FAILED_PRECONDITION ABORTED OUT_OF_RANGE UNIMPLEMENTED INTERNAL UNAVAILABLE'.split(' '),
  ...'DATA_LOSS UNAUTHENTICATED'.split(' '),
];

/** The statuses that do not blame the caller. */
const serverErrors = ['UNKNOWN', 'UNIMPLEMENTED', 'INTERNAL', 'UNAVAILABLE', 'DATA_LOSS'];

export const grpcStatuses: StatusCodes = {
  failureOf(status) {
    const name = grpcStatusNames[status];
    if (name === undefined || name === 'OK') return null;
    if (name === 'DEADLINE_EXCEEDED') return 'timeout_error';
    return serverErrors.includes(name) ? 'server_error' : 'client_error';
  },
  transient: ['RESOURCE_EXHAUSTED', 'UNAVAILABLE'].map((name) => grpcStatusNames.indexOf(name)),
  unauthenticated: grpcStatusNames.indexOf('UNAUTHENTICATED'),
};
