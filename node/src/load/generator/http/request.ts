import type { NameValue } from '../../plan/plan.ts';
import { idempotentMethods } from '../../syntax/values/methods.ts';
import type { HeaderSelection } from './header-selection.ts';
import type { Origin } from './origin.ts';

/** The parts of a response that the caller needs besides the status. The rest is parsed and discarded. */
export interface ParseOptions {
  /** Responses to HEAD have no body, whatever their headers say. */
  readonly isHead: boolean;
  readonly keepBody: boolean;
  /** Without `keepBody`, keeps the start of the body if the status is 300 or more. */
  readonly keepErrorBody?: boolean;
  readonly keepHeaders: HeaderSelection;
  /** Replaces these options for the requests that follow a redirect. */
  readonly afterRedirect?: ParseOptions;
}

/** A body that is too large to hold in memory. */
export interface StreamedBody {
  readonly length: number;
  /** The pieces between its files, if it is a form. */
  readonly inMemory?: readonly Buffer[];
  /** Starts to read it, each time the request is sent. If this fails, so does the request, with `local_error`. */
  chunks(): AsyncIterable<Buffer>;
}

/** A request in any version of HTTP. */
export interface HttpRequest {
  readonly origin: Origin;
  readonly method: string;
  /** The path with the query, percent-encoded. */
  readonly path: string;
  /** All headers, including Host and Content-Length. Each character is one byte. */
  readonly headers: readonly NameValue[];
  readonly body: Buffer | StreamedBody | null;
  readonly parseOptions: ParseOptions;
  /** What its headers ask of the client (client-headers.ts). */
  readonly closesConnection?: boolean;
  readonly expectsContinue?: boolean;
  /** Null until `toHttp1` fills it, so that a request that is sent many times is encoded only once. */
  http1: Buffer | null;
}

/** Returns whether the client may resend the request on its own (RFC 9110, section 9.2.2). */
export const isIdempotent = ({ method }: HttpRequest): boolean => idempotentMethods.has(method);

/** Returns the value of the Host header, which a step may set to a name other than the origin's. */
export const hostOf = ({ headers }: HttpRequest): string =>
  headers.find(({ name }) => name.length === 4 && name.toLowerCase() === 'host')!.value.trim();

/** Passes a body to `write` chunk by chunk, so that an upload takes little memory. Stops if `write` returns false. */
export async function writeStreamed(
  body: StreamedBody,
  write: (chunk: Buffer, isLast: boolean) => Promise<boolean>,
): Promise<void> {
  let left = body.length;
  for await (const chunk of body.chunks()) {
    left -= chunk.length;
    if (!(await write(chunk, left <= 0)) || left <= 0) return;
  }
  throw new Error('the file shrank while it was being sent');
}

/** Copying a larger body behind its head costs more than a second write. */
const maxJoinedBodyBytes = 64 * 1024;

/** Returns the body if `toHttp1` includes it, and null otherwise. */
export const joinedBodyOf = ({ body }: HttpRequest): Buffer | null =>
  body instanceof Buffer && body.length <= maxJoinedBodyBytes ? body : null;

/** Returns the request as HTTP/1.1 sends it. A large or streamed body is left out. */
export function toHttp1(request: HttpRequest): Buffer {
  if (request.http1 !== null) return request.http1;
  let head = `${request.method} ${request.path} HTTP/1.1\r\n`;
  for (const { name, value } of request.headers) head += `${name}: ${value}\r\n`;
  head += '\r\n';
  const body = joinedBodyOf(request);
  const bytes = Buffer.allocUnsafe(head.length + (body?.length ?? 0));
  bytes.write(head, 0, 'latin1');
  if (body !== null) bytes.set(body, head.length);
  return (request.http1 = bytes);
}
