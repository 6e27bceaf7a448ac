import type { Socket } from 'node:net';
import type { Clock } from '../../../lib/clock.ts';
import { isLoopback } from '../../../lib/net/loopback.ts';
import type { NodeId } from '../../raft/types.ts';
import type { WireFrame } from '../codec/frames.ts';
import {
  AcceptorHandshake,
  type HandshakeSettings,
  type PeerDirectory,
  type ProvenPeer,
} from '../handshake/handshake.ts';
import { findVersionMismatch } from '../handshake/versions.ts';
import type { AddServices } from '../grpc/services.ts';
import type { TlsSource } from '../options.ts';
import { type InboundHandlers, InboundLink } from '../stream/inbound-link.ts';
import { closeTimeoutMs, PeerStream } from '../stream/peer-stream.ts';
import { remoteHost } from '../stream/remote-address.ts';
import type { FrameConnection, Wire } from '../stream/wire.ts';
import { sameKeysRemedy } from '../tls/failures.ts';
import type { PeerIdentity } from '../transport.ts';
import { type DetectedProtocol, PeerListener } from './listener.ts';

/** What a peer claims about itself in its hello frame, before it has proven anything. */
export interface ClaimedIdentity {
  readonly id: NodeId | null;
  /** host:port of the peer in its own list. */
  readonly address: string | null;
}

const unidentified: ClaimedIdentity = { id: null, address: null };

export interface AcceptorOptions {
  readonly wire: Wire;
  /** All wire protocols, so that a dialler with a different one gets an answer that it can read. */
  readonly wires: readonly Wire[];
  readonly tls: TlsSource | null;
  readonly clock: Clock;
  readonly handshake: () => HandshakeSettings;
  readonly list: PeerDirectory;
  /** Returns how many peers may dial this node at once. */
  readonly expectedPeers: () => number;
  /** For programs outside the cluster, which connect to the same port by gRPC. */
  readonly services: AddServices | null;
}

export interface AcceptorHandlers extends InboundHandlers {
  /**
   * Called when a peer has proven its identity. `address` is where the peer says it can be reached. Returns why the
   * peer is refused, or null to admit it.
   */
  findRefusal(peer: PeerIdentity, remote: string, address: string | null): Promise<string | null>;
  onOpen(link: InboundLink): void;
  onProblem(remote: string, reason: string, claimed: ClaimedIdentity): void;
}

/** Accepts the streams that peers dial, and performs the handshake. Each admitted stream becomes an InboundLink. */
export class Acceptor {
  readonly #options: AcceptorOptions;
  readonly #handlers: AcceptorHandlers;
  readonly #listener: PeerListener;

  constructor(options: AcceptorOptions, handlers: AcceptorHandlers) {
    this.#options = options;
    this.#handlers = handlers;
    const { clock, tls, wires } = options;
    this.#listener = new PeerListener(clock, tls, wires, {
      onConnection: (socket, remote, protocol) => this.#connected(socket, remote, protocol),
      onProblem: (remote, reason) => handlers.onProblem(remote, reason, unidentified),
      describeHost: (remote) => this.#describeHost(remote),
      expectedPeers: options.expectedPeers,
    });
  }

  listen(host: string, port: number): Promise<void> {
    return this.#listener.listen(host, port);
  }

  close(): Promise<void> {
    return this.#listener.close(closeTimeoutMs);
  }

  #connected(socket: Socket, remote: string, { wire, isSecure }: DetectedProtocol): void {
    const { clock, services, tls } = this.#options;
    const isMismatch = wire !== this.#options.wire || (tls !== null && !isSecure);
    wire.accept(socket, {
      clock,
      services,
      client: {
        isLoopback: isLoopback(socket.remoteAddress ?? ''),
        hasCertificate: isSecure,
        onServed: () => this.#listener.served(remote),
        onProven: () => this.#listener.proven(remote),
      },
      onConnection: (connection) => {
        if (isMismatch) this.#refuseProtocol(connection, remote, wire);
        else this.#accept(connection, remote);
      },
    });
  }

  /** Waits for the first frame of a dialler with a different protocol, and refuses the dialler in that protocol. */
  #refuseProtocol(connection: FrameConnection, remote: string, wire: Wire): void {
    const stream = new PeerStream(connection, this.#options.clock, {
      onFrame: (frame) => {
        const reason = this.#protocolMismatch(remote, wire, frame);
        this.#handlers.onProblem(remote, reason, claimedIn(frame));
        stream.close({ kind: 'refused', reason });
      },
      onEnd: () => undefined,
    });
  }

  #protocolMismatch(remote: string, wire: Wire, first: WireFrame): string {
    const { self, selfAddress } = this.#options.handshake();
    const own = this.#options.wire;
    const us = `node "${self.nodeId}" at ${selfAddress}`;
    const them = `a node from ${remoteHost(remote)}`;
    const otherVersion = first.kind === 'hello' ? findVersionMismatch(us, them, first.protocolVersion) : null;
    if (otherVersion !== null) return otherVersion;
    if (wire === own) return `${us} requires TLS, but ${them} connected without it: ${sameKeysRemedy}`;
    return `${us} speaks ${own.name} (CLUSTER_TRANSPORT=${own.setting}), but ${them} connected with ${wire.name} (CLUSTER_TRANSPORT=${wire.setting})`;
  }

  /** Names a peer that has not identified itself: by its host, and by the ids that the list has for that host. */
  #describeHost(remote: string): string {
    const host = remoteHost(remote);
    const ids = this.#options.list.idsOnHost(host).map((id) => `"${id}"`);
    return ids.length === 0 ? host : `${host} (listed as node ${ids.join(' or ')})`;
  }

  #accept(connection: FrameConnection, remote: string): void {
    const { clock, list, tls } = this.#options;
    const certificateNames = tls === null ? null : this.#listener.peerNamesOf(remote);
    const handshake = new AcceptorHandshake(this.#options.handshake(), remoteHost(remote), list, certificateNames);
    let claimed = unidentified;
    let isProven = false;
    const stream = new PeerStream(connection, clock, {
      // A peer that leaves before it has identified itself is not a problem, unless it uses a different version.
      onEnd: (reason, cause) => {
        if (cause === 'version')
          this.#handlers.onProblem(remote, `a node from ${remoteHost(remote)} ${reason}`, unidentified);
      },
      onFrame: (frame) => {
        if (frame.kind === 'hello') claimed = claimedIn(frame);
        // While `findRefusal` decides, the dialler has to wait for our answer.
        if (isProven) stream.close({ kind: 'refused', reason: 'a frame out of order in the handshake' });
        else isProven = this.#continueHandshake(stream, handshake, frame, remote, claimed);
      },
    });
  }

  /** Returns whether the peer has proven its identity. */
  #continueHandshake(
    stream: PeerStream,
    handshake: AcceptorHandshake,
    frame: WireFrame,
    remote: string,
    claimed: ClaimedIdentity,
  ): boolean {
    const step = handshake.receive(frame);
    if (step.kind === 'send') stream.send(step.frame);
    else if (step.kind === 'refused') {
      stream.close(step.tell ? { kind: 'refused', reason: step.reason } : null);
      this.#handlers.onProblem(remote, step.reason, claimed);
    } else if (step.frame !== null) {
      void this.#admit(stream, step, step.frame, remote, claimed);
      return true;
    }
    return false;
  }

  async #admit(
    stream: PeerStream,
    proven: ProvenPeer,
    admitted: WireFrame,
    remote: string,
    claimed: ClaimedIdentity,
  ): Promise<void> {
    const { peer } = proven;
    const reason = await this.#handlers.findRefusal(peer, remote, claimed.address);
    if (!stream.isOpen) return;
    if (reason !== null) {
      stream.close({ kind: 'refused', reason });
      this.#handlers.onProblem(remote, reason, claimed);
      return;
    }
    this.#listener.proven(remote);
    stream.trust({ from: peer.nodeId, to: this.#options.handshake().self.nodeId });
    const link = new InboundLink(
      stream,
      proven,
      { remote, address: claimed.address },
      this.#options.clock,
      this.#handlers,
    );
    stream.send(admitted);
    this.#handlers.onOpen(link);
  }
}

function claimedIn(frame: WireFrame): ClaimedIdentity {
  return frame.kind === 'hello' ? { id: frame.identity.nodeId, address: frame.address } : unidentified;
}
