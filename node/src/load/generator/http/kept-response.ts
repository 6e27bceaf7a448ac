import type { NameValue } from '../../plan/plan.ts';
import { keptBodyBytes, type Response, type ResponseCopy } from '../response.ts';
import { decodeBody, type DecodedBody } from './body/decode-body.ts';
import { KeptBody, reusableBytes } from './body/kept-body.ts';
import { headOnlyHeaders } from './header-rules.ts';
import { HeaderSelection } from './header-selection.ts';
import { iapHeader } from './iap.ts';
import type { ParseOptions } from './request.ts';

/** The parts of a response that its request has asked for, in either version of HTTP. */
export class KeptResponse implements Response {
  status = 0;
  bodyBytes = 0;
  readonly httpVersion: 1 | 2;
  /** The kept headers as a flat list: name, value, name, value. */
  readonly fields: string[] = [];
  protected options: ParseOptions;
  readonly #body = new KeptBody();
  #decoded: DecodedBody | null = null;

  constructor(httpVersion: 1 | 2, options: ParseOptions) {
    this.httpVersion = httpVersion;
    this.options = options;
  }

  /** Returns a response that shares its body with the copy. */
  static from({ status, httpVersion, fields, body, bodyBytes, isCut }: ResponseCopy): KeptResponse {
    const response = new KeptResponse(httpVersion, { isHead: false, keepBody: true, keepHeaders: HeaderSelection.all });
    response.status = status;
    response.bodyBytes = bodyBytes;
    for (const field of fields) response.fields.push(field);
    response.#body.adopt(body, isCut);
    return response;
  }

  /** The copy stays valid after `release`. */
  copy(): ResponseCopy {
    const { status, httpVersion, fields } = this;
    return {
      status,
      httpVersion,
      fields: [...fields],
      body: new Uint8Array(this.#body.bytes),
      bodyBytes: this.bodyBytes,
      isCut: this.#body.isCut,
    };
  }

  get keptBytes(): number {
    return this.#body.length;
  }

  headers(name: string): readonly string[] {
    const { fields } = this;
    if (fields.length === 0) return noHeaders;
    let values: string[] | null = null;
    for (let at = 0; at < fields.length; at += 2) {
      if (fields[at] !== name) continue;
      if (values === null) values = [fields[at + 1]!];
      else values.push(fields[at + 1]!);
    }
    return values ?? noHeaders;
  }

  /** Returns all headers selected by `keepHeaders`, as lines such as `content-type: text/html`. */
  headerLines(): readonly string[] {
    return this.fields.flatMap((name, at) => (at % 2 === 0 ? [`${name}: ${this.fields[at + 1]!}`] : []));
  }

  bodyText(): string {
    return this.#decodedBody.text;
  }

  utf8Body(): Buffer | null {
    return this.#decodedBody.utf8;
  }

  get isBodyCut(): boolean {
    return this.#decodedBody.isCut;
  }

  get bodyProblem(): string | null {
    return this.#decodedBody.problem;
  }

  /** Keeps the selected headers. Their names must be in lower case. */
  addHeaders(headers: readonly NameValue[]): void {
    const { keepsBody, options, status } = this;
    for (const { name, value } of headers) {
      const isNeeded = (keepsBody && bodyHeaders.has(name)) || (status >= 300 && refusalHeaders.has(name));
      if (isNeeded || options.keepHeaders.has(name)) this.fields.push(name, value);
    }
  }

  /** Keeps a selected trailer as a header, and returns whether it did. The name must be in lower case. */
  addTrailer(name: string, value: string): boolean {
    if (!this.options.keepHeaders.has(name)) return false;
    const isAllowed = !headOnlyHeaders.has(name);
    if (isAllowed) this.fields.push(name, value);
    else this.noteIgnoredTrailer(name);
    return isAllowed;
  }

  /**
   * Counts bytes[start..end), and keeps them if the body is needed. `expected` is how much of the body is known to
   * follow them.
   */
  addBody(bytes: Uint8Array, start: number, end: number, expected: number): void {
    this.bodyBytes += end - start;
    if (this.keepsBody)
      this.#body.append(bytes, start, end, expected, this.options.keepBody ? keptBodyBytes : reusableBytes);
  }

  /** Returns a copy of the status and the headers. */
  head(): KeptResponse {
    const head = new KeptResponse(this.httpVersion, this.options);
    head.status = this.status;
    for (const field of this.fields) head.fields.push(field);
    return head;
  }

  /** Frees the memory of the body, or leaves it to another response. Call it once nobody needs this one any more. */
  release(): void {
    this.clearBody();
  }

  protected get keepsBody(): boolean {
    return this.options.keepBody || (this.status >= 300 && this.options.keepErrorBody === true);
  }

  /** Adds a line to the headers that `tutti try` shows. */
  protected noteIgnoredTrailer(what: string): void {
    if (this.options.keepHeaders === HeaderSelection.all) this.fields.push('(ignored trailer)', what);
  }

  protected clearBody(): void {
    this.#body.clear();
    this.bodyBytes = 0;
    this.#decoded?.release();
    this.#decoded = null;
  }

  /** Decoded on first use, because most steps need no body. */
  get #decodedBody(): DecodedBody {
    if (this.#decoded !== null) return this.#decoded;
    const { bytes, isCut } = this.#body;
    return (this.#decoded = decodeBody(
      { bytes, isCut, encodings: this.headers('content-encoding'), contentType: this.headers('content-type')[0] ?? '' },
      keptBodyBytes,
    ));
  }
}

const noHeaders: readonly string[] = [];
/** What `bodyText` needs besides the body. */
export const bodyHeaders = HeaderSelection.of(['Content-Encoding', 'Content-Type']);
/** Kept only from status 300 on, so that recognizing a refusal by IAP costs successful responses nothing. */
export const refusalHeaders = HeaderSelection.of([iapHeader]);
