import { type Clock, sleepUntil } from '../../../lib/clock.ts';
import { LogThrottle } from '../../../lib/log-throttle.ts';
import type { Log } from '../../../lib/log.ts';
import { checkToken, type RequestRefusal } from './access.ts';

/** People mistype, and scripts start with an old token, so the first refusals for an address are sent without delay. */
const promptRefusals = 5;
const pauseMs = 250;
/** Each waiting refusal holds a connection. With eight, the last one waits for two seconds. */
const maxWaiting = 8;
const forgottenAfterMs = 600_000;
const maxAddresses = 1_000;

interface Refused {
  readonly count: number;
  readonly lastMs: number;
  /** When the latest refusal was sent, or will be. */
  readonly answeredMs: number;
}

export interface TokenGuardOptions {
  /** Returns the current token, or null if none is required. */
  readonly token: () => string | null;
  readonly clock: Clock;
  readonly log: Log;
}

export interface GuardedRequest {
  readonly authorization: string | undefined;
  /** The IP address of the client. */
  readonly from: string;
  /** The method and the path, for the log. */
  readonly asked: string;
}

/**
 * Checks the API's token. An address that keeps sending wrong tokens gets at most four responses a second, however many
 * connections it uses; other addresses are not affected.
 */
export class TokenGuard {
  readonly #options: TokenGuardOptions;
  readonly #throttle: LogThrottle;
  /** The refusals by address, with the most recently refused address last. */
  readonly #refused = new Map<string, Refused>();

  constructor(options: TokenGuardOptions) {
    this.#options = options;
    this.#throttle = new LogThrottle(options.clock);
  }

  /** Resolves with why the request is refused, or with null. Never rejects. */
  async check({ authorization, from, asked }: GuardedRequest): Promise<RequestRefusal> {
    const { token, clock, log } = this.#options;
    const nowMs = clock.nowMs();
    const before = this.#refused.get(from);
    // If too many refusals are waiting, do not even compare the token. Otherwise many connections could try many tokens
    // at once.
    if (before !== undefined && before.answeredMs - nowMs >= maxWaiting * pauseMs) return tooMany;
    const refusal = checkToken(authorization, token());
    if (refusal === null) return null;
    const line = `refused ${asked} from ${from}, which did not send the right API token`;
    const repeated = this.#throttle.record(line);
    if (repeated !== null) log.warn({ from }, `${line}${repeated.ending}`);
    // A request without a token guesses nothing, and must not lock out the clients that share its proxy or tunnel.
    if (authorization === undefined) return refusal;
    const answeredMs = this.#record(from, nowMs);
    if (answeredMs > nowMs) await sleepUntil(clock, answeredMs);
    return refusal;
  }

  /** Records a refusal, and returns when to send it. */
  #record(from: string, nowMs: number): number {
    const known = this.#refused.get(from);
    const before = known === undefined || nowMs - known.lastMs >= forgottenAfterMs ? null : known;
    const count = (before?.count ?? 0) + 1;
    const answeredMs = count <= promptRefusals ? nowMs : Math.max(nowMs, before?.answeredMs ?? 0) + pauseMs;
    this.#refused.delete(from);
    this.#refused.set(from, { count, lastMs: nowMs, answeredMs });
    const [oldest] = this.#refused.keys();
    if (this.#refused.size > maxAddresses && oldest !== undefined) this.#refused.delete(oldest);
    return answeredMs;
  }
}

const tooMany: RequestRefusal = {
  status: 429,
  message: 'too many requests without the right token from this address; correct the token, and try again in a second',
};
