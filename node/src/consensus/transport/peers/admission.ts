import type { PeerTransportOptions } from '../options.ts';
import type { InboundLink } from '../stream/inbound-link.ts';
import type { OutboundLink } from '../stream/outbound-link.ts';
import type { StreamPairs } from '../stream/stream-pairs.ts';
import type { PeerIdentity, TransportHandlers } from '../transport.ts';
import { decideAdmission } from './id-conflicts.ts';
import type { PeerEntries } from './peer-entry.ts';
import type { PeerProblems } from './peer-problems.ts';

/**
 * If two processes claim the same id, the one that holds it has this long to show that it is alive: three times the
 * interval of pings and keepalives.
 */
const proofOfLifeMs = 1_500;

type Owner = Pick<PeerTransportOptions, 'self'> & Pick<TransportHandlers, 'onStranger'>;

/** Deals with peers that dial this node although they are not listed, or although another process has their id. */
export class Admission {
  readonly #entries: PeerEntries<OutboundLink>;
  readonly #pairs: StreamPairs;
  readonly #problems: PeerProblems;
  readonly #owner: Owner;

  constructor(entries: PeerEntries<OutboundLink>, pairs: StreamPairs, problems: PeerProblems, owner: Owner) {
    this.#entries = entries;
    this.#pairs = pairs;
    this.#problems = problems;
    this.#owner = owner;
  }

  /** Returns why a peer that has dialled this node is refused, or null. */
  async findRefusal(peer: PeerIdentity, remote: string, address: string | null): Promise<string | null> {
    const earlier = this.#pairs.inbound(peer.nodeId) as InboundLink | null;
    const decision = decideAdmission(this.#entries, {
      self: this.#owner.self().nodeId,
      stream: { identity: peer, remote },
      earlier,
      openPeers: this.#pairs.size,
    });
    switch (decision.kind) {
      case 'admit':
        return null;
      case 'refuse':
        if (address !== null) this.#owner.onStranger(peer, address);
        return this.#entries.byId(peer.nodeId) === undefined ? decision.reason : null;
      case 'refuseEarlier':
        if (earlier !== null) this.#refuseDuplicate(earlier, decision.reason);
        return null;
      case 'refuseIfAlive':
        return (await this.#isIdInUse(peer)) ? decision.reason : null;
    }
  }

  /**
   * Returns whether another living process has this id. If that process no longer answers, drops it, so that the new
   * one can replace it.
   */
  async #isIdInUse({ nodeId }: PeerIdentity): Promise<boolean> {
    const outboundOf = (): OutboundLink | null => this.#entries.byId(nodeId)?.outbound ?? null;
    const current = outboundOf();
    if (await current?.isAlive(proofOfLifeMs)) return true;
    // The new process may already have been reached in the meantime.
    if (outboundOf() === current) this.#pairs.drop(nodeId, 'reset: the peer was restarted');
    return false;
  }

  /**
   * Reports a connected peer that matches no entry. If the list contains no ids, an added member looks like a listed
   * peer that has not been reached yet, and would never be dialled. The peer's own address tells them apart: if that
   * address is not in the list, the peer is not a listed one. Once the owner of the transport has added the peer by its
   * id, the peer is disconnected, and connects again under that id.
   */
  reportUnlisted({ identity, address }: InboundLink): void {
    const isKnown = (): boolean => this.#entries.byId(identity.nodeId) !== undefined;
    if (address === null || isKnown() || this.#entries.atAddress(address).length > 0) return;
    this.#owner.onStranger(identity, address);
    if (isKnown()) this.#pairs.drop(identity.nodeId, 'closed: it was added by its id and connects again');
  }

  #refuseDuplicate(link: InboundLink, reason: string): void {
    link.refuse(reason);
    this.#pairs.closed(link, `refused: ${reason}`, true);
    this.#problems.reportFrom({ id: null, address: null }, link.remote, reason);
  }
}
