import { setTimeout } from 'node:timers/promises';
import { type RoleWait, waitForRole } from '../../lib/async/new-role.ts';
import { monotonicMs } from '../../lib/clock.ts';
import { type GoogleTokenRequest, tokenOf, type TokenResult } from '../generator/auth/token-cache.ts';
import { requestOf, signedAudienceProblem } from '../plan/steps.ts';
import { sequencesOf } from '../plan/flow.ts';
import type { Plan } from '../plan/plan.ts';
import { explainFailure, identityToken, MissingRole, selfSignedToken } from './google-credentials.ts';

/** An audience for which plans may get an identity token, and the only origin to which they may send that token. */
export interface GoogleAudience {
  readonly audience: string;
  readonly origin: string;
}

/** Google's tokens last an hour. This machine's clock may be wrong, so a token's lifetime is clamped to this range. */
const minLifetimeMs = 10_000;
const maxLifetimeMs = 3_600_000;

/** Gets this machine's identity token for the plan's target, if PLAN_GOOGLE_AUDIENCES allows it. Never rejects. */
export async function fetchIdentityToken(
  { audience, selfSigned }: GoogleTokenRequest,
  plan: Plan,
  allowed: readonly GoogleAudience[],
  roleWait: RoleWait | undefined,
  signal: AbortSignal,
): Promise<TokenResult> {
  const refusal = (selfSigned ? signedAudienceProblem(audience) : null) ?? refusalOf(audience, plan, allowed);
  if (refusal !== null) return { ok: false, reason: refusal };
  const ask = async (): Promise<TokenResult> => {
    const askedMs = monotonicMs();
    const asking = selfSigned ? selfSignedToken(audience) : identityToken(audience);
    const token = await Promise.race([asking, setTimeout(plan.timeoutMs, null, { ref: false })]);
    if (token === null) throw new Error(`no response within ${plan.timeoutMs} ms`);
    const { exp } = JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString()) as { exp: number };
    return tokenOf(token, askedMs, Math.min(maxLifetimeMs, Math.max(minLifetimeMs, exp * 1_000 - Date.now() || 0)));
  };
  const lacksRole = (thrown: unknown): boolean => thrown instanceof MissingRole;
  try {
    return await (roleWait === undefined ? ask() : waitForRole(ask, lacksRole, roleWait, signal));
  } catch (error) {
    const failure = error instanceof SyntaxError ? new Error('the response is not a token') : (error as Error);
    return { ok: false, reason: `no identity token from Google: ${explainFailure(failure)}` };
  }
}

/** Returns the entry of PLAN_GOOGLE_AUDIENCES that allows an audience at an origin. */
export const audienceEntry = (audience: string, origin: string): string =>
  URL.parse(audience)?.origin === origin ? audience : `${audience}=${origin}`;

/**
 * Returns why a plan gets no token, or null. The token lets its holder act as this machine, so a plan must not be able
 * to send it to just any server.
 */
export function refusalOf(audience: string, plan: Plan, allowed: readonly GoogleAudience[]): string | null {
  const { origin, protocol } = new URL(plan.baseUrl);
  if (!allowed.some((each) => each.audience === audience && each.origin === origin)) {
    const entry = audienceEntry(audience, origin);
    return `this machine does not give plans an identity token for ${audience} at ${origin}; add ${entry} to PLAN_GOOGLE_AUDIENCES`;
  }
  // All Cloud Run services share one front end, which routes by the Host header.
  const headers = [
    ...plan.headers,
    ...sequencesOf(plan).flatMap(({ steps }) => steps.flatMap((step) => requestOf(step)?.headers ?? [])),
  ];
  if (headers.some(({ name }) => name.toLowerCase() === 'host'))
    return 'a plan with an identity token must not set the Host header';
  const isDiverted = plan.resolve !== null || plan.proxy !== undefined;
  return isDiverted && (protocol !== 'https:' || plan.skipTlsVerify)
    ? 'with config.resolveTargetAddr or a proxy, an identity token is sent only over https and without skipTlsVerify'
    : null;
}
