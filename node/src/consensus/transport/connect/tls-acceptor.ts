import type net from 'node:net';
import * as tls from 'node:tls';
import type { TlsIdentity, TlsSource } from '../options.ts';
import { remoteAddress } from '../stream/remote-address.ts';
import type { Wire } from '../stream/wire.ts';
import { type CertificateNames, namesInCertificate, unknownCertificate } from '../tls/certificate-names.ts';
import { tlsFailure } from '../tls/failures.ts';
import { mutualTls } from '../tls/mutual-tls.ts';

export interface TlsAcceptorHandlers {
  onConnection(socket: net.Socket, remote: string, wire: Wire): void;
  onProblem(remote: string, reason: string): void;
  /** Returns the host of a remote address for messages, with the id that the list has for it. */
  describeHost(remote: string): string;
}

/**
 * Terminates TLS on the connections of a port. Rejects peers whose certificate was not signed by a trusted authority.
 */
export class TlsAcceptor {
  readonly #source: TlsSource;
  readonly #wires: readonly Wire[];
  readonly #handlers: TlsAcceptorHandlers;
  readonly #server: tls.Server;
  #identity: TlsIdentity;
  readonly #inHandshake = new Set<string>();
  readonly #peerNames = new Map<string, CertificateNames>();

  constructor(source: TlsSource, wires: readonly Wire[], handlers: TlsAcceptorHandlers) {
    this.#source = source;
    this.#wires = wires;
    this.#handlers = handlers;
    this.#identity = source();
    this.#server = this.#createServer();
  }

  accept(socket: net.Socket, remote: string): void {
    this.#renew();
    this.#inHandshake.add(remote);
    socket.once('close', () => {
      this.#peerNames.delete(remote);
      // A rejected certificate is reported in the same turn, after the connection has closed.
      setImmediate(() => this.#inHandshake.delete(remote));
    });
    this.#server.emit('connection', socket);
  }

  /** Returns the names in the peer's certificate, for an open connection. */
  peerNamesOf(remote: string): CertificateNames {
    return this.#peerNames.get(remote) ?? unknownCertificate;
  }

  /** Uses renewed keys for new connections. Open connections keep theirs. */
  #renew(): void {
    const identity = this.#source();
    if (identity === this.#identity) return;
    this.#identity = identity;
    this.#server.setSecureContext(mutualTls(identity));
  }

  #createServer(): tls.Server {
    const ALPNProtocols = this.#wires.map(({ alpnProtocol }) => alpnProtocol);
    const server = tls.createServer({ ...mutualTls(this.#identity), ALPNProtocols });
    server.on('secureConnection', (socket) => this.#accepted(socket));
    server.on('tlsClientError', (error, socket) => this.#failed(error, socket));
    return server;
  }

  #accepted(socket: tls.TLSSocket): void {
    socket.on('error', () => socket.destroy());
    const remote = remoteAddress(socket);
    this.#inHandshake.delete(remote);
    const wire = this.#wires.find(({ alpnProtocol }) => alpnProtocol === socket.alpnProtocol);
    const certificate = socket.getPeerX509Certificate();
    // Every tutti node negotiates its protocol, so a client that does not is not a node.
    if (wire === undefined || certificate === undefined) {
      socket.destroy();
      return;
    }
    this.#peerNames.set(remote, namesInCertificate(certificate));
    this.#handlers.onConnection(socket, remote, wire);
  }

  #failed(error: NodeJS.ErrnoException, socket: tls.TLSSocket): void {
    const remote = this.#failedRemote(socket);
    // The message contains a thread id, and so differs each time; the code is sufficient. A rejected certificate
    // appears as a reset, with the reason in `authorizationError`.
    const { authorizationError } = socket as { authorizationError?: Error | string | null };
    const code = String(authorizationError ?? error.code ?? error.message);
    // A peer that merely leaves is no problem, just as without TLS.
    if (code === 'ECONNRESET') return;
    const host = this.#handlers.describeHost(remote);
    this.#handlers.onProblem(remote, tlsFailure(host, code, this.#identity));
  }

  /**
   * A destroyed socket has lost its remote address. If only one handshake is in progress, the address is that of this
   * handshake.
   */
  #failedRemote(socket: net.Socket): string {
    const [only, ...others] = this.#inHandshake;
    const isKnown = socket.remoteAddress !== undefined || only === undefined || others.length > 0;
    const remote = isKnown ? remoteAddress(socket) : only;
    this.#inHandshake.delete(remote);
    return remote;
  }
}
