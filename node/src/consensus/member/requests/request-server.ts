import { TuttiError, type ErrorCode } from '../../../lib/errors.ts';
import type { Log } from '../../../lib/log.ts';
import type { NodeId } from '../../raft/types.ts';
import type { PeerFrame, PeerIdentity, Transport } from '../../transport/transport.ts';
import type { RequestHandler } from '../consensus.ts';
import { bytesProblem } from '../operations/check-bytes.ts';
import { ConcurrencyLimit } from './concurrency-limit.ts';
import { keepWaitingMethod, maxRequestBytes, remoteError } from './request-client.ts';

/**
 * Limit on requests per method that are being answered; each peer has at most `maxOutstandingRequests`. A request
 * counts until its handler settles, however long ago the other side gave up.
 */
export const maxServedRequests = 4_096;

export interface RequestServerOptions {
  readonly self: NodeId;
  readonly transport: Transport;
  readonly log: Log;
  /** The session of the process now connected under this id; null if there is none. */
  readonly sessionOf: (id: NodeId) => string | null;
}

/** Answers the requests of other members. An error in a handler is sent back as its code and message. */
export class RequestServer {
  readonly #options: RequestServerOptions;
  readonly #handlers = new Map<string, RequestHandler>();
  readonly #served = new ConcurrencyLimit(maxServedRequests);

  constructor(options: RequestServerOptions) {
    this.#options = options;
  }

  handle(method: string, handler: RequestHandler): void {
    if (this.#handlers.has(method)) throw new Error(`${method} already has a handler`);
    this.#handlers.set(method, handler);
  }

  /**
   * Answers this member's requests to itself, without the network, and with the errors that another member would get.
   */
  async askSelf(method: string, body: Uint8Array): Promise<Uint8Array> {
    const { self } = this.#options;
    try {
      return await this.#call(method, body, self);
    } catch (thrown) {
      const { code, message } = this.#failure(method, thrown);
      throw remoteError(self, method, code, message);
    }
  }

  async #call(method: string, body: Uint8Array, from: NodeId, keepWaiting?: () => void): Promise<Uint8Array> {
    const handler = this.#handlers.get(method);
    if (handler === undefined) {
      throw new TuttiError('NOT_SET_UP', `"${this.#options.self}" has no handler for "${method}"`);
    }
    const answer = await handler(body, from, keepWaiting);
    const what = `the answer to "${method}"`;
    // The handler has done its work, so a code that means "nothing happened" would be wrong: this is a failure of the
    // handler.
    const noBytes = bytesProblem(what, answer);
    if (noBytes !== null) throw new Error(noBytes.message);
    if (answer.byteLength <= maxRequestBytes) return answer;
    throw new Error(`${what} has ${answer.byteLength} bytes, but may have only ${maxRequestBytes}`);
  }

  onRequest(from: PeerIdentity, frame: PeerFrame & { readonly kind: 'request' }): void {
    const { requestId, method } = frame;
    if (!this.#served.take(method)) {
      this.#answer(from, {
        kind: 'failure',
        requestId,
        code: 'BUSY',
        message: `${method}: ${maxServedRequests} requests are already being answered`,
      });
      return;
    }
    const keepWaiting = (): void =>
      this.#answer(from, {
        kind: 'request',
        requestId: 0,
        method: keepWaitingMethod,
        body: Buffer.from(`${requestId}`),
      });
    void this.#call(method, frame.body, from.nodeId, keepWaiting)
      .then<PeerFrame, PeerFrame>(
        (body) => ({ kind: 'response', requestId, body }),
        (thrown: unknown) => ({ kind: 'failure', requestId, ...this.#failure(method, thrown) }),
      )
      .then((answer) => {
        this.#served.free(method);
        this.#answer(from, answer);
      });
  }

  #failure(method: string, thrown: unknown): { readonly code: ErrorCode; readonly message: string } {
    const { code, message } = TuttiError.from(thrown);
    if (code === 'INTERNAL') this.#options.log.error({ method, err: thrown }, `a request handler failed: ${message}`);
    return { code, message };
  }

  // Request numbers start again with each process, so an answer for an earlier process must not reach its successor.
  #answer(to: PeerIdentity, answer: PeerFrame): void {
    if (this.#options.sessionOf(to.nodeId) !== to.session) return;
    this.#options.transport.send(to.nodeId, answer);
  }
}
