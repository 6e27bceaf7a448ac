import type { OnReadOpts, Socket } from 'node:net';
import { connect as connectSecure, type ConnectionOptions, type TLSSocket } from 'node:tls';
import { shortageOf, shortageReason } from '../../../measure/shortages.ts';
import type { Clock } from '../../../../lib/clock.ts';
import { lacksIpv6, type Network } from '../network.ts';
import type { Origin } from '../origin.ts';
import { phase, type PhaseClock } from '../phase-clock.ts';
import type { Address } from './addresses.ts';
import { codeOf, noHttp2, tlsFailureReason, type OpenFailure } from './failure-reason.ts';
import type { HttpProxy } from './proxy.ts';

/** How to reach an origin. */
export interface Route {
  readonly origin: Origin;
  /** The address of the proxy if there is one, and otherwise of the origin. */
  readonly address: Address;
  /** Null without TLS. */
  readonly tls: ConnectionOptions | null;
  readonly via: {
    readonly proxy: HttpProxy;
    readonly tls: ConnectionOptions | null;
    /** Where the tunnel leads. Null if requests go to the proxy without a tunnel. */
    readonly tunnel: { readonly host: string; readonly port: number } | null;
  } | null;
  /** Must be null with a tunnel. */
  readonly onread: OnReadOpts | null;
  /** Whether later connections to the origin resume the TLS session of this one. */
  readonly sharesSession: boolean;
}

export interface DialListener {
  /** The socket has a listener for errors, so that none ends the process. */
  onOpened(socket: Socket): void;
  onFailed(failure: OpenFailure): void;
}

/** Opens a socket: the TCP connection, the tunnel through a proxy, and the TLS handshake. */
export class Dial {
  readonly #route: Route;
  readonly #clock: Clock;
  readonly #listener: DialListener;
  readonly #startedAtMs: number;
  /** Null until the TLS handshake with the origin begins. */
  #handshakeAtMs: number | null = null;
  #stage: 'connect' | 'proxyHandshake' | 'tunnel' | 'handshake' | 'done' = 'connect';
  #socket: Socket;

  constructor(network: Network, clock: Clock, route: Route, listener: DialListener) {
    const { address, onread, tls, via } = route;
    this.#route = route;
    this.#clock = clock;
    this.#listener = listener;
    this.#startedAtMs = clock.nowMs();
    this.#socket = this.#watch(network.connect(address, onread, via === null ? tls : via.tls));
    // Creating the socket is this machine's time, and a handshake with a proxy says nothing of the target.
    const sentAtMs = clock.nowMs();
    // The listener goes first, because that of TLS takes its time to write the ClientHello.
    this.#socket.prependListener('connect', () => {
      if (via === null) route.origin.roundTripMs = Math.min(route.origin.roundTripMs, clock.nowMs() - sentAtMs);
      this.#connected();
    });
  }

  /** Records the connect and TLS phases in the phase clock of the request that started this dial. */
  noteOpening(phases: PhaseClock): void {
    phases.enter(phase.connect, this.#startedAtMs);
    if (this.#handshakeAtMs !== null) phases.enter(phase.tls, this.#handshakeAtMs);
  }

  /** Closes the socket. The listener is not called any more. */
  cancel(): void {
    this.#stage = 'done';
    this.#socket.destroy();
  }

  #watch(socket: Socket): Socket {
    let failure: Error | null = null;
    socket.on('error', (error) => (failure = error));
    // Once TLS wraps the socket of a tunnel, the wrapper reports for both.
    const ended = (): void => {
      if (socket === this.#socket) this.#ended(failure);
    };
    return socket.on('end', ended).on('close', ended);
  }

  #connected(): void {
    if (this.#stage !== 'connect') return;
    const { address, tls, via } = this.#route;
    if (via === null) return tls === null ? this.#opened() : this.#shakeHands();
    address.refusedUntilMs = 0;
    if (via.tls === null) return this.#reachedProxy();
    this.#stage = 'proxyHandshake';
    this.#socket.on('secureConnect', () => this.#reachedProxy());
  }

  #reachedProxy(): void {
    if (this.#stage === 'done') return;
    const { origin, tls, via } = this.#route;
    if (via!.tunnel === null) return this.#opened();
    this.#stage = 'tunnel';
    via!.proxy.openTunnel(this.#socket, via!.tunnel.host, via!.tunnel.port, (problem) => {
      if (this.#stage === 'done') return;
      if (problem !== null) return this.#fail({ category: 'connect_error', reason: problem });
      if (tls === null) return this.#opened();
      // Without `host`, the certificate of an IP address would be checked against the name of the proxy.
      this.#socket = this.#watch(connectSecure({ ...tls, host: origin.host, socket: this.#socket }));
      this.#shakeHands();
    });
  }

  #shakeHands(): void {
    const { origin, sharesSession } = this.#route;
    const socket = this.#socket as TLSSocket;
    this.#stage = 'handshake';
    this.#handshakeAtMs = this.#clock.nowMs();
    if (sharesSession) socket.on('session', (session: Buffer) => (origin.session = session));
    socket.on('secureConnect', () => {
      if (this.#stage === 'done') return;
      if (this.#needsHttp2 && socket.alpnProtocol !== 'h2')
        this.#fail({ category: 'tls_error', reason: noHttp2(origin) });
      else this.#opened();
    });
  }

  get #needsHttp2(): boolean {
    return !(this.#route.tls!.ALPNProtocols as string[]).includes('http/1.1');
  }

  #opened(): void {
    this.#stage = 'done';
    this.#route.address.refusedUntilMs = 0;
    this.#listener.onOpened(this.#socket);
  }

  #ended(failure: Error | null): void {
    const { address, origin, via } = this.#route;
    const code = codeOf(failure);
    switch (this.#stage) {
      case 'connect': {
        // A machine without IPv6 gives the same code as one without a free port.
        if (code === 'EADDRNOTAVAIL' && address.address.includes(':') && lacksIpv6()) {
          const reason = `${address.address}: this machine has no IPv6 address; enable IPv6, or use IPv4`;
          return this.#fail({ category: 'connect_error', reason, isUnreachable: true });
        }
        const shortage = shortageOf(code);
        if (shortage !== null)
          return this.#fail({ category: 'local_error', reason: shortageReason(shortage), shortage });
        const reason = `${via === null ? address.address : via.proxy.name}: ${code}`;
        return this.#fail({ category: 'connect_error', reason, isUnreachable: true });
      }
      case 'proxyHandshake':
        return this.#fail({
          category: 'connect_error',
          reason: `${via!.proxy.name}: ${tlsFailureReason(failure, via!.proxy.origin)}`,
        });
      case 'tunnel':
        return this.#fail({ category: 'connect_error', reason: `${via!.proxy.name} closed the connection` });
      case 'handshake': {
        const lacksHttp2 = this.#needsHttp2 && code.includes('NO_APPLICATION_PROTOCOL');
        return this.#fail({
          category: 'tls_error',
          reason: lacksHttp2 ? noHttp2(origin) : tlsFailureReason(failure, origin),
        });
      }
      case 'done':
    }
  }

  #fail(failure: OpenFailure): void {
    this.cancel();
    this.#listener.onFailed(failure);
  }
}
