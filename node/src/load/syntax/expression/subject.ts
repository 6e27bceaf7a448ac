import { withDetail } from '../../../lib/text/with-detail.ts';
import { ExpressionFailure } from './budget.ts';
import { double, fromJson } from './types.ts';

/** The response, event or message that a step has received. */
export interface Subject {
  /** Whether `body` is only the beginning of a longer one. */
  readonly isBodyCut?: boolean;
  readonly body: string;
  /** Null if the body is not JSON. Long numbers in `exactValue` are BigInt. */
  readonly json: { readonly exactValue: unknown } | null;
  readonly response?: {
    readonly status: number;
    readonly bodyBytes?: number;
    readonly bodyProblem?: string | null;
    headers(name: string): readonly string[];
  };
  readonly responseMs?: number;
  /** The path and URL after all redirects, and the cookies that the responses have set. */
  readonly path?: string;
  readonly url?: string;
  readonly cookies?: ReadonlyMap<string, string>;
  /** The type and the id of a server-sent event. */
  readonly type?: string;
  readonly id?: string;
  /** The bytes of a message, which need not be UTF-8. */
  readonly bytes?: Uint8Array;
}

/** The fields that conditions see, with their types in CEL. */
export const fieldTypes: Readonly<Record<Binding, Readonly<Record<string, string>>>> = {
  response: {
    status: 'int',
    headers: 'map<string, string>',
    body: 'string',
    bodyBytes: 'int',
    json: 'dyn',
    timeMs: 'double',
    path: 'string',
    url: 'string',
    cookies: 'map<string, string>',
  },
  event: { data: 'string', json: 'dyn', type: 'string', id: 'string' },
  message: { text: 'string', json: 'dyn', bytes: 'bytes' },
};

/** Returns a function that reads a field other than the headers. */
export function fieldReader(field: string): (subject: Subject) => unknown {
  switch (field) {
    case 'status':
      return ({ response }) => BigInt(response!.status);
    case 'bodyBytes':
      return ({ response }) => {
        if (response!.bodyBytes === undefined) throw new ExpressionFailure('only a plain HTTP response has bodyBytes');
        return BigInt(response!.bodyBytes);
      };
    case 'timeMs':
      return ({ responseMs }) => (responseMs === undefined ? undefined : double(responseMs));
    case 'cookies':
      return ({ cookies }) => cookies;
    case 'bytes':
      return ({ bytes }) => bytes;
    case 'path':
    case 'url':
    case 'type':
    case 'id':
      return (subject) => subject[field] ?? '';
    case 'json':
      return ({ json, response }) => {
        if (json === null) throw unreadable(response) ?? new ExpressionFailure('the received data is not JSON');
        return fromJson(json.exactValue);
      };
    default:
      return ({ body, response }) => {
        // A condition such as `!response.body.contains("error")` must not hold for a body that was not read.
        const failure = body === '' ? unreadable(response) : null;
        if (failure !== null) throw failure;
        return body;
      };
  }
}

function unreadable(response: Subject['response']): ExpressionFailure | null {
  const problem = response?.bodyProblem ?? null;
  return problem === null ? null : new ExpressionFailure(withDetail('the body cannot be read', problem));
}

/** The name under which a condition sees what a step has received. */
export type Binding = 'response' | 'event' | 'message';
