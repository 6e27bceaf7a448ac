import { IdleTimeout } from '../../../lib/async/idle-timeout.ts';
import type { Clock } from '../../../lib/clock.ts';
import { type ErrorCode, errorCodes, shuttingDown, TuttiError } from '../../../lib/errors.ts';
import type { NodeId } from '../../raft/types.ts';
import type { PeerFrame, Transport } from '../../transport/transport.ts';
import { ConcurrencyLimit } from './concurrency-limit.ts';

/** Limit on this node's unanswered requests per method. Agents and controllers have one or two per peer. */
export const maxOutstandingRequests = 1_024;

/** Half of the largest transport message (16 MiB), so that framing never matters. */
export const maxRequestBytes = 8 * 1024 * 1024;

/** A request whose body is the id of a request that its sender is still working on. Its own id is 0, which none has. */
export const keepWaitingMethod = 'consensus.keepWaiting';

interface PendingRequest {
  readonly to: NodeId;
  readonly method: string;
  readonly timeout: IdleTimeout;
  readonly resolve: (body: Uint8Array) => void;
  readonly reject: (error: TuttiError) => void;
}

/**
 * Sends this node's requests. Matches answers by number and peer, gives each request a timeout, and fails it at once
 * if the peer is lost.
 */
export class RequestClient {
  readonly #clock: Clock;
  readonly #transport: Transport;
  readonly #outstanding = new Map<number, PendingRequest>();
  readonly #places = new ConcurrencyLimit(maxOutstandingRequests);
  #lastId = 0;
  #stopped = false;

  constructor(clock: Clock, transport: Transport) {
    this.#clock = clock;
    this.#transport = transport;
  }

  send(to: NodeId, method: string, body: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    return new Promise((resolve, reject) => {
      const refusal = this.#refusal(method, body);
      if (refusal !== null) {
        reject(refusal);
        return;
      }
      const requestId = ++this.#lastId;
      const timeout = new IdleTimeout(this.#clock, timeoutMs, () => {
        this.#take(requestId, to)?.reject(timedOut(to, method, timeoutMs));
      });
      // Registered before sending, because a transport within one process may deliver the answer from within `send`.
      this.#outstanding.set(requestId, { to, method, timeout, resolve, reject });
      if (this.#transport.send(to, { kind: 'request', requestId, method, body }, () => timeout.refresh())) return;
      this.#take(requestId, to)?.reject(
        new TuttiError(
          'PEER_UNREACHABLE',
          `cannot send ${method} to "${to}": it is not connected, or too much is queued`,
        ),
      );
    });
  }

  onAnswer(from: NodeId, frame: PeerFrame & { readonly kind: 'response' | 'failure' }): void {
    const outstanding = this.#take(frame.requestId, from);
    // The deadline has passed, so the caller is no longer waiting.
    if (outstanding === null) return;
    if (frame.kind === 'response') outstanding.resolve(frame.body);
    else outstanding.reject(remoteError(from, outstanding.method, frame.code, frame.message));
  }

  /** Call this while a long frame is arriving, which may be an answer or hold one up. */
  onArriving(from: NodeId): void {
    for (const { to, timeout } of this.#outstanding.values()) if (to === from) timeout.refresh();
  }

  keepWaiting(from: NodeId, body: Uint8Array): void {
    const outstanding = this.#outstanding.get(Number(new TextDecoder().decode(body)));
    if (outstanding?.to === from) outstanding.timeout.refresh();
  }

  peerLost(id: NodeId, reason: string): void {
    for (const [requestId, { to, method }] of this.#outstanding) {
      if (to !== id) continue;
      const message = `lost the connection to "${to}" (${reason}) before it answered ${method}`;
      this.#take(requestId, to)?.reject(new TuttiError('PEER_LOST', message));
    }
  }

  stop(): void {
    this.#stopped = true;
    for (const [requestId, { to }] of this.#outstanding) this.#take(requestId, to)?.reject(shuttingDown());
  }

  /**
   * Returns why the request cannot be sent. If it can be sent, returns null and reserves a place, which `#take` frees.
   */
  #refusal(method: string, body: Uint8Array): TuttiError | null {
    if (this.#stopped) return shuttingDown();
    if (body.byteLength > maxRequestBytes) {
      const message = `${method}: ${body.byteLength} bytes exceed the limit of ${maxRequestBytes} for a request`;
      return new TuttiError('TOO_LARGE', message);
    }
    if (!this.#places.take(method)) {
      return new TuttiError('BUSY', `${method}: ${maxOutstandingRequests} requests are already pending`);
    }
    return null;
  }

  #take(requestId: number, peer: NodeId): PendingRequest | null {
    const outstanding = this.#outstanding.get(requestId);
    if (outstanding?.to !== peer) return null;
    this.#outstanding.delete(requestId);
    this.#places.free(outstanding.method);
    outstanding.timeout.cancel();
    return outstanding;
  }
}

export function timedOut(to: NodeId, method: string, timeoutMs: number): TuttiError {
  return new TuttiError('TIMEOUT', `"${to}" did not answer ${method} within ${Math.round(timeoutMs)} ms`);
}

/**
 * Converts a peer's error. A code that is fatal for the peer, or that only a newer version knows, must not be mistaken
 * for this node's own state.
 */
export function remoteError(from: NodeId, method: string, code: string, message: string): TuttiError {
  if (isErrorCode(code) && !errorCodes[code].fatal) return new TuttiError(code, message);
  return new TuttiError('PEER_FAILED', `"${from}" failed at ${method}: ${code}: ${message}`);
}

function isErrorCode(code: string): code is ErrorCode {
  return Object.hasOwn(errorCodes, code);
}
