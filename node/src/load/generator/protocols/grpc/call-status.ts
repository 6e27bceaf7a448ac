import type { ErrorCategory } from '../../../measure/measurements.ts';
import { noStatus, statusCode } from '../../../measure/statuses.ts';
import { errorCode } from '../../http/http2/framing/frames.ts';
import { iapReason } from '../../http/iap.ts';
import type { Response } from '../../response.ts';

/** The gRPC status that clients derive from a response with only an HTTP status, such as a proxy sends. */
const codesOfHttp: Readonly<Record<number, string>> = {
  400: 'INTERNAL',
  401: 'UNAUTHENTICATED',
  403: 'PERMISSION_DENIED',
  404: 'UNIMPLEMENTED',
  429: 'UNAVAILABLE',
  502: 'UNAVAILABLE',
  503: 'UNAVAILABLE',
  504: 'UNAVAILABLE',
};

/** The status of a call, and an explanation unless the target has sent exactly that status. */
interface CallStatus {
  readonly status: number;
  readonly reason?: string;
}

/**
 * Returns the status that the target has sent, or `noStatus`. An HTTP error and an undefined code get the status that
 * the gRPC specification gives them.
 */
export function statusOf(http: Response): CallStatus {
  const refusal = http.status >= 300 ? iapReason(http) : null;
  // A redirect would otherwise count as UNKNOWN, which blames the target.
  if (refusal !== null) return { status: statusCode(codesOfHttp[http.status] ?? 'UNAUTHENTICATED'), reason: refusal };
  // A status in the trailers overrides one in the headers.
  const text = http.headers('grpc-status').at(-1);
  if (text !== undefined)
    return /^(?:\d|1[0-6])$/.test(text)
      ? { status: Number(text) }
      : {
          status: statusCode('UNKNOWN'),
          reason: `the target sent the status ${/^\d{1,10}$/.test(text) ? text : 'as text'}, which gRPC does not define`,
        };
  if (http.status !== 200)
    return {
      status: statusCode(codesOfHttp[http.status] ?? 'UNKNOWN'),
      reason: `the target responded with HTTP status ${http.status} and no gRPC status`,
    };
  const reason = isGrpc(http) ? 'the response has no gRPC status' : 'the response is not gRPC; check the URL';
  return { status: noStatus, reason };
}

/** From the section "Errors" of gRPC's protocol for HTTP/2. Any other reset is INTERNAL. */
const codesOfReset: Readonly<Record<number, string>> = {
  [errorCode.REFUSED_STREAM]: 'UNAVAILABLE',
  [errorCode.CANCEL]: 'CANCELLED',
  [errorCode.ENHANCE_YOUR_CALM]: 'RESOURCE_EXHAUSTED',
  [errorCode.INADEQUATE_SECURITY]: 'PERMISSION_DENIED',
};

/** Returns the status that gRPC clients give a call without a complete response. A fault of this machine has none. */
export function statusOfError(category: ErrorCategory, resetCode: number | null): number {
  if (category === 'local_error') return noStatus;
  if (category === 'timeout_error') return statusCode('DEADLINE_EXCEEDED');
  return statusCode(resetCode === null ? 'UNAVAILABLE' : (codesOfReset[resetCode] ?? 'INTERNAL'));
}

export const isGrpc = (response: Response): boolean =>
  /^application\/grpc(?:$|[+;])/i.test(response.headers('content-type')[0] ?? '');

/** Returns the `grpc-message` of a response. It is percent-encoded UTF-8, and invalid escapes are left unchanged. */
export function statusMessageOf(response: Response): string {
  const text = response.headers('grpc-message').at(-1) ?? '';
  return text.replace(/(?:%[\da-f]{2})+/gi, (run) => Buffer.from(run.replaceAll('%', ''), 'hex').toString());
}
