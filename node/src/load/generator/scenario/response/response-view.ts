import { spendWork } from '../../../../lib/work-limit.ts';
import { readXml, readXmlDocument, type XmlDocument } from '../../../syntax/xml/xml-document.ts';
import { keptBodyBytes, type Response } from '../../response.ts';
import { CookieJar, type ReceivedCookies } from '../../http/cookie-jar.ts';
import { trimValue } from '../../../syntax/values/headers.ts';
import { HtmlDocument, type Wanted } from './html/html-document.ts';
import { HtmlPage } from './html/html-page.ts';
import { JsonDocument } from './json-document.ts';
import { ScannedJson } from './json-scanner.ts';
import type { Variables } from '../values/variables.ts';

/** The requests that led to a response: the step's request and its redirects. */
export interface RequestChain {
  /** Absent in the copy for another thread. */
  readonly firstRequest?: { readonly method: string };
  /** The origin of the last request, and its path with the query. */
  readonly lastRequest: { readonly origin: { readonly id: string }; readonly path: string };
  /** The cookies of all responses, in order. */
  readonly receivedCookies: readonly ReceivedCookies[];
  /** Returns the value of a cookie that a redirect has set or the user already has, or null. */
  cookie(name: string): string | null;
}

/** A response as extractions and assertions see it. Body and JSON are decoded on first use. */
export class ResponseView {
  readonly response: Response;
  readonly responseMs: number;
  readonly variables: Variables;
  /** Whether an earlier round of the same repeated step has run its extractions, whose values then outlast a miss. */
  followsExtraction = false;
  readonly #chain: RequestChain | null;
  #cookies: ReadonlyMap<string, string> | null = null;
  #body: string | null = null;
  #utf8: Buffer | null = null;
  #html: HtmlPage | null = null;
  #xml: XmlDocument | string | null = null;
  #selectableXml: HtmlDocument | null | undefined = undefined;
  #json: JsonDocument | null | undefined = undefined;
  #scanned: ScannedJson | null = null;
  #onParsed: (() => void) | null = null;

  constructor(response: Response, responseMs: number, variables: Variables, chain: RequestChain | null = null) {
    this.#chain = chain;
    this.response = response;
    this.responseMs = responseMs;
    this.variables = variables;
  }

  get body(): string {
    return (this.#body ??= this.response.bodyText());
  }

  get isBodyCut(): boolean {
    return this.response.isBodyCut;
  }

  /** The same text as valid UTF-8, which for most responses needs no conversion. */
  get utf8(): Buffer {
    return (this.#utf8 ??= this.response.utf8Body?.() ?? Buffer.from(this.body));
  }

  /** The bytes of a message, and the type and the id of an event. */
  get bytes(): Uint8Array {
    return this.response.message?.data ?? Buffer.from(this.body);
  }

  get type(): string {
    return this.response.message?.type ?? 'message';
  }

  get id(): string {
    return this.response.message?.id ?? '';
  }

  /** Searches the body with a CSS selector (see `HtmlDocument.find`). */
  select(selector: string, attribute: string | null, wanted: Wanted): readonly string[] {
    if (this.#selectableXml === undefined) this.#selectableXml = this.#xmlForSelectors();
    return (this.#selectableXml ?? this.html).find(selector, attribute, wanted);
  }

  /** The body as HTML, whatever its Content-Type. */
  get html(): HtmlPage {
    return (this.#html ??= new HtmlPage(this.utf8));
  }

  /** Whether the body has been read, but only up to the size limit. Asking does not decode an unread body. */
  get hasReadCutBody(): boolean {
    return (this.#body !== null || this.#utf8 !== null || this.#json === null) && this.response.isBodyCut;
  }

  /** Whether `select` has searched only the first elements of the page. */
  get isPageCut(): boolean {
    return this.#html?.isCut === true && this.#selectableXml === null;
  }

  /** Returns null unless the response says that it is XML, is well-formed, and is not XHTML. */
  #xmlForSelectors(): HtmlDocument | null {
    const [type = ''] = this.response.headers('content-type');
    const isXml = /^[^;]*[/+]xml\s*(?:;|$)/i.test(type) || this.#hasXmlDeclaration();
    if (!isXml || /^\s*application\/xhtml/i.test(type)) return null;
    if (/^\s*text\/html/i.test(type) && /<html[\s>]/i.test(this.body)) return null;
    const parsed = this.#readXml(readXml);
    return typeof parsed === 'string' || /^html$/i.test(parsed.root!.name) ? null : new HtmlDocument(parsed.root!);
  }

  #hasXmlDeclaration(): boolean {
    // Decode all of the body only if its start leaves the question open.
    return !/^\s*<[^?]/.test(this.utf8.toString('latin1', 0, 256)) && /^\s*<\?xml\s/.test(this.body);
  }

  /** The body as XML, whatever its Content-Type, or a text that says what the response has instead. */
  get xml(): XmlDocument | string {
    return (this.#xml ??= this.#readXml(readXmlDocument));
  }

  #readXml<Document>(read: (text: string) => Document | string): Document | string {
    const { body, response } = this;
    if (response.isBodyCut) return `a body longer than ${keptBodyBytes / 2 ** 20} MiB`;
    const parsed = body === '' ? 'an empty body' : read(body);
    return typeof parsed === 'string' ? (response.bodyProblem ?? parsed) : parsed;
  }

  /** Returns a cookie's value from this response, or else from the user's cookies, or null. */
  cookie(name: string): string | null {
    return cookieIn(this.response.headers('set-cookie'), name) ?? this.#chain?.cookie(name) ?? null;
  }

  /** The path where the redirects ended, without the query. */
  get path(): string {
    return this.#chain?.lastRequest.path.split('?', 1)[0] ?? '';
  }

  /** The final URL. Reading it counts as reading a secret, so that no failure of an expression quotes the query. */
  get url(): string {
    this.variables.secretReads++;
    const request = this.#chain?.lastRequest;
    return request === undefined ? '' : request.origin.id + request.path;
  }

  /** The cookies that the responses have set and not deleted again. Reading them counts as reading a secret too. */
  get cookies(): ReadonlyMap<string, string> {
    this.variables.secretReads++;
    if (this.#cookies !== null) return this.#cookies;
    // Use a temporary jar, which refuses, replaces and deletes cookies by the same rules as the user's jar.
    const jar = new CookieJar();
    for (const received of this.#chain?.receivedCookies ?? []) jar.receive(received);
    return (this.#cookies = jar.values());
  }

  /** The body as JSON, or null if it is not JSON or was cut. */
  get json(): JsonDocument | null {
    if (this.#json !== undefined) return this.#json;
    this.#onParsed?.();
    return (this.#json = JsonDocument.parse(this.response.jsonText?.() ?? this.body));
  }

  /**
   * Returns the scanned body, or null if the caller must use `json`. If the body is parsed after all, the call that has
   * caused the scan gets `onParsed`. Throws if the work limit is reached.
   */
  scanJson(onParsed: () => void): ScannedJson | null {
    if (this.#json !== undefined) return null;
    if (this.#scanned !== null) return this.#scanned;
    const bytes = this.response.utf8Body?.() ?? null;
    if (bytes === null) return null;
    spendWork(bytes.length, 'reading JSON');
    const scanned = ScannedJson.of(bytes);
    this.#onParsed = onParsed;
    if (scanned === 'invalid') this.#json = null;
    return typeof scanned === 'string' ? null : (this.#scanned = scanned);
  }
}

/** Returns the value of a cookie in a list of Set-Cookie headers, or null. The last match wins. */
export function cookieIn(headers: readonly string[], name: string): string | null {
  for (const line of headers.toReversed()) {
    const pair = line.split(';', 1)[0]!;
    const at = pair.indexOf('=');
    if (at !== -1 && pair.slice(0, at).trim() === name) return trimValue(pair.slice(at + 1));
  }
  return null;
}
