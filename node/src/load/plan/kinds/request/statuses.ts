import type { StatusCodes } from '../../error-categories.ts';

export const httpStatuses: StatusCodes = {
  failureOf: (status) => (status < 400 ? null : status < 500 ? 'client_error' : 'server_error'),
  transient: [429, 502, 503, 504],
  unauthenticated: 401,
};

/** The statuses that send the client elsewhere (RFC 9110, section 15.4). */
export const redirectStatuses: readonly number[] = [301, 302, 303, 307, 308];
