import { type Field, headerOf, type Request } from '../http/request.ts';
import type { RecordedResponse } from '../plan/draft-plan.ts';
import type { ReaderParts } from '../reader.ts';
import type { Entry } from './entries.ts';

// A browser sends the credentials of Basic authentication only after a 401. Playwright records such a request once,
// with the headers of its first attempt and the response to its second.

const prefix = 'without basic ';

/** The key of the guess that the site answers a request without the credentials of Basic authentication. */
export const keyOfBasicLogin = ({ number }: RecordedResponse): string => prefix + String(number);

export const isKeyOfBasicLogin = (key: string): boolean => key.startsWith(prefix);

/** Returns the Basic credentials that the browser has next sent to the origin of an entry without any, or else last. */
function missingBasicLogin(entry: Entry, entries: readonly Entry[]): Field | undefined {
  const { request, response } = entry;
  if (headerOf(request.headers, 'authorization') !== undefined || response.status === 401) return undefined;
  const at = entries.indexOf(entry);
  return [...entries.slice(at + 1), ...entries.slice(0, at).reverse()]
    .flatMap((each) => (each.request.base === request.base ? each.request.headers : []))
    .find(isBasicLogin);
}

export const isBasicLogin = ({ name, value }: Field): boolean =>
  /^authorization$/i.test(name) && /^basic /i.test(value);

/** Adds the credentials to the request of an entry if a replay was asked for them, and else notes that it may be. */
export function withBasicLogin(
  request: Request,
  entry: Entry,
  entries: readonly Entry[],
  { lessons, omissions }: ReaderParts,
): Request {
  const login = missingBasicLogin(entry, entries);
  if (login === undefined) return request;
  if (lessons.reversed.has(keyOfBasicLogin(entry.response)))
    return { ...request, headers: [...request.headers, login] };
  if (!lessons.isReplay || (lessons.hasFailed && !lessons.responses.has(entry.response.number)))
    omissions.note(
      'requests without the Authorization header of the others; add it where Basic authentication asks for it (--replay does that)',
      entry.source,
    );
  return request;
}
