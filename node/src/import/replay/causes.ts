import { isBasicLogin } from '../har/basic-login.ts';
import type { DraftStep } from '../plan/draft-plan.ts';
import { fixedIdsIn } from '../values/id-names.ts';

/** What a response that differs says about the reason. */
export interface Signs {
  readonly status: number;
  /** The site's own message, or an empty text. */
  readonly said: string;
  readonly isLoggedOut: boolean;
  /** The kinds of authentication that the site asks for, and whether the step has an `Authorization` header. */
  readonly challenges: readonly string[];
  readonly hasCredentials: boolean;
}

/** Returns the cause that a response points to, or null. A guess would send the reader the wrong way. */
export function causeOfResponse(step: DraftStep, signs: Signs): string | null {
  const { status, said, isLoggedOut } = signs;
  if (status === 429) return 'the site limits the rate of this request';
  if (status >= 500) return 'the site fails on this request; check its log';
  if (/[cx]srf|forgery|\bnonce|(?:authenticity|security|form) token/i.test(said))
    return 'the request lacks a valid token against request forgery';
  if (step.isLogin === true)
    return isLoggedOut || /password|credential/i.test(said) ? 'the site refuses the login; check the password' : null;
  if (isLoggedOut)
    return (
      causeOfChallenge(step, signs) ??
      'the user is not logged in. Record the login too, in a private window, and check the secrets'
    );
  const fixed = status === 404 || status === 410 ? fixedIdsIn(step.request) : [];
  if (fixed.length > 0) return 'the request has a hard-coded id, and the site has no such item';
  if (/unique|duplicate|already (?:exists|(?:been )?(?:taken|in use|used|registered))/i.test(said))
    return 'the site accepts a value in the request only once';
  return status === 422 ? 'the site rejects a value in the request' : null;
}

function causeOfChallenge({ request, auth }: DraftStep, { challenges, hasCredentials }: Signs): string | null {
  if (challenges.includes('basic')) {
    if (!hasCredentials)
      return 'the site asks for Basic authentication, and the step sends no Authorization header. Add "auth" with "type: basic" to the plan, or record the login too';
    if (auth?.type === 'basic' || request.headers.some(isBasicLogin))
      return 'the site refuses the user or the password of Basic authentication';
  }
  const [first] = challenges;
  return first !== undefined && challenges.every((each) => ['digest', 'ntlm', 'negotiate'].includes(each))
    ? `the site asks for ${first} authentication, which tutti does not support`
    : null;
}

/** Like `causeOfResponse`, for a step that has failed without a response. */
export function causeOfFailure(kind: string, reason: string): string | null {
  if (kind === 'unbuilt')
    return 'an earlier response lacks a value that this step needs. Run tutti try to see the responses';
  if (kind === 'unreachable') return 'the site cannot be reached from here';
  return kind === 'token' && /\b40[13]\b|invalid_(?:client|grant)/.test(reason)
    ? 'the server refuses the credentials'
    : null;
}
