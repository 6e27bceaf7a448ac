import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { networkInterfaces } from 'node:os';
import { TuttiError } from '../../lib/errors.ts';
import { isLoopback } from '../../lib/net/loopback.ts';
import { type HostAndPort, isWildcard, parseAddress } from '../../lib/net/address.ts';
import type { Settings } from '../../settings/schema.ts';

/** Returns CLUSTER_SELF_ADDR, or null if it is not set. Throws SETTINGS_INVALID. */
export function advertisedAddress({ bindAddress, selfAddress }: Settings): HostAndPort | null {
  if (selfAddress === null) return null;
  const parsed = parseAddress(selfAddress, bindAddress.port);
  if (typeof parsed === 'string') throw new TuttiError('SETTINGS_INVALID', `CLUSTER_SELF_ADDR: ${parsed}`);
  return parsed;
}

/**
 * Returns the address at which other machines reach the cluster's port: CLUSTER_SELF_ADDR, or else the address that the
 * port is bound to. If that is every address of this machine, it returns the one from which the machine reaches
 * `server`. Rejects with SETTINGS_INVALID.
 */
export async function reachableAddress(settings: Settings, server: URL): Promise<HostAndPort> {
  const { bindAddress } = settings;
  const advertised = advertisedAddress(settings);
  if (advertised !== null) return advertised;
  if (!isWildcard(bindAddress.host)) return bindAddress;
  const local = await localAddressTowards(server);
  // If the server is on this machine, the route to it does not show how other machines reach this one.
  const host = local !== null && !isLoopback(local) ? local : (externalAddress() ?? local ?? '127.0.0.1');
  return { host, port: bindAddress.port };
}

/** Connecting a UDP socket only looks up the route; it sends nothing. */
async function localAddressTowards({ hostname, port }: URL): Promise<string | null> {
  const socket = createSocket(hostname.startsWith('[') ? 'udp6' : 'udp4');
  try {
    const connected = once(socket, 'connect');
    socket.connect(Number(port === '' ? 8500 : port), hostname.replace(/^\[|\]$/g, ''));
    await connected;
    return socket.address().address;
  } catch {
    // There is no route, or the name does not resolve yet. The first request to the server reports that.
    return null;
  } finally {
    socket.close();
  }
}

function externalAddress(): string | null {
  const all = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  return all.find(({ family, internal }) => family === 'IPv4' && !internal)?.address ?? null;
}
