/** What the errors of Google's provider mean. Pulumi passes on only their text. */

type Reasons = readonly (readonly [pattern: RegExp, reason: string])[];

/** Google refuses requests until it knows a new account or a newly enabled API everywhere, which can take minutes. */
const propagationErrors: Reasons = [
  [
    /service ?account\b.*(does not exist|not found|may not exist)|(unknown|not have access to) service account/i,
    'a new service account has not propagated yet',
  ],
  [/SERVICE_DISABLED|accessNotConfigured|has not been used in project/, 'an API is not enabled everywhere yet'],
];

/** Ten minutes in all. Google says that a change typically takes two minutes, and sometimes seven or more. */
export const retryPausesSecs: readonly number[] = [5, 10, 15, 30, 60, 60, 60, 120, 120, 120];

const transientErrors: Reasons = [
  ...propagationErrors,
  [
    /Error (429|50[0234])\b|rateLimitExceeded|RATE_LIMIT_EXCEEDED|resourceNotReady|concurrent policy changes/,
    'Google is busy',
  ],
  [/connection reset|i\/o timeout|TLS handshake timeout|unexpected EOF/, 'a connection failed'],
];

const reasonAmong = (reasons: Reasons, errors: readonly string[]): string | null =>
  reasons.find(([pattern]) => errors.some((error) => pattern.test(error)))?.[1] ?? null;

/** A lack of quota or of machines may come with status 429 or 503, but outlasts the retries. */
const isExhausted = (error: string): boolean =>
  /quota\b.*exceeded|RESOURCE_POOL_EXHAUSTED|not have enough resources/i.test(error) && !/per.?minute/i.test(error);

/** Returns why another update may succeed after one that ended with these errors, or null. */
export const transientReasonOf = (errors: readonly string[]): string | null =>
  errors.some(isExhausted) ? null : reasonAmong(transientErrors, errors);

/** Returns what has not propagated yet, or null if the error has another cause. */
export const propagationReasonOf = (error: string): string | null => reasonAmong(propagationErrors, [error]);

/** Whether the provider failed after Google had accepted a new resource. It waits for one, labels it and reads it back. */
export const isAfterCreation = (error: string): boolean =>
  /Error (when reading|reading|waiting|adding|setting|updating)/i.test(error) &&
  // This operation fails as a whole, and leaves no machine.
  !/Error waiting for instance to create: The user does not have access/.test(error);

/** Whether the zone has no machines or disks left, lacks the machine type, or does not exist. */
export const isZoneError = (error: string): boolean =>
  /RESOURCE_POOL_EXHAUSTED|not have enough resources|currently unavailable in the|does not exist in zone|unknown zone|denied on 'locations\//i.test(
    error,
  );
