import { setTimeout } from 'node:timers/promises';
import { monotonicMs } from '../../lib/clock.ts';
import { tokenOf, type TokenResult } from '../generator/auth/token-cache.ts';
import { sequencesOf } from '../plan/flow.ts';
import type { Plan } from '../plan/plan.ts';
import { requestOf } from '../plan/kinds/kinds.ts';

/** An audience for which plans may get an identity token, and the only origin to which they may send it. */
export interface GoogleAudience {
  readonly audience: string;
  readonly origin: string;
}

/** Google's tokens last an hour. The clock of this machine may be wrong, so it is trusted only within these limits. */
const minLifetimeMs = 10_000;
const maxLifetimeMs = 3_600_000;

/** Gets an identity token of this machine for the target of a plan, if its operator allows that. Never rejects. */
export async function fetchIdentityToken(
  audience: string,
  plan: Plan,
  allowed: readonly GoogleAudience[],
): Promise<TokenResult> {
  const refusal = refusalOf(audience, plan, allowed);
  if (refusal !== null) return { ok: false, reason: refusal };
  const askedMs = monotonicMs();
  try {
    const token = await Promise.race([askGoogle(audience), setTimeout(plan.timeoutMs, null, { ref: false })]);
    if (token === null) throw new Error(`no answer within ${plan.timeoutMs} ms`);
    const { exp } = JSON.parse(Buffer.from(token.split('.')[1] ?? '', 'base64url').toString()) as { exp: number };
    return tokenOf(token, askedMs, Math.min(maxLifetimeMs, Math.max(minLifetimeMs, exp * 1_000 - Date.now() || 0)));
  } catch (error) {
    const cause = error instanceof SyntaxError ? 'the answer is not a token' : (error as Error).message;
    const remedy = 'run on Google Cloud with a service account, or set GOOGLE_APPLICATION_CREDENTIALS';
    return { ok: false, reason: `no identity token from Google: ${cause}; ${remedy}` };
  }
}

/** Anyone who has the token can act as this machine, so a plan must not be able to send it to a server of its choice. */
function refusalOf(audience: string, plan: Plan, allowed: readonly GoogleAudience[]): string | null {
  const { origin, protocol } = new URL(plan.baseUrl);
  if (!allowed.some((each) => each.audience === audience && each.origin === origin)) {
    const entry = URL.parse(audience)?.origin === origin ? audience : `${audience}=${origin}`;
    return `this machine does not give plans an identity token for ${audience} at ${origin}; add ${entry} to PLAN_GOOGLE_AUDIENCES`;
  }
  // One front end serves all of Cloud Run, and chooses the service by this header.
  const headers = [
    ...plan.headers,
    ...sequencesOf(plan).flatMap(({ steps }) => steps.flatMap((step) => requestOf(step)?.headers ?? [])),
  ];
  if (headers.some(({ name }) => name.toLowerCase() === 'host'))
    return 'a plan with an identity token must not set the Host header';
  const isDiverted = plan.resolve !== null || plan.proxy !== undefined;
  return isDiverted && (protocol !== 'https:' || plan.skipTlsVerify)
    ? 'an identity token goes to another address or through a proxy only over https, and without skipTlsVerify'
    : null;
}

async function askGoogle(audience: string): Promise<string> {
  const { GoogleAuth } = await import('google-auth-library');
  // Without a project, the library would run `gcloud` to find one.
  const client = await new GoogleAuth({ projectId: 'not-asked-for' }).getIdTokenClient(audience);
  return client.idTokenProvider.fetchIdToken(audience);
}
