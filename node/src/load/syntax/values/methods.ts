import { clip } from '../../../lib/text/clip.ts';
import { nearest } from '../../../lib/text/nearest.ts';
import type { ParseResult } from '../../../lib/text/units.ts';
import { sampleText, scanTemplate } from '../template.ts';
import { isHeaderName } from './headers.ts';

export const commonMethods: readonly string[] = ['GET', 'POST', 'PUT', 'PATCH', 'DELETE', 'HEAD', 'OPTIONS'];

/** The methods that only read, according to IANA's registry. */
export const safeMethods: ReadonlySet<string> = new Set(
  'GET HEAD OPTIONS PROPFIND QUERY REPORT SEARCH TRACE'.split(' '),
);

/** The methods that have the same effect if they arrive twice, according to that registry. */
export const idempotentMethods: ReadonlySet<string> = new Set([
  ...safeMethods,
  ...'ACL BASELINE-CONTROL BIND CHECKIN CHECKOUT COPY DELETE LABEL LINK MERGE MKACTIVITY MKCALENDAR MKCOL'.split(' '),
  ...'MKREDIRECTREF MKWORKSPACE MOVE ORDERPATCH PROPPATCH PUT REBIND UNBIND UNCHECKOUT UNLINK UNLOCK'.split(' '),
  ...'UPDATE UPDATEREDIRECTREF VERSION-CONTROL'.split(' '),
]);

const knownMethods = new Set([...commonMethods, ...idempotentMethods, 'LOCK', 'PURGE', 'BAN']);
/** These differ from a common method by one letter, but are verbs of their own. */
const otherVerbs = ['BATCH', 'MATCH', 'READ', 'SET', 'WATCH'];
const maxLength = 100;

export const isKnownMethod = (method: string): boolean => knownMethods.has(method);

/** Returns whether the method of a request is known only during the run. */
export const hasVariableMethod = ({ method }: { readonly method: string }): boolean => method.includes('${');

/** Returns whether a request only asks for a page, and submits nothing. */
export const isRead = ({ method }: { readonly method: string }): boolean => method === 'GET' || method === 'HEAD';

export const methodSyntax = `${commonMethods.join(', ')} or another HTTP method`;

/** Like `parseMethod`, for the value of a template. A missing field or a wrong column may give null or a number. */
export function parseMethodValue(text: string): ParseResult<string> {
  const parsed = parseMethod(text);
  return parsed.ok && /^(?:null|true|false)$|^[^a-z]/i.test(text)
    ? { ok: false, message: `expected ${methodSyntax}, found ${clip(text)}; check where the value comes from` }
    : parsed;
}

/** Like `parseMethod`, but keeps a template whose fixed parts a method can have. */
export function parseMethodTemplate(text: string): ParseResult<string> {
  const isTemplate = hasVariableMethod({ method: text }) && isHeaderName(sampleText(scanTemplate(text).parts));
  return isTemplate ? { ok: true, value: text } : parseMethod(text);
}

/**
 * Returns a known method in upper case, and any other token as it is written, since letter case matters in HTTP.
 * Refuses CONNECT, and what looks like a misspelling of a common method.
 */
export function parseMethod(text: string): ParseResult<string> {
  const upper = text.toUpperCase();
  if (knownMethods.has(upper)) return { ok: true, value: upper };
  if (upper === 'CONNECT')
    return { ok: false, message: 'CONNECT opens a tunnel; to send requests through a proxy, set config.proxy' };
  const meant = text.length > maxLength || otherVerbs.includes(upper) ? null : nearest(text, commonMethods);
  // Methods and header names are both tokens (RFC 9110, section 5.6.2).
  if (meant === null && isHeaderName(text) && text.length <= maxLength) return { ok: true, value: text };
  const hint = meant === null ? `write one word of up to ${maxLength} characters` : `did you mean "${meant}"?`;
  return { ok: false, message: `expected ${methodSyntax}, found the text "${clip(text)}"; ${hint}` };
}
