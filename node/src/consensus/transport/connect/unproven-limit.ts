import { remoteHost } from '../stream/remote-address.ts';

/** The room for connections that have proven nothing, besides one for each peer. */
export const spareConnections = 64;
/** A node that joins does not know yet how many members will dial it, so this many hosts count as peers. */
export const maxUnknownHosts = 448;

/**
 * Returns the connection to close if there are too many whose peers have not proven their identity. `remotes` are their
 * addresses, oldest first. All peers dial a restarted node at once, and if they had to share less room than they need,
 * each one that retries would end the handshake of another.
 *
 * The choice is the oldest connection of the host with the most. A member has only one and proves itself within a few
 * round trips, so a host that blocks the port has many.
 */
export function connectionToDrop(remotes: readonly string[], expectedPeers: number): string | undefined {
  if (remotes.length <= spareConnections + expectedPeers) return undefined;
  const hosts = remotes.map(remoteHost);
  const counts = new Map<string, number>();
  for (const host of hosts) counts.set(host, (counts.get(host) ?? 0) + 1);
  if (remotes.length <= spareConnections + Math.min(counts.size, maxUnknownHosts)) return undefined;
  const most = Math.max(...counts.values());
  return remotes[hosts.findIndex((host) => counts.get(host) === most)];
}
