import type { StatusCodes } from '../../error-categories.ts';

export const httpStatuses: StatusCodes = {
  failureOf: (status) => (status < 400 ? null : status < 500 ? 'client_error' : 'server_error'),
  transient: [429, 502, 503, 504],
  unauthenticated: 401,
};
