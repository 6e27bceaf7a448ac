import * as z from 'zod';
import { comparisonShape, fingerprintShape } from '../../plan/stored.ts';
import { region, requestFigures, scenario, subtotals } from './request-shapes.ts';
import { amount, bins, each, list, object, openEnum, optional, runMs, span, text, type TypeOf } from './values.ts';
import { metric } from './metric-shapes.ts';
import { connections, iterations, node, withoutMajority } from './node-shapes.ts';
import {
  episode,
  event,
  gravestEpisode,
  loadPeriod,
  outage,
  runPeriod,
  slowdown,
  stage,
  stall,
} from './timeline-shapes.ts';
import { finding, held, threshold, verdict } from './verdict-shapes.ts';
import { responseChange } from './response-shapes.ts';
import { dataUse } from './sent-shapes.ts';
import { split } from './split-shapes.ts';

const run = object({
  ...each(text, 'id', 'planHash'),
  /** The label of a stack's test, or else `metadata.run_id`. Without a cluster, `metadata.run_id` is the id instead. */
  label: optional(text),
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
  /**
   * Present if nothing recorded the end of the run, because its command was killed or its cluster had no leader. The
   * state is then `aborted`, and the figures end with the last measurements that were saved.
   */
  incomplete: optional(z.literal(true)),
  /** The time until the end of the plan, or until the stop. During the run, the time measured so far. */
  durationMs: runMs,
  /** The duration of the whole plan, even if the run ended earlier. */
  plannedDurationMs: runMs,
  /** Present if the plan has a fixed number of iterations. `plannedDurationMs` is then a cap, by default 24 days. */
  plannedIterations: optional(amount),
  /** The load of the plan in words, such as "ramp from 10 to 200 iterations/s". */
  load: optional(text),
  /** How the arrivals of its rates were spaced. Omitted if all loads have users, and up to 0.7.0, where they were even. */
  arrivals: optional(openEnum<'even' | 'random' | 'mixed'>()),
  /** The base URL of the plan, without credentials. */
  target: optional(text),
  /** `config.traceUrl` of the plan. */
  traceUrl: optional(text),
  /** The id, label, start and target of the run from which `--baseline` took the limits of thresholds. */
  baseline: optional(text),
  /** Tells later runs whether they can be compared with this one. Omitted up to 0.9.0. */
  fingerprint: optional(fingerprintShape),
  /**
   * The version of the counting rules. A later release may add versions.
   *
   * - Omitted (version 1) up to 0.2.0. The times leave out
   *   the requests that got no response, `requests` includes the steps that could not be built, and there are no
   *   outcomes, phases, examples or stalls.
   * - Before version 3, there is no `duringLoad`, and rates include the requests that began after the end of the load.
   * - Versions 4 and 5 change how iterations get their scenario, their rows and their session.
   * - From version 6 on, failures, wrong pages and missing load fail a run by default.
   */
  rules: optional(z.custom<2 | 3 | 4 | 5 | 6>((value) => amount.safeParse(value).success)),
  /**
   * Whether examples include the address and the start of the response body. `shown` means that the plan has `config.showBodies`.
   * `terminal` marks the report that `tutti run` prints, which has bodies in any case. Omitted whenever `rules` is
   * omitted.
   */
  bodies: optional(z.enum(['shown', 'terminal', 'withheld'])),
});

const hook = object({
  state: openEnum<'pending' | 'running' | 'succeeded' | 'failed' | 'skipped'>(),
  node: optional(text),
  /** Why the hook failed or was skipped, as a clause such as "node b was lost". */
  reason: optional(text),
  durationMs: optional(amount),
});
/** How the setup or the teardown went. */
export type HookReport = TypeOf<typeof hook>;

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
  /** The scenario whose load had to end before this one could begin. */
  afterScenario: optional(text),
  /** The planned start, counted from the start of the run, or from the end of `afterScenario`. */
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

export const resultShape = object({
  schema: z.literal('tutti.report/1'),
  run,
  verdict,
  /** The facts behind the verdict and the warnings, and what the target did. Results up to 0.6.0 lack the list. */
  findings: optional(list(finding)),
  /** The surprising figures of the run, and then the warnings about its plan. Omitted if there is nothing. */
  warnings: optional(list(text)),
  /** Omitted if the plan has no such hook. The requests of hooks count in none of the figures. */
  ...each(optional(hook), 'setup', 'teardown'),
  /** In the order of the plan, with an element for each part that `each` names. Omitted if the plan has none. */
  thresholds: optional(list(threshold)),
  /** The limits on failures that apply where the plan has none. Omitted if there are none, and before version 6 of the rules. */
  defaultThresholds: optional(list(threshold)),
  /** The thresholds that refer to a baseline and got no limit. They are not in `thresholds`. Omitted if there are none. */
  skippedThresholds: optional(list(object({ text }))),
  /** How the run relates to its baseline. Omitted if it was not told to compare, and up to 0.9.0. */
  baseline: optional(
    comparisonShape.extend({
      /** Why the run has not passed, whatever its thresholds say. */
      failure: optional(text),
      /** Present if later runs take their limits from this one, so that a pipeline should keep its result. */
      joins: optional(z.literal(true)),
      /** What the comparison is worth, or why a pass does not join the baseline. Omitted if there is nothing to say. */
      notes: optional(list(text)),
    }),
  ),
  /** Present only after a run whose load grew. */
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
    only: subtotals.shape.only,
    /** The distribution of all response times. */
    histogram: optional(bins),
    /** The connections of all nodes that report their `usage`. Omitted if none does. */
    connections: optional(connections),
  }),
  /** All metrics of the plan in its order, and then the server's timings. Omitted if there are none. */
  metrics: optional(list(metric)),
  /** How many of the server's timings were left out, because their step had too many names. Omitted if none was. */
  serverTimingsLeftOut: optional(amount),
  scenarios: list(scenario),
  /** How each `dataFile` and data set was used. Omitted if the plan has none. */
  data: optional(list(dataUse)),
  /** Those that the plan has written, and then the default ones that had a value. Omitted if there are none. */
  splits: optional(list(split)),
  /** The same measurements by region. The list has one element if all nodes share a region. */
  regions: list(region),
  books: iterations,
  /** Present if the plan has several loads, or one with `after`, `pacing` or `regions`. The shared load comes first. */
  loads: optional(list(load)),
  /** By load, and then in chronological order. Omitted if all loads were constant, and in results up to 0.7.0. */
  stages: optional(list(stage)),
  /** The nodes that could not be reached when their users moved to other nodes. Omitted if there are none. */
  possibleOverlaps: optional(list(object({ node: text, atMs: z.number() }))),
  /** The nodes that a stop did not reach in time, and until when they were allowed to send. */
  lateStops: optional(list(object({ node: text, untilMs: z.number() }))),
  nodes: list(node),
  /** What each function of the plan's code has cost. The name of the file stands for the top level of the modules. */
  code: optional(list(object({ name: text, ...each(amount, 'calls', 'lateCalls', 'blockedMs', 'uncaughtErrors') }))),
  /** The ids or addresses of listed members that were not connected at the start. Late joiners are also in `nodes`. */
  missing: list(text),
  /** The regions that should have sent load and sent none. Omitted if there are none. */
  missingRegions: optional(list(text)),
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
  /** The run over time. */
  timeline: optional(list(runPeriod)),
  /** The events of the run, in chronological order. */
  events: optional(list(event)),
  /** The gravest troubles of the target, in the order in which they began. Omitted if there are none. */
  episodes: optional(list(episode)),
  /** Omitted if the target had no trouble, or if no gauge has values. */
  gravestEpisode: optional(gravestEpisode),
  /** The steps whose responses became something else, in the order of the plan. Omitted if there are none. */
  responseChanges: optional(list(responseChange)),
  /** In chronological order. Omitted if there are none. */
  stalls: optional(list(stall)),
  /** In chronological order. Omitted if there are none, and before version 4 of the rules. */
  outages: optional(list(outage)),
});
/**
 * The result of a run, from `GET /result`, `tutti result --json` and `tutti run`. It is the same for standalone runs
 * and clusters. Times are in milliseconds, with fractions. ../compat/missing-fields.ts lists the fields that the
 * results of earlier releases lack.
 */
export type RunReport = TypeOf<typeof resultShape>;
