/**
 * The limits of a plan. Each is far above what a real plan needs, yet low enough for the cluster to handle the largest
 * plan allowed. docs/reference/plan.md lists them.
 */
export const planLimits = {
  /** A plan travels in one log entry and one message. Real plans are a few KB long. */
  textBytes: 1024 * 1024,
  /**
   * All files that travel with a plan. They are in the same log entry and message, which can have 8 MiB, and base64 adds
   * a third.
   */
  filesBytes: 4 * 1024 * 1024,
  /** A file that is too large to travel with the plan. Every node reads all of it before a run, to check its digest. */
  largeFileBytes: 4 * 1024 ** 3,
  /** Every generator holds a data file in memory. */
  csvBytes: 1024 ** 3,
  /** JSON is parsed as a whole, which takes many times its size. */
  jsonBytes: 32 * 1024 * 1024,
  /** Checking a million rows takes a second or two. */
  rows: 10_000_000,
  /** The first rows of test data, which the rules on types read. */
  sampledRows: 100,
  /** The columns of a data file. */
  columns: 200,
  /** Rows times columns, for a data file that is read as a whole: JSON, or CSV that travels with the plan. */
  cells: 20_000_000,
  /** Test data in JSON, and the files that `tutti import` reads. Their readers recurse. */
  jsonDepth: 2_500,
  /** Recursive functions exhaust the stack only far beyond this limit. */
  nestingDepth: 64,
  /** YAML tokens. The parser takes about 10 µs per token, on the thread that also sends the leader's heartbeats. */
  lexemes: 150_000,
  /** Values in the document with all aliases expanded. This stops "billion laughs" documents before they are built. */
  values: 50_000,
  /** The total length of the texts in those values. Each alias of a long text is one value, but is checked and stored whole. */
  expandedLength: 32 * 1024 * 1024,
  /** More than anyone would fix at once. The list has to fit into an HTTP response. */
  problems: 100,
  scenarios: 100,
  stepsPerScenario: 100,
  /** The histograms of a step take up to about 200 KB on every node and in every snapshot. */
  stepsInAll: 500,
  /** The timeline has each metric in each of its periods. */
  metrics: 50,
  /** The values under `record`, each of which may need a histogram. The server's timings get as many again. */
  metricSeries: 500,
  /** The names from Server-Timing headers that a step keeps. */
  serverTimings: 16,
  /** Whole numbers up to this size are exact. */
  metricValue: 1e15,
  /** Applies to the headers, extractions and assertions of a step, and to tags. */
  itemsPerList: 100,
  /** Timers store milliseconds in 32 bits, which overflow after 24.8 days. */
  durationMs: 24 * 86_400_000,
  /** Together with the longest duration, this still fits into a timer. */
  gracefulStopMs: 12 * 3_600_000,
  timeoutMs: 3_600_000,
  thinkTimeMs: 86_400_000,
  cacheMs: 24 * 86_400_000,
  /** Catches typos: ten million iterations per second would take a hundred cores. */
  ratePerSecond: 10_000_000,
  /** One iteration in about 17 minutes. No load test needs a lower rate. */
  ratePerSecondMin: 0.001,
  /** A plan stores at most this many counts, so one for each second, of the data whose times a load follows. */
  timestampSeconds: 86_400,
  /** At these speeds, a second of such data lasts about 17 minutes, or a day lasts under a second. */
  speedMin: 0.001,
  speed: 100_000,
  /** With up to this many workers, iteration numbers stay below 2^53 (schedule/iteration-number.ts). */
  workers: 1_000_000,
  /** With `iterationsPerUser`, a log entry may list the iterations of every user. */
  usersWithIterations: 100_000,
  weight: 1_000_000,
  /** The generator creates the body in memory for each request. */
  bodyBytes: 100 * 1024 * 1024,
  poolIdlePerHost: 100_000,
  poolIdleTimeoutSecs: 86_400,
  /**
   * Distinct regular expressions in a plan. The slowest ones take 12 ms to compile, on the thread that also sends the
   * leader's heartbeats.
   */
  regexes: 100,
  /** Distinct expressions in CEL. Checking one takes about a millisecond. */
  expressions: 1000,
  /** Lists of steps inside each other. */
  flowDepth: 8,
  /** The rounds of one loop. */
  rounds: 10_000,
  /** The rounds of a `forEach` without `max`. */
  defaultElements: 100,
  /** What one iteration may do if all its loops run to their end. */
  stepsPerIteration: 1_000_000,
  retries: 10,
  /** Keeps iteration numbers below 2^53. */
  iterations: 1_000_000_000,
  /** Applies to expressions in CEL, regular expressions and JSONPaths, whose parsing time grows fast with nesting. */
  expressionLength: 1000,
  /** The metrics repeat the names of scenarios and steps on each line. Names in `metadata` are shortened to this. */
  nameLength: 200,
  /** Many servers refuse request lines of more than about 8 KB. */
  pathLength: 8192,
} as const;

/** Shortens the name of a plan, which may have any length, for the places that repeat it. */
export function shortName(name: string | null): string | null {
  if (name === null || name.length <= planLimits.nameLength) return name;
  return `${name.slice(0, planLimits.nameLength - 3).replace(/\p{Cs}$/u, '')}...`;
}

/** k6 has the same default. */
export const defaultGracefulStopMs = 30_000;

/** The most time that a stopped run gives to its iterations or its setup, because the user wants it to end soon. */
export const stoppedGraceMs = 5_000;

/** The part of that time which is kept for `finally` and `onStop`. */
export const cleanUpMs = 2_000;

/** A stop takes effect this much later, so that all generators of a machine can end at the same arrival. */
export const brakeLeadMs = 50;

/** Returns how long iterations in flight may go on after the load has ended. */
export function gracefulStopMsOf(
  plan: { readonly gracefulStopMs?: number | undefined },
  ended: 'completed' | 'stopped',
): number {
  const { gracefulStopMs = defaultGracefulStopMs } = plan;
  return ended === 'stopped' ? Math.min(gracefulStopMs, stoppedGraceMs) : gracefulStopMs;
}
