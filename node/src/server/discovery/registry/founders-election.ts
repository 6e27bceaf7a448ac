import { systemClock } from '../../../lib/clock.ts';
import { deferred } from '../../../lib/async/deferred.ts';
import { TuttiError } from '../../../lib/errors.ts';
import type { Log } from '../../../lib/log.ts';
import { locateNodes } from '../../../consensus/joining.ts';
import {
  decodeFounding,
  encodeFounding,
  type Founding,
  type Identify,
  type LocatedNode,
  nextStep,
} from '../founding.ts';
import type { Registry } from './registry.ts';

/** How often to poll nodes that have not responded. They do not announce when they are ready. */
const retryEveryMs = 1_000;
const writeTimeoutMs = 5_000;

export interface FoundersElectionOptions {
  readonly registry: Pick<Registry, 'store' | 'foundingKey' | 'replacesNodes'>;
  readonly self: LocatedNode;
  readonly expectedNodes: number;
  readonly addresses: () => readonly string[];
  readonly identify: Identify;
  readonly log: Log;
  /** Called with a sentence that says what the node is waiting for. */
  readonly onWaiting: (reason: string) => void;
}

/**
 * Makes all new nodes agree on one list of founders. The first node that finds the expected number of nodes writes the
 * list to the registry, with a conditional write that can succeed only once. All nodes, including that one, then use
 * the list in the registry.
 */
export class FoundersElection {
  /** Never rejects. The node keeps asking the registry until it has the founders, or until `close` is called. */
  readonly founding: Promise<Founding>;
  readonly #options: FoundersElectionOptions;
  readonly #resolve: (founding: Founding) => void;
  readonly #endWatch: () => void;
  #isClosed = false;
  #isTrying = false;
  #cancel: () => void = () => undefined;

  constructor(options: FoundersElectionOptions) {
    this.#options = options;
    const { promise, resolve } = deferred<Founding>();
    this.founding = promise;
    this.#resolve = resolve;
    const { store, foundingKey } = options.registry;
    this.#endWatch = store.watch(
      foundingKey,
      (text) => this.#written(text),
      (error) => this.#wait(error.message),
    );
    this.retry();
  }

  /** Tries again at once, because nodes may have appeared. */
  retry(): void {
    if (this.#isClosed || this.#isTrying) return;
    this.#isTrying = true;
    this.#cancel();
    void this.#try().then(() => {
      this.#isTrying = false;
      if (this.#isClosed) return;
      this.#cancel = systemClock.at(systemClock.nowMs() + retryEveryMs, () => this.retry());
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#cancel();
    this.#endWatch();
  }

  #written(text: string | null): void {
    if (this.#isClosed || text === null) return;
    const founding = decodeFounding(text);
    if (founding === null) {
      const { store, foundingKey: key } = this.#options.registry;
      this.#wait(
        `the key ${key} in ${store.name} does not hold a list of founders; delete it unless you want to restore a cluster`,
      );
      return;
    }
    this.close();
    this.#resolve(founding);
  }

  /** Never rejects. */
  async #try(): Promise<void> {
    const { addresses, expectedNodes, identify, log, registry, self } = this.#options;
    const { store, foundingKey: key } = registry;
    const others = addresses().filter((address) => address !== self.address);
    if (others.length + 1 < expectedNodes) {
      return this.#wait(`${others.length + 1} of ${expectedNodes} expected nodes are registered with ${store.name}`);
    }
    // A learner only waits for the founders, so it need not add to the handshakes that they answer.
    const asked = self.isLearner ? [] : others;
    const step = nextStep(self, expectedNodes, await locateNodes(asked, identify), registry.replacesNodes);
    if (step.kind === 'wait') return this.#wait(step.reason);
    if (this.#isClosed) return;
    try {
      const text = encodeFounding(step.founding);
      const isOurs = await store.writeIf(key, text, null, writeTimeoutMs);
      const founders = step.founding.founders.map(({ id }) => id);
      if (isOurs) log.info({ key, founders }, `founding the cluster with ${founders.join(', ')}`);
    } catch (thrown) {
      this.#wait(TuttiError.from(thrown).message);
    }
  }

  #wait(reason: string): void {
    if (!this.#isClosed) this.#options.onWaiting(reason);
  }
}
