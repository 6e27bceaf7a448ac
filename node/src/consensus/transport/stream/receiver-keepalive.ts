import type { Clock } from '../../../lib/clock.ts';
import { pingIntervalMs } from './liveness.ts';

/**
 * A receiver that has sent nothing for this long repeats its last pong. On an idle connection it answers pings just as
 * often, so this occurs only while the next ping waits behind bulk data. The interval is a quarter of the silence
 * after which a connection is closed (liveness.ts), however slow the link is and however much the kernels buffer.
 */
const keepaliveAfterMs = pingIntervalMs;

/**
 * Decides when a node that receives much data tells the sender that it is still reading. The sender cannot see this by
 * itself, because the kernels between them buffer megabytes that the receiver has not read.
 */
export class ReceiverKeepalive {
  readonly #clock: Clock;
  readonly #send: () => void;
  #lastWriteMs: number;

  constructor(clock: Clock, send: () => void) {
    this.#clock = clock;
    this.#send = send;
    this.#lastWriteMs = clock.nowMs();
  }

  wrote(): void {
    this.#lastWriteMs = this.#clock.nowMs();
  }

  /** Call this when data other than a ping has arrived. */
  received(): void {
    if (this.#clock.nowMs() - this.#lastWriteMs < keepaliveAfterMs) return;
    this.wrote();
    this.#send();
  }
}
