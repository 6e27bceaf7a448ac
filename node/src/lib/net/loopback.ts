import { once } from 'node:events';
import { type AddressInfo, createServer, isIPv4, isIPv6 } from 'node:net';

/**
 * Returns whether only this machine can reach the address. `localhost` is the only host name that counts, because any
 * other name may resolve to a different address after the check.
 */
export function isLoopback(host: string): boolean {
  const name = host.replace(/^\[(.*)\]$/, '$1').toLowerCase();
  if (isIPv4(name)) return name.startsWith('127.');
  if (isIPv6(name)) return isLoopbackV6(name);
  return name === 'localhost';
}

function isLoopbackV6(name: string): boolean {
  // An IPv4 address mapped into IPv6 (RFC 4291 section 2.5.5.2), in its usual notation.
  const mapped = /^::ffff:(\d+\.\d+\.\d+\.\d+)$/.exec(name)?.[1];
  if (mapped !== undefined) return mapped.startsWith('127.');
  // A URL cannot contain the interface of a link-local address.
  return new URL(`http://[${name.replace(/%.*$/, '')}]/`).hostname === '[::1]';
}

/** Returns a port of 127.0.0.1 that was free a moment ago. */
export async function freePort(): Promise<number> {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  server.close();
  await once(server, 'close');
  return port;
}
