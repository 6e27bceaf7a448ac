/** The headers in which Google's front ends take a token, so that `Authorization` is left to the application. */
export const googleHeaders = ['X-Serverless-Authorization', 'Proxy-Authorization'] as const;

/** An `auth` as written in a plan, or as stored. */
interface AnyAuth {
  readonly type?: unknown;
  readonly header?: unknown;
}

/** Returns the name of the header that an `auth` sets. */
export const authHeaderOf = (auth: AnyAuth | null): string =>
  googleHeaders.find((name) => name === auth?.header) ?? 'Authorization';

/** Lists the `auth` that a scenario sends. Its own replaces that of the plan only if both set the same header. */
export function authsOf<Auth extends AnyAuth>(
  { auth: ofPlan }: { readonly auth?: Auth },
  { auth }: { readonly auth?: Auth },
): readonly Auth[] {
  if (auth === undefined) return ofPlan === undefined ? [] : [ofPlan];
  return ofPlan === undefined || authHeaderOf(ofPlan) === authHeaderOf(auth) ? [auth] : [ofPlan, auth];
}

/**
 * Returns why a node signs no token for this audience, or null. Google's APIs also accept self-signed tokens, for
 * audiences such as https://pubsub.googleapis.com/, so only the form that is peculiar to IAP is safe.
 */
export const signedAudienceProblem = (audience: string): string | null =>
  /^https?:\/\/[^\s/]+\/(?:\S*\/)?\*$/.test(audience)
    ? null
    : 'with selfSigned, the audience must be the URL of the service followed by /*, as in https://shop.example/*';
