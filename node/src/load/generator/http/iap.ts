import type { Response } from '../response.ts';
import { redirectStatuses } from '../../plan/statuses.ts';
import { redirectTarget } from './redirect.ts';
import { hostOf, type HttpRequest } from './request.ts';

// Recognizes the responses that Google's Identity-Aware Proxy (IAP) sends in place of the service behind it.

/** IAP marks its own responses with this header. */
export const iapHeader = 'x-goog-iap-generated-response';

/** Each has at most 100 characters, because the closing lines of a run cut a longer reason off. */
const reasons = {
  signIn: 'Identity-Aware Proxy (IAP) wants a sign-in; use google auth with selfSigned, and check its header',
  invalid: 'Identity-Aware Proxy (IAP) got no valid token; use "auth" of type google, and check its audience',
  denied: 'Identity-Aware Proxy (IAP) denies access; grant the account roles/iap.httpsResourceAccessor',
  quota: 'Identity-Aware Proxy (IAP) has used up the quota of the whole project; lower the load',
};

/** Why a step fails that has followed IAP's redirect to extract from the page behind it, and has not found its values. */
export const signInReason = reasons.signIn;

export const isFromIap = (response: Response): boolean => response.headers(iapHeader).length > 0;

export const isOverIapQuota = (response: Response): boolean => response.status === 429 && isFromIap(response);

/** Names IAP and the remedy if the response is its redirect, its 401, 403 or 429. Returns null for any other response. */
export function iapReason(response: Response): string | null {
  if (!isFromIap(response)) return null;
  if (redirectStatuses.includes(response.status)) return reasons.signIn;
  if (response.status === 429) return reasons.quota;
  return response.status === 401 ? reasons.invalid : response.status === 403 ? reasons.denied : null;
}

/**
 * Returns why a response fails its step as a refusal by IAP, or null if the step treats it like any other response.
 * `readsSignIn` says that the step extracts from the sign-in page, or takes its address for a later step.
 * `isAfterIap` says that the step has already followed a redirect of IAP, which may lead to Google in several hops.
 */
export function iapRefusal(
  request: HttpRequest,
  response: Response,
  readsSignIn: boolean,
  isAfterIap: boolean,
): string | null {
  const { status } = response;
  if (!redirectStatuses.includes(status)) return iapReason(response);
  const isMarked = isFromIap(response);
  if (!isMarked && !isAfterIap) return null;
  const { id, secure } = request.origin;
  const target = redirectTarget(id + request.path, status, response.headers('location')[0]);
  const refusal = isMarked && !readsSignIn ? reasons.signIn : null;
  if (typeof target === 'string') return refusal;
  // A load test must never reach Google's sign-in page, which no plan can pass anyway.
  if (/^accounts\.google\.com\.?$/.test(target.hostname)) return reasons.signIn;
  const ownOrigins = [id, URL.parse(`${secure ? 'https' : 'http'}://${hostOf(request)}`)?.origin];
  return ownOrigins.includes(target.origin) ? null : refusal;
}
