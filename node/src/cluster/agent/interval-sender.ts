import { agentMethods, encodeInterval } from '../state/agent-messages.ts';
import type { StartQuality } from '../state/state.ts';
import { TuttiError } from '../../lib/errors.ts';
import type { EncodedInterval } from '../../load/measure/measurements.ts';
import type { AgentContext } from './context.ts';
import { announceTransfer } from './announce-transfer.ts';
import { Outbox } from './outbox.ts';

/**
 * How long to wait for the state to show an interval that the leader has accepted. After that, the interval is sent
 * again, because the leader may have lost it.
 */
const resendAfterMs = 1_000;
/** With more uncounted bytes than this, the path may be the reason, and repeating them would slow it further. */
const manyBytes = 32 * 1024;
/** That many bytes are sent again only if no interval is counted for this long. */
const resendManyAfterMs = 10_000;
/** The pause after a refusal: long enough to spare the leader, and much shorter than an interval. */
const retryAfterMs = 200;
/** A healthy leader answers at once. After a longer wait, the interval may have to go to a new leader. */
const sendTimeoutMs = 2_000;

/** Sends the intervals of a run to the current leader until the replicated state shows them as counted. */
export class IntervalSender {
  readonly outbox = new Outbox();
  readonly #context: AgentContext;
  readonly #runId: string;
  #sending = false;
  #sentTo: string | null = null;
  #sentUpTo = -1;
  /** The last interval that the leader in `#sentTo` has accepted. */
  #acceptedUpTo = -1;
  /** The oldest uncounted interval, and since when it has been waiting at the leader. */
  #oldest = { number: -1, sinceMs: 0 };
  #sentNoMoreLoad = false;
  #untilMs: number | null = null;
  /** The leader and term that were last told that this agent's load ends, with the end time that they were told. */
  #notifiedLeader: string | null = null;
  #nextSendMs = -Infinity;

  constructor(context: AgentContext, runId: string) {
    this.#context = context;
    this.#runId = runId;
  }

  add(interval: EncodedInterval): void {
    this.outbox.add(interval);
  }

  /** Tells this leader and every later one that the generators start nothing from this run time on. */
  promise(untilMs: number): void {
    this.#untilMs = untilMs;
  }

  /**
   * Sends the oldest intervals if they are due. One message at a time is enough, because it contains everything that
   * the leader can count next. An agent that can send no more load tells each leader once, even without an interval to
   * send, so that other nodes take over its stripe.
   */
  reconcile(start: StartQuality | null, generators: number, isEnding: boolean): void {
    const { leaderId, term } = this.#context.consensus.status();
    if (leaderId === null || this.#sending) return;
    const addressee = `${leaderId} in term ${term}, until ${this.#untilMs}`;
    const sendsNoMoreLoad = generators === 0 || isEnding;
    const head = this.outbox.head(this.#skipUpTo(addressee));
    if (this.outbox.size === 0 && !(sendsNoMoreLoad && this.#notifiedLeader !== addressee)) return;
    const last = head?.last ?? this.#acceptedUpTo;
    const isNews = last > this.#sentUpTo || addressee !== this.#sentTo || sendsNoMoreLoad !== this.#sentNoMoreLoad;
    if (!isNews && this.#context.clock.nowMs() < this.#nextSendMs) return;
    const promise = this.#untilMs !== null && { untilMs: this.#untilMs };
    const message = { runId: this.#runId, agent: this.#context.self, start, generators, isEnding, ...promise };
    this.#sentNoMoreLoad = sendsNoMoreLoad;
    void this.#send(leaderId, addressee, encodeInterval(message, head?.texts ?? []), last);
  }

  /** Returns the last interval that need not be sent again, or -1. */
  #skipUpTo(addressee: string): number {
    const nowMs = this.#context.clock.nowMs();
    const number = this.outbox.oldest;
    if (number !== this.#oldest.number) this.#oldest = { number, sinceMs: nowMs };
    if (addressee !== this.#sentTo || nowMs - this.#oldest.sinceMs > resendManyAfterMs) this.#acceptedUpTo = -1;
    return this.outbox.bytes > manyBytes ? this.#acceptedUpTo : -1;
  }

  async #send(leaderId: string, addressee: string, body: Uint8Array, last: number): Promise<void> {
    const { clock, consensus, log } = this.#context;
    const sendsNoMoreLoad = this.#sentNoMoreLoad;
    this.#sending = true;
    this.#sentTo = addressee;
    this.#sentUpTo = last;
    try {
      await announceTransfer(this.#context, consensus.request(leaderId, agentMethods.interval, body, sendTimeoutMs));
      if (this.#acceptedUpTo < this.#oldest.number) this.#oldest.sinceMs = clock.nowMs();
      this.#acceptedUpTo = last;
      this.#nextSendMs = clock.nowMs() + resendAfterMs;
      if (sendsNoMoreLoad) this.#notifiedLeader = addressee;
    } catch (thrown) {
      const { code, message } = TuttiError.from(thrown);
      log.debug(
        { run: this.#runId, leader: leaderId, code, why: message },
        'the leader did not accept an interval; retrying',
      );
      this.#nextSendMs = clock.nowMs() + retryAfterMs;
    } finally {
      this.#sending = false;
    }
  }
}
