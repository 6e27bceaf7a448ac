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
  readonly #waiting = new Set<() => void>();
  readonly #urgent = new Set<() => void>();
  readonly #active = new Set<() => void>();

  constructor(limit: () => number) {
    this.#limit = limit;
  }

  /** Calls `dial` as soon as there is room. Urgent attempts go first, and have room that dead peers cannot fill. */
  add(dial: () => void, isUrgent: boolean): void {
    this.#waiting.delete(dial);
    (isUrgent ? this.#urgent : this.#waiting).add(dial);
    this.#fill();
  }

  /** Call this when an attempt has ended, or is no longer wanted. */
  remove(dial: () => void): void {
    for (const set of [this.#waiting, this.#urgent, this.#active]) set.delete(dial);
    this.#fill();
  }

  /** Drops the attempts that have not begun. */
  clear(): void {
    this.#waiting.clear();
    this.#urgent.clear();
  }

  #fill(): void {
    this.#start(this.#urgent, 2 * this.#limit());
    this.#start(this.#waiting, this.#limit());
  }

  #start(queue: Set<() => void>, limit: number): void {
    for (const dial of queue) {
      if (this.#active.size >= limit) return;
      queue.delete(dial);
      this.#active.add(dial);
      dial();
    }
  }
}
