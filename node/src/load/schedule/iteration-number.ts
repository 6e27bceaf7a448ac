import { planLimits } from '../plan/limits.ts';
import type { Schedule } from '../plan/schedules.ts';

/** Far more iterations than a user can run in a millisecond: sending a request alone takes tens of microseconds. */
const maxPerMs = 100;

/** The `count`-th iteration of a user gets the number `first + count * stride + user`. */
interface Range {
  readonly first: number;
  readonly stride: number;
  readonly size: number;
}

/** The first users that are added get the most numbers each. */
const fewAdded: Range = { first: 2 ** 52, stride: 2 ** 14, size: 2 ** 52 };
const manyAdded: Range = { first: 2 ** 51, stride: 2 ** 20, size: 2 ** 51 };

/** Several loads divide each range among them, so that `RunNumbers` can interleave their numbers. */
function rangeOf(user: number, usersInPlan: number, loads: number): Range {
  const range =
    user < usersInPlan
      ? { first: 0, stride: usersInPlan, size: manyAdded.first }
      : user < fewAdded.stride
        ? fewAdded
        : manyAdded;
  if (loads === 1) return range;
  return { first: Math.floor(range.first / loads), stride: range.stride, size: Math.floor(range.size / loads) };
}

/**
 * Returns a number below 2^53 that no other iteration of the load has, on any node, for the `count`-th iteration of a
 * virtual user. With N users in the plan, the first iterations get the numbers 0 to N - 1, the second ones N to 2 N -
 * 1, and so on. Users added during the run have numbers of their own, from 2^51 on.
 */
export function iterationNumber(user: number, count: number, usersInPlan: number, loads = 1): number {
  const { first, stride } = rangeOf(user, usersInPlan, loads);
  return first + count * stride + user;
}

/**
 * Returns the iteration count at which a user continues on a node that takes it over at run time `fromMs`. The nodes do
 * not tell each other how many iterations their users ran, so instead no user may reach this count before `fromMs`.
 * Even with a million users and the longest run, this still allows each user a thousand iterations a second,
 * divided by the number of loads.
 */
export function firstCountFrom(fromMs: number, user: number, usersInPlan: number, loads = 1): number {
  const { stride, size } = rangeOf(user, usersInPlan, loads);
  const perMs = Math.min(maxPerMs, size / stride / planLimits.durationMs);
  return Math.ceil(Math.ceil(fromMs) * (Math.floor(perMs) || perMs));
}

/**
 * Converts the numbers within a load to numbers that are unique in the run. The planned virtual users of all loads
 * count up from 0 without gaps. For iterations and all other users, the loads take turns.
 */
export class RunNumbers {
  readonly loads: number;
  /** The first planned user of each load, followed by their total. */
  readonly #firstUsers: readonly number[];

  constructor(schedules: readonly Schedule[]) {
    this.loads = schedules.length;
    let total = 0;
    this.#firstUsers = [0, ...schedules.map(({ isClosed, workers }) => (total += isClosed ? workers! : 0))];
  }

  iteration(load: number, within: number): number {
    return within * this.loads + load;
  }

  user(load: number, within: number): number {
    const planned = this.#firstUsers[load]! + within;
    const beyond = planned - this.#firstUsers[load + 1]!;
    return beyond < 0 ? planned : this.#firstUsers[this.loads]! + beyond * this.loads + load;
  }

  loadOfUser(user: number): number {
    if (this.loads === 1) return 0;
    const beyond = user - this.#firstUsers[this.loads]!;
    return beyond < 0 ? this.#firstUsers.findLastIndex((first) => first <= user) : beyond % this.loads;
  }

  /** The inverse of `user`. */
  userWithin(load: number, user: number): number {
    const beyond = user - this.#firstUsers[this.loads]!;
    return (beyond < 0 ? user : this.#firstUsers[load + 1]! + (beyond - load) / this.loads) - this.#firstUsers[load]!;
  }
}
