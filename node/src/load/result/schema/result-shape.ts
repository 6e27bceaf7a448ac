import * as z from 'zod';
import { period, region, requestFigures, scenario, subtotals } from './request-shapes.ts';
import { amount, bins, each, list, object, openEnum, optional, runMs, span, text, type TypeOf } from './values.ts';
import { metric } from './metric-shapes.ts';

const run = object({
  ...each(text, 'id', 'planHash'),
  /** The id of the submission, for example `gs://bucket/object#generation`. Null without a cluster. */
  submission: text.nullable(),
  state: text,
  ...each(text.nullable(), 'planName', 'tenant', 'startedAt'),
  /** The name of the plan's file, without its folder. Present only if the plan has no name and came from a file. */
  planFile: optional(text),
  /** The profile that chose the plan's variables, if one did. */
  profile: optional(text),
  /** Why the run ended: completed, stopped, or the reason for an abort. Null while it is in progress. */
  ended: text.nullable(),
  /** The time until the end of the plan, or until the stop. During the run, the time measured so far. */
  durationMs: runMs,
  /** The duration of the whole plan, even if the run ended earlier. */
  plannedDurationMs: runMs,
  /** Present if the plan has a fixed number of iterations. `plannedDurationMs` is then a cap, by default 24 days. */
  plannedIterations: optional(amount),
  /** The load of the plan in words, such as "ramp from 10 to 200 iterations/s". Reports of older nodes lack it. */
  load: optional(text),
  /** The base URL of the plan, without credentials. Reports of older nodes lack it. */
  target: optional(text),
  /** `config.traceUrl` of the plan. */
  traceUrl: optional(text),
  /** The id, start and target of the run from which `--baseline` took the limits of thresholds. */
  baseline: optional(text),
  /**
   * The version of the counting rules. A later release may add versions.
   *
   * - Omitted (version 1) if a node of an earlier release was a member when the run was submitted. The times leave out
   *   the requests that got no response, `requests` includes the steps that could not be built, and there are no
   *   outcomes, phases, examples or stalls.
   * - Before version 3, there is no `duringLoad`, and rates include the requests that began after the end of the load.
   * - Version 4 counts like version 3. It changes how iterations get their scenario, their rows and their session.
   */
  rules: optional(z.custom<2 | 3 | 4>((value) => amount.safeParse(value).success)),
  /**
   * Whether examples include the start of the response body. `shown` means that the plan has `config.showBodies`.
   * `terminal` marks the report that `tutti run` prints, which has bodies in any case. Omitted whenever `rules` is
   * omitted.
   */
  bodies: optional(z.enum(['shown', 'terminal', 'withheld'])),
});

const verdict = object({
  kind: z.enum(['valid', 'running', 'generator-limited', 'degraded', 'aborted']),
  reasons: list(text),
  /** Present if a run is generator-limited only by the limit on iterations in flight, or only by a stalled target. */
  limitedBy: optional(openEnum<'inFlight' | 'stall'>()),
  /** Present with `limitedBy` if the outages of these regions are the cause, and not the target. */
  regions: optional(list(text)),
  /** Delays that do not count against the run. Omitted if there are none. */
  notes: optional(list(text)),
});
/**
 * Says how far the measurements can be trusted (docs/reference/thresholds.md, "The verdict"):
 *
 * - valid: the load was sent as planned. In a stopped run, this applies up to the stop.
 * - running: the run is in progress, and nothing has gone wrong yet.
 * - generator-limited: the generators could not keep up with the schedule.
 * - degraded: part of the load or of the measurements is missing.
 * - aborted: the run ended before its start, so there are no measurements.
 */
export type Verdict = TypeOf<typeof verdict>;

const hook = object({
  state: openEnum<'pending' | 'running' | 'succeeded' | 'failed' | 'skipped'>(),
  node: optional(text),
  /** Why the hook failed or was skipped, as a clause such as "node b was lost". */
  reason: optional(text),
  durationMs: optional(amount),
});
/** How the setup or the teardown went. */
export type HookReport = TypeOf<typeof hook>;

const condition = object({
  ...each(text, 'metric', 'statistic', 'operator'),
  ...each(optional(text), 'type', 'scenario', 'step', 'region', 'status', 'outcome', 'error'),
  ...each(optional(runMs), 'fromMs', 'toMs'),
});
/** What a threshold judges, in the terms of the plan. */
export type ThresholdCondition = TypeOf<typeof condition>;

const threshold = object({
  /** The parts of `text`. Results of release 0.4.0 and earlier lack them. */
  condition: optional(condition),
  /** The condition in the words of the plan, as in `responseTime p95 < 500ms (step Log in)`. */
  text,
  /** The unit of `limit` and `actual`. A share is a fraction of 1. A count is any plain number, even -0.5. */
  unit: z.enum(['ms', 'count', 'share', 'perSecond']),
  limit: z.number(),
  /** Null if nothing was measured. */
  actual: z.number().nullable(),
  /**
   * Present if `actual` is a lower bound, because requests got no response. Such a percentile fails every upper limit.
   * A mean is a lower bound if any request got no response, but fails for that reason only if more than 1 % got none.
   */
  atLeast: optional(z.literal(true)),
  /**
   * Present if the threshold passes only thanks to failed requests. This is the value for the successful requests
   * alone, or null if none succeeded.
   */
  withoutFailed: optional(z.number().nullable()),
  /** Null if there is nothing to judge, because the run has not reached the time window or ended before it. */
  passed: z.boolean().nullable(),
  /** Present if the threshold counts failures, and covers a step that has failures. */
  judgesFailures: optional(z.boolean()),
  /** Present if the run was stopped because this threshold failed (`abortOnFail`). */
  stoppedRun: optional(z.boolean()),
});
/** A condition of the plan on the merged result. */
export type ThresholdReport = TypeOf<typeof threshold>;

const overload = object({
  cause: openEnum<'failures' | 'growth' | 'drops' | 'threshold'>(),
  /** A clause such as "response times kept growing". */
  text,
});
/** Why the target could not sustain a rate. */
export type Overload = TypeOf<typeof overload>;

const held = object({
  /** The load that grew, if the plan has several and only one of them did. The rates are its own. */
  load: optional(text),
  /** Iterations per second. Null if the target sustained no rate; `limit` is then the only other field. */
  ratePerSecond: amount.nullable(),
  requestsPerSecond: optional(amount),
  /** The virtual users at that time. Omitted for open models. */
  users: optional(amount),
  /** The part of the run in which the target sustained the rate. */
  ...each(optional(runMs), 'fromMs', 'toMs'),
  /** The problem that appeared under more load. Omitted if there was none. */
  limit: optional(overload),
});
/** The highest rate that the target sustained under a growing load (docs/reference/capacity.md). */
export type HeldLoad = TypeOf<typeof held>;

/** `IterationCounts` explains these fields. */
const iterationCounts = object(
  each(amount, 'fired', 'dropped', 'notFired', 'lost', 'answered', 'failed', 'heldUserMs'),
);
const iterations = iterationCounts.extend({
  /** The arrivals planned up to the end or the stop, or all if the run never started. Null for closed load models. */
  planned: amount.nullable(),
  /** The number of users times the duration. `heldUserMs` is a part of this time. Null for open load models. */
  plannedUserMs: amount.nullable(),
  /** The iterations that were in flight at the last measurement of their node. */
  unanswered: amount,
  /**
   * The `unanswered` iterations for which the target is not to blame: the time to finish ran out while the user was
   * thinking, was holding a socket or a stream, or had only just sent a request. Present if `run.rules` is 3 or more.
   */
  cutShort: optional(amount),
  /** Whether the counts add up. If not, the run has not ended, or tutti has a bug. */
  balanced: z.boolean(),
});
export type IterationReport = TypeOf<typeof iterations>;

const connections = object({
  opened: amount,
  /** The most connections that were open in the same second. It adds up the generators' peaks, so it may be high. */
  mostOpen: amount,
});
export type Connections = TypeOf<typeof connections>;

const usage = object({
  ...each(amount, 'generators', 'elapsedMs'),
  /** Processor time. A generator can use about one core, so `cpuMs / elapsedMs` tells how busy the generators were. */
  cpuMs: amount,
  /** The time in which a generator had more work than it could do. */
  saturatedMs: amount,
  /** Present if the node's container reached its CPU limit: that limit, and the time in which it was reached. */
  throttling: optional(object(each(amount, 'limitCores', 'throttledMs'))),
  /** The cores that the planned load would have kept fully busy in its most demanding second. */
  peakDemandCores: amount,
  /** How long work that was due waited for the event loop of a generator. */
  loopDelay: object(each(amount, 'mean', 'max')),
  /** Responses that may have waited more than 100 ms to be read. */
  readLate: amount,
  /** The part of `books.dropped` that a generator was too far behind to send. */
  shed: amount,
  /** The virtual users that were still waiting for a busy generator to start them when the run ended. */
  usersNotStarted: amount,
  /** Requests that waited for a connection, because the machine had run out of file descriptors or ports. */
  waitedForSocket: amount,
  connections,
});
/** The resources that a node's generators used. `elapsedMs`, `cpuMs` and `saturatedMs` are sums over the generators. */
export type UsageReport = TypeOf<typeof usage>;

const node = object({
  ...each(text, 'node', 'session', 'region'),
  /** The number of intervals counted. Intervals continue after the end of the load while iterations are in flight. */
  intervals: amount,
  /** How much of the run the measurements of this node cover, at most `run.durationMs`. */
  countedMs: runMs,
  /** `aborted` means that the run ended before this node's last interval. The field `lost` shows what is missing. */
  state: openEnum<'finished' | 'running' | 'lost' | 'aborted'>(),
  lost: object({ ...span, arrivals: amount.nullable() }).nullable(),
  /**
   * For a lost node, the data files with the strategy `unique`. No other node takes over the rows of a lost node.
   * `atMost` is the number of these rows, or null if the number is unknown, as it is for virtual users.
   */
  lostRows: optional(list(object({ file: text, atMost: amount.nullable() }))),
  ...each(z.number().nullable(), 'clockErrorMs', 'startedLateMs'),
  /** The iteration counts of this node. They do not include `lost.arrivals`, which were lost with the node itself. */
  books: iterationCounts,
  /** Omitted for older nodes. */
  usage: optional(usage),
  /** The usage in the node's last second. Present while the node is running and its measurements arrive. */
  recentUsage: optional(usage),
});
export type NodeReport = TypeOf<typeof node>;

const withoutMajority = object({
  /** The last time at which the cluster is known to have had a majority. */
  agreedMs: z.number(),
  /** The time from which iterations could no longer start. */
  fromMs: z.number(),
  toMs: z.number(),
  /** The arrivals of all nodes that were planned between `fromMs` and `toMs`. Null for closed load models. */
  arrivals: amount.nullable(),
});
/** A span of run time in which no iterations could start, because the cluster had no leader with a majority. */
export type WithoutMajority = TypeOf<typeof withoutMajority>;

const runPeriod = period.extend({
  started: amount,
  /** Not started, because too many iterations were in flight, or because a generator could not keep up. */
  dropped: amount,
  /** The iterations in flight at the end of a second, averaged over the period. This includes think time. */
  inFlight: amount,
  histogram: bins,
});
/** A period of the whole run, with its iterations. */
export type RunPeriod = TypeOf<typeof runPeriod>;

const loadPeriod = object({
  ...span,
  ...each(amount, 'started', 'dropped'),
  /** The iterations in flight and the active users at the end of a second, averaged over the period. */
  ...each(amount, 'inFlight', 'users'),
});
export type LoadPeriod = TypeOf<typeof loadPeriod>;

const load = object({
  /** The names of its scenarios, joined by commas. */
  name: text,
  scenarios: list(text),
  /** The rate or the users in words, after any changes. */
  load: text,
  /** One of them is null. With a curve, the other is its highest value. */
  ...each(amount.nullable(), 'ratePerSecond', 'users'),
  hasCurve: z.boolean(),
  /** The weights by which the load is divided among regions. */
  regions: optional(list(object({ name: text, weight: amount }))),
  /** The planned start. */
  afterMs: runMs,
  /** The run times between which the load has been on. They are equal if it has not begun. */
  ...span,
  plannedIterations: optional(amount),
  /** The rate that was reached: the iterations that started, divided by the time for which the load was on. */
  iterationsPerSecond: amount,
  /** The iterations that took longer than their pacing. Present if the load has pacing. */
  overruns: optional(amount),
  /** The requests of all its scenarios. */
  totals: subtotals,
  books: iterations,
  verdict,
  timeline: list(loadPeriod),
});
/** One load of a plan. */
export type LoadReport = TypeOf<typeof load>;

const event = object({
  atMs: z.number(),
  kind: openEnum<'nodeLost' | 'nodeJoined' | 'leaderElected' | 'noMajority' | 'loadChanged' | 'stopped'>(),
  /** A sentence without a full stop, such as "the load changed: 50/s to 80/s". */
  text,
});
export type RunEvent = TypeOf<typeof event>;

const stall = object({ ...span, longestWaitMs: amount });
/** A span of run time in which at least a tenth of the requests got no response for much longer than usual. */
export type Stall = TypeOf<typeof stall>;

const outage = object({
  region: text,
  ...span,
  /** The region got no responses, or only responses that failed, or all of its nodes were out of contact. */
  kind: openEnum<'unanswered' | 'failed' | 'lost'>(),
  /** The regions that got successful responses meanwhile. */
  served: list(text),
});
/** A span of run time in which one region failed, while the target served others. */
export type Outage = TypeOf<typeof outage>;

const rise = each(z.number(), 'usualMs', 'slowMs');
const slowdown = object({
  ...each(text, 'scenario', 'step'),
  ...span,
  /** The mean response time while the step was not slow, and within the span. */
  ...rise,
  /** The same means of the server timing that explains more than half of the difference. */
  timing: object({ name: text, ...rise }),
  /** The other loads that were active mainly within the span. */
  during: list(text),
});
export type Slowdown = TypeOf<typeof slowdown>;

export const resultShape = object({
  schema: z.literal('tutti.report/1'),
  run,
  verdict,
  /** What `tutti validate` warns of in the plan as it was submitted. Omitted if there is nothing. */
  warnings: optional(list(text)),
  /** Omitted if the plan has no such hook. The requests of hooks count in none of the figures. */
  ...each(optional(hook), 'setup', 'teardown'),
  /** In the order of the plan, with an element for each part that `each` names. Omitted if the plan has none. */
  thresholds: optional(list(threshold)),
  /** Present only after a run whose load grew. Reports of older nodes lack it. */
  held: optional(held),
  /** Only after the run. The slowdown that cost the most time comes first. Omitted if there are none. */
  slowdowns: optional(list(slowdown)),
  /** The scenarios that did not reach a steady load, because the run was too short. Omitted if there are none. */
  tooShortFor: optional(list(text)),
  /** The scenarios that had no iteration when the run ended. Omitted if there are none. */
  neverRan: optional(list(text)),
  totals: object({
    ...requestFigures,
    /** Includes `notBuilt`. */
    failedRequests: amount,
    /** The requests that began while the load was on, divided by that time. */
    requestsPerSecond: amount,
    ...each(amount, 'iterations', 'failedIterations', 'bytesSent', 'bytesReceived'),
    /** The distribution of all response times. Reports of older nodes lack it. */
    histogram: optional(bins),
    /** The connections of all nodes that report their `usage`. Omitted if none does. */
    connections: optional(connections),
  }),
  /** All metrics of the plan in its order, and then the server's timings. Omitted if there are none. */
  metrics: optional(list(metric)),
  /** How many of the server's timings were left out, because their step had too many names. Omitted if none was. */
  serverTimingsLeftOut: optional(amount),
  scenarios: list(scenario),
  /** The same measurements by region. The list has one element if all nodes share a region. */
  regions: list(region),
  books: iterations,
  /** Present if the plan has several loads, or one with `after`, `pacing` or `regions`. The shared load comes first. */
  loads: optional(list(load)),
  /** The nodes that could not be reached when their users moved to other nodes. Omitted if there are none. */
  possibleOverlaps: optional(list(object({ node: text, atMs: z.number() }))),
  /** The nodes that a stop did not reach in time, and until when they were allowed to send. */
  lateStops: optional(list(object({ node: text, untilMs: z.number() }))),
  nodes: list(node),
  /** What each function of the plan's code has cost. The name of the file stands for the top level of the modules. */
  code: optional(list(object({ name: text, ...each(amount, 'calls', 'lateCalls', 'blockedMs', 'uncaughtErrors') }))),
  /** The ids or addresses of listed members that were not connected at the start. Late joiners are also in `nodes`. */
  missing: list(text),
  withoutMajority: list(withoutMajority),
  stripeChanges: list(object({ fromMs: z.number(), reason: text })),
  /** The changes of the load during the run, with the new values. Each change is also in `stripeChanges`. */
  loadChanges: list(
    object({
      ...each(z.number(), 'fromMs', 'durationMs'),
      /** The name of the load that has these values, if the plan has several. */
      load: optional(text),
      /** Null for a closed model. */
      ratePerSecond: amount.nullable(),
      /** The users, or the maximum number of iterations in flight. If null, the rate determines that maximum. */
      workers: amount.nullable(),
    }),
  ),
  ...each(list(amount), 'firedPerSecond', 'endedPerSecond'),
  /** The run over time. Reports of older nodes lack it. */
  timeline: optional(list(runPeriod)),
  /** The events of the run, in chronological order. Reports of older nodes lack them. */
  events: optional(list(event)),
  /** In chronological order. Omitted if there are none. */
  stalls: optional(list(stall)),
  /** In chronological order. Omitted if there are none, and before version 4 of the rules. */
  outages: optional(list(outage)),
});
/**
 * The result of a run, from `GET /result`, `tutti result --json` and `tutti run`. It is the same for standalone runs
 * and clusters. Times are in milliseconds, with fractions.
 */
export type RunReport = TypeOf<typeof resultShape>;
