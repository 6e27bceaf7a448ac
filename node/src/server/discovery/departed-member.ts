import type { Consensus } from '../../consensus/index.ts';
import { systemClock } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import type { NodeContext } from '../node-context.ts';
import type { Departure } from './discovery-method.ts';
import { writeFounding } from './founding-file.ts';
import type { Founding } from './founding.ts';
import { isLeaving, leave } from './leave-cluster.ts';

/**
 * Lets a member that has left or was removed start again as a new node, which waits until it is admitted. Its log is
 * deleted, because the removal in it would end every later start. The founding is kept and marked as completed; if
 * enough founders forgot it, they could found a second cluster beside the first. The last voter never leaves, so that a
 * cluster whose nodes are all stopped starts again with its state.
 */
export class DepartedMember implements Departure {
  readonly #node: Pick<NodeContext, 'settings' | 'hooks' | 'directory' | 'isLearner'>;
  readonly #founding: Founding;
  /** The id of the cluster that this node no longer belongs to, or null. */
  #clusterId: string | null = null;

  constructor(node: Pick<NodeContext, 'settings' | 'hooks' | 'directory' | 'isLearner'>, founding: Founding) {
    this.#node = node;
    this.#founding = founding;
  }

  watch(consensus: Consensus<unknown>): void {
    consensus.subscribe((event) => {
      if (event.kind !== 'fatal' || TuttiError.from(event.error).code !== 'REMOVED') return;
      this.#clusterId = consensus.status().membership?.clusterId ?? null;
    });
  }

  async leave(consensus: Consensus<unknown>): Promise<void> {
    const { membership } = consensus.status();
    if (!isLeaving(this.#node) || membership === null) return;
    const { log } = this.#node.hooks;
    const result = await leave(consensus, systemClock, log);
    if (result === 'left') this.#clusterId = membership.clusterId;
    if (result === 'last')
      log.info({}, 'not leaving the cluster: this node is the last member, and keeps the cluster state');
  }

  /**
   * If the log could not be closed, nothing changes, and the node is removed again at its next start. Rejects with
   * DATA_DIR_UNUSABLE.
   */
  async forget(): Promise<void> {
    const { directory, settings } = this.#node;
    if (this.#clusterId === null || directory.isLogOpen()) return;
    // The founding is written first, so that after a crash between the two steps the log still has the removal.
    writeFounding(settings.dataDirectory, { ...this.#founding, clusterId: this.#clusterId });
    await directory.forget();
  }
}
