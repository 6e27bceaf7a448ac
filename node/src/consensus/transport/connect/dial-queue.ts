import { handshakeTimeoutMs } from '../handshake/handshake.ts';

/** Up to this many peers, even a slow machine finishes all handshakes at once in time. */
export const fewPeers = 16;

/** Returns how many peers a node dials at a time. Learners need the voters first, so a voter dials more. */
export function maxDials(peers: number, isLearner: boolean): number {
  if (peers <= fewPeers) return Infinity;
  return isLearner ? 2 : 8;
}

/** Returns the time limit for a handshake on an open connection. The peer may have all other nodes to answer first. */
export function busyHandshakeTimeoutMs(peers: number): number {
  return Math.max(handshakeTimeoutMs, Math.min(100 * peers, 30_000));
}

/**
 * Limits how many attempts to connect are under way. Handshakes that all begin together also end together, so on a busy
 * machine they would all miss their time limit and begin again, for ever.
 */
export class DialQueue {
  readonly #limit: () => number;
  readonly #random: () => number;
  readonly #waiting = new Set<() => void>();
  readonly #answers = new Set<() => void>();
  readonly #active = new Set<() => void>();

  constructor(limit: () => number, random: () => number) {
    this.#limit = limit;
    this.#random = random;
  }

  /**
   * Calls `dial` when there is room. A voter is dialled at once, since everything else depends on it. The answer to a
   * peer that has dialled this node has room that dead peers cannot fill.
   */
  add(dial: () => void, kind: 'voter' | 'answer' | 'other'): void {
    if (kind === 'voter' || this.#limit() === Infinity) return this.#start(dial, false);
    (kind === 'answer' ? this.#answers : this.#waiting).add(dial);
    // Peers are added many at a time, and the choice must be among all of them.
    queueMicrotask(() => this.#fill());
  }

  /** Call this when an attempt has ended, or is no longer wanted. */
  remove(dial: () => void): void {
    for (const set of [this.#waiting, this.#answers, this.#active]) set.delete(dial);
    this.#fill();
  }

  /** Drops the attempts that have not begun. */
  clear(): void {
    this.#waiting.clear();
    this.#answers.clear();
  }

  #fill(): void {
    const limit = this.#limit();
    for (const dial of this.#answers) if (this.#active.size < 2 * limit) this.#start(dial);
    // In a fixed order, all nodes would dial the same peer at the same time.
    while (this.#waiting.size > 0 && this.#active.size < limit)
      this.#start([...this.#waiting][Math.floor(this.#random() * this.#waiting.size)]!);
  }

  #start(dial: () => void, takesRoom = true): void {
    this.#waiting.delete(dial);
    this.#answers.delete(dial);
    if (takesRoom) this.#active.add(dial);
    dial();
  }
}
