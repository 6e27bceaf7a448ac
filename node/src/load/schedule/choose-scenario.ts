import { sumBy } from '../../lib/sum.ts';
import type { Load, Plan } from '../plan/plan.ts';
import type { Schedule } from '../plan/schedules.ts';
import { plannedTotal } from './arrivals.ts';
import { Deck } from './deck.ts';
import { blockAround, Scatter } from './scatter.ts';
import { UserMix } from './user-mix.ts';

/** Chooses the scenario of each iteration of one load. All numbers of iterations and users count within that load. */
export class ScenarioDealer {
  readonly #schedule: Schedule;
  readonly #deck: ScenarioOrder;
  readonly #mix: UserMix | null;

  constructor(plan: Plan, schedule: Schedule) {
    const weights = schedule.scenarios.map((at) => plan.scenarios[at]!.weight);
    this.#schedule = schedule;
    this.#deck = orderOf(weights, schedule.load);
    this.#mix = isOpenEnded(schedule) ? new UserMix(weights) : null;
  }

  /** Returns the position of the scenario in the plan. Call it once for each iteration. */
  deal(iteration: number, user: number): number {
    const { scenarios } = this.#schedule;
    if (scenarios.length === 1) return scenarios[0]!;
    const hand = this.#deck.handOf(iteration);
    return scenarios[this.#mix?.deal(user, hand) ?? hand]!;
  }

  /**
   * Returns a function that numbers the iterations of some scenarios, so that a scenario with a tenth of the iterations
   * still uses every row. The numbers can repeat only if the load `isOpenEnded`.
   */
  ranksAmong(some: readonly number[]): (iteration: number, user: number) => number {
    const { scenarios, workers } = this.#schedule;
    const hands = this.#handsOf(some);
    const mix = this.#mix;
    if (mix === null || hands.length === scenarios.length) return this.counterOf(some);
    return (_iteration, user) => hands.reduce((sum, hand) => sum + mix.timesOf(user, hand), -1) * workers! + user;
  }

  /**
   * Like `ranksAmong`, with the same numbers. But with `iterationsPerUser`, the users take turns instead of each having
   * a block: the first of five users gets 0, 5, 10. Iterations that only some users have come last.
   */
  turnsAmong(some: readonly number[]): (iteration: number, user: number) => number {
    const { load, workers } = this.#schedule;
    if (!('iterationsPerUser' in load)) return this.ranksAmong(some);
    const [users, perUser, before] = [workers!, load.iterationsPerUser, this.counterOf(some)];
    let fewest = perUser;
    for (let user = 0; user < users && fewest > 0; user++)
      fewest = Math.min(fewest, before((user + 1) * perUser) - before(user * perUser));
    return (iteration, user) => {
      const rank = before(iteration);
      const turn = rank - before(user * perUser);
      return turn < fewest ? turn * users + user : rank + fewest * (users - user - 1);
    };
  }

  /** Returns a function that counts the iterations below a number that the deck gives to some scenarios. */
  counterOf(some: readonly number[]): (end: number) => number {
    const hands = this.#handsOf(some);
    if (hands.length === this.#schedule.scenarios.length) return (end) => end;
    return (end) => sumBy(hands, (hand) => this.#deck.countBefore(hand, end));
  }

  #handsOf(some: readonly number[]): readonly number[] {
    const { scenarios } = this.#schedule;
    return [...scenarios.keys()].filter((hand) => some.includes(scenarios[hand]!));
  }
}

type ScenarioOrder = Pick<Deck, 'handOf' | 'countBefore'>;

/** Random arrivals shuffle each block of the deck, so costly scenarios can come in a row, and the weights still hold. */
function orderOf(weights: readonly number[], load: Load): ScenarioOrder {
  const deck = new Deck(weights, true);
  if (!('random' in load)) return deck;
  const total = plannedTotal(load, load.random.lengthMs).count;
  // The times have the seed itself, and the order must be independent of them.
  const scatter = new Scatter(~load.random.seed, (iteration) => {
    const [first, end] = blockAround(iteration, total);
    const before = weights.map((_, hand) => deck.countBefore(hand, first));
    return { before, counts: before.map((count, hand) => deck.countBefore(hand, end) - count), from: 0, width: 1 };
  });
  return {
    handOf: (iteration) => scatter.kindOf(iteration),
    countBefore: (hand, end) => (end === Infinity ? end : scatter.countBefore(hand, end)),
  };
}

/** Whether virtual users iterate without a fixed total. Only then are iterations not numbered 0, 1, 2 and so on. */
export const isOpenEnded = ({ isClosed, load }: Schedule): boolean => isClosed && load.iterations === undefined;
