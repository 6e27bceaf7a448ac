import { sumBy } from '../../lib/sum.ts';
import type { Plan } from '../plan/plan.ts';
import type { Schedule } from '../plan/schedules.ts';
import { Deck } from './deck.ts';
import { UserMix } from './user-mix.ts';

/** Chooses the scenario of each iteration of one load. All numbers of iterations and users count within that load. */
export class ScenarioDealer {
  readonly #schedule: Schedule;
  readonly #handOf: (iteration: number) => number;
  readonly #deck: Deck;
  readonly #mix: UserMix | null;

  constructor(plan: Plan, schedule: Schedule, seed: number) {
    const weights = schedule.scenarios.map((at) => plan.scenarios[at]!.weight);
    this.#schedule = schedule;
    this.#deck = new Deck(weights, true);
    this.#handOf = (iteration) =>
      plan.hasEarlierRules ? drawScenario(plan, seed, iteration) : this.#deck.handOf(iteration);
    this.#mix = isOpenEnded(schedule) && !plan.hasEarlierRules ? new UserMix(weights) : null;
  }

  /** Returns the position of the scenario in the plan. Call it once for each iteration. */
  deal(iteration: number, user: number): number {
    const { scenarios } = this.#schedule;
    if (scenarios.length === 1) return scenarios[0]!;
    const hand = this.#handOf(iteration);
    return scenarios[this.#mix?.deal(user, hand) ?? hand]!;
  }

  /**
   * Returns a function that numbers the iterations of some scenarios, so that a scenario with a tenth of the iterations
   * still uses every row. The numbers can repeat only if the load `isOpenEnded`.
   */
  ranksAmong(some: readonly number[]): (iteration: number, user: number) => number {
    const { scenarios, workers } = this.#schedule;
    const hands = [...scenarios.keys()].filter((hand) => some.includes(scenarios[hand]!));
    const mix = this.#mix;
    if (hands.length === scenarios.length) return (iteration) => iteration;
    if (mix === null) return (iteration) => sumBy(hands, (hand) => this.#deck.countBefore(hand, iteration));
    return (_iteration, user) => hands.reduce((sum, hand) => sum + mix.timesOf(user, hand), -1) * workers! + user;
  }
}

/** Whether virtual users iterate without a fixed total. Only then are iterations not numbered 0, 1, 2 and so on. */
export const isOpenEnded = ({ isClosed, load }: Schedule): boolean => isClosed && load.iterations === undefined;

/** Draws the scenario of an iteration by weight, as runs do before version 4 of the rules. All nodes draw the same. */
export function drawScenario(
  plan: { readonly scenarios: readonly { readonly weight: number }[] },
  seed: number,
  arrival: number,
): number {
  const { scenarios } = plan;
  if (scenarios.length === 1) return 0;
  let total = 0;
  for (const { weight } of scenarios) total += weight;
  let rest = (hash(seed, arrival) / 2 ** 32) * total;
  for (let position = 0; position < scenarios.length; position++) {
    rest -= scenarios[position]!.weight;
    if (rest < 0) return position;
  }
  // Rounding errors can leave a small remainder. It goes to the last scenario with a weight.
  return scenarios.findLastIndex(({ weight }) => weight > 0);
}

/** Hashes two numbers to 32 bits with the finalizer of MurmurHash3. Neighbouring numbers get unrelated hashes. */
export function hash(seed: number, index: number): number {
  let mixed = mix32(seed >>> 0);
  mixed = mix32(mixed ^ (index >>> 0));
  return mix32(mixed ^ Math.floor(index / 2 ** 32)) >>> 0;
}

function mix32(bits: number): number {
  let mixed = bits + 0x9e3779b9;
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85ebca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
  return mixed ^ (mixed >>> 16);
}
