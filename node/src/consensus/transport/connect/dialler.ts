import { isIP } from 'node:net';
import type { Clock } from '../../../lib/clock.ts';
import { formatAddress } from '../../../lib/net/address.ts';
import type { WireFrame } from '../codec/frames.ts';
import {
  DiallerHandshake,
  handshakeTimeoutMs,
  type HandshakeSettings,
  type HandshakeStep,
  type ProvenPeer,
} from '../handshake/handshake.ts';
import type { TlsSource } from '../options.ts';
import { OutboundLink, type PingPolicy } from '../stream/outbound-link.ts';
import { PeerStream } from '../stream/peer-stream.ts';
import type { EndCause, Wire } from '../stream/wire.ts';
import type { CertificateNames } from '../tls/certificate-names.ts';
import { tlsFailure } from '../tls/failures.ts';
import { TlsClient } from '../tls/mutual-tls.ts';
import type { ListedPeer, PeerIdentity } from '../transport.ts';
import { reconnectDelayMs, refusedDelayMs, stableAfterMs } from './backoff.ts';
import { busyHandshakeTimeoutMs, type DialQueue } from './dial-queue.ts';
import { dial } from './dial.ts';

export interface DiallerOptions {
  readonly wire: Wire;
  readonly peer: ListedPeer;
  readonly tls: TlsSource | null;
  readonly clock: Clock;
  readonly random: () => number;
  readonly handshake: () => HandshakeSettings;
  readonly queue: DialQueue;
  readonly isVoter: () => boolean;
  readonly peerCount: () => number;
  /** Returns the IP address from which the peer has an admitted stream to this node, or null. */
  readonly callerHost: () => string | null;
  readonly pingPolicy: (peer: PeerIdentity) => PingPolicy;
}

export interface DiallerHandlers {
  /**
   * Returns a message if the peer has left this address and another known node has taken it over, which needs no
   * action; otherwise null.
   */
  findTakeover(peer: PeerIdentity): string | null;
  /** Returns why the peer is refused, or null. */
  findRefusal(peer: PeerIdentity): string | null;
  onOpen(link: OutboundLink): void;
  onClosed(link: OutboundLink, reason: string, isRefusal: boolean): void;
  /** Called when an operator has to act. The dialler tries again after `refusedDelayMs`. */
  onRefused(reason: string): void;
  /**
   * Called when the peer was not reached. The dialler tries again soon. `isAbsent` means that the address refuses
   * connections, so no process is listening there.
   */
  onFailed(reason: string, isAbsent: boolean): void;
}

/**
 * Keeps one admitted stream open to one listed address. Name servers cache the old address of a peer that has moved,
 * so after a failure at a host name, the next attempt goes to the address from which the peer has called.
 */
export class Dialler {
  readonly #options: DiallerOptions;
  readonly #handlers: DiallerHandlers;
  readonly address: string;
  #failures = 0;
  #isStopped = false;
  /** Whether the latest attempt went to a host name, and has not succeeded. */
  #hasFailedAtName = false;
  /** Whether this attempt goes to the caller's address. That may be a gateway's, so a failure there means nothing. */
  #isCallingBack = false;
  /** Whether the last attempt has failed and the next one is scheduled, or an attempt waits in the queue. */
  #isPausing = false;
  #cancelTimer: () => void = () => undefined;
  #stream: PeerStream | null = null;

  constructor(options: DiallerOptions, handlers: DiallerHandlers) {
    this.#options = options;
    this.#handlers = handlers;
    this.address = formatAddress(options.peer.host, options.peer.port);
  }

  start(): void {
    this.#isPausing = true;
    this.#options.queue.add(this.#dial, this.#options.isVoter() ? 'voter' : 'other');
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelTimer();
    this.#stream?.close();
    this.#options.queue.remove(this.#dial);
  }

  /**
   * Dials at once if the dialler is waiting for its next attempt. Call this when the peer has dialled this node.
   */
  wake(): void {
    if (!this.#isPausing || this.#isStopped) return;
    this.#cancelTimer();
    this.#options.queue.add(this.#dial, this.#options.isVoter() ? 'voter' : 'answer');
  }

  readonly #dial = (): void => {
    this.#isPausing = false;
    const { wire, clock, peer } = this.#options;
    const tls = this.#options.tls === null ? null : new TlsClient(this.#options.tls(), peer.host);
    const callerHost = this.#hasFailedAtName ? this.#options.callerHost() : null;
    this.#isCallingBack = callerHost !== null;
    this.#hasFailedAtName = !this.#isCallingBack && isIP(peer.host) === 0;
    const connection = dial(wire, { host: callerHost ?? peer.host, port: peer.port, tls, clock });
    const stream = new PeerStream(connection, clock, { onFrame: () => undefined, onEnd: () => undefined });
    this.#stream = stream;
    const certificateNames = (): CertificateNames | null => tls?.peerNames ?? null;
    const handshake = new DiallerHandshake(this.#options.handshake(), this.address, peer.id, certificateNames);
    const cancelDeadline = this.#limitTime(connection, (limitMs) => {
      stream.close();
      this.#failed(`${this.address} did not answer within ${limitMs} ms`, false);
    });
    this.#cancelTimer = () => {
      cancelDeadline();
      stream.close();
    };
    stream.handlers = {
      onFrame: (frame) => this.#continueHandshake(stream, handshake, frame, cancelDeadline),
      onEnd: (reason, cause) => {
        cancelDeadline();
        this.#endedEarly(reason, cause, stream.hasReceived ? null : tls);
      },
    };
    stream.send(handshake.hello);
  };

  /** A peer that has accepted the connection gets more time than a host that may be gone. Returns how to cancel. */
  #limitTime(connection: { readonly hasConnected: boolean }, onTimeout: (limitMs: number) => void): () => void {
    const { clock, peerCount } = this.#options;
    const startMs = clock.nowMs();
    let cancel = clock.at(startMs + handshakeTimeoutMs, () => {
      const limitMs = connection.hasConnected ? busyHandshakeTimeoutMs(peerCount()) : handshakeTimeoutMs;
      if (limitMs === handshakeTimeoutMs) onTimeout(limitMs);
      else cancel = clock.at(startMs + limitMs, () => onTimeout(limitMs));
    });
    return () => cancel();
  }

  /** `tls` is null without TLS, and once the peer has answered through it. */
  #endedEarly(reason: string, cause: EndCause, tls: TlsClient | null): void {
    const { id } = this.#options.peer;
    const peer = id === null ? this.address : `${this.address} (listed as node "${id}")`;
    if (cause === 'tls' && tls !== null) this.#refused(tlsFailure(peer, reason, tls.identity));
    else if (cause === 'version') this.#refused(`${this.address} ${reason}`);
    else if (cause === 'lost' && tls?.mayBeRejected === true) {
      // In TLS 1.3, a client considers the connection open before the server has checked the client's certificate. A
      // reset may overtake the server's alert, so the dialler often learns no more than this.
      const remedy =
        'see its log, and check that our CLUSTER_TLS_CERT_FILE has not expired and is from an authority that the peer trusts';
      const why = `it did not answer, so it may not accept our certificate: ${remedy}`;
      this.#refused(`the TLS handshake with ${peer} failed: ${why} (${reason})`);
    } else this.#failed(reason, cause === 'absent');
  }

  #continueHandshake(
    stream: PeerStream,
    handshake: DiallerHandshake,
    frame: WireFrame,
    cancelDeadline: () => void,
  ): void {
    const takeover = frame.kind === 'welcome' ? this.#handlers.findTakeover(frame.identity) : null;
    if (takeover !== null) {
      cancelDeadline();
      stream.close();
      if (!this.#isCallingBack) this.#handlers.onFailed(takeover, false);
      this.#redialAfter(refusedDelayMs);
      return;
    }
    const step = handshake.receive(frame);
    const refusal = this.#refusalOf(step, frame);
    if (refusal === null && step.kind === 'send') {
      stream.send(step.frame);
      return;
    }
    cancelDeadline();
    if (refusal !== null) {
      const tell = step.kind !== 'refused' || step.tell;
      stream.close(tell ? { kind: 'refused', reason: refusal } : null);
      this.#refused(refusal);
    } else if (step.kind === 'proven') this.#opened(stream, step);
  }

  /**
   * Checks the peer as soon as its welcome arrives, because the peer closes its earlier stream from this node when it
   * admits this one.
   */
  #refusalOf(step: HandshakeStep, frame: WireFrame): string | null {
    if (step.kind === 'refused') return step.reason;
    if (step.kind === 'proven') return this.#handlers.findRefusal(step.peer);
    return frame.kind === 'welcome' ? this.#handlers.findRefusal(frame.identity) : null;
  }

  #opened(stream: PeerStream, proven: ProvenPeer): void {
    const { clock, pingPolicy, queue } = this.#options;
    queue.remove(this.#dial);
    this.#hasFailedAtName = this.#isCallingBack = false;
    const openedMs = clock.nowMs();
    this.#cancelTimer = () => undefined;
    const resetFailuresIfStable = (): void => {
      if (clock.nowMs() - openedMs >= stableAfterMs) this.#failures = 0;
    };
    const link = new OutboundLink(stream, proven, clock, {
      ...pingPolicy(proven.peer),
      onEnd: (reason) => {
        resetFailuresIfStable();
        this.#handlers.onClosed(link, reason, false);
        this.#redialSoon();
      },
      onRefused: (reason) => {
        this.#handlers.onClosed(link, `refused: ${reason}`, true);
        this.#refused(reason);
      },
      onClosedHere: (reason, refused) => {
        resetFailuresIfStable();
        this.#handlers.onClosed(link, reason, refused);
        if (refused) this.#redialAfter(refusedDelayMs);
        else this.#redialSoon();
      },
    });
    this.#handlers.onOpen(link);
  }

  #failed(reason: string, isAbsent: boolean): void {
    if (!this.#isCallingBack) this.#handlers.onFailed(reason, isAbsent);
    this.#redialSoon();
    this.#isPausing = true;
  }

  #refused(reason: string): void {
    if (!this.#isCallingBack) this.#handlers.onRefused(reason);
    this.#redialAfter(refusedDelayMs);
    this.#isPausing = true;
  }

  #redialSoon(): void {
    const delayMs = reconnectDelayMs(this.#failures, this.#options.random);
    this.#failures += 1;
    this.#redialAfter(delayMs);
  }

  #redialAfter(delayMs: number): void {
    if (this.#isStopped) return;
    const { clock, queue } = this.#options;
    queue.remove(this.#dial);
    this.#cancelTimer = clock.at(clock.nowMs() + delayMs, () => this.start());
  }
}
