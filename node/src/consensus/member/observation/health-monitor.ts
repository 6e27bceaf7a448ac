import type { RaftCore } from '../../raft/core.ts';
import { electorateOf, hasMajority, majority, votesNeeded, votersOf } from '../../raft/state/quorum.ts';
import type { Member, NodeId } from '../../raft/types.ts';
import type { PeerStatus } from '../../transport/transport.ts';
import type { ConsensusStatus } from '../consensus.ts';
import type { ConsensusEvent, Health } from './events.ts';

export interface HealthMonitorOptions {
  readonly status: () => ConsensusStatus;
  readonly core: Pick<RaftCore, 'status'>;
  readonly peers: () => readonly PeerStatus[];
  readonly emit: (event: ConsensusEvent & { readonly kind: 'quorum' | 'health' }) => void;
}

interface Reached {
  readonly has: boolean;
  readonly ids: readonly NodeId[];
  readonly needed: number;
  readonly missing: number;
}

/**
 * Reports this member's health whenever it changes. Call `check` whenever something that the health depends on changes.
 */
export class HealthMonitor {
  readonly #options: HealthMonitorOptions;
  #hasQuorum = false;
  #health: Health | null = null;
  #isDiskStalled = false;
  /** The last entry in the most recent snapshot that a leader sent. */
  #snapshotIndex = 0;

  constructor(options: HealthMonitorOptions) {
    this.#options = options;
  }

  /** Call this when the disk stops responding, and when it responds again. */
  diskStalled(isStalled: boolean): void {
    this.#isDiskStalled = isStalled;
    this.check();
  }

  /** Call this when the leader sends a snapshot, because its log no longer has the entries that this member lacks. */
  snapshotArrives(index: number): void {
    if (index <= this.#snapshotIndex) return;
    this.#snapshotIndex = index;
    this.check();
  }

  /** Call this when entries were applied. It matters only while this member is catching up. */
  applied(): void {
    if (this.#health === 'recovering') this.check();
  }

  check(): void {
    const { status, peers, emit } = this.#options;
    const now = status();
    const { has, ids, needed, missing } = reachedFrom(now, peers());
    if (has !== this.#hasQuorum) {
      this.#hasQuorum = has;
      emit({ kind: 'quorum', has, reached: ids, needed });
    }
    const [health, reason] = this.#judge(now, missing);
    if (health === this.#health) return;
    this.#health = health;
    emit({ kind: 'health', health, reason });
  }

  #judge(status: ConsensusStatus, missing: number): readonly [Health, string] {
    const { leaderId, appliedIndex } = status;
    if (this.#isDiskStalled) return ['unhealthy', 'the disk is not responding or is full; see the log'];
    if (leaderId === null) return ['unhealthy', 'no leader is known'];
    // A healthy member is always slightly behind, so only one that was unhealthy has to catch up first.
    const isBack = this.#health === 'unhealthy' || this.#health === 'recovering';
    const neededIndex = Math.max(this.#snapshotIndex, isBack ? this.#committedIndex() : 0);
    if (appliedIndex < neededIndex) return ['recovering', `catching up to entry ${neededIndex}`];
    if (missing > 0) return ['degraded', `${missing} of the voters cannot be reached from here`];
    return ['healthy', `${leaderId} leads, and all voters are connected`];
  }

  /** The last entry known to be committed, here or at the leader. */
  #committedIndex(): number {
    const { commitIndex, leaderCommitIndex } = this.#options.core.status();
    return Math.max(commitIndex, leaderCommitIndex);
  }
}

/**
 * Returns the voters that are connected and still have the disk that the log names, including this node. Before the
 * cluster is founded, returns this node and every connected peer.
 */
function reachedFrom({ nodeId, membership, listedSize }: ConsensusStatus, peers: readonly PeerStatus[]): Reached {
  const connected = peers.flatMap(({ state, identity }) =>
    state === 'connected' && identity !== null ? [identity] : [],
  );
  if (membership === null) {
    const ids = [nodeId, ...connected.map((peer) => peer.nodeId)];
    const needed = majority(listedSize);
    return { has: ids.length >= needed, ids, needed, missing: listedSize - ids.length };
  }
  const isReached = ({ id, incarnation }: Member): boolean =>
    id === nodeId || connected.some((peer) => peer.nodeId === id && peer.incarnation === incarnation);
  const electorate = electorateOf(membership);
  const voters = votersOf(electorate);
  const ids = voters.filter(isReached).map(({ id }) => id);
  return {
    has: hasMajority(electorate, isReached),
    ids,
    needed: votesNeeded(electorate),
    missing: voters.length - ids.length + membership.unmet,
  };
}
