import { groupBy, mostFrequent } from '../../lib/collections.ts';
import { writtenOrigin } from '../../load/plan/steps.ts';
import type { Field } from '../http/request.ts';
import { placeholder } from '../text/templates.ts';
import { basicHeader } from '../values/secrets.ts';
import type { Auth, DraftStep } from './draft-plan.ts';
import { isCredential } from '../../load/syntax/values/headers.ts';

const hasName = (one: Field, other: Field): boolean => one.name.toLowerCase() === other.name.toLowerCase();
const isSame = (one: Field, other: Field): boolean => hasName(one, other) && one.value === other.value;

/**
 * Returns the headers that are worth moving to `customHeaders`, because that makes the plan shorter even if some steps
 * must then remove them.
 */
export function sharedHeaders(steps: readonly DraftStep[], base: string): readonly Field[] {
  const auth = sharedAuth(steps, base);
  const all = steps.flatMap((step) => (auth === undefined ? step.request.headers : headersOf(step, auth, base)));
  return [...groupBy(all, ({ name }) => name.toLowerCase())].flatMap(([name, headers]) => {
    const value = mostFrequent(headers.map((header) => header.value));
    const same = headers.filter((header) => header.value === value);
    // A shared Content-Type would override that of a form, and a shared Authorization would conflict with `auth`.
    const isOwn = name === 'content-type' || (name === 'authorization' && steps.some((step) => step.auth));
    return !isOwn && same.length > 1 + steps.length - headers.length ? same.slice(0, 1) : [];
  });
}

/** What the steps of a scenario share, and so need not repeat. */
export interface SharedRequest {
  readonly base: string;
  readonly headers: readonly Field[];
  readonly auth: Auth | undefined;
  readonly credentialOrigins: readonly string[];
}

/** Lists the other origins whose steps send one of the shared credentials. */
export function credentialOriginsOf(
  steps: readonly DraftStep[],
  base: string,
  shared: readonly Field[],
): readonly string[] {
  const credentials = shared.filter(isCredential);
  const senders = steps.filter(({ request }) =>
    request.headers.some((own) => credentials.some((each) => isSame(each, own))),
  );
  return [...new Set(senders.map(({ request }) => originOf(request.base)))].filter(
    (each) => each !== '' && each !== originOf(base),
  );
}

const originOf = (base: string): string => writtenOrigin(base) ?? base;

/** Returns how the headers of a step differ from the shared headers. The value null removes a shared header. */
export function ownHeaders(step: DraftStep, shared: SharedRequest): ReadonlyMap<string, string | null> | undefined {
  const own = headersOf(step, shared.auth, shared.base);
  const origin = originOf(step.request.base);
  const isListed = shared.credentialOrigins.includes(origin);
  // The origin of such a step is a variable, which may stand for any host.
  const needsOwnCredentials = !isListed && step.request.base !== shared.base;
  const headers = new Map<string, string | null>();
  if (isListed && shared.auth !== undefined && !own.some(({ name }) => /^authorization$/i.test(name)))
    headers.set('Authorization', null);
  for (const header of own)
    if (!shared.headers.some((each) => isSame(each, header)) || (needsOwnCredentials && isCredential(header)))
      headers.set(header.name, header.value);
  for (const header of shared.headers) if (!own.some((each) => hasName(each, header))) headers.set(header.name, null);
  return headers.size > 0 ? headers : undefined;
}

/**
 * Returns the `auth` that all steps share. If their `auth` differs, returns the first one that uses OAuth, if any,
 * because no header can replace it.
 */
export function sharedAuth(steps: readonly DraftStep[], base: string): Auth | undefined {
  const own = steps.filter(({ request }) => request.base === base).map(({ auth }) => auth);
  const isShared = own.every((auth) => JSON.stringify(auth) === JSON.stringify(own[0]));
  return isShared ? own[0] : own.find((auth) => auth?.type === 'oauth2');
}

/** Returns the headers of a step, plus Authorization if the scenario's `auth` does not cover the step. */
function headersOf({ request, auth }: DraftStep, shared: Auth | undefined, base: string): readonly Field[] {
  if (auth === undefined || (request.base === base && JSON.stringify(auth) === JSON.stringify(shared)))
    return request.headers;
  const { type, user = '', password = '', token = placeholder('secret.access_token') } = auth;
  const header = {
    name: 'Authorization',
    value: type === 'basic' ? basicHeader({ user, password }) : `Bearer ${token}`,
  };
  return [...request.headers.filter((each) => !hasName(each, header)), header];
}
