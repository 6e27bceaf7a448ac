import type { Consensus } from '../../../consensus/index.ts';
import { systemClock } from '../../../lib/clock.ts';
import { TuttiError } from '../../../lib/errors.ts';
import type { NodeContext } from '../../node-context.ts';
import type { Departure } from '../discovery-method.ts';
import { deleteFoundingFile } from '../founding-file.ts';
import type { Founding } from '../founding.ts';
import { couldNotLeave, isLeaving, leave } from '../leave-cluster.ts';
import { deleteFounding, markFounded } from './founding-record.ts';
import type { KeyStore } from './registry.ts';

export interface LeaveOnStopOptions {
  readonly node: Pick<NodeContext, 'settings' | 'hooks' | 'directory' | 'isLearner'>;
  readonly store: KeyStore;
  readonly foundingKey: string;
  readonly founding: Founding;
}

/** With CLUSTER_LEAVE_ON_STOP, a stopped node leaves the cluster and deletes its membership from its disk. */
export class LeaveOnStop implements Departure {
  readonly #options: LeaveOnStopOptions;
  #hasLeft = false;

  constructor(options: LeaveOnStopOptions) {
    this.#options = options;
  }

  async leave(consensus: Consensus<unknown>): Promise<void> {
    if (!isLeaving(this.#options.node)) return;
    try {
      this.#hasLeft = await this.#leave(consensus);
    } catch (thrown) {
      const { code, message } = TuttiError.from(thrown);
      this.#options.node.hooks.log.warn({ code }, couldNotLeave(message));
    }
  }

  async forget(): Promise<void> {
    const { directory, settings } = this.#options.node;
    if (!this.#hasLeft || directory.isLogOpen()) return;
    await directory.forget();
    deleteFoundingFile(settings.dataDirectory);
  }

  async #leave(consensus: Consensus<unknown>): Promise<boolean> {
    const { store, founding, foundingKey, node } = this.#options;
    const { log } = node.hooks;
    const { membership } = consensus.status();
    if (membership === null) return true;
    const founded = { ...founding, clusterId: membership.clusterId };
    // Mark the cluster as founded before leaving it. Otherwise, enough founders with empty disks could found a second
    // cluster beside this one.
    if (!(await markFounded(store, foundingKey, founded))) {
      log.warn({}, couldNotLeave(`the key ${foundingKey} in ${store.name} describes another cluster`));
      return false;
    }
    const result = await leave(consensus, systemClock, log);
    if (result !== 'last') return result === 'left';
    await deleteFounding(store, foundingKey, founded);
    log.info({}, 'left as the last member: the cluster has ended, and the next nodes will found a new one');
    return true;
  }
}
