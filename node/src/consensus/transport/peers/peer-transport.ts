import { invariant } from '../../../lib/invariant.ts';
import { canonicalHost, formatAddress, parseAddress } from '../../../lib/net/address.ts';
import type { NodeId } from '../../raft/types.ts';
import { addressKey, defaultClusterPort } from '../addresses.ts';
import { Acceptor } from '../connect/acceptor.ts';
import { DialQueue, fewPeers, maxDials } from '../connect/dial-queue.ts';
import { Dialler } from '../connect/dialler.ts';
import { onPortClosed } from '../connect/dial.ts';
import type { HandshakeSettings } from '../handshake/handshake.ts';
import type { PeerTransportOptions, TlsSource } from '../options.ts';
import type { InboundLink } from '../stream/inbound-link.ts';
import type { OutboundLink } from '../stream/outbound-link.ts';
import { remoteHost } from '../stream/remote-address.ts';
import { StreamPairs } from '../stream/stream-pairs.ts';
import type { Wire } from '../stream/wire.ts';
import { lastGoodKeys } from '../tls/last-good-keys.ts';
import { keysFor } from '../tls/secret-keys.ts';
import type {
  ClockOffset,
  LogTransfer,
  PeerFrame,
  PeerIdentity,
  PeerStatus,
  Transport,
  TransportHandlers,
} from '../transport.ts';
import { Admission } from './admission.ts';
import { ConnectionLog } from './connection-log.ts';
import { DiallerSet } from './dialler-set.ts';
import { findAddressTakeover, findIdConflict } from './id-conflicts.ts';
import { PeerEntries, type PeerEntry } from './peer-entry.ts';
import { PeerProblems, type ProblemSinks } from './peer-problems.ts';
import { QuietLinks } from './quiet-links.ts';

/**
 * The network transport, for any wire protocol. It dials one stream to each listed peer and accepts one from it
 * (proto/tutti/peer/v1/peer.proto).
 */
export class PeerTransport implements Transport {
  readonly #wire: Wire;
  readonly #options: PeerTransportOptions;
  readonly #tls: TlsSource | null;
  readonly #selfAddress: string;
  readonly #entries: PeerEntries<OutboundLink>;
  readonly #diallers: DiallerSet;
  readonly #dialQueue: DialQueue;
  readonly #quietLinks: QuietLinks;
  /**
   * The entries of the connected peers, so that no frame costs a search. When a peer goes down, its stream is already
   * closed, and a list without ids no longer shows which entry was its own.
   */
  readonly #upAt = new Map<NodeId, PeerEntry<OutboundLink>>();
  readonly #acceptor: Acceptor;
  readonly #problems: PeerProblems;
  readonly #connections: ConnectionLog;
  readonly #pairs = new StreamPairs({
    onFrame: (from, frame) => this.#handlers?.onFrame(from, frame),
    onPeerUp: (peer) => this.#up(peer),
    onPeerDown: (peer, reason, isRefusal) => this.#down(peer, reason, isRefusal),
  });
  #handlers: TransportHandlers | null = null;

  /** `wires` are all wire protocols, so that a dialler with a different one gets an answer that it can read. */
  constructor(wire: Wire, wires: readonly Wire[], options: PeerTransportOptions) {
    this.#wire = wire;
    const { listed, selfIndex, security, passiveLearners = false, self } = options;
    this.#tls = security.tls === null ? keysFor(self().nodeId, security) : lastGoodKeys(security.tls, options.log);
    this.#options = options;
    const own = typeof selfIndex === 'number' ? listed[selfIndex] : selfIndex;
    invariant(own !== undefined, 'selfIndex is an index of the list');
    this.#selfAddress = formatAddress(own.host, own.port);
    this.#entries = new PeerEntries(listed.filter((_, index) => index !== selfIndex));
    this.#connections = new ConnectionLog(options.log, options.clock);
    const sinks: ProblemSinks = {
      log: ({ address, reason }) => options.log.warn({ peer: address }, reason),
      report: (problem) => this.#handlers?.onMismatch(problem),
      repeat: (problem) => this.#handlers?.onMismatchAgain(problem),
    };
    this.#problems = new PeerProblems(this.#entries, sinks, options.clock);
    this.#quietLinks = new QuietLinks(this.#entries, options);
    this.#dialQueue = new DialQueue(
      () => (passiveLearners ? maxDials(this.#peerCount, self().isLearner) : Infinity),
      options.random ?? Math.random,
    );
    this.#diallers = new DiallerSet((entry) => this.#diallerOf(entry));
    for (const entry of this.#entries.all) this.#diallers.add(entry);
    this.#acceptor = this.#createAcceptor(wires);
  }

  async start(handlers: TransportHandlers): Promise<void> {
    const { bind } = this.#options;
    this.#handlers = handlers;
    await this.#acceptor.listen(bind.host, bind.port);
    this.#diallers.start();
  }

  send(to: NodeId, frame: PeerFrame, onProgress?: () => void): boolean {
    if (!this.#pairs.isUp(to)) return false;
    return this.#upAt.get(to)?.outbound?.send(frame, onProgress) ?? false;
  }

  logTransfer(to: NodeId): LogTransfer | null {
    return this.#upAt.get(to)?.outbound?.logTransfer ?? null;
  }

  addPeer(id: NodeId, address: string): void {
    const parsed = parseAddress(address, defaultClusterPort);
    invariant(typeof parsed !== 'string', `the address of ${id} was checked before it was committed to the log`);
    if (id === this.#options.self().nodeId || this.#entries.byId(id) !== undefined) return;
    this.#diallers.add(this.#entries.add({ id, ...parsed }));
  }

  dropPeer(id: NodeId): void {
    const entry = this.#entries.addedPeer(id);
    if (entry === undefined) return;
    this.#diallers.remove(entry);
    // Removed before the connection is dropped, because the handler that learns about this may add the peer again.
    this.#entries.remove(entry);
    this.#pairs.drop(id, 'closed: it is no longer a member');
  }

  movePeer(id: NodeId, address: string): void {
    const parsed = parseAddress(address, defaultClusterPort);
    const entry = this.#entries.byId(id);
    if (typeof parsed === 'string' || entry === undefined) return;
    if (entry.outbound !== null) {
      entry.pendingAddress = address;
      return;
    }
    if (addressKey(parsed.host, parsed.port) === addressKey(entry.listed.host, entry.listed.port)) return;
    this.#diallers.remove(entry);
    this.#diallers.add(this.#entries.replace(entry, { id: entry.listed.id, ...parsed }));
  }

  peers(): readonly PeerStatus[] {
    return this.#entries.all.map((entry) => entry.status(this.#isUp(entry)));
  }

  peersWithNotices(): readonly PeerStatus[] {
    return this.#entries.all.filter(({ hasNotice }) => hasNotice).map((entry) => entry.status(this.#isUp(entry)));
  }

  clockOffset(to: NodeId): ClockOffset | null {
    return (this.#upAt.get(to) ?? this.#entries.byId(to))?.outbound?.clockOffset.best() ?? null;
  }

  refuse(id: NodeId, reason: string): void {
    const message = `node "${this.#options.self().nodeId}" refuses node "${id}": ${reason}`;
    const entry = this.#entries.byId(id);
    // The reason is sent on both streams before either ends, because the peer closes one when the other ends.
    (this.#pairs.inbound(id) as InboundLink | null)?.refuse(message);
    entry?.outbound?.refuse(message);
    this.#pairs.drop(id, `refused: ${message}`, true);
    if (entry === undefined) this.#problems.reportFrom({ id, address: null }, id, message);
    else this.#problems.reportAt(entry, message);
  }

  async close(): Promise<void> {
    this.#dialQueue.clear();
    this.#pairs.dropAll('closed: this node is shutting down');
    this.#connections.close();
    this.#diallers.stop();
    await this.#acceptor.close();
  }

  #createAcceptor(wires: readonly Wire[]): Acceptor {
    const { clock, self } = this.#options;
    const admission = new Admission(this.#entries, this.#pairs, this.#problems, {
      self,
      onStranger: (peer, address) => this.#handlers?.onStranger(peer, address),
    });
    return new Acceptor(
      {
        wire: this.#wire,
        wires,
        tls: this.#tls,
        clock,
        handshake: () => this.#handshake(),
        services: this.#options.services ?? null,
        expectedPeers: () => this.#peerCount,
        list: {
          idAt: (address, claimed) => this.#entries.idAt(address, claimed),
          addressesOf: (id) => this.#entries.candidatesFor(id).map(({ address }) => address),
          idsOnHost: (host) => this.#entries.idsOnHost(host),
        },
      },
      {
        findRefusal: (peer, remote, address) => admission.findRefusal(peer, remote, address),
        onOpen: (link) => {
          const entries = this.#entries.candidatesFor(link.identity.nodeId);
          this.#problems.noteLink('inbound', link, entries[0]);
          this.#pairs.inboundOpened(link);
          for (const entry of entries) this.#diallers.wake(entry);
        },
        onFrame: (link, frame) => this.#pairs.received(link, frame),
        onArriving: ({ identity }) => {
          if (this.#pairs.isUp(identity.nodeId)) this.#handlers?.onArriving(identity);
        },
        onClosed: (link, reason) => this.#pairs.closed(link, reason),
        onRefused: (link, reason) => {
          this.#problems.reportFrom({ id: link.identity.nodeId, address: null }, link.remote, reason);
          this.#pairs.closed(link, `refused: ${reason}`, true);
        },
        onTick: (link) => {
          if (!this.#upAt.has(link.identity.nodeId)) admission.reportUnlisted(link);
        },
        onLostByPeer: (ids) => this.#quietLinks.check(ids),
        onProblem: (remote, reason, claimed) => this.#problems.reportFrom(claimed, remote, reason),
      },
    );
  }

  #diallerOf(entry: PeerEntry<OutboundLink>): Dialler {
    const { clock, random } = this.#options;
    return new Dialler(
      {
        wire: this.#wire,
        peer: entry.listed,
        tls: this.#tls,
        clock,
        random: random ?? Math.random,
        queue: this.#dialQueue,
        // The founders are the first entries.
        isVoter: () =>
          entry.isKnownVoter || this.#entries.all.indexOf(entry) < Math.min(this.#options.self().listedSize, fewPeers),
        peerCount: () => this.#peerCount,
        callerHost: () => {
          const link = entry.listed.id === null ? null : (this.#pairs.inbound(entry.listed.id) as InboundLink | null);
          return link ? canonicalHost(remoteHost(link.remote)) : null;
        },
        pingPolicy: (peer) => ({
          pause: () => this.#quietLinks.pause(peer),
          maxSkipped: () => this.#quietLinks.maxSkipped(peer),
          inboundHeardMs: () =>
            this.#isUp(entry) ? (this.#pairs.inbound(peer.nodeId) as InboundLink).lastHeardMs : -Infinity,
        }),
        handshake: () => this.#handshake(),
      },
      {
        findTakeover: (peer) => findAddressTakeover(this.#entries, entry, peer, this.#joined),
        findRefusal: (peer) => findIdConflict(this.#entries, entry, peer),
        onOpen: (link) => this.#outboundOpened(entry, link),
        onClosed: (link, reason, isRefusal) => {
          entry.outboundClosed();
          this.#pairs.closed(link, reason, isRefusal);
          this.#applyPendingMove(entry, link.identity.nodeId);
        },
        onRefused: (reason) => this.#problems.reportAt(entry, reason),
        onFailed: (reason, isAbsent) => {
          entry.markFailed(reason);
          if (entry.dialledBy !== null) this.#problems.repeatNotice(entry, this.#pairs.inbound(entry.dialledBy));
          if (isAbsent) this.#ended(entry);
        },
      },
    );
  }

  get #peerCount(): number {
    return Math.max(this.#entries.all.length, this.#options.expectedPeers?.() ?? 0);
  }

  /** This node's identity if the list does not contain it. */
  get #joined(): PeerIdentity | null {
    const { self, selfIndex } = this.#options;
    return typeof selfIndex === 'number' ? null : self();
  }

  #handshake(): HandshakeSettings {
    return { self: this.#options.self(), selfAddress: this.#selfAddress };
  }

  #outboundOpened(entry: PeerEntry<OutboundLink>, link: OutboundLink): void {
    entry.outboundOpened(link);
    this.#problems.noteLink('outbound', link, entry);
    this.#pairs.outboundOpened(link);
  }

  #up(peer: PeerIdentity): void {
    const entry = this.#entries.byId(peer.nodeId);
    invariant(entry !== undefined, `node "${peer.nodeId}" is up, so it has an entry`);
    this.#upAt.set(peer.nodeId, entry);
    entry.markUp(this.#options.clock.nowMs());
    this.#connections.connected(peer.nodeId, entry.address);
    this.#handlers?.onPeerUp(peer);
    this.#problems.reportNotices(entry, [this.#pairs.outbound(peer.nodeId), this.#pairs.inbound(peer.nodeId)]);
  }

  #down(peer: PeerIdentity, reason: string, isRefusal: boolean): void {
    const entry = this.#upAt.get(peer.nodeId);
    invariant(entry !== undefined, `node "${peer.nodeId}" was up before it went down`);
    this.#upAt.delete(peer.nodeId);
    // The port is probed first, so that the answer is on its way while the handlers run.
    onPortClosed(entry.listed.host, entry.listed.port, () => this.#ended(entry));
    this.#problems.clearIfStable(entry, this.#options.clock.nowMs());
    this.#connections.lost(peer.nodeId, reason, isRefusal);
    entry.markDown(peer, reason);
    this.#quietLinks.lost(peer);
    this.#handlers?.onPeerDown(peer, reason);
  }

  #applyPendingMove(entry: PeerEntry, id: NodeId): void {
    // A handler may have dropped the peer and added it at another address.
    if (entry.pendingAddress !== null && this.#entries.byId(id) === entry) this.movePeer(id, entry.pendingAddress);
  }

  #ended(entry: PeerEntry): void {
    const ended = entry.takeEnded();
    if (ended !== null) this.#handlers?.onPeerEnded(ended);
  }

  #isUp({ outbound }: PeerEntry): boolean {
    return outbound !== null && this.#pairs.isUp(outbound.identity.nodeId);
  }
}
