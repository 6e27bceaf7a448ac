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

/** Returns why a secret must not be sent to this URL, or null if it would not cross an untrusted network in plain HTTP. */
export function clearTextProblem(secret: string, url: string, trustsNetwork: boolean, remedy: string): string | null {
  if (trustsNetwork) return null;
  const { protocol, hostname, origin } = new URL(url);
  if (protocol === 'https:' || isLoopback(hostname)) return null;
  return (
    `${secret} would cross the network to ${origin} unencrypted. ${remedy}. ` +
    'If nobody else can read this network, pass --trust-network or set TUTTI_TRUST_NETWORK=true'
  );
}

/** Throws SETTINGS_INVALID if a command would send a secret to one of these URLs in clear text. */
export function refuseClearText(secret: string, urls: readonly string[], trustsNetwork = false): void {
  for (const url of urls) {
    const problem = clearTextProblem(secret, url, trustsNetwork, 'Use HTTPS or a tunnel such as ssh -L');
    if (problem !== null) throw new TuttiError('SETTINGS_INVALID', problem);
  }
}

/** Returns the headers that send the token, if any, to these URLs. Throws as `refuseClearText` does. */
export function authorizationFor(
  urls: readonly string[],
  { token, trustsNetwork }: ApiCredentials,
): Record<string, string> {
  if (token === null) return {};
  refuseClearText('the API token', urls, trustsNetwork);
  return { authorization: `Bearer ${token}` };
}
