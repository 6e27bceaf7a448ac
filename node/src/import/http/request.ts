import { parse } from 'lossless-json';
import { literal, looksRandom, recordOf, textOf } from '../text/templates.ts';

/** A request with the texts of the file, or after `toTemplates` with templates. */
export interface Request {
  readonly method: string;
  /** The origin, and a path that all requests share. Empty if `path` says it all. */
  readonly base: string;
  /** Percent-encoded. Has the query too if that cannot be decoded. */
  readonly path: string;
  readonly query: readonly Field[];
  readonly headers: readonly Field[];
  readonly body: Body | null;
}

export interface Field {
  readonly name: string;
  readonly value: string;
  /** In a query: the name has no `=` after it. */
  readonly isFlag?: true;
  /** In a multipart form. */
  readonly filename?: string;
  readonly contentType?: string;
}

export type Body =
  | { readonly kind: 'json'; readonly value: unknown }
  | { readonly kind: 'form' | 'multipart'; readonly fields: readonly Field[] }
  | { readonly kind: 'text'; readonly text: string }
  /** Stands in for a body that a plan cannot hold. */
  | { readonly kind: 'size'; readonly bytes: number }
  /** A binary message of a WebSocket. */
  | { readonly kind: 'binary'; readonly base64: string }
  /** Opens a WebSocket. */
  | { readonly kind: 'socket'; readonly subprotocols: readonly string[] };

/** A number in JSON as the file spells it, or a variable in its place. */
export class Unquoted {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

/** Where a value stands. `name` is that of its field, or in a path the segment before it. */
export interface Place {
  readonly in: 'path' | 'query' | 'header' | 'field' | 'json' | 'number' | 'text';
  readonly name: string;
  /** In JSON, the keys of the objects around it, from the outside in. */
  readonly parents?: readonly string[];
}

/** Longer bodies would drown the plan. */
export const maxBodyLength = 32 * 1024;
const isText = (text: string): boolean => text.length <= maxBodyLength && !/[\0-\b\x0e-\x1f\ufffd]|\p{Cs}/u.test(text);

/** What a plan has in place of a file that is not at hand. */
export const standInContent = 'content of the file';
export const standInComment = 'The content of the upload is a stand-in: name your own with `file` or `bodyFile`.';
export const hasStandIn = ({ body }: Request): boolean =>
  body?.kind === 'size' || (body?.kind === 'multipart' && body.fields.some(({ value }) => value === standInContent));

export const headerOf = (headers: readonly Field[], name: string): string | undefined =>
  headers.find((header) => header.name.toLowerCase() === name)?.value;

/** Splits an address, without its user and password. Throws if it is not one of HTTP or WebSocket. */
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

/** Parses JSON, with numbers as `Unquoted`. Returns undefined if it is none, or would lose a key. */
export function parseJson(text: string): unknown {
  if (!/^\s*[[{]/.test(text) || text.includes('"__proto__"')) return undefined;
  try {
    return parse(text, null, (digits) => new Unquoted(digits));
  } catch {
    return undefined;
  }
}

/** Takes a body apart if its type allows that. */
export function parseBody(text: string, contentType = ''): Body | null {
  if (text === '') return null;
  const fields = /^multipart\/form-data/i.test(contentType) ? parseMultipart(text) : null;
  if (fields !== null) return { kind: 'multipart', fields };
  if (!isText(text)) return { kind: 'size', bytes: Buffer.byteLength(text) };
  const value = parseJson(text);
  if (value !== undefined) return { kind: 'json', value };
  // curl calls every body a form, also XML.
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

/** Returns a copy of the request with other values. `change` gets them in the order in which they are sent. */
export function mapValues(
  request: Request,
  change: (value: string, place: Place) => string,
  changeName = (name: string): string => name,
): Request {
  const fields = (list: readonly Field[], where: Place['in']): Field[] =>
    list.map((field) =>
      // A flag may be a value, such as the time in `?1700000000000`.
      field.isFlag
        ? { ...field, name: change(field.name, { in: where, name: '' }) }
        : {
            ...field,
            name: where === 'field' ? changeName(field.name) : field.name,
            value: change(field.value, { in: where, name: field.name }),
            ...(field.filename !== undefined && { filename: changeName(field.filename) }),
          },
    );
  const json = (value: unknown, name: string, parents: readonly string[]): unknown => {
    if (typeof value === 'string') return change(value, { in: 'json', name, parents });
    if (value instanceof Unquoted) return new Unquoted(change(value.text, { in: 'number', name, parents }));
    if (Array.isArray(value)) return value.map((each) => json(each, name, parents));
    if (typeof value !== 'object' || value === null) return value;
    // In `{"name": "password", "value": "..."}`, another member says what the value is.
    const members = recordOf(value);
    const label = textOf(members.name ?? members.key ?? members.type) || name;
    return Object.fromEntries(
      Object.entries(members).map(([key, each]) => [
        changeName(key),
        json(each, key === 'value' ? label : key, [...parents, name]),
      ]),
    );
  };
  const text = (value: string): string => change(value, { in: 'text', name: '' });
  const body = (old: Body): Body => {
    if (old.kind === 'size' || old.kind === 'binary') return old;
    if (old.kind === 'json') return { kind: 'json', value: json(old.value, '', []) };
    if (old.kind === 'text') return { kind: 'text', text: text(old.text) };
    if (old.kind === 'socket')
      return {
        kind: 'socket',
        subprotocols: old.subprotocols.map((name) => change(name, { in: 'header', name: 'subprotocol' })),
      };
    return { kind: old.kind, fields: fields(old.fields, 'field') };
  };
  // A slash within a variable, as in `${a / b}`, ends no segment.
  const segments = request.path.split(/\/(?![^{}/]*\})/);
  return {
    ...request,
    path: segments.map((segment, at) => change(segment, { in: 'path', name: segments[at - 1] ?? '' })).join('/'),
    query: fields(request.query, 'query'),
    headers: fields(request.headers, 'header'),
    body: request.body && body(request.body),
  };
}

/** Lists the values of a request in the order in which they are sent. */
export function valuesOf(request: Request): readonly (readonly [value: string, place: Place])[] {
  const values: [string, Place][] = [];
  mapValues(request, (value, place) => {
    values.push([value, place]);
    return value;
  });
  return values;
}

/** Returns the kind and the name of each GraphQL operation that a request sends. The name may be empty. */
export function graphqlOperations({ body, query }: Request): readonly { kind: string; name: string }[] {
  const ofQuery = Object.fromEntries(query.map(({ name, value }) => [name, value]));
  return [body?.kind === 'json' ? body.value : ofQuery].flat().flatMap((each) => {
    const { query: text, operationName, extensions } = recordOf(each);
    const [start, kind = 'query', name] = graphqlStart.exec(textOf(text)) ?? [];
    const [, field = ''] = /\{\s*(?:\w+\s*:\s*)?(\w+)/.exec(textOf(text)) ?? [];
    if (start !== undefined) return [{ kind, name: textOf(operationName) || (name ?? field) }];
    // Only the server knows what a persisted query does.
    return operationName !== undefined && extensions !== undefined ? [{ kind: '', name: textOf(operationName) }] : [];
  });
}

const graphqlStart = /^\s*\{\s*\w|(?:^|[\n}])[ \t]*(query|mutation|subscription)\b\s*(\w+)?\s*[({@]/;

/** Returns whether a request may change something on the site. */
export function changesSomething(request: Request): boolean {
  const operations = graphqlOperations(request);
  if (operations.length > 0 && operations.every(({ kind }) => kind === 'query')) return false;
  return !['GET', 'HEAD', 'OPTIONS'].includes(request.method);
}

/** Turns the texts of a request into templates. `find` returns the template for a value, or null to keep it as text. */
export const toTemplates = (request: Request, find?: (value: string, place: Place) => string | null): Request =>
  mapValues(request, (value, place) => find?.(value, place) ?? literal(value), literal);

/** Returns a path without what looks like an id or a token, for names and messages. */
export const outline = (path: string): string =>
  path.replace(/\?.*/s, '').replace(/[^/]+/g, (segment) => (isId(segment) ? ':id' : segment));

/** Such as `app.3f2a91.js` and `contact-form-7`. */
const fileOrWords = /^[a-z][\w.-]*\.[a-z]{2,5}\d?$|^[a-z_-]+\d{1,2}$/i;
export const isId = (segment: string): boolean =>
  /^\d+$/.test(segment) || (looksRandom(segment) && !fileOrWords.test(segment));

/** Returns a name such as `POST /orders/:id`. */
export const nameOf = ({ method, path }: Request): string => `${method} ${outline(path) || '/'}`;
