import type { ConnectionOptions, SecureContext, TLSSocket } from 'node:tls';
import type { Clock } from '../../../lib/clock.ts';
import type { Plan } from '../../plan/plan.ts';
import type { Address } from './connect/addresses.ts';
import { Dial, type Route } from './connect/dial.ts';
import type { OpenFailure } from './connect/failure-reason.ts';
import type { HttpProxy } from './connect/proxy.ts';
import { createTargetContext } from './connect/secure-context.ts';
import type { Connection, ConnectionOwner, ExchangeObserver } from './connection.ts';
import { Http1Connection } from './http1/http1-connection.ts';
import { Http2Connection } from './http2/http2-connection.ts';
import { httpLimits } from './limits.ts';
import type { Network } from './network.ts';
import type { Origin } from './origin.ts';

export type ConnectorSettings = Pick<Plan, 'skipTlsVerify' | 'resolve' | 'connections' | 'httpVersion'>;

export interface ConnectorParts {
  readonly network: Network;
  readonly clock: Clock;
  /** Names the files with certificates (secure-context.ts). */
  readonly environment: NodeJS.ProcessEnv;
  readonly proxy: HttpProxy | null;
  readonly observer: ExchangeObserver;
}

/** One of these methods is called once, unless the dial is cancelled. */
export interface OpenListener {
  onOpened(connection: Connection): void;
  onFailed(failure: OpenFailure): void;
}

/** Returns whether each connection belongs to the virtual user that opened it. */
export const hasUserConnections = ({ connections }: Pick<Plan, 'connections'>): boolean =>
  connections === 'perUser' || connections === 'perIteration';

type Version = '1.1' | '2' | 'auto';

const offers: Readonly<Record<Version, string[]>> = { '1.1': ['http/1.1'], '2': ['h2'], auto: ['h2', 'http/1.1'] };
/** How long connections resume the same TLS session. Saving a session adds a tenth to the cost of a connection. */
const sessionPeriodMs = 1_000;

/**
 * All connections share one read buffer, because they consume the bytes before the callback returns. Separate buffers
 * would take 64 KB for each of thousands of connections.
 */
const readBuffer = Buffer.allocUnsafe(httpLimits.readBytes);

/** Opens connections. This is the one place that chooses their route and their version of HTTP. */
export class Connector {
  readonly #settings: ConnectorSettings;
  readonly #parts: ConnectorParts;
  #secureContext: SecureContext | null = null;

  constructor(settings: ConnectorSettings, parts: ConnectorParts) {
    this.#settings = settings;
    this.#parts = parts;
  }

  /** Returns whether `loadCertificates` has to be called before a connection to the origin is opened. */
  lacksCertificates(origin: Origin): boolean {
    return this.#secureContext === null && (origin.secure || this.#parts.proxy?.origin.secure === true);
  }

  /** Throws an error that names the variable with the file that cannot be used. */
  loadCertificates(): void {
    this.#secureContext ??= createTargetContext(this.#parts.environment, this.#settings.skipTlsVerify);
  }

  versionOf({ use, secure }: Origin): Version {
    if (use !== null) return use === 'http2' ? '2' : '1.1';
    const { httpVersion = '1.1' } = this.#settings;
    return httpVersion === 'auto' && !secure ? '1.1' : httpVersion;
  }

  /** Returns how many requests a new connection to the origin will probably take at once. */
  streamLimitOf(origin: Origin): number {
    return origin.streamLimit ?? (this.versionOf(origin) === '1.1' ? 1 : httpLimits.assumedStreams);
  }

  open(origin: Origin, address: Address, owner: ConnectionOwner, listener: OpenListener): Dial {
    const { network, clock, observer } = this.#parts;
    const version = this.versionOf(origin);
    const via = this.#via(origin, version);
    let reader: Http1Connection | Http2Connection | null = null;
    // The shared buffer is the fastest way to read, but it needs a socket that nothing else takes over.
    const usesBuffer = origin.use !== 'upgrade' && (via === null || via.tunnel === null);
    const onread = usesBuffer
      ? { buffer: readBuffer, callback: (length: number) => reader?.received(readBuffer, length) ?? true }
      : null;
    const route = { origin, address, via, onread, ...this.#security(origin, version) };
    return new Dial(network, clock, route, {
      onFailed: (failure) => listener.onFailed(failure),
      onOpened(socket) {
        const parts = { origin, address, socket, clock, owner, observer };
        const connection = (reader =
          version === '2' || (socket as TLSSocket).alpnProtocol === 'h2'
            ? new Http2Connection(parts)
            : new Http1Connection(parts, via?.tunnel === null ? via.proxy : null));
        if (!usesBuffer) socket.on('data', (bytes: Buffer) => connection.received(bytes, bytes.length));
        if (connection instanceof Http2Connection)
          return connection.open((failure) =>
            failure === null ? listener.onOpened(connection) : listener.onFailed(failure),
          );
        origin.streamLimit = 1;
        listener.onOpened(connection);
      },
    });
  }

  #via(origin: Origin, version: Version): Route['via'] {
    const { proxy } = this.#parts;
    if (proxy === null) return null;
    const { resolve } = this.#settings;
    const fixed = resolve?.host === origin.host ? { host: resolve.address, port: resolve.port } : null;
    // Many proxies open tunnels only to port 443, so plain HTTP requests go to the proxy without a tunnel.
    const isPlain = !origin.secure && version === '1.1' && origin.use === null && fixed === null;
    return { proxy, tls: this.#tlsOptions(proxy.origin, '1.1'), tunnel: isPlain ? null : (fixed ?? origin) };
  }

  #security(origin: Origin, version: Version): Pick<Route, 'tls' | 'sharesSession'> {
    const tls = this.#tlsOptions(origin, version);
    // Each user is a new visitor, who has no TLS session to resume.
    if (tls === null || hasUserConnections(this.#settings)) return { tls, sharesSession: false };
    const nowMs = this.#parts.clock.nowMs();
    const sharesSession = nowMs >= origin.renewSessionMs;
    if (sharesSession) origin.renewSessionMs = nowMs + sessionPeriodMs;
    return { tls: origin.session === null ? tls : { ...tls, session: origin.session }, sharesSession };
  }

  #tlsOptions(origin: Origin, version: Version): ConnectionOptions | null {
    if (!origin.secure) return null;
    return {
      servername: origin.serverName,
      rejectUnauthorized: !this.#settings.skipTlsVerify,
      ALPNProtocols: offers[version],
      secureContext: this.#secureContext!,
    };
  }
}
