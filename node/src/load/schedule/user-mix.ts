import { sum } from '../../lib/sum.ts';

/**
 * Deals scenarios to virtual users that iterate for a duration. Their iterations do not start in the order of their
 * numbers, because some users are faster than others. So the choice of the deck is corrected wherever it would take
 * the generator or the user away from the planned mix.
 */
export class UserMix {
  readonly #shares: readonly number[];
  /** How often each scenario has been dealt, followed by the total. */
  readonly #all: number[];
  readonly #byUser = new Map<number, number[]>();

  constructor(weights: readonly number[]) {
    const total = sum(weights);
    this.#shares = weights.map((weight) => weight / total);
    this.#all = this.#zeros();
  }

  /** Returns the position of the weight whose scenario the user runs next. */
  deal(user: number, proposed: number): number {
    let own = this.#byUser.get(user);
    if (own === undefined) this.#byUser.set(user, (own = this.#zeros()));
    const hands = this.#shares.length;
    own[hands]!++;
    this.#all[hands]!++;
    let [chosen, highest] = [proposed, -Infinity];
    for (let step = 0; step < hands; step++) {
      const hand = (proposed + step) % hands;
      const owedToAll = this.#owed(this.#all, hand);
      const owedToUser = this.#owed(own, hand);
      if (owedToAll <= 0 && owedToUser < 2) continue;
      const isOverdue = owedToAll >= 1 || owedToUser >= 1;
      const urgency = owedToAll + owedToUser + (isOverdue ? 4 : step === 0 && owedToUser > 0 ? 2 : 0);
      if (urgency <= highest) continue;
      chosen = hand;
      highest = urgency;
    }
    own[chosen]!++;
    this.#all[chosen]!++;
    return chosen;
  }

  /** Returns how often the user has been dealt a scenario. */
  timesOf(user: number, hand: number): number {
    return this.#byUser.get(user)?.[hand] ?? 0;
  }

  #owed(counts: readonly number[], hand: number): number {
    // Rounded, because ten times 0.1 must not be a little more or less than 1.
    return Math.round((counts[this.#shares.length]! * this.#shares[hand]! - counts[hand]!) * 1e6) / 1e6;
  }

  #zeros(): number[] {
    return [0, ...this.#shares.map(() => 0)];
  }
}
