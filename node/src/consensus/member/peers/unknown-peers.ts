import { parseAddress } from '../../../lib/net/address.ts';
import type { RaftCore } from '../../raft/core.ts';
import { memberIds } from '../../raft/state/membership.ts';
import type { NodeId } from '../../raft/types.ts';
import { defaultClusterPort } from '../../transport/addresses.ts';
import type { PeerIdentity, Transport } from '../../transport/transport.ts';
import type { PeerReconciler } from './peer-reconciler.ts';
import type { Consensus } from '../consensus.ts';
import type { ConsensusEvent } from '../observation/events.ts';

/** The method by which a member asks the leader to dial a peer that the leader may not know either. */
export const reportPeerMethod = 'consensus.callBack';
/** If the leader does not answer, it is asked again when the peer next connects. */
const askTimeoutMs = 2_000;

export interface UnknownPeersOptions {
  readonly core: Pick<RaftCore, 'status'>;
  readonly transport: Pick<Transport, 'peers'>;
  readonly peerReconciler: Pick<PeerReconciler, 'dialUnknown'>;
  readonly request: Consensus<unknown>['request'];
  /** Whether this node is waiting to be added to a cluster, whichever that is. */
  readonly joins: boolean;
  /**
   * Whether discovery adds a removed node again when it comes back. There is then no need to let it in and tell it of
   * its removal.
   */
  readonly readmits: boolean;
  readonly acceptsLearners?: boolean;
}

/** What a node knows about its own cluster. */
export interface OwnCluster {
  /** The ids that connected peers announce; null for a peer that has no cluster yet, or is not certain of it. */
  readonly told: readonly (string | null)[];
  /** The id in this node's own log, where the founding may not be certain yet. */
  readonly logged: string | null;
  readonly joins: boolean;
}

/**
 * Whether a peer that claims this cluster id, and has proven the secret, belongs to this node's cluster. A node that is
 * waiting to be added accepts any cluster.
 */
export function isOfCluster(claimed: string | null, { told, logged, joins }: OwnCluster): boolean {
  const own = told.find((id) => id !== null) ?? logged;
  return claimed !== null && (own === null ? joins : own === claimed);
}

/**
 * Handles peers that belong to this cluster but are in neither the list nor the log of this node. Such a peer may have
 * been added since this node last received the log, and may be the only node that can lead. Or it may have been removed
 * while it was away, and needs a leader's log to learn that. This node cannot tell the two cases apart, so it always
 * connects to the peer; the core decides whose messages count.
 */
export class UnknownPeers {
  readonly #options: UnknownPeersOptions;

  constructor(options: UnknownPeersOptions) {
    this.#options = options;
  }

  /**
   * Call this when a peer has connected to this node and proven its identity. It says that it can be reached at
   * `address`.
   */
  onConnected({ nodeId, clusterId, isLearner }: PeerIdentity, address: string): void {
    const { core, readmits, acceptsLearners = false } = this.#options;
    const { leaderId, membership } = core.status();
    if (acceptsLearners && isLearner && membership !== null) return this.#dial(nodeId, address);
    // The log names no addresses of the founders, so a node that joined while one was away learns its address only
    // here.
    const isMember = membership !== null && memberIds(membership).includes(nodeId);
    if (readmits && leaderId !== null && membership !== null && !isMember) return;
    if (this.#isOfThisCluster(clusterId)) this.#dial(nodeId, address);
  }

  observe(event: ConsensusEvent): void {
    const isRelevant = event.kind === 'peerUp' || (event.kind === 'raft' && event.event.kind === 'leaderChanged');
    if (isRelevant) this.#askLeader();
  }

  /** Answers `reportPeerMethod`: a member has met a peer that this node, the leader, may not know. */
  readonly serve = (body: Uint8Array): Promise<Uint8Array> => {
    const [id, address] = Buffer.from(body).toString().split(' ');
    if (id !== undefined && address !== undefined) this.#dial(id, address);
    return Promise.resolve(new Uint8Array());
  };

  #isOfThisCluster(clusterId: string | null): boolean {
    const { core, transport, joins } = this.#options;
    const connected = transport.peers().filter(({ state }) => state === 'connected');
    const told = connected.map(({ identity }) => identity?.clusterId ?? null);
    return isOfCluster(clusterId, { told, logged: core.status().membership?.clusterId ?? null, joins });
  }

  #dial(id: NodeId, address: string): void {
    if (typeof parseAddress(address, defaultClusterPort) !== 'string')
      this.#options.peerReconciler.dialUnknown(id, address);
  }

  /**
   * Asks the leader to dial the peers that are connected here but are not members: neither side may know where the
   * other is.
   */
  #askLeader(): void {
    const { core, transport, request, readmits } = this.#options;
    const { id: self, leaderId, membership } = core.status();
    if (readmits || leaderId === null || leaderId === self || membership === null) return;
    const members = memberIds(membership);
    for (const { address, identity, state } of transport.peers()) {
      if (state !== 'connected' || identity === null || identity.clusterId !== membership.clusterId) continue;
      const { nodeId } = identity;
      if (members.includes(nodeId) || nodeId === leaderId) continue;
      void request(leaderId, reportPeerMethod, Buffer.from(`${nodeId} ${address}`), askTimeoutMs).catch(
        () => undefined,
      );
    }
  }
}
