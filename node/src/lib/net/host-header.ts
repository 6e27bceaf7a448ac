import { isIP } from 'node:net';
import { hostname } from 'node:os';

/**
 * Returns whether the Host header of a request names this machine, as a defence against DNS rebinding. Any IP address
 * will do, because a name server cannot redirect an address. A host name must be in `ownNames`, in lower case.
 */
export function isOwnHost(hostHeader: string | undefined, ownNames: ReadonlySet<string>): boolean {
  const name = hostName(hostHeader ?? '');
  return isIP(name) !== 0 || ownNames.has(name);
}

/**
 * Returns the names of this machine in lower case. `given` contains the host it listens on, its name in the lists of
 * other nodes, and the names that the operator adds.
 */
export function ownHostNames(given: readonly string[]): ReadonlySet<string> {
  return new Set(['localhost', hostname(), ...given].map((name) => name.toLowerCase()));
}

/** Returns the host without its port and without the brackets of an IPv6 address. */
export function hostName(hostHeader: string): string {
  const bracketed = /^\[([^\]]+)\]/.exec(hostHeader);
  return (bracketed?.[1] ?? hostHeader.replace(/:\d+$/, '')).toLowerCase();
}
