import type { Consensus } from '../../consensus/index.ts';
import type { Clock } from '../../lib/clock.ts';
import { transferNoticeMethod } from '../state/transfer-notices.ts';

/** Tells the leader which nodes are busy with a large transfer, so that it does not take a slow path for a hung node. */
export class Transfers {
  readonly #consensus: Pick<Consensus<unknown>, 'logTransfer'>;
  readonly #noticedAtMs = new Map<string, number>();

  constructor(consensus: Pick<Consensus<unknown>, 'handle' | 'logTransfer'>, clock: Clock) {
    this.#consensus = consensus;
    consensus.handle(transferNoticeMethod, (_body, from) => {
      this.#noticedAtMs.set(from, clock.nowMs());
      return Promise.resolve(new Uint8Array());
    });
  }

  /** Returns when the node last reported that a transfer of its own is advancing. */
  noticedAtMs(node: string): number {
    return this.#noticedAtMs.get(node) ?? -Infinity;
  }

  /** Returns when large entries of the log last advanced towards the node. */
  logMovedAtMs(node: string): number {
    return this.#consensus.logTransfer?.(node)?.movedAtMs ?? -Infinity;
  }

  /** Whether a new entry of the log would have to queue on its way to the node. */
  isBacklogged(node: string): boolean {
    return this.#consensus.logTransfer?.(node)?.isBacklogged ?? false;
  }
}
