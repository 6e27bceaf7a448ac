import { safeMethods } from '../../load/syntax/values/methods.ts';
import { recordOf, textOf, Unquoted } from '../text/json.ts';
import { looksRandom, spaced } from '../text/names.ts';
import { literal } from '../text/templates.ts';

/** A request from the imported file. Its values are plain texts at first, and templates after `toTemplates`. */
export interface Request {
  readonly method: string;
  /** The origin, plus a path prefix that all requests share. Empty if `path` is the whole URL. */
  readonly base: string;
  /** Percent-encoded. Includes the query if the query cannot be decoded. */
  readonly path: string;
  readonly query: readonly Field[];
  readonly headers: readonly Field[];
  readonly body: Body | null;
}

export interface Field {
  readonly name: string;
  readonly value: string;
  /** Present for a query parameter that has no `=` after its name. */
  readonly isFlag?: true;
  /** The name of an uploaded file in a multipart form. */
  readonly filename?: string;
  readonly contentType?: string;
}

export type Body =
  | { readonly kind: 'json'; readonly value: unknown }
  | { readonly kind: 'form' | 'multipart'; readonly fields: readonly Field[] }
  | { readonly kind: 'text'; readonly text: string }
  /** Replaces a body that a plan cannot hold. */
  | { readonly kind: 'size'; readonly bytes: number }
  /**
   * A binary message of a WebSocket. The parts are its bytes as Latin-1 text, and a replaceable field for each UUID.
   */
  | { readonly kind: 'binary'; readonly parts: readonly (string | Field)[] }
  /** Opens a WebSocket. */
  | { readonly kind: 'socket'; readonly subprotocols: readonly string[] };

/** Where a value is in a request. `name` is the name of its field or, in a path, the segment before it. */
export interface Place {
  readonly in: 'path' | 'query' | 'header' | 'field' | 'json' | 'number' | 'text';
  readonly name: string;
  /** For a value in JSON, the keys of the objects around it, from the outside in. */
  readonly parents?: readonly string[];
  /**
   * For a value in JSON, the keys that lead to it. For `{"name": "password", "value": "..."}`, the last key here is
   * `value`, whereas the place's `name` is `password`.
   */
  readonly keys?: readonly string[];
}

export const inSubprotocol: Place = { in: 'header', name: 'subprotocol' };

/** The placeholder for the content of an uploaded file that the import does not have. */
export const standInContent = 'content of the file';
export const standInComment = 'The content of this upload is a placeholder. Set your own with `file` or `bodyFile`.';
export const hasStandIn = ({ body }: Request): boolean =>
  body?.kind === 'size' || (body?.kind === 'multipart' && body.fields.some(({ value }) => value === standInContent));

export const headerOf = (headers: readonly Field[], name: string): string | undefined =>
  headers.find((header) => header.name.toLowerCase() === name)?.value;

/** Returns a copy of the request with each value replaced. Calls `change` in the order in which values are sent. */
export function mapValues(
  request: Request,
  change: (value: string, place: Place) => string,
  changeName = (name: string): string => name,
): Request {
  const fields = (list: readonly Field[], where: Place['in']): Field[] =>
    list.map((field) =>
      // A parameter without `=` may itself be a value, such as the time in `?1700000000000`.
      field.isFlag
        ? { ...field, name: change(field.name, { in: where, name: '' }) }
        : {
            ...field,
            name: where === 'field' ? changeName(field.name) : field.name,
            value: change(field.value, { in: where, name: field.name }),
            ...(field.filename !== undefined && { filename: changeName(field.filename) }),
          },
    );
  const json = (value: unknown, name: string, parents: readonly string[], keys: readonly string[]): unknown => {
    if (typeof value === 'string') return change(value, { in: 'json', name, parents, keys });
    if (value instanceof Unquoted) return new Unquoted(change(value.text, { in: 'number', name, parents, keys }));
    if (Array.isArray(value)) return value.map((each) => json(each, name, parents, keys));
    if (typeof value !== 'object' || value === null) return value;
    // In `{"name": "password", "value": "..."}`, another member says what the value is.
    const members = recordOf(value);
    const label = textOf(members.name ?? members.key ?? members.type) || name;
    return Object.fromEntries(
      Object.entries(members).map(([key, each]) => [
        changeName(key),
        json(each, key === 'value' ? label : key, [...parents, name], [...keys, key]),
      ]),
    );
  };
  const subprotocol = (name: string): string => change(name, inSubprotocol);
  const binaryPart = (part: string | Field): string | Field =>
    typeof part === 'string' ? part : { ...part, value: change(part.value, { in: 'text', name: part.name }) };
  const body = (old: Body): Body => {
    if (old.kind === 'size') return old;
    if (old.kind === 'binary') return { kind: 'binary', parts: old.parts.map(binaryPart) };
    if (old.kind === 'json') return { kind: 'json', value: json(old.value, '', [], []) };
    if (old.kind === 'text') return { kind: 'text', text: change(old.text, { in: 'text', name: '' }) };
    if (old.kind === 'socket') return { kind: 'socket', subprotocols: old.subprotocols.map(subprotocol) };
    return { kind: old.kind, fields: fields(old.fields, 'field') };
  };
  // A slash within a variable, as in `${a / b}`, does not end a segment.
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
    // A persisted query gets an empty kind, because only the server knows whether it changes anything.
    return operationName !== undefined && extensions !== undefined ? [{ kind: '', name: textOf(operationName) }] : [];
  });
}

const graphqlStart = /^\s*\{\s*\w|(?:^|[\n}])[ \t]*(query|mutation|subscription)\b\s*(\w+)?\s*[({@]/;

/** Returns the parts of the method of a JSON-RPC call, such as `order` and `create`. Empty for any other request. */
export function rpcMethodOf({ body }: Request): readonly string[] {
  const { method, params } = recordOf(body?.kind === 'json' ? body.value : null);
  return typeof method === 'string' && params !== undefined ? method.split(/[./]/) : [];
}

/** The `id` of a JSON-RPC call only counts the calls. */
export const isCallNumber = (request: Request, place: Place): boolean =>
  place.in === 'number' && place.keys?.join() === 'id' && rpcMethodOf(request).length > 0;

export const logoutWords = /\b(?:log|sign) ?(?:out|off)\b/;
const readingMethod = /^(?:get|list|read|search|find|fetch|count|autocomplete)\b(?!.*\b(?:or|and)\b)|\bget$/;

/** Returns whether a request may change something on the site. */
export function changesSomething(request: Request): boolean {
  const operations = graphqlOperations(request);
  if (operations.length > 0 && operations.every(({ kind }) => kind === 'query')) return false;
  return !safeMethods.has(request.method) && !readingMethod.test(spaced(rpcMethodOf(request).at(-1) ?? ''));
}

/** Turns the texts of a request into templates. `find` returns the template for a value, or null to keep it as text. */
export const toTemplates = (request: Request, find?: (value: string, place: Place) => string | null): Request =>
  mapValues(request, (value, place) => find?.(value, place) ?? literal(value), literal);

/** Returns a path with `:id` in place of ids and tokens, for names and messages. */
export const maskIds = (path: string): string =>
  path.replace(/\?.*/s, '').replace(/[^/]+/g, (segment) => (isId(segment) ? ':id' : segment));

/** File names and words that only look random, such as `app.3f2a91.js` and `contact-form-7`. */
const fileOrWords = /^[a-z][\w.-]*\.[a-z]{2,5}\d?$|^[a-z_-]+\d{1,2}$/i;
export const isId = (segment: string): boolean =>
  /^\d+$/.test(segment) || (looksRandom(segment) && !fileOrWords.test(segment));

/** Returns a name such as `POST /orders/:id`. */
export const nameOf = ({ method, path }: Request): string => `${method} ${maskIds(path) || '/'}`;
