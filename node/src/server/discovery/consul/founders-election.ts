import type { ConsulAddress } from '../../../integrations/consul/http.ts';
import { type KvEntry, readKey, writeKeyIf } from '../../../integrations/consul/kv.ts';
import { watchConsul } from '../../../integrations/consul/watch.ts';
import { systemClock } from '../../../lib/clock.ts';
import { deferred } from '../../../lib/deferred.ts';
import { TuttiError } from '../../../lib/errors.ts';
import type { Log } from '../../../lib/log.ts';
import { locateNodes } from '../../../consensus/discovery/membership/address-prober.ts';
import {
  decodeFounding,
  encodeFounding,
  type Founding,
  type Identify,
  type LocatedNode,
  nextStep,
} from '../founding.ts';

/** Nodes that did not answer do not announce when they are ready, so they are asked again this often. */
const retryEveryMs = 1_000;
const writeTimeoutMs = 5_000;

export interface FoundersElectionOptions {
  readonly consul: ConsulAddress;
  /** The KV key for the founders of this cluster. */
  readonly key: string;
  readonly self: LocatedNode;
  readonly expectedNodes: number;
  readonly addresses: () => readonly string[];
  readonly identify: Identify;
  readonly log: Log;
  /** Called with a sentence when the node starts to wait for something else. */
  readonly onWaiting: (reason: string) => void;
}

/**
 * Makes all new nodes agree on one list of founders. The first node that finds the expected number of nodes writes the
 * list to Consul, with a conditional write that can succeed only once. All nodes, including that one, then use the list
 * in Consul.
 */
export class FoundersElection {
  /** Never rejects: the node asks Consul until it answers, or until `close`. */
  readonly founding: Promise<Founding>;
  readonly #options: FoundersElectionOptions;
  readonly #resolve: (founding: Founding) => void;
  readonly #endWatch: () => void;
  #isClosed = false;
  #isTrying = false;
  #cancel: () => void = () => undefined;
  #waitsFor = '';

  constructor(options: FoundersElectionOptions) {
    this.#options = options;
    const { promise, resolve } = deferred<Founding>();
    this.founding = promise;
    this.#resolve = resolve;
    const { consul, key } = options;
    this.#endWatch = watchConsul<KvEntry | null>({
      ask: (asked) => readKey(consul, key, asked),
      fromIndex: 0,
      onValue: (value) => this.#written(value),
      onFailure: (error) => this.#wait(error.message),
      clock: systemClock,
      random: Math.random,
    });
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

  #written(value: KvEntry | null): void {
    if (this.#isClosed || value === null) return;
    const founding = decodeFounding(value.text);
    if (founding === null) {
      const { key } = this.#options;
      this.#wait(
        `the key ${key} in Consul does not hold a list of founders; delete it unless you want to restore a cluster`,
      );
      return;
    }
    this.close();
    this.#resolve(founding);
  }

  /** Never rejects. */
  async #try(): Promise<void> {
    const { addresses, consul, expectedNodes, identify, key, log, self } = this.#options;
    const others = addresses().filter((address) => address !== self.address);
    if (others.length + 1 < expectedNodes) {
      return this.#wait(`${others.length + 1} of ${expectedNodes} expected nodes are registered with Consul`);
    }
    const step = nextStep(self, expectedNodes, await locateNodes(others, identify));
    if (step.kind === 'wait') return this.#wait(step.reason);
    if (this.#isClosed) return;
    try {
      const text = encodeFounding(step.founding);
      const isOurs = await writeKeyIf(consul, key, text, { cas: 0, timeoutMs: writeTimeoutMs });
      const founders = step.founding.founders.map(({ id }) => id);
      if (isOurs) log.info({ key, founders }, `founding the cluster with ${founders.join(', ')}`);
    } catch (thrown) {
      this.#wait(TuttiError.from(thrown).message);
    }
  }

  #wait(reason: string): void {
    if (this.#isClosed || reason === this.#waitsFor) return;
    this.#waitsFor = reason;
    this.#options.onWaiting(reason);
  }
}
