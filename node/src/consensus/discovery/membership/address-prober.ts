import type { Clock } from '../../../lib/clock.ts';
import type { PeerIdentity } from '../../transport/transport.ts';

/** Nodes that did not answer do not announce when they are ready, so they are asked again this often. */
const probeEveryMs = 1_000;

/** What a node says about itself when another one asks at its address. */
export type NodeInfo = Pick<PeerIdentity, 'nodeId' | 'incarnation' | 'session' | 'clusterId' | 'isLearner'>;

/** A node that answered at this host:port. */
export interface LocatedNode extends NodeInfo {
  readonly address: string;
}

/** Asks which node is at host:port. Resolves with null if none answers. */
export type Identify = (address: string) => Promise<NodeInfo | null>;

export interface AddressProberOptions {
  readonly addresses: () => readonly string[];
  /** Addresses that need no probe: this node's own, and those of connected peers. */
  readonly explained: () => ReadonlySet<string>;
  readonly identify: Identify;
  /** Returns how many addresses a round may ask. The following rounds ask the others. Default: all. */
  readonly maxPerRound?: () => number;
  /** Called after each round, even if nothing has changed, so that a step that failed for a node is tried again. */
  readonly onLocated: (nodes: readonly LocatedNode[]) => void;
  readonly clock: Clock;
}

/** Finds out which nodes are at addresses that this node has no connection to. */
export class AddressProber {
  readonly #options: AddressProberOptions;
  #isProbing = false;
  #isClosed = false;
  /** The addresses that the last round had no room for, in the order of their turn. */
  #remaining: readonly string[] = [];
  #cancel: () => void = () => undefined;

  constructor(options: AddressProberOptions) {
    this.#options = options;
    this.probe();
  }

  /** Starts a round now, unless one is under way. */
  probe(): void {
    if (this.#isClosed || this.#isProbing) return;
    this.#isProbing = true;
    this.#cancel();
    const { addresses, explained, identify } = this.#options;
    const known = explained();
    const unknown = addresses().filter((address) => !known.has(address));
    void locateNodes(this.#nextOf(unknown), identify).then((nodes) => {
      this.#isProbing = false;
      if (this.#isClosed) return;
      const { clock, onLocated } = this.#options;
      this.#cancel = clock.at(clock.nowMs() + probeEveryMs, () => this.probe());
      onLocated(nodes);
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#cancel();
  }

  #nextOf(unknown: readonly string[]): readonly string[] {
    const limit = this.#options.maxPerRound?.() ?? Infinity;
    if (unknown.length <= limit) return unknown;
    const inTurn = [...new Set([...this.#remaining.filter((address) => unknown.includes(address)), ...unknown])];
    this.#remaining = inTurn.slice(limit);
    return inTurn.slice(0, limit);
  }
}

/** Asks at each address which node is there, and returns those that answer. */
export async function locateNodes(addresses: readonly string[], identify: Identify): Promise<readonly LocatedNode[]> {
  const answers = await Promise.all(addresses.map(async (address) => ({ address, info: await identify(address) })));
  return answers.flatMap(({ address, info }) => (info === null ? [] : [{ ...info, address }]));
}
