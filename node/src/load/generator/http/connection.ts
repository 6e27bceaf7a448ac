import { connect as connectPlain, type Socket } from 'node:net';
import { connect as connectSecure, type SecureContext } from 'node:tls';
import type { ErrorCategory } from '../../results/measurements.ts';
import type { Address } from './addresses.ts';
import type { Exchange, StreamedBody } from './exchange.ts';
import { closedAfterHandshake, codeOf, tlsFailureReason } from './failure-reason.ts';
import { httpLimits } from './limits.ts';
import type { Linked } from './linked-list.ts';
import type { Origin } from './origin.ts';
import { ResponseParser } from './parser.ts';

/** What a connection needs from its client. */
export interface ConnectionOwner {
  /** For connections to https origins. */
  readonly secureContext: SecureContext | null;
  readonly skipTlsVerify: boolean;
  /**
   * Called when the response is complete. `reusable` says whether the connection can serve another request. The owner
   * keeps or closes the connection, and calls the handler.
   */
  onCompleted(connection: Connection, exchange: Exchange, reusable: boolean): void;
  /**
   * Called when the connection fails, and the exchange with it. `unanswered` means that the connection had served other
   * requests before and no byte of this response had arrived.
   */
  onFailed(exchange: Exchange, category: ErrorCategory, reason: string, unanswered: boolean): void;
  /** Called when the address does not accept the connection. The owner may try another one. */
  onRefused(exchange: Exchange, address: Address, reason: string): void;
  /** Called when an idle connection is closed by the server, or because the server sent data without a request. */
  onIdleClosed(connection: Connection): void;
}

/**
 * All connections share one read buffer, because the parser consumes the bytes before the callback returns. Separate
 * buffers would take 64 KB for each of thousands of connections.
 */
const readBuffer = Buffer.allocUnsafe(httpLimits.readBytes);

type Phase = 'connecting' | 'handshaking' | 'open' | 'closed';

/** A socket that serves one exchange at a time. */
export class Connection implements Linked<Connection> {
  readonly origin: Origin;
  readonly parser = new ResponseParser();
  readonly address: Address;
  /** Until when it may be reused while it is idle. */
  idleUntilMs = 0;
  previous: Connection | null = null;
  next: Connection | null = null;
  readonly #owner: ConnectionOwner;
  #phase: Phase = 'connecting';
  #exchange: Exchange | null;
  #exchanges = 0;
  #isStreaming = false;
  readonly #socket: Socket;

  /** Opens a connection and sends the request of the exchange. */
  constructor(owner: ConnectionOwner, address: Address, exchange: Exchange) {
    this.#owner = owner;
    this.origin = exchange.request!.origin;
    this.address = address;
    this.#exchange = exchange;
    exchange.connection = this;
    this.#socket = this.#connect();
  }

  /** Sends the next request. The connection must be idle. */
  sendNext(exchange: Exchange): void {
    this.#exchange = exchange;
    exchange.connection = this;
    this.#send(exchange);
  }

  /** Closes the connection without calling its owner. */
  destroy(): void {
    this.#phase = 'closed';
    this.#exchange = null;
    this.#socket.destroy();
  }

  #connect(): Socket {
    const { origin } = this;
    const { address, port } = this.address;
    const onread = { buffer: readBuffer, callback: (length: number) => this.#received(length) };
    // Port 0, which nothing can listen on, marks the address as the path of a local socket (warm-up.ts).
    const place = port === 0 ? { path: address } : { host: address, port };
    const plain = { ...place, noDelay: true, onread };
    const socket: Socket = origin.secure
      ? connectSecure({
          ...plain,
          servername: origin.serverName,
          rejectUnauthorized: !this.#owner.skipTlsVerify,
          ALPNProtocols: ['http/1.1'],
          ...(this.#owner.secureContext === null ? {} : { secureContext: this.#owner.secureContext }),
          ...(origin.session === null ? {} : { session: origin.session }),
        }).once('secureConnect', () => this.#opened())
      : connectPlain(plain);
    socket.once('connect', () => (origin.secure ? this.#handshaking() : this.#opened()));
    if (origin.secure) socket.on('session', (session: Buffer) => (origin.session = session));
    // The 'close' event that follows handles the error. Without this listener, an error would end the process.
    let failure: Error | null = null;
    socket.on('error', (error) => (failure = error));
    socket.on('end', () => this.#ended(null));
    socket.on('close', () => this.#ended(failure));
    return socket;
  }

  #handshaking(): void {
    if (this.#phase === 'connecting') this.#phase = 'handshaking';
  }

  #opened(): void {
    if (this.#phase === 'closed' || this.#exchange === null) return;
    this.#phase = 'open';
    this.address.refusedUntilMs = 0;
    this.#send(this.#exchange);
  }

  #send(exchange: Exchange): void {
    const { bytes, parseOptions, streamed } = exchange.request!;
    this.#exchanges++;
    this.parser.begin(parseOptions);
    exchange.bytesReceived = 0;
    exchange.bytesSent += bytes.length;
    this.#socket.write(bytes);
    if (streamed !== undefined) void this.#stream(exchange, streamed);
  }

  /** Writes one chunk at a time, so that an upload takes little memory. Stops if the target answers or fails first. */
  async #stream(exchange: Exchange, body: StreamedBody): Promise<void> {
    let left = body.length;
    this.#isStreaming = left > 0;
    try {
      for await (const chunk of body.chunks()) {
        if (this.#exchange !== exchange) return;
        exchange.bytesSent += chunk.length;
        left -= chunk.length;
        this.#isStreaming = left > 0;
        await new Promise((resolve) => this.#socket.write(chunk, resolve));
        if (left <= 0) return;
      }
      if (left > 0) throw new Error('the file has become shorter');
    } catch (error) {
      if (this.#exchange === exchange)
        this.#fail('local_error', error instanceof Error ? error.message : String(error));
    }
  }

  #received(length: number): boolean {
    const exchange = this.#exchange;
    if (this.#phase === 'closed') return true;
    // The server sent data without a request, so the next response could not be trusted.
    if (exchange === null) {
      this.#closeIdle();
      return true;
    }
    exchange.bytesReceived += length;
    const stopped = this.parser.push(readBuffer, 0, length);
    if (stopped === -1) this.#fail('protocol_error', this.parser.error);
    else if (this.parser.isDone)
      this.#complete(exchange, stopped === length && !this.#isStreaming && this.#socket.writableLength === 0);
    return true;
  }

  #complete(exchange: Exchange, clean: boolean): void {
    this.#exchange = null;
    exchange.connection = null;
    this.#owner.onCompleted(this, exchange, clean && this.parser.framing.persistent);
  }

  /** Handles the 'end' event of the socket, for which `failure` is null, and its 'close' event. */
  #ended(failure: Error | null): void {
    if (this.#phase === 'closed') return;
    const exchange = this.#exchange;
    if (exchange === null) return this.#closeIdle();
    if (this.#phase === 'open') {
      if (failure === null && this.parser.finish()) return this.#complete(exchange, false);
      if (isTlsFailure(failure)) return this.#fail('tls_error', tlsFailureReason(failure, this.origin));
      const isFirst = this.origin.secure && this.#exchanges === 1 && exchange.bytesReceived === 0;
      return this.#fail('reset_error', isFirst ? closedAfterHandshake(this.origin) : codeOf(failure));
    }
    if (this.#phase === 'handshaking') return this.#fail('tls_error', tlsFailureReason(failure, this.origin));
    if (isOwnLimit(failure)) return this.#fail('local_error', codeOf(failure));
    this.destroy();
    exchange.connection = null;
    this.#owner.onRefused(exchange, this.address, `${this.address.address}: ${codeOf(failure)}`);
  }

  #fail(category: ErrorCategory, reason: string): void {
    const exchange = this.#exchange!;
    const unanswered = this.#phase === 'open' && this.#exchanges > 1 && exchange.bytesReceived === 0;
    this.destroy();
    exchange.connection = null;
    this.#owner.onFailed(exchange, category, reason, unanswered);
  }

  #closeIdle(): void {
    this.destroy();
    this.#owner.onIdleClosed(this);
  }
}

/** These errors mean that this machine lacks file descriptors, local ports or memory. The target did not cause them. */
const ownLimits = new Set(['EMFILE', 'ENFILE', 'EADDRNOTAVAIL', 'ENOBUFS', 'ENOMEM']);

const isOwnLimit = (failure: Error | null): boolean => ownLimits.has(codeOf(failure));

/**
 * In TLS 1.3, a server may reject the client after the client has finished its handshake (RFC 8446, section 4.4.2.4).
 */
const isTlsFailure = (failure: Error | null): boolean => /^ERR_(SSL|TLS)_/.test(codeOf(failure));
