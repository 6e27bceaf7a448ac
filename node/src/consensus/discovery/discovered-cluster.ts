import { setTimeout as pause } from 'node:timers/promises';
import { systemClock } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import type { Log } from '../../lib/log.ts';
import type { Consensus } from '../member/consensus.ts';
import type { PreJoinListener } from '../transport/peers/pre-join-listener.ts';
import { Announcer } from './announcer.ts';
import type { Discovery, Registration } from './discovery.ts';
import { wantedAdmissions } from './membership/admissions.ts';
import { MembershipReconciler } from './membership/membership-reconciler.ts';
import { survey } from './membership/survey.ts';
import { NodeList } from './node-list.ts';

/** Nodes that did not answer do not announce when they are ready, so they are asked again this often. */
const retryEveryMs = 500;

export interface DiscoveredClusterOptions {
  readonly discovery: Discovery;
  readonly self: Omit<Registration, 'role'> & { readonly session: string };
  /** The listener must not have been started yet. */
  readonly listener: PreJoinListener;
  readonly log: Log;
}

/** Connects a member of `openMember` to a discovery, from before it opens until it ends. */
export class DiscoveredCluster {
  readonly #options: DiscoveredClusterOptions;
  readonly #announcer: Announcer;
  readonly #nodes: NodeList;
  #reconciler: MembershipReconciler | null = null;
  #onChange: () => void = () => undefined;
  #closed: Promise<void> | null = null;

  constructor(options: DiscoveredClusterOptions) {
    this.#options = options;
    const { discovery, log } = options;
    const { session: _, ...node } = options.self;
    this.#announcer = new Announcer({ discovery, node, log, clock: systemClock, random: Math.random });
    this.#nodes = new NodeList({ discovery, log, clock: systemClock, onChange: () => this.#onChange() });
  }

  /**
   * Resolves with true once a listed node belongs to a cluster, and with false once all have answered and none does.
   * Rejects with SHUTTING_DOWN when the signal is aborted, and with ADDRESS_IN_USE.
   */
  async exists(signal?: AbortSignal): Promise<boolean> {
    const { listener, log } = this.#options;
    await listener.listen();
    this.#announcer.set('forming');
    try {
      for (let logged = ''; signal?.aborted !== true;) {
        const found = await this.#look();
        if (typeof found === 'boolean') return found;
        if (found !== logged) log.info({}, `forming: ${found}`);
        logged = found;
        await pause(retryEveryMs);
      }
      throw new TuttiError('SHUTTING_DOWN', 'this node was stopped before it belonged to a cluster');
    } finally {
      await listener.close();
    }
  }

  /** Announces the member's role, follows members that move, and admits new nodes whenever this member leads. */
  follow(consensus: Consensus<unknown>): void {
    const { listener, log, self } = this.#options;
    const announce = (): void => this.#announcer.set(announcedRole(consensus));
    consensus.subscribe(announce, ({ kind }) => kind === 'raft');
    announce();
    this.#reconciler = new MembershipReconciler({
      consensus,
      ownAddress: self.address,
      isLearner: false,
      identify: listener.identify,
      addresses: () => this.#nodes.current() ?? [],
      clock: systemClock,
      log,
      createPolicy: ({ onAddresses }) => {
        this.#onChange = onAddresses;
        return { decide: wantedAdmissions };
      },
    });
  }

  /** Stops all of this, and unregisters the member. Never rejects. */
  close(): Promise<void> {
    if (this.#closed !== null) return this.#closed;
    this.#reconciler?.close();
    this.#nodes.close();
    return (this.#closed = this.#announcer.close());
  }

  /** Returns whether a cluster exists, or what this node has to wait for. */
  async #look(): Promise<boolean | string> {
    const { listener, self } = this.#options;
    const addresses = this.#nodes.current();
    if (addresses === null) return this.#nodes.problem() ?? 'asking discovery for the list of nodes';
    const { member, silent, listsSelf } = await survey(self, addresses, listener.identify);
    if (member !== null) return true;
    if (silent.length > 0) return `waiting for ${silent.join(', ')}, which may know of a cluster`;
    // A list without this node is incomplete, or belongs to another cluster.
    return listsSelf ? false : `waiting until discovery lists this node at ${self.address}`;
  }
}

/** Returns the role under which a member registers. */
export function announcedRole(consensus: Pick<Consensus<unknown>, 'status'>): Registration['role'] {
  const { membership, role } = consensus.status();
  return membership === null ? 'forming' : role === 'leader' ? 'leader' : 'follower';
}
