/** The value of `run.rules`. The first version has no number. */
export type RulesVersion = 2 | 3 | 4 | 5 | 6 | undefined;

/** The rules of every new run. */
export const newestRules = 6;

/**
 * The version of the rules that added each trait. A run keeps its rules, so that its verdict survives an
 * upgrade. What it did not measure cannot be filled in, so other code asks for the trait.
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
  hasSubtotals: 4,
  findsOutages: 4,
  /** The plan may use the key `maxInFlight`. */
  hasMaxInFlight: 4,
  /** The sample of a threshold with a time window has `parts`. */
  hasUndilutedWindows: 5,
  /** Generators record what they really send (measure/sent.ts). */
  recordsSent: 5,
  /** Failures, wrong pages and all kinds of missing load fail a run without any threshold. */
  failsByDefault: 6,
  /** Thresholds have an id and a kind, and the result says how the run relates to its baseline. */
  judgesBaseline: 6,
  /** A run with a fixed number of arrivals lasts for their planned time, however soon the last one is answered. */
  lastsAsPlanned: 6,
  /** Today's generators send what the plan meant to the release that began the run. */
  canBeSent: 6,
};

export type CountingRules = Readonly<Record<keyof typeof addedIn, boolean>>;

const traitsOf = (version: number): CountingRules =>
  Object.fromEntries(Object.entries(addedIn).map(([trait, since]) => [trait, version >= since])) as CountingRules;

const byVersion = Array.from({ length: newestRules + 1 }, (_, version) => traitsOf(version));

/** Returns how a run is counted. The rules of a later release have every trait. */
export const rulesOf = ({ rules }: { readonly rules?: RulesVersion }): CountingRules =>
  byVersion[rules ?? 1] ?? byVersion[newestRules]!;
