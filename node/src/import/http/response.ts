import { DomUtils } from 'htmlparser2';
import { orNull } from '../../lib/or-null.ts';
import { HtmlDocument, type HtmlElement } from '../../load/parsing.ts';
import { parseJson } from '../text/json.ts';
import { type Field, headerOf } from './request.ts';

/** A response of the recording or of a replay. */
export interface Response {
  /** The address that was requested. */
  readonly url: URL;
  readonly status: number;
  readonly headers: readonly Field[];
  readonly mimeType: string;
  /** Decodes the body on demand, because most bodies of a recording are never needed. */
  readonly text: () => string;
  /** The redirects that led to this response, if the step followed any. */
  readonly redirects?: readonly Response[];
  /** In a replay, the mark that the iteration has given each typed text. */
  readonly marks?: ReadonlyMap<string, string>;
}

export interface StreamEvent {
  readonly data: string;
  readonly type?: string | undefined;
}

export interface ParsedBody {
  readonly text: string;
  /** Undefined if the body is not JSON. Long numbers are `Unquoted`. */
  readonly json: unknown;
  readonly html: HtmlDocument | null;
  /** All elements of `html`, in the order of the page. */
  readonly elements: readonly HtmlElement[];
  /** What selectors have found in `html`, because many values of a list are checked with the same one. */
  readonly selected: Map<string, readonly string[]>;
}

/** Caches only the latest bodies: a parsed page takes many times its size, and a recording can have a thousand. */
const parsed = new Map<Response['text'], ParsedBody>();
const [minParsed, maxParsedLength] = [16, 8_000_000];
let parsedLength = 0;

export function bodyOf(response: Response): ParsedBody {
  const body = parsed.get(response.text) ?? parseBody(response);
  if (!parsed.delete(response.text)) parsedLength += body.text.length;
  parsed.set(response.text, body);
  for (const [oldest, { text }] of parsed) {
    if (parsedLength <= maxParsedLength || parsed.size <= minParsed) break;
    parsed.delete(oldest);
    parsedLength -= text.length;
  }
  return body;
}

function parseBody(response: Response): ParsedBody {
  const text = response.text();
  const json = parseResponseJson(text);
  const isHtml = json === undefined && response.mimeType.includes('html') && text.includes('<');
  const html = isHtml ? new HtmlDocument(text) : null;
  return { text, json, html, elements: html?.elements('*') ?? [], selected: new Map() };
}

/** The built-in parser is much faster, but rounds long numbers. */
function parseResponseJson(text: string): unknown {
  if (!/^\s*[[{]/.test(text) || /[:,[]\s*-?\d{16}/.test(text)) return parseJson(text);
  return orNull(() => JSON.parse(text) as unknown) ?? undefined;
}

export const textIn = (element: HtmlElement): string => DomUtils.textContent(element).replace(/\s+/g, ' ').trim();

/** Returns the element and its ancestors, from the inside out. */
export function withAncestors(element: HtmlElement): readonly HtmlElement[] {
  const lineage = [element];
  for (let { parent } = element; parent !== null && 'attribs' in parent; { parent } = parent) lineage.push(parent);
  return lineage;
}

/** Returns the `Location` header of a redirect, or an empty text for any other response. */
export const locationOf = ({ status, headers }: Response): string =>
  [301, 302, 303, 307, 308].includes(status) ? (headerOf(headers, 'location') ?? '') : '';

export interface SetCookie extends Field {
  readonly isHttpOnly: boolean;
  readonly isDeleted: boolean;
}

/** Returns the cookies that a response sets. Some recorders join them with line breaks in one header. */
export function cookiesSetBy({ headers }: Response): readonly SetCookie[] {
  const lines = headers.flatMap(({ name, value }) => (/^set-cookie$/i.test(name) ? value.split('\n') : []));
  return lines.flatMap((line) => {
    const [, name, value = ''] = /^\s*([^=;,\s]+)=([^;]*)/.exec(line) ?? [];
    const isDeleted = /^(?:""|)$/.test(value) || /; *(?:max-age=(?:0|-\d+)\b|expires=[^;]*\b19\d\d\b)/i.test(line);
    return name === undefined ? [] : [{ name, value, isHttpOnly: /; *httponly/i.test(line), isDeleted }];
  });
}
