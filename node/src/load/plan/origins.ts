import type { Plan } from './plan.ts';

export type Origins = Pick<Plan, 'baseUrl' | 'credentialOrigins'>;

/** Returns the origin of a complete URL, with http for ws. Returns null for a path, or if a variable decides the origin. */
export function writtenOrigin(url: string): string | null {
  const [start = ''] = /^(?:http|ws)s?:\/\/[^/?]*/i.exec(url.trim()) ?? [];
  return start.includes('${') ? null : (URL.parse(start.replace(/^ws/i, 'http'))?.origin ?? null);
}

/** Lists the origins that get `auth` and the credentials of `customHeaders`, with null for each that is not known yet. */
export const trustedOrigins = ({ baseUrl, credentialOrigins = [] }: Origins): readonly (string | null)[] =>
  [baseUrl, ...credentialOrigins].map(writtenOrigin);

/** Returns whether it is certain that none of these addresses, of which there is at least one, gets credentials. */
export function areAllElsewhere(plan: Origins, addresses: readonly string[]): boolean {
  const [trusted, origins] = [trustedOrigins(plan), addresses.map(writtenOrigin)];
  return origins.length > 0 && !trusted.includes(null) && origins.every((each) => each && !trusted.includes(each));
}

/** Says that a step's origin does not get these headers of `customHeaders`, and gives both ways to write the step. */
export const strayCredentials = (names: readonly string[], origin: string): string =>
  `goes to another origin than baseUrl, which does not get ${names.join(', ')} of customHeaders; to send it there, add "credentialOrigins: ['${origin}']" to "config", or else give the step ${names.length === 1 ? 'the header' : 'the headers'} ${names.map((name) => `"${name}: null"`).join(' and ')}`;
