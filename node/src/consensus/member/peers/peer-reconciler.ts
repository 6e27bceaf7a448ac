import type { Clock } from '../../../lib/clock.ts';
import { wasRemoved } from '../../raft/membership/removed-members.ts';
import { isBoundVoter, mayBeMember, memberIds } from '../../raft/state/membership.ts';
import type { Membership, NodeId } from '../../raft/types.ts';
import type { ConsensusEvent } from '../consensus.ts';
import type { PeerIdentity, Transport } from '../../transport/transport.ts';

type Addresses = Readonly<Record<NodeId, string>>;

/** How long to dial an unknown peer that does not connect. It is dialled again when it next connects here. */
export const dialUnknownMs = 10_000;
/** These peers have proven that they know the secret, but must still not be able to fill the memory. */
const maxUnknownPeers = 16;
/** All members dial a new node at once, and it knows none of them until it has the log. */
const maxUnknownPeersWithoutLog = 256;

/**
 * Keeps the transport's peers in line with the membership: adds the members that are in the log but not in the list,
 * and the contacts for as long as they may be members. A removed member stays until its connection ends, because it
 * learns of its removal over that connection; so does an unknown peer that was dialled. The log has the address at
 * which a member was added, and the member may have moved since, so a member that is connected at another address stays
 * there.
 */
export class PeerReconciler {
  readonly #self: NodeId;
  readonly #transport: Pick<Transport, 'addPeer' | 'dropPeer' | 'movePeer'>;
  /** The peers added to the transport, with the latest address from the log or from the unknown peer itself. */
  readonly #added = new Map<NodeId, string>();
  readonly #connected = new Map<NodeId, PeerIdentity>();
  #contacts: Addresses;
  /** New addresses that the log gave for members while they were connected. */
  readonly #nextAddresses = new Map<NodeId, string>();
  /** Unknown peers being dialled, with the function that cancels the timeout. */
  readonly #dialling = new Map<NodeId, () => void>();
  /**
   * Addresses that `move` gave for nodes that are not members yet. The log may name an older address when it adds them.
   */
  readonly #movedAddresses = new Map<NodeId, string>();
  readonly #clock: Clock;
  #membership: Membership | null = null;
  #expected: Addresses = {};

  /** `membership` is the one in the log at the start. */
  constructor(
    self: NodeId,
    transport: Pick<Transport, 'addPeer' | 'dropPeer' | 'movePeer'>,
    clock: Clock,
    membership: Membership | null,
    contacts: Addresses = {},
  ) {
    this.#self = self;
    this.#transport = transport;
    this.#clock = clock;
    this.#contacts = contacts;
    this.#follow(membership, false);
  }

  /**
   * Dials a peer that is not a member as far as this node knows, and accepts its connections meanwhile. Does nothing if
   * too many are being dialled.
   */
  dialUnknown(id: NodeId, address: string): void {
    const limit = this.#membership === null ? maxUnknownPeersWithoutLog : maxUnknownPeers;
    if (id === this.#self || this.#added.has(id) || this.#dialling.size >= limit) return;
    this.#added.set(id, address);
    this.#transport.addPeer(id, address);
    this.#dialling.set(
      id,
      this.#clock.at(this.#clock.nowMs() + dialUnknownMs, () => this.#stopDialling(id)),
    );
  }

  /** Call this when an operator or discovery has a new address for a node. */
  move(id: NodeId, address: string): void {
    if (this.#membership === null || !memberIds(this.#membership).includes(id)) this.#movedAddresses.set(id, address);
    else if (id !== this.#self && this.#expected[id] === undefined) {
      // The log has no address of a founder, so this may be the first one that this node learns.
      this.#contacts = { ...this.#contacts, [id]: address };
      this.#follow(this.#membership);
    }
    this.#transport.movePeer(id, address);
  }

  observe(event: ConsensusEvent): void {
    if (event.kind === 'stopped') for (const cancel of this.#dialling.values()) cancel();
    if (event.kind === 'raft' && event.event.kind === 'membershipChanged') this.#follow(event.event.membership);
    if (event.kind === 'peerDown') this.#lost(event.peer);
    if (event.kind !== 'peerUp') return;
    this.#connected.set(event.peer.nodeId, event.peer);
    this.#stopDialling(event.peer.nodeId);
  }

  #lost(peer: PeerIdentity): void {
    const { nodeId } = peer;
    this.#connected.delete(nodeId);
    this.#dropIfGone(nodeId);
    const next = this.#nextAddresses.get(nodeId);
    this.#nextAddresses.delete(nodeId);
    if (next === undefined || this.#expected[nodeId] !== next) return;
    // If the list names no ids, the peer was reached at an entry that any node may now use.
    this.#transport.addPeer(nodeId, next);
    if (this.#wasRemoved(peer)) this.#transport.movePeer(nodeId, next);
  }

  /** Applies the current membership: a new one, or an earlier one if another leader's log replaced the latest. */
  #follow(membership: Membership | null, isUpdate = true): void {
    this.#membership = membership;
    this.#expected = { ...this.#contactsIn(membership), ...membership?.addresses };
    for (const [id, address] of Object.entries(this.#expected)) {
      const isKnown = id === this.#self || this.#dialling.has(id) || this.#added.get(id) === address;
      if (!isKnown) this.#updateAddress(id, address, isUpdate);
    }
    for (const id of this.#added.keys()) this.#dropIfGone(id);
    if (membership !== null) for (const id of memberIds(membership)) this.#movedAddresses.delete(id);
  }

  #updateAddress(id: NodeId, address: string, isUpdate: boolean): void {
    const peer = this.#connected.get(id);
    if (peer === undefined || this.#wasRemoved(peer)) {
      // The member was removed and added again at another address.
      if (this.#added.has(id)) this.#transport.dropPeer(id);
      this.#transport.addPeer(id, address);
      // A founder may be added again at another address. At the start the list takes precedence, since it may have been
      // corrected.
      if (isUpdate) this.#transport.movePeer(id, this.#movedAddresses.get(id) ?? address);
    }
    this.#added.set(id, address);
    if (this.#connected.has(id)) this.#nextAddresses.set(id, address);
  }

  /** Whether the log has removed this process. Its id may now belong to another one. */
  #wasRemoved({ nodeId: id, incarnation }: PeerIdentity): boolean {
    if (this.#membership === null || isBoundVoter(this.#membership, { id, incarnation })) return false;
    return wasRemoved(this.#membership, { incarnation });
  }

  #contactsIn(membership: Membership | null): Addresses {
    return Object.fromEntries(Object.entries(this.#contacts).filter(([id]) => mayBeMember(membership, id)));
  }

  /**
   * Call this when the peer has connected, or could not be reached. From then on the address in the log applies, if the
   * log names the peer.
   */
  #stopDialling(id: NodeId): void {
    const cancel = this.#dialling.get(id);
    if (cancel === undefined) return;
    cancel();
    this.#dialling.delete(id);
    this.#follow(this.#membership);
  }

  #dropIfGone(id: NodeId): void {
    const isExpected = this.#connected.has(id) || this.#dialling.has(id) || this.#expected[id] !== undefined;
    if (isExpected || !this.#added.delete(id)) return;
    this.#transport.dropPeer(id);
  }
}
