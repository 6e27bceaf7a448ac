import type { StatusCodes } from '../../error-categories.ts';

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
