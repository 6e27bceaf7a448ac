import type { NodeId } from '../types.ts';

/**
 * Maximum number of appends in flight to one peer. If one is lost or overtaken, the peer refuses all later ones, and
 * they are sent again; the limit bounds that waste. Without it, reordering in a simulation turned 400 waiting entries
 * into three million messages. Entries that have to wait are sent later, in larger appends.
 */
const maxInflightAppends = 64;

type Mode = 'probe' | 'assumed' | 'replicate' | 'snapshot';

/**
 * What a leader knows about one peer's log (compare etcd's tracker/progress.go).
 *
 * - `probe`: gets one append at a time, until the point where the logs agree is found.
 * - `assumed`: is assumed to have every entry that the leader had when it was elected, and gets a pipeline until its
 *   first answer shows whether that is true.
 * - `replicate`: gets a pipeline, bounded in bytes.
 * - `snapshot`: lacks entries that the leader's log no longer has, and gets only heartbeats until it has the snapshot.
 */
export class Progress {
  readonly id: NodeId;
  mode: Mode = 'probe';
  /** The last index known to match the leader's log and to be durable at the peer. */
  matchIndex = 0;
  /** The next entry to send. */
  nextIndex: number;
  /** In mode `snapshot`, the index of the newest snapshot when the transfer began. */
  snapshotIndex = 0;
  /** Whether a probe is in flight. A second one would reveal nothing new. */
  probing = false;
  /** The highest commit index sent to this peer in an append, so that the leader sends only changes. */
  sentCommitIndex = 0;
  lastHeardMs: number | null;
  /** How often a passive learner needs a message; null for any other peer. */
  maxIdleMs: number | null = null;
  lastHeartbeatMs = -Infinity;
  lastAppendMs = -Infinity;
  /** When the peer last stored more of the log, or was last seen to lack none of it. */
  lastStoredMs = -Infinity;
  /** Whether the peer reports that it is still applying old entries. If it led now, writers would have to wait. */
  isReplaying = false;
  /** Whether the silence of this peer has been reported (liveness.ts). */
  isSilent = false;
  /** The latest heartbeat round that this peer has answered. */
  answeredRound = 0;
  /** When the leader sent the latest round for which this peer has promised a lease. */
  leaseFromMs = -Infinity;
  /** In mode `assumed`, the first entry that was sent. */
  #assumedFrom = 0;
  /** Appends in flight, oldest first. */
  readonly #inflight: { readonly lastIndex: number; readonly bytes: number }[] = [];
  #inflightBytes = 0;

  constructor(id: NodeId, nextIndex: number, lastHeardMs: number | null) {
    this.id = id;
    this.nextIndex = nextIndex;
    this.lastHeardMs = lastHeardMs;
  }

  /**
   * Starts sending at once. The peer voted for this leader, so its log most likely ends where the leader's did, and the
   * first commands need not wait for its answer to the leader's own entry. This is safe: a peer whose log ends
   * elsewhere refuses them.
   */
  assumeInSync(): void {
    this.#assumedFrom = this.nextIndex;
    this.#switchTo('assumed', this.nextIndex);
  }

  /** Whether another append may be sent before one is acknowledged. At least one always may. */
  hasRoom(maxInflightBytes: number): boolean {
    return this.#inflightBytes < maxInflightBytes && this.#inflight.length < maxInflightAppends;
  }

  sent(lastIndex: number, bytes: number): void {
    if (this.mode === 'probe') {
      this.probing = true;
      return;
    }
    if (bytes === 0) return;
    this.#inflight.push({ lastIndex, bytes });
    this.#inflightBytes += bytes;
    this.nextIndex = lastIndex + 1;
  }

  /**
   * Handles an acknowledgement up to `index`. Late and repeated ones never move an index back (scenario R8). An
   * acknowledgement also ends a snapshot transfer, whichever snapshot arrived, if the leader's log, which begins after
   * `baseIndex`, continues from there (scenario S6).
   */
  acknowledge(index: number, baseIndex: number): void {
    while (this.#inflight.length > 0 && this.#inflight[0]!.lastIndex <= index) {
      this.#inflightBytes -= this.#inflight.shift()!.bytes;
    }
    const reachesMatch = index >= this.matchIndex;
    this.matchIndex = Math.max(this.matchIndex, index);
    this.nextIndex = Math.max(this.nextIndex, this.matchIndex + 1);
    if (this.mode === 'assumed') this.mode = 'replicate';
    const goesOn = this.mode === 'probe' ? reachesMatch : this.mode === 'snapshot' && this.matchIndex >= baseIndex;
    if (goesOn) this.#switchTo('replicate', this.matchIndex + 1);
  }

  /**
   * Handles a refusal of the append after `refusedIndex`. `agreeIndex` is the leader's guess of where the logs agree,
   * and the leader's log begins after `baseIndex`. Returns false if the refusal is stale (scenario R8).
   */
  refuse(refusedIndex: number, agreeIndex: number, baseIndex: number): boolean {
    if (refusedIndex <= this.matchIndex || this.mode === 'snapshot') return false;
    if (this.mode === 'replicate') {
      this.#probeFromMatch(baseIndex);
      return true;
    }
    if (this.mode === 'probe' && this.nextIndex - 1 !== refusedIndex) return false;
    this.#switchTo('probe', Math.max(Math.min(refusedIndex, agreeIndex + 1), this.matchIndex + 1));
    return true;
  }

  /** Handles a new or lost connection: whatever was in flight may be gone. */
  restart(baseIndex: number): void {
    this.maxIdleMs = null;
    if (this.mode === 'probe') this.#switchTo('probe', this.nextIndex);
    else if (this.mode === 'assumed') this.#switchTo('probe', Math.max(this.#assumedFrom, baseIndex + 1));
    else this.#probeFromMatch(baseIndex);
  }

  /** Sends only heartbeats until `endSnapshot`, or until an acknowledgement shows that the snapshot arrived. */
  startSnapshot(snapshotIndex: number): void {
    this.#switchTo('snapshot', this.nextIndex);
    this.snapshotIndex = snapshotIndex;
  }

  /**
   * Makes the leader ask where the peer stands at the peer's next sign of life, because the snapshot or its
   * acknowledgement may be lost (scenario S6).
   */
  endSnapshot(baseIndex: number): void {
    if (this.mode !== 'snapshot') return;
    this.#switchTo('probe', Math.max(this.snapshotIndex, baseIndex, this.matchIndex) + 1);
    this.probing = true;
  }

  /**
   * Probes from the first unacknowledged entry that the leader still has. The peer's answer shows whether it has the
   * earlier ones.
   */
  #probeFromMatch(baseIndex: number): void {
    this.#switchTo('probe', Math.max(this.matchIndex, baseIndex) + 1);
  }

  #switchTo(mode: Mode, nextIndex: number): void {
    this.mode = mode;
    this.nextIndex = nextIndex;
    this.probing = false;
    this.#inflight.length = 0;
    this.#inflightBytes = 0;
  }
}
