import { TuttiError } from '../../lib/errors.ts';
import type { AgentContext } from './context.ts';

/** The leader commits a message within a round trip or two. After this time, the message counts as lost. */
const resendAfterMs = 500;
const timeoutMs = 2_000;

/** Sends messages that the leader proposes to the log. The messages must be idempotent. */
export class LeaderMessenger {
  readonly #context: AgentContext;
  readonly #method: string;
  #sent = '';
  #resendAtMs = 0;

  constructor(context: AgentContext, method: string) {
    this.#context = context;
    this.#method = method;
  }

  /**
   * Call this until the state shows the message. It sends at once if `id` or the leader is new, and otherwise every
   * `resendAfterMs`.
   */
  repeat(id: string | number, encode: () => Uint8Array): void {
    const { clock, consensus, log } = this.#context;
    const { leaderId, term } = consensus.status();
    const sending = `${id} to ${leaderId} in term ${term}`;
    if (leaderId === null || (sending === this.#sent && clock.nowMs() < this.#resendAtMs)) return;
    this.#sent = sending;
    this.#resendAtMs = clock.nowMs() + resendAfterMs;
    consensus.request(leaderId, this.#method, encode(), timeoutMs).catch((thrown: unknown) => {
      const { code, message: why } = TuttiError.from(thrown);
      log.debug({ method: this.#method, leader: leaderId, code, why }, 'the leader did not accept a message; retrying');
    });
  }
}
