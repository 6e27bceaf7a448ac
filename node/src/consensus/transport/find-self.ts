import { canonicalHost, formatAddress, isWildcard } from '../../lib/net/address.ts';
import { isLoopback } from '../../lib/net/loopback.ts';
import { addressKey } from './addresses.ts';
import type { ListedPeer } from './transport.ts';

export interface OwnAddresses {
  /** From the settings or the data directory; null if neither has one. */
  readonly nodeId: string | null;
  readonly bind: { readonly host: string; readonly port: number };
  /** The address that other nodes dial, if it differs from `bind`. */
  readonly advertise: { readonly host: string; readonly port: number } | null;
  /** The addresses of all network interfaces of this machine. */
  readonly interfaceAddresses: readonly string[];
  readonly hostName: string;
  /** The addresses of the list's host names, for those that were looked up. */
  readonly resolved: ReadonlyMap<string, readonly string[]>;
}

export type SelfInList = { readonly index: number } | { readonly reason: string };

/**
 * Finds this node's element of the list: by its id, then by the advertised address, then by the bind address, and
 * finally as the only element with this node's port and a host of this machine. If there is none, `reason` says what
 * was searched for and which setting to change.
 */
export function findSelf(list: readonly ListedPeer[], own: OwnAddresses): SelfInList {
  if (own.nodeId !== null) {
    const byId = list.findIndex(({ id }) => id === own.nodeId);
    if (byId >= 0) return { index: byId };
    if (list.every(({ id }) => id !== null)) {
      return {
        reason: `CLUSTER_NODES (${describe(list)}) names no node "${own.nodeId}": set CLUSTER_NODE_ID to the id of this node's own entry`,
      };
    }
  }
  const candidates = list.flatMap((peer, index) => (mayBeThisNode(peer, own) ? [{ peer, index }] : []));
  for (const address of own.advertise === null ? [own.bind] : [own.advertise, own.bind]) {
    const key = addressKey(address.host, address.port);
    const exact = candidates.find(({ peer }) => addressKey(peer.host, peer.port) === key);
    if (exact !== undefined) return { index: exact.index };
  }
  const [first, ...others] = candidates.filter(({ peer }) => isThisMachine(peer, own));
  if (first === undefined) return { reason: notFound(list, own) };
  if (others.length === 0) return { index: first.index };
  const matching = describe([first, ...others].map(({ peer }) => peer));
  return {
    reason: `several elements of CLUSTER_NODES match this machine (${matching}): set CLUSTER_NODE_ID to one of their ids`,
  };
}

/** An element with another node's id is never this node, whatever its address. */
function mayBeThisNode(peer: ListedPeer, own: OwnAddresses): boolean {
  return own.nodeId === null || peer.id === null;
}

function isThisMachine(peer: ListedPeer, own: OwnAddresses): boolean {
  if (peer.port !== (own.advertise ?? own.bind).port) return false;
  const wildcard = isWildcard(own.bind.host);
  const bound = canonicalHost(own.bind.host);
  return [peer.host, ...(own.resolved.get(peer.host) ?? [])].map(canonicalHost).some((host) => {
    // A node that is bound to a single address can be reached only there.
    if (!wildcard) return host === bound || (host === 'localhost' && isLoopback(bound));
    return (
      host === canonicalHost(own.hostName) ||
      isLoopback(host) ||
      own.interfaceAddresses.map(canonicalHost).includes(host)
    );
  });
}

function notFound(list: readonly ListedPeer[], own: OwnAddresses): string {
  const { host, port } = own.advertise ?? own.bind;
  const machine = isWildcard(host) ? ` (${[own.hostName, ...own.interfaceAddresses].join(', ')})` : '';
  const id = own.nodeId === null ? '' : `"${own.nodeId}", `;
  return `CLUSTER_NODES (${describe(list)}) does not contain this node: ${id}${formatAddress(host, port)}${machine}`;
}

function describe(list: readonly ListedPeer[]): string {
  return list.map(({ id, host, port }) => (id === null ? '' : `${id}=`) + formatAddress(host, port)).join(',');
}
