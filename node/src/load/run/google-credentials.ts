import { createSign } from 'node:crypto';
import type { AuthClient, GoogleAuth } from 'google-auth-library';

// Gets the tokens that prove this machine's identity from its Application Default Credentials.

/** IAP accepts a token for at most an hour. */
const lifetimeSecs = 3_600;
/** A token is dated back, so that it is already valid if this machine's clock is slightly ahead. */
const clockSkewSecs = 30;

const credentialsRemedy = 'run on Google Cloud with a service account, or set GOOGLE_APPLICATION_CREDENTIALS';
const accountRemedy =
  'impersonate one with: gcloud auth application-default login --impersonate-service-account=ACCOUNT; or give the workload identity federation a service account';
const roleRemedy =
  'enable iamcredentials.googleapis.com, and grant roles/iam.serviceAccountTokenCreator on that account (in a stack, tutti:signTokens does both)';

/** A failure whose message already has its remedy. */
class TokenFailure extends Error {}

/** Google has answered 403, as it also does while a new role has not taken effect. */
export class MissingRole extends TokenFailure {}

/** Returns the cause of a failure of the functions below, and its remedy. */
export const explainFailure = (error: Error): string =>
  error instanceof TokenFailure ? error.message : `${error.message}; ${credentialsRemedy}`;

/** Returns an ID token that Google has issued for the audience. Rejects if the credentials cannot get one. */
export async function identityToken(audience: string): Promise<string> {
  // With a key file, a scope would become part of the request for the ID token, which must have only an audience.
  const auth = await openCredentials({});
  const client = await auth.getClient();
  if ('fetchIdToken' in client) return (await auth.getIdTokenClient(audience)).idTokenProvider.fetchIdToken(audience);
  // The library gets no ID token for workload identity federation, although its service account may ask for one.
  const account = await accountOf(auth);
  return askIam(client, account, 'generateIdToken', { audience, includeEmail: true });
}

/**
 * Returns a JWT for the audience that this machine's service account has signed. The audience is the only claim that
 * the caller chooses. Rejects if there is no such account, or if it may not sign.
 */
export async function selfSignedToken(audience: string): Promise<string> {
  const { Impersonated, JWT } = await import('google-auth-library');
  const auth = await openCredentials({ scopes: 'https://www.googleapis.com/auth/cloud-platform' });
  const client = await auth.getClient();
  const account = await accountOf(auth);
  const iat = Math.floor(Date.now() / 1_000) - clockSkewSecs;
  const payload = JSON.stringify({ iss: account, sub: account, aud: audience, iat, exp: iat + lifetimeSecs });
  if (client instanceof JWT && client.key !== undefined) return signWithKey(payload, client.key, client.keyId);
  if (!(client instanceof Impersonated)) return askIam(client, account, 'signJwt', { payload });
  // The credentials that may impersonate an account may also sign for it, while the account itself usually may not.
  const { sourceClient, delegates } = client as unknown as { sourceClient: AuthClient; delegates: readonly string[] };
  return askIam(sourceClient, account, 'signJwt', { payload, delegates });
}

/** Opens the Application Default Credentials. Only their first use fails if there are none. */
export async function openCredentials(options: { readonly scopes?: string }): Promise<GoogleAuth> {
  const { GoogleAuth } = await import('google-auth-library');
  // Pass a dummy project, because the library would otherwise run `gcloud` to find one.
  return new GoogleAuth({ projectId: 'not-asked-for', ...options });
}

async function accountOf(auth: GoogleAuth): Promise<string> {
  const { client_email: account } = await auth.getCredentials();
  if (account === undefined) throw new TokenFailure(`the credentials have no service account; ${accountRemedy}`);
  return account;
}

function signWithKey(payload: string, key: string, kid: string | undefined): string {
  const header = JSON.stringify({ alg: 'RS256', typ: 'JWT', kid });
  const content = [header, payload].map((part) => Buffer.from(part).toString('base64url')).join('.');
  return `${content}.${createSign('RSA-SHA256').update(content).sign(key, 'base64url')}`;
}

/** Calls a method of the Service Account Credentials API, and returns the token in its response. */
async function askIam(
  caller: AuthClient,
  account: string,
  method: 'signJwt' | 'generateIdToken',
  data: object,
): Promise<string> {
  // Log in first, so that a failure of the login is not taken for a missing role.
  await caller.getAccessToken();
  const url = `https://iamcredentials.${caller.universeDomain}/v1/projects/-/serviceAccounts/${account}:${method}`;
  try {
    const response = await caller.request<{ signedJwt?: string; token?: string }>({ method: 'POST', url, data });
    return response.data.signedJwt ?? response.data.token ?? '';
  } catch (error) {
    const { message, status } = error as Error & { readonly status?: number };
    const failure = `${method} failed for ${account} (${message})`;
    if (status === 403) throw new MissingRole(`${failure}; ${roleRemedy}`);
    throw new TokenFailure(`${failure}; check that this machine can reach iamcredentials.googleapis.com`);
  }
}
