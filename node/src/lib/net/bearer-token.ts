import { createHash, timingSafeEqual } from 'node:crypto';
import { TuttiError } from '../errors.ts';
import { isLoopback } from './loopback.ts';

/**
 * Returns whether an Authorization header carries this bearer token. Compares digests, so that the time it takes reveals
 * neither the content nor the length of the token. The scheme is case-insensitive (RFC 9110, section 11.1).
 */
export function hasBearerToken(authorization: string | undefined, token: string): boolean {
  const given = /^bearer +(.*)$/i.exec(authorization ?? '')?.[1];
  return given !== undefined && timingSafeEqual(digest(given), digest(token));
}

function digest(text: string): Buffer {
  return createHash('sha256').update(text).digest();
}

export interface ApiCredentials {
  readonly token: string | null;
  /** Whether the user has said that nobody else can read the network. Default: false. */
  readonly trustsNetwork?: boolean;
}

/** Throws SETTINGS_INVALID if the token would cross an untrusted network in plain HTTP on its way to this URL. */
export function refuseTokenInClear(
  url: string,
  { token, trustsNetwork = false }: ApiCredentials,
  remedy = 'Use HTTPS or a tunnel such as ssh -L',
): void {
  if (token === null || trustsNetwork) return;
  const { protocol, hostname, origin } = new URL(url);
  if (protocol === 'https:' || isLoopback(hostname)) return;
  throw new TuttiError(
    'SETTINGS_INVALID',
    `the API token would cross the network to ${origin} unencrypted. ${remedy}. ` +
      'If nobody else can read this network, pass --trust-network or set TUTTI_TRUST_NETWORK=true',
  );
}

/** Returns the headers that send the token, if any, to these URLs. Throws as `refuseTokenInClear` does. */
export function authorizationFor(urls: readonly string[], credentials: ApiCredentials): Record<string, string> {
  for (const url of urls) refuseTokenInClear(url, credentials);
  return credentials.token === null ? {} : { authorization: `Bearer ${credentials.token}` };
}
