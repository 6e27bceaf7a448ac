import net from 'node:net';
import type { Clock } from '../../../lib/clock.ts';
import { TuttiError } from '../../../lib/errors.ts';
import { formatAddress } from '../../../lib/net/address.ts';
import type { TlsSource } from '../options.ts';
import { remoteAddress, remoteHost } from '../stream/remote-address.ts';
import type { Wire } from '../stream/wire.ts';
import { type CertificateNames, unknownCertificate } from '../tls/certificate-names.ts';
import { sameKeysRemedy } from '../tls/failures.ts';
import { busyHandshakeTimeoutMs } from './dial-queue.ts';
import { TlsAcceptor, type TlsAcceptorHandlers } from './tls-acceptor.ts';

/** The first byte of a TLS record that opens a handshake (RFC 8446 section 5.1). */
const tlsHandshake = 0x16;
/** A fatal TLS alert "handshake_failure" (RFC 8446 section 6), which a dialler with TLS can read and report. */
const tlsRefusal = Buffer.from([0x15, 0x03, 0x03, 0x00, 0x02, 0x02, 0x28]);

/** The protocol of a connection, detected by its first byte or, with TLS, negotiated by ALPN. */
export interface DetectedProtocol {
  readonly wire: Wire;
  readonly isSecure: boolean;
}

export interface ListenerHandlers extends Omit<TlsAcceptorHandlers, 'onConnection'> {
  /** Called for each connection with a known wire protocol. `remote` is its remote address, as address:port. */
  onConnection(socket: net.Socket, remote: string, protocol: DetectedProtocol): void;
  /** Returns how many peers may dial this node at once. */
  expectedPeers(): number;
}

/**
 * Listens on the cluster port, and looks at the first byte of each connection. So if a peer has different TLS settings
 * or a different transport, both sides get a clear message, and invalid data never reaches a parser.
 */
export class PeerListener {
  readonly #clock: Clock;
  readonly #wires: readonly Wire[];
  readonly #handlers: ListenerHandlers;
  readonly #server: net.Server;
  readonly #tlsAcceptor: TlsAcceptor | null;
  readonly #sockets = new Map<string, net.Socket>();
  /** For each remote address, a function that cancels the time limit for the handshake. */
  readonly #unproven = new Map<string, () => void>();

  constructor(clock: Clock, tls: TlsSource | null, wires: readonly Wire[], handlers: ListenerHandlers) {
    this.#clock = clock;
    this.#wires = wires;
    this.#handlers = handlers;
    this.#server = net.createServer({ noDelay: true }, (socket) => this.#accept(socket));
    this.#tlsAcceptor =
      tls === null
        ? null
        : new TlsAcceptor(tls, wires, {
            onConnection: (socket, remote, wire) => handlers.onConnection(socket, remote, { wire, isSecure: true }),
            onProblem: (remote, reason) => handlers.onProblem(remote, reason),
            describeHost: (remote) => handlers.describeHost(remote),
          });
  }

  /** Rejects with ADDRESS_IN_USE, or with SETTINGS_INVALID if the address does not belong to this machine. */
  listen(host: string, port: number): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#server.once('error', (error: NodeJS.ErrnoException) => {
        reject(listenError(formatAddress(host, port), error));
      });
      this.#server.listen({ host, port }, () => {
        // Later errors come from accepting a connection, for example when no file descriptors are left. The server
        // continues.
        this.#server.removeAllListeners('error');
        this.#server.on('error', (error) => this.#handlers.onProblem(formatAddress(host, port), error.message));
        resolve();
      });
    });
  }

  /** Exempts a connection from the limits for unproven peers. Call this when its handshake is complete. */
  proven(remote: string): void {
    this.#unproven.get(remote)?.();
    this.#unproven.delete(remote);
  }

  /** Exempts a connection only from the time limit. Call this for a client that needs no credentials. */
  served(remote: string): void {
    this.#unproven.get(remote)?.();
  }

  /** Returns the names in the peer's certificate, for an open connection with TLS. */
  peerNamesOf(remote: string): CertificateNames {
    return this.#tlsAcceptor?.peerNamesOf(remote) ?? unknownCertificate;
  }

  /**
   * Stops listening. Peers that know about the shutdown close their connections themselves; the others are cut off
   * after `graceMs`.
   */
  async close(graceMs: number): Promise<void> {
    for (const remote of this.#unproven.keys()) this.#sockets.get(remote)?.destroy();
    if (!this.#server.listening) return;
    const cancel = this.#clock.at(this.#clock.nowMs() + graceMs, () => {
      for (const socket of this.#sockets.values()) socket.destroy();
    });
    await new Promise((resolve) => this.#server.close(resolve));
    cancel();
  }

  #accept(socket: net.Socket): void {
    const remote = remoteAddress(socket);
    // A peer may reset its connection at any time. The `close` event handles this.
    socket.on('error', () => socket.destroy());
    this.#sockets.set(remote, socket);
    const deadlineMs = this.#clock.nowMs() + busyHandshakeTimeoutMs(this.#handlers.expectedPeers());
    this.#unproven.set(
      remote,
      this.#clock.at(deadlineMs, () => socket.destroy()),
    );
    socket.once('close', () => {
      this.proven(remote);
      this.#sockets.delete(remote);
    });
    socket.once('readable', () => this.#detectProtocol(socket, remote));
    this.#limitUnproven();
  }

  #limitUnproven(): void {
    const remote = connectionToDrop([...this.#unproven.keys()], this.#handlers.expectedPeers());
    if (remote === undefined) return;
    this.proven(remote);
    this.#sockets.get(remote)?.destroy();
  }

  #detectProtocol(socket: net.Socket, remote: string): void {
    const first = socket.read() as Buffer | null;
    if (first === null) {
      socket.destroy();
      return;
    }
    socket.unshift(first);
    const wire = this.#wires.find(({ firstByte }) => firstByte === first[0]);
    if (first[0] === tlsHandshake) this.#acceptTls(socket, remote);
    else if (wire === undefined) socket.destroy();
    else this.#handlers.onConnection(socket, remote, { wire, isSecure: false });
  }

  #acceptTls(socket: net.Socket, remote: string): void {
    if (this.#tlsAcceptor === null) {
      this.#handlers.onProblem(
        remote,
        `a node from ${this.#handlers.describeHost(remote)} connected with TLS, but this node has no cluster secret and no certificate: ${sameKeysRemedy}`,
      );
      socket.end(tlsRefusal, () => socket.destroy());
      return;
    }
    this.#tlsAcceptor.accept(socket, remote);
  }
}

function listenError(address: string, error: NodeJS.ErrnoException): TuttiError {
  if (error.code !== 'EADDRINUSE') {
    const message = `CLUSTER_BIND_ADDR: cannot listen on ${address} (${error.code ?? error.message})`;
    return new TuttiError('SETTINGS_INVALID', message, { cause: error });
  }
  const message = `CLUSTER_BIND_ADDR: ${address} is in use by another process; stop it or choose another port`;
  return new TuttiError('ADDRESS_IN_USE', message, { cause: error });
}

/** How many unauthenticated connections may be open, in addition to one for each peer. */
export const spareConnections = 64;
/** A node that joins does not know yet how many members will dial it, so this many hosts count as peers. */
export const maxUnknownHosts = 448;

/**
 * Returns the connection to close if there are too many whose peers have not proven their identity. `remotes` are their
 * addresses, oldest first. All peers dial a restarted node at once, so the limit must have room for all of them;
 * otherwise each retry would end another peer's handshake.
 *
 * It chooses the oldest connection of the host that has the most. A member has only one such connection, for a few
 * round trips, whereas a host that floods the port has many.
 */
export function connectionToDrop(remotes: readonly string[], expectedPeers: number): string | undefined {
  if (remotes.length <= spareConnections + expectedPeers) return undefined;
  const hosts = remotes.map(remoteHost);
  const counts = new Map<string, number>();
  for (const host of hosts) counts.set(host, (counts.get(host) ?? 0) + 1);
  if (remotes.length <= spareConnections + Math.min(counts.size, maxUnknownHosts)) return undefined;
  const most = Math.max(...counts.values());
  return remotes[hosts.findIndex((host) => counts.get(host) === most)];
}
