import { noStatus } from '../measure/statuses.ts';

/** The part of a body that extractions and assertions see, both before and after decompression. */
export const keptBodyBytes = 10 * 1024 * 1024;

/** A response of any protocol. It has only the headers and the body that its step has asked for. */
export interface Response {
  readonly status: number;
  /** Whether the step left before the target sent a status. Assertions and thresholds see `status`, reports do not. */
  readonly isStatusAssumed?: boolean;
  /** Returns all values of a header in their order. `name` must be in lower case. Each character is one byte. */
  headers(name: string): readonly string[];
  /** The names and values of an HTTP response's headers in turn, for a reader that looks for many. */
  readonly fields?: readonly string[];
  /** Returns the text of the body, decompressed and decoded, up to `keptBodyBytes`. */
  bodyText(): string;
  /** Returns the bytes of `bodyText()` if the body is valid UTF-8, or else null. */
  utf8Body?(): Buffer | null;
  /** Returns the text to parse as JSON if that is not the whole body, such as the last JSON object of a stream. */
  jsonText?(): string;
  /** Present for a message, and for an event of a stream. */
  readonly message?: { readonly data: Buffer; readonly type?: string | undefined; readonly id?: string | undefined };
  /** The size of an HTTP response's whole body as it arrived, before decompression. A stream has none. */
  readonly bodyBytes?: number;
  /** The size of an HTTP response's body before decompression, as far as it is kept. */
  readonly keptBytes?: number;
  /** Whether the body is longer than `bodyText()`. */
  readonly isBodyCut: boolean;
  /** Why `bodyText()` may not be what the target meant, such as "broken gzip". Null if there is no such problem. */
  readonly bodyProblem: string | null;
}

/** An HTTP response as plain data, with its body still compressed. */
export interface ResponseCopy {
  readonly status: number;
  readonly httpVersion: 1 | 2;
  /** The names and values of its headers in turn. */
  readonly fields: readonly string[];
  readonly body: Uint8Array;
  readonly bodyBytes: number;
  readonly isCut: boolean;
}

/** Returns the status that reports show for the response, or `noStatus`. */
export const reportedStatus = ({ status, isStatusAssumed }: Response): number =>
  isStatusAssumed === true ? noStatus : status;
