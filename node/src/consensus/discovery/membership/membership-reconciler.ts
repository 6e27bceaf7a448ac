import type { Consensus } from '../../member/consensus.ts';
import type { Clock } from '../../../lib/clock.ts';
import type { Log } from '../../../lib/log.ts';
import type { MemberChange } from '../../raft/core.ts';
import { fewPeers } from '../../transport/connect/dial-queue.ts';
import type { PeerStatus } from '../../transport/transport.ts';
import { AddressProber, type Identify, type LocatedNode } from './address-prober.ts';
import { Admissions, type Situation } from './admissions.ts';

/** If every node asked every newcomer each second, a hundred nodes would make ten thousand handshakes a second. */
const maxSparingProbes = 2;

export interface PolicyEvents {
  /** Called when nodes may have appeared or disappeared. */
  readonly onAddresses: () => void;
  /** Called when the policy may decide differently than before. */
  readonly onDecision: () => void;
}

export interface MembershipPolicy {
  /** Returns the membership changes that the leader should make, in the order in which to try them. */
  decide(situation: Situation): readonly MemberChange[];
  /** Called about once a second with the nodes that answer but are not connected to this one. */
  onLocated?(nodes: readonly LocatedNode[]): void;
  /** Whether to add all new learners in one entry, however few addresses there are. */
  readonly admitsTogether?: boolean;
  close?(): void;
}

export interface MembershipReconcilerOptions {
  readonly consensus: Pick<Consensus<unknown>, 'status' | 'peers' | 'subscribe' | 'changeMembers' | 'movePeer'>;
  readonly addresses: () => readonly string[];
  /** host:port where other nodes reach this one. */
  readonly ownAddress: string;
  readonly isLearner: boolean;
  readonly identify: Identify;
  /** Among many addresses, admits newcomers together, and only a leader or a voter without one asks more than a few. */
  readonly probesSparingly?: boolean;
  readonly createPolicy: (on: PolicyEvents) => MembershipPolicy;
  readonly clock: Clock;
  readonly log: Log;
}

/**
 * Finds the new addresses of members that have moved and, while this node leads, changes the membership as the policy
 * decides.
 */
export class MembershipReconciler {
  readonly #options: MembershipReconcilerOptions;
  readonly #policy: MembershipPolicy;
  readonly #admissions: Admissions;
  readonly #prober: AddressProber;
  readonly #unsubscribe: () => void;

  constructor(options: MembershipReconcilerOptions) {
    this.#options = options;
    const { consensus, createPolicy } = options;
    this.#policy = createPolicy({
      onAddresses: () => this.#prober.probe(),
      onDecision: () => this.#admissions.act(),
    });
    this.#admissions = new Admissions({
      ...options,
      admitsTogether: () => this.#policy.admitsTogether ?? this.#isSparing,
      decide: (situation) => this.#policy.decide(situation),
    });
    this.#prober = new AddressProber({
      ...options,
      explained: () => this.#explained(),
      maxPerRound: () => this.#maxProbes(),
      onLocated: (nodes) => this.#located(nodes),
    });
    this.#unsubscribe = consensus.subscribe(({ kind }) => {
      if (kind === 'peerUp' || kind === 'leadershipGained' || kind === 'raft') this.#admissions.act();
      if (kind === 'peerDown') this.#prober.probe();
    });
  }

  close(): void {
    this.#unsubscribe();
    this.#policy.close?.();
    this.#prober.close();
  }

  get #isSparing(): boolean {
    return this.#options.probesSparingly === true && this.#options.addresses().length > fewPeers;
  }

  #maxProbes(): number {
    const { consensus, isLearner } = this.#options;
    if (!this.#isSparing) return Infinity;
    const { leaderId, nodeId } = consensus.status();
    if (leaderId === nodeId || (leaderId === null && !isLearner)) return Infinity;
    if (consensus.peers().some(isUntried)) return 0;
    // A learner only looks for members that have moved, and those fail to answer at their old addresses.
    const isMissing = leaderId === null || consensus.peers().some(({ problem }) => problem !== null);
    return isMissing || !isLearner ? maxSparingProbes : 0;
  }

  #explained(): ReadonlySet<string> {
    const { consensus, ownAddress } = this.#options;
    const isSparing = this.#isSparing;
    const learners = new Set<string | null>(isSparing ? consensus.status().membership?.learners : []);
    // If another node had taken a learner's address, the transport would have refused it.
    const isDialled = (peer: PeerStatus): boolean =>
      isUntried(peer) || (peer.state === 'connecting' && learners.has(peer.expectedId));
    const known = consensus.peers().filter((peer) => peer.state === 'connected' || (isSparing && isDialled(peer)));
    return new Set([ownAddress, ...known.map(({ address }) => address)]);
  }

  #located(nodes: readonly LocatedNode[]): void {
    for (const { nodeId, address } of nodes) this.#options.consensus.movePeer(nodeId, address);
    this.#policy.onLocated?.(nodes);
    this.#admissions.found(nodes);
  }
}

/** Whether the transport's first attempt to reach the peer has not ended yet. */
function isUntried({ identity, problem }: PeerStatus): boolean {
  return identity === null && problem === null;
}
