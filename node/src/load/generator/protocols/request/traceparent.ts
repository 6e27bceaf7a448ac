import { randomUUID } from 'node:crypto';
import type { HttpRequest } from '../../http/request.ts';

const ownHeader = ({ headers }: Pick<HttpRequest, 'headers'>): string | undefined =>
  headers.find(({ name }) => name.length === 11 && name.toLowerCase() === 'traceparent')?.value;

/** Makes the request begin a sampled trace (W3C Trace Context), unless the plan sets the header itself. */
export function withTraceparent(request: HttpRequest): HttpRequest {
  if (ownHeader(request) !== undefined) return request;
  // Node.js makes random UUIDs in batches. Their fixed digits go first, because samplers decide by the last ones.
  const digits = randomUUID().replaceAll('-', '');
  const value = `00-${digits.slice(12)}${digits.slice(0, 12)}-${digits.slice(16)}-01`;
  return { ...request, headers: [...request.headers, { name: 'traceparent', value }], http1: null };
}

/** Returns undefined if the request has no valid header. */
export function traceIdOf(request: Pick<HttpRequest, 'headers'>): string | undefined {
  return /^[\da-f]{2}-([\da-f]{32})-/.exec(ownHeader(request) ?? '')?.[1];
}
