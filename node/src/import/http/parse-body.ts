import { parseJson, Unquoted } from '../text/json.ts';
import { type Body, type Field, type Request, standInContent } from './request.ts';

/** Longer bodies would make the plan unreadable. */
export const maxBodyLength = 32 * 1024;

const isText = (text: string): boolean => text.length <= maxBodyLength && !/[\0-\b\x0e-\x1f\ufffd]|\p{Cs}/u.test(text);

/** Splits a URL, and drops its user and password. Throws unless its scheme is http, https, ws or wss. */
export function parseUrl(text: string): Pick<Request, 'base' | 'path' | 'query'> {
  const url = URL.parse(text.replace(/^ws/i, 'http'));
  if (url === null || !/^https?:$/.test(url.protocol)) throw new Error('its address is not an http or https URL');
  const query = parseFields(url.search.slice(1));
  return { base: url.origin, path: url.pathname + (query === null ? url.search : ''), query: query ?? [] };
}

/** Decodes a query or a form. Returns null if it is not UTF-8. */
export function parseFields(text: string): readonly Field[] | null {
  const decode = (part: string): string => decodeURIComponent(part.replaceAll('+', ' '));
  try {
    return text.split('&').flatMap((pair): Field[] => {
      const equals = pair.indexOf('=');
      if (equals === -1) return pair === '' ? [] : [{ name: decode(pair), value: '', isFlag: true }];
      return [{ name: decode(pair.slice(0, equals)), value: decode(pair.slice(equals + 1)) }];
    });
  } catch {
    return null;
  }
}

/** Parses a body as JSON, a form or multipart if possible, and otherwise keeps it as text or as a size. */
export function parseBody(text: string, contentType = ''): Body | null {
  if (text === '') return null;
  const fields = /^multipart\/form-data/i.test(contentType) ? parseMultipart(text) : null;
  if (fields !== null) return { kind: 'multipart', fields };
  if (!isText(text)) return { kind: 'size', bytes: Buffer.byteLength(text) };
  const value = parseJson(text);
  if (value !== undefined) return { kind: 'json', value };
  // By default, curl labels every body as a form, even XML.
  const isForm = /^application\/x-www-form-urlencoded/i.test(contentType) && !/^\s*[<[{]/.test(text);
  const form = isForm ? parseFields(text) : null;
  return form?.every(({ isFlag }) => !isFlag) === true ? { kind: 'form', fields: form } : { kind: 'text', text };
}

function parseMultipart(text: string): readonly Field[] | null {
  const [boundary] = /^--.+/.exec(text) ?? [];
  if (boundary === undefined) return null;
  const fields = `\n${text}`
    .split(`\n${boundary}`)
    .slice(1, -1)
    .map((part): Field | null => {
      const [head = ''] = /^.*?\r?\n\r?\n/s.exec(part) ?? [];
      const [, name] = /; name="([^"]*)"/i.exec(head) ?? [];
      const [, filename] = /; filename="([^"]+)"/i.exec(head) ?? [];
      const [, contentType] = /^content-type: *(.+)/im.exec(head) ?? [];
      const content = part.slice(head.length).replace(/\r$/, '');
      // Browsers do not save the content of uploads, or save it as broken text.
      const isLost = !isText(content) || (filename !== undefined && content === '');
      const more = { ...(filename !== undefined && { filename }), ...(contentType !== undefined && { contentType }) };
      return name === undefined ? null : { name, value: isLost ? standInContent : content, ...more };
    });
  return fields.length > 0 && fields.every((field) => field !== null) ? fields : null;
}

/**
 * Like `parseBody`, for a body with variables that match `variable`. An unquoted variable, as in `{"n": {{count}}}`, is
 * not valid JSON, so it is quoted and marked before parsing.
 */
export function parseBodyWithVariables(text: string, contentType: string, variable: RegExp): Body | null {
  const marked = text.replace(new RegExp(String.raw`"(?:[^"\\]|\\.)*"|${variable.source}`, 'g'), (token) =>
    token.startsWith('"') ? token : JSON.stringify(`\0\0${token}`),
  );
  const body = marked === text ? null : parseBody(marked);
  return body?.kind === 'json' ? { kind: 'json', value: unmarked(body.value) } : parseBody(text, contentType);
}

function unmarked(value: unknown): unknown {
  if (typeof value === 'string') return value.startsWith('\0\0') ? new Unquoted(value.slice(2)) : value;
  if (typeof value !== 'object' || value === null || value instanceof Unquoted) return value;
  return Array.isArray(value)
    ? value.map(unmarked)
    : Object.fromEntries(Object.entries(value).map(([key, each]) => [key, unmarked(each)]));
}
