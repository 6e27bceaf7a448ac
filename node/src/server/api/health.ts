import { connectionProblem } from '../../consensus/network.ts';
import type { ConsensusStatus } from '../../consensus/index.ts';
import type { ApiBackend } from './backend.ts';

export type NodeState = 'forming' | 'follower' | 'candidate' | 'leader';

/** A node is forming until its log holds the first membership, because until then it has no cluster to follow. */
export function nodeState(status: ConsensusStatus): NodeState {
  if (status.membership === null) return 'forming';
  switch (status.role) {
    case 'leader':
      return 'leader';
    case 'follower':
      return 'follower';
    case 'candidate':
    case 'preCandidate':
      return 'candidate';
  }
}

export interface ClusterHealth {
  readonly state: NodeState;
  readonly node_id: string;
  readonly region: string;
  /** When the process of this node started (ISO 8601). */
  readonly running_since?: string;
  readonly leader_id: string | null;
  readonly term: number;
  /** The number of members, this node included. It is 1 until the cluster is founded. */
  readonly peers: number;
  /** A leader is known, and every listed member is connected and has the role that it asks for. No plan is needed. */
  readonly cluster_formed: boolean;
  /** A run is in progress, and every node that prepared it has acknowledged it. */
  readonly cluster_ready: boolean;
  readonly cluster_id: string | null;
  readonly commit_index: number;
  readonly applied_index: number;
  readonly members: readonly {
    readonly id: string | null;
    readonly address: string | null;
    readonly connected: boolean;
    /** The member is a voter, and the cluster knows its disk. */
    readonly bound: boolean;
    /** The member's role in the log, or null if it is not a member (yet). */
    readonly role: 'voter' | 'learner' | null;
    /** Why the member is not connected, or null. */
    readonly reason: string | null;
  }[];
  /**
   * What needs an operator's attention: a peer with another id, cluster, address or disk than expected, too few
   * reachable members for a leader, a problem with this node's plan file, or a result that it cannot save.
   */
  readonly problems: readonly {
    readonly address: string;
    readonly reason: string;
    /** Present if no leader can be elected: the reason, without the remedies. */
    readonly no_quorum?: string;
  }[];
  /** Present if the timings are too short for the round trips that this node measures. Says which would fit. */
  readonly warning?: string;
}

export function clusterHealth(backend: ApiBackend): ClusterHealth {
  const status = backend.status();
  const { nodeId } = status;
  const voters = status.membership?.voters ?? [];
  const bound = (id: string | null): boolean => voters.some((voter) => voter.id === id);
  const learners = status.membership?.learners ?? [];
  const roleOf = (id: string | null): 'voter' | 'learner' | null =>
    bound(id) ? 'voter' : learners.some((learner) => learner === id) ? 'learner' : null;
  const peers = backend.peers();
  const others = peers.map((peer) => {
    const id = peer.identity?.nodeId ?? peer.expectedId;
    const reason = connectionProblem(peer);
    return { id, address: peer.address, connected: reason === null, bound: bound(id), role: roleOf(id), reason };
  });
  const isSettled = ({ identity }: (typeof peers)[number], role: 'voter' | 'learner' | null): boolean =>
    role === (identity?.isLearner === true ? 'learner' : 'voter');
  const warning = backend.timingsAdvice?.() ?? null;
  return {
    state: nodeState(status),
    node_id: nodeId,
    region: backend.region,
    running_since: new Date(performance.timeOrigin).toISOString(),
    leader_id: status.leaderId,
    term: status.term,
    peers: status.membership === null ? 1 : voters.length + learners.length + status.membership.unmet,
    cluster_formed:
      status.leaderId !== null &&
      status.membership?.unmet === 0 &&
      others.every((other, index) => other.connected && isSettled(peers[index]!, other.role)),
    // Without a leader, the cluster does not count as ready, because this node may have missed the end of the run.
    cluster_ready: status.leaderId !== null && (backend.localRun()?.acknowledged ?? false),
    cluster_id: status.membership?.clusterId ?? null,
    commit_index: status.commitIndex,
    applied_index: status.appliedIndex,
    members: [
      { id: nodeId, address: null, connected: true, bound: bound(nodeId), role: roleOf(nodeId), reason: null },
      ...others,
    ],
    problems: status.problems.map(({ noQuorum, ...rest }) => (noQuorum ? { ...rest, no_quorum: noQuorum } : rest)),
    ...(warning !== null && { warning }),
  };
}

/** A node is ready when it knows a leader, because then it can answer or forward every request. */
export function readiness(status: ConsensusStatus): { readonly ready: boolean; readonly reason?: string } {
  if (status.membership === null) return { ready: false, reason: 'forming: waiting for a majority of the founders' };
  if (status.leaderId === null) return { ready: false, reason: 'no leader is known' };
  return { ready: true };
}
