import type { DraftStep } from '../plan/draft-plan.ts';
import { fixedIdsIn } from '../values/id-names.ts';

/** What a response that differs says about the reason. */
export interface Signs {
  readonly status: number;
  /** The site's own message, or an empty text. */
  readonly said: string;
  readonly isLoggedOut: boolean;
}

/** Returns the cause that a response points to, or null. A guess would send the reader the wrong way. */
export function causeOfResponse(step: DraftStep, { status, said, isLoggedOut }: Signs): string | null {
  if (status === 429) return 'the site limits the rate of this request';
  if (status >= 500) return 'the site fails on this request; check its log';
  if (/[cx]srf|forgery|\bnonce|(?:authenticity|security|form) token/i.test(said))
    return 'the request lacks a valid token against request forgery';
  if (step.isLogin === true)
    return isLoggedOut || /password|credential/i.test(said) ? 'the site refuses the login; check the password' : null;
  if (isLoggedOut) return 'the user is not logged in. Record the login too, in a private window, and check the secrets';
  const fixed = status === 404 || status === 410 ? fixedIdsIn(step.request) : [];
  if (fixed.length > 0) return 'the request has a hard-coded id, and the site has no such item';
  if (/unique|duplicate|already (?:exists|(?:been )?(?:taken|in use|used|registered))/i.test(said))
    return 'the site accepts a value in the request only once';
  return status === 422 ? 'the site rejects a value in the request' : null;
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
