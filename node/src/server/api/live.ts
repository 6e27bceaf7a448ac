import { formatAddress } from '../../consensus/transport/addresses.ts';
import { isWildcard } from '../../consensus/transport/find-self.ts';
import { isLoopback } from '../../lib/net/loopback.ts';
import { parseAddress } from '../../lib/net/parse-address.ts';
import type { LiveView } from '../../load/result/progress.ts';
import type { ApiBackend } from './backend.ts';

/** What `GET /live` says besides the run. */
export type LiveCluster = Pick<LiveView, 'isStandalone' | 'leaderId' | 'members' | 'problems'>;

/** Describes the cluster as this node sees it. The other nodes are taken to use the same `scheme` as this one. */
export function liveCluster(backend: ApiBackend, scheme: string): LiveCluster {
  const { leaderId, nodeId, problems } = backend.status();
  const others = backend.peers().map(({ address, expectedId, identity, state }) => ({
    id: identity?.nodeId ?? expectedId ?? address,
    region: identity?.region ?? null,
    url: identity === null ? null : apiUrl(scheme, identity.apiAddress, address),
    connected: state === 'connected',
  }));
  const members = [{ id: nodeId, region: backend.region, url: null, connected: true }, ...others];
  return {
    isStandalone: false,
    leaderId,
    members: members.sort((one, other) => (one.id < other.id ? -1 : 1)),
    problems: problems.map(({ address, reason }) => `${address}: ${reason}`),
  };
}

/** Returns null if a browser could not reach the peer's API at this address, or would reach another machine. */
function apiUrl(scheme: string, apiAddress: string, peerAddress: string): string | null {
  const [api, peer] = [parseAddress(apiAddress, 0), parseAddress(peerAddress, 0)];
  if (typeof api === 'string' || typeof peer === 'string' || api.port === 0) return null;
  if (isLoopback(api.host) && !isLoopback(peer.host)) return null;
  return `${scheme}://${formatAddress(isWildcard(api.host) ? peer.host : api.host, api.port)}`;
}
