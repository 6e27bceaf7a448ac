import { type ParseResult, refused } from '../../../lib/text/units.ts';

type Header = Readonly<Record<'name' | 'value', string>>;

/** Returns whether the name is a token (RFC 9110, section 5.6.2). */
export function isHeaderName(name: string): boolean {
  return /^[!#$%&'*+\-.^_`|~0-9A-Za-z]+$/.test(name);
}

/** Matches the lower-case names of headers that may identify the user, whose values are masked. */
export const credentialHeader = /auth|cookie|token|secret|session|password|credential|(^|-)(api-?)?key$/;

/** Returns whether a header must stay with its origin. `value` may be a template, in which a secret makes it a credential. */
export function isCredential({ name, value }: { readonly name: string; readonly value: string }): boolean {
  const words = name.replace(/_|(?<=[a-z])(?=[A-Z])/g, '-').toLowerCase();
  if (/idempoten|(?:^|-)author(?:-|$)/.test(words) || defaultHeaders.includes(words)) return false;
  return (
    credentialHeader.test(words) ||
    /jwt|pass(?:wd)?$/.test(words) ||
    /^(?:Bearer|Basic) |\$\{[^}]*\b(?:env|secret)\./.test(value)
  );
}

/** The headers that a request has unless the plan sets them or leaves them out, in lower case. */
export const defaultHeaders: readonly string[] = ['user-agent', 'accept', 'accept-encoding', 'content-type'];

/**
 * The HTTP client derives these headers from the body. A second, conflicting value would break the framing of the
 * message.
 */
const clientHeaders = new Set(['content-length', 'transfer-encoding']);

/**
 * Returns why a header cannot be sent, or null. A line break in a value could add headers or whole requests. `header`
 * names it in the message, which quotes nothing: if a colon or a comma is missing, a secret may be in either part.
 */
export function headerProblem(name: string, value: string, header = 'this header'): string | null {
  if (!isHeaderName(name))
    return `the name of ${header} is not valid; use letters, digits and -, without spaces or colons`;
  if (clientHeaders.has(name.toLowerCase())) return `tutti derives ${name} from the body; remove it`;
  if (/[\u0000-\u0008\u000a-\u001f\u007f]/.test(value)) {
    return `the value of ${header} contains a line break or control character; write it on one line`;
  }
  if (/[^\u0000-\u00ff]/.test(value)) return `the value of ${header} contains characters outside Latin-1; encode them`;
  return null;
}

/**
 * Parses `Name:Value` pairs separated by commas, the format of `customHeaders` in the Rust tool. The first colon
 * separates name and value, `\,` is a literal comma, and any other backslash is kept. Spaces around names and values
 * are removed, empty pairs are skipped, and the last of several headers with the same name (ignoring case) wins.
 */
export function parseCustomHeaders(text: string): ParseResult<readonly Header[]> {
  const headers = new Map<string, Header>();
  for (const [index, segment] of text.split(/(?<!\\),/).entries()) {
    const pair = segment.replaceAll('\\,', ',').trim();
    if (pair === '') continue;
    const header = `header ${index + 1}`;
    const colon = pair.indexOf(':');
    const remedy = 'write Name:Value pairs separated by commas, and \\, for a comma inside a value';
    if (colon === -1) return refused(`${header} has no colon; ${remedy}`);
    const name = pair.slice(0, colon).trim();
    if (name === '') return refused(`${header} has no name before the colon; ${remedy}`);
    const value = pair.slice(colon + 1).trim();
    const problem = headerProblem(name, value, header);
    if (problem !== null) return refused(problem);
    headers.delete(name.toLowerCase());
    headers.set(name.toLowerCase(), { name, value });
  }
  return { ok: true, value: [...headers.values()] };
}

/** Trims the bytes of a header. `String.trim` would also remove 0xA0, which ends characters such as "à" in UTF-8. */
export function trimValue(value: string): string {
  let start = 0;
  let end = value.length;
  while (start < end && isWhiteSpace(value.charCodeAt(start))) start++;
  while (start < end && isWhiteSpace(value.charCodeAt(end - 1))) end--;
  return value.slice(start, end);
}

const isWhiteSpace = (byte: number): boolean => byte === 0x20 || (byte >= 0x09 && byte <= 0x0d);
