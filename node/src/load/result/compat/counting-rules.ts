/** The value of `run.rules`. The first version has no number. */
export type RulesVersion = 2 | 3 | 4 | 5 | undefined;

/** The rules of every run, unless a member of its cluster does not know them. */
export const newestRules = 5;

/**
 * The version of the rules that added each trait. A run keeps its rules, so that all members count it alike and its
 * verdict survives an upgrade. What it did not measure cannot be filled in, so other code asks for the trait.
 */
const addedIn = {
  /**
   * A request without a response counts with the time that it waited, and a step that could not be built is not a
   * request.
   */
  timesUnanswered: 2,
  /** The result has outcomes, phases, examples and stalls, and says what limited the run. */
  hasDetails: 2,
  /** Rates count only the requests that began while the load was on (`duringLoad`). */
  hasLoadRates: 3,
  countsCutShort: 3,
  /** The verdict weighs the cause and effect of delays. */
  weighsDelays: 3,
  /** Scenarios and rows are dealt, and each login has its own session (`Plan.hasEarlierRules` otherwise). */
  dealsIterations: 4,
  hasSubtotals: 4,
  findsOutages: 4,
  /** The plan may use the key `maxInFlight`. */
  hasMaxInFlight: 4,
  /** Every member takes a brake from its peers. */
  hasBrakes: 4,
  /** Rows are spread over users, and differently prepared sessions stay apart (`Plan.isBeforeRules5` otherwise). */
  spreadsRows: 5,
  /** The sample of a threshold with a time window has `parts`, which older nodes cannot read. */
  hasUndilutedWindows: 5,
  /** Generators record what they really send (measure/sent.ts). */
  recordsSent: 5,
};

export type CountingRules = Readonly<Record<keyof typeof addedIn, boolean>>;

const traitsOf = (version: number): CountingRules =>
  Object.fromEntries(Object.entries(addedIn).map(([trait, since]) => [trait, version >= since])) as CountingRules;

const byVersion = Array.from({ length: newestRules + 1 }, (_, version) => traitsOf(version));

/** Returns how a run is counted. The rules of a later release have every trait. */
export const rulesOf = ({ rules }: { readonly rules?: RulesVersion }): CountingRules =>
  byVersion[rules ?? 1] ?? byVersion[newestRules]!;
