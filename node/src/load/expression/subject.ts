import type { Binding } from '../plan/used-variables.ts';
import { ExpressionFailure, fromJson } from './values.ts';

/** What a step has received: a response, an event or a message. */
export interface Subject {
  readonly body: string;
  /** Null if the body is not JSON. Long numbers in `exactValue` are BigInt. */
  readonly json: { readonly exactValue: unknown } | null;
  readonly response?: { readonly status: number; headers(name: string): readonly string[] };
  readonly responseMs?: number;
  /** Where the redirects of a request ended, and the cookies that its responses set. */
  readonly path?: string;
  readonly url?: string;
  readonly cookies?: ReadonlyMap<string, string>;
  /** Those of a server-sent event. */
  readonly type?: string;
  readonly id?: string;
}

/** The fields that conditions see, with their types in CEL. */
export const fieldTypes: Readonly<Record<Binding, Readonly<Record<string, string>>>> = {
  response: {
    status: 'int',
    headers: 'map<string, string>',
    body: 'string',
    json: 'dyn',
    timeMs: 'double',
    path: 'string',
    url: 'string',
    cookies: 'map<string, string>',
  },
  event: { data: 'string', json: 'dyn', type: 'string', id: 'string' },
  message: { text: 'string', json: 'dyn' },
};

export const bodyFields: readonly string[] = ['body', 'data', 'text', 'json'];

/** Returns a function that reads a field other than the headers. `paths` lead to all that is used of its value. */
export function fieldReader(field: string, paths: readonly (readonly string[])[]): (subject: Subject) => unknown {
  switch (field) {
    case 'status':
      return ({ response }) => BigInt(response!.status);
    case 'timeMs':
      return ({ responseMs }) => responseMs;
    case 'cookies':
      return ({ cookies }) => cookies;
    case 'path':
    case 'url':
    case 'type':
    case 'id':
      return (subject) => subject[field] ?? '';
    case 'json': {
      const convert = converterOf(paths);
      return ({ json }) => {
        if (json === null) throw new ExpressionFailure('what was received is not JSON');
        return convert(json.exactValue);
      };
    }
    default:
      return ({ body }) => body;
  }
}

/** Converts only the parts of a document that the paths lead to, which is often one value among thousands. */
function converterOf(paths: readonly (readonly string[])[]): (value: unknown) => unknown {
  if (paths.some(({ length }) => length === 0)) return fromJson;
  const fields = [...new Set(paths.map(([key]) => key!))].map((key) => ({
    key,
    convert: converterOf(paths.filter(([first]) => first === key).map(([, ...rest]) => rest)),
  }));
  return (value) => {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return fromJson(value);
    const map = new Map<string, unknown>();
    for (const { key, convert } of fields)
      if (Object.hasOwn(value, key)) map.set(key, convert((value as Record<string, unknown>)[key]));
    return map;
  };
}
