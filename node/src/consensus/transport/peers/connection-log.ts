import type { Clock } from '../../../lib/clock.ts';
import type { Log } from '../../../lib/log.ts';
import type { NodeId } from '../../raft/types.ts';
import { stableAfterMs } from '../connect/backoff.ts';

/** A refusal that persists is logged again after this time, so that it appears in every part of a log. */
const repeatAfterMs = 60_000;

/**
 * The number of peers to remember, which is more than any list contains. The next refusal of a forgotten peer is logged
 * again, which does no harm.
 */
const maxPeers = 64;

/** The last refusal of a peer. */
interface LoggedRefusal {
  readonly reason: string;
  readonly loggedMs: number;
  /** Cancels the delayed "connected" message. */
  readonly cancel: () => void;
}

/**
 * Logs when peers connect and disconnect. A peer that is refused as soon as it connects comes back every two seconds
 * until an operator acts. So after a peer's first refusal, `connected` is logged only if the connection lasts, and a
 * repeated refusal is logged only if its reason is new or a minute has passed.
 */
export class ConnectionLog {
  readonly #log: Log;
  readonly #clock: Clock;
  readonly #refusals = new Map<NodeId, LoggedRefusal>();

  constructor(log: Log, clock: Clock) {
    this.#log = log;
    this.#clock = clock;
  }

  connected(peer: NodeId, address: string): void {
    const log = (): void => this.#log.info({ peer, address }, 'connected');
    const refusal = this.#refusals.get(peer);
    if (refusal === undefined) return log();
    refusal.cancel();
    const cancel = this.#clock.at(this.#clock.nowMs() + stableAfterMs, () => {
      this.#refusals.delete(peer);
      log();
    });
    this.#refusals.set(peer, { ...refusal, cancel });
  }

  lost(peer: NodeId, reason: string, isRefusal: boolean): void {
    const nowMs = this.#clock.nowMs();
    const refusal = this.#refusals.get(peer);
    refusal?.cancel();
    if (refusal?.reason === reason && nowMs - refusal.loggedMs < repeatAfterMs) return;
    this.#log.info({ peer }, `lost: ${reason}`);
    this.#refusals.delete(peer);
    if (!isRefusal) return;
    this.#refusals.set(peer, { reason, loggedMs: nowMs, cancel: () => undefined });
    const [oldest] = this.#refusals;
    if (this.#refusals.size > maxPeers && oldest !== undefined) this.#forget(oldest);
  }

  /** Cancels all delayed messages. */
  close(): void {
    for (const known of [...this.#refusals]) this.#forget(known);
  }

  #forget([peer, { cancel }]: readonly [NodeId, LoggedRefusal]): void {
    cancel();
    this.#refusals.delete(peer);
  }
}
