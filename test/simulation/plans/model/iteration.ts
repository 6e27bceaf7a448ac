import { check } from '../difference.ts';
import type { DataSet, Plan, Scenario, Step } from '../plan.ts';
import { describe, type Exchange } from '../target.ts';
import type { Built } from './messages.ts';
import type { Session } from './sessions.ts';
import type { Value } from './values.ts';

/** A row that an iteration, a user or a `nextRow` has taken. `row` stays null unless a request shows which it is. */
export interface Take {
  readonly set: DataSet;
  row: number | null;
}

/** One request, as a report counts it: with its redirects, but without its retries. */
export interface Attempt {
  readonly step: Step;
  readonly chain: readonly Exchange[];
  hasFailed: boolean;
}

/** An iteration, as far as the model has followed it. The setup, the teardown and each `onStop` count as one too. */
export interface Iteration {
  readonly plan: Plan;
  readonly scenario: Scenario;
  readonly session: Session;
  readonly user: number;
  readonly number: number;
  /** How much later than its time a request may arrive. */
  readonly toleranceMs: number;
  readonly exchanges: readonly Exchange[];
  /** The requests that no step has explained yet, in the order of their arrival. */
  readonly unexplained: Exchange[];
  readonly attempts: Attempt[];
  readonly takes: Take[];
  readonly recorded: number[];
  /** The sets of which `nextRow` found no row. */
  readonly exhausted: DataSet[];
  hasFailed: boolean;
  /** Whether the run has ended during a think time of its steps, and nothing has failed. */
  isCutShort?: boolean;
  endMs: number;
}

export const startOf = ({ exchanges }: Iteration): number => exchanges[0]!.atMs;

/** What the plan has done, according to the model. */
export interface Replay {
  readonly plan: Plan;
  readonly toleranceMs: number;
  /** In the order of their numbers. */
  readonly iterations: Iteration[];
  /** Each `onStop`. */
  readonly stops: Iteration[];
  /** The plan's variables, and those of the setup. */
  readonly variables: Map<string, Value>;
  hasSetupFailed: boolean;
  /** Whether a user has lost a variable of `auth` or `customHeaders`, so that its iterations fail without a request. */
  hasLostHeader: boolean;
}

export function checkIn(
  { scenario, user, number }: Iteration,
  isKept: boolean,
  promise: string,
  detail: string,
): asserts isKept {
  check(isKept, promise, `in iteration ${number} of user ${user} (${scenario.name}), ${detail}`);
}

/** Checks that a request has arrived as it was built, and with the cookies of the session. */
export function checkRequest(iteration: Iteration, built: Built, exchange?: Exchange): asserts exchange {
  const expected = describe({ ...built, cookies: Object.fromEntries(iteration.session.cookies) });
  checkIn(iteration, exchange !== undefined, 'every request arrives', `expected ${expected}`);
  const received = describe(exchange.message);
  if (received === expected) return;
  const part = describe({ ...built, cookies: exchange.message.cookies }) === received ? 'cookies' : 'values';
  checkIn(iteration, false, `a request has the right ${part}`, `\n  expected ${expected}\n  received ${received}`);
}
