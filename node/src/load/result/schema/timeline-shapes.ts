import * as z from 'zod';
import {
  amount,
  bins,
  coarsePercentiles,
  each,
  list,
  object,
  openEnum,
  optional,
  runMs,
  span,
  text,
  type TypeOf,
} from './values.ts';
import { gaugeValues } from './metric-shapes.ts';
import { period } from './request-shapes.ts';

export const runPeriod = period.extend({
  started: amount,
  /** Not started, because too many iterations were in flight, or because a generator could not keep up. */
  dropped: amount,
  /** The iterations in flight at the end of a second, averaged over the period. This includes think time. */
  inFlight: amount,
  /** The active users, counted likewise. Omitted if there are none, if `loads` has them, and up to 0.9.0. */
  users: optional(amount),
  histogram: bins,
});
/** A period of the whole run, with its iterations. */
export type RunPeriod = TypeOf<typeof runPeriod>;

export const loadPeriod = object({
  ...span,
  ...each(amount, 'started', 'dropped'),
  /** The iterations in flight and the active users at the end of a second, averaged over the period. */
  ...each(amount, 'inFlight', 'users'),
});
export type LoadPeriod = TypeOf<typeof loadPeriod>;

export const event = object({
  atMs: z.number(),
  kind: openEnum<'nodeLost' | 'nodeJoined' | 'leaderElected' | 'noMajority' | 'loadChanged' | 'stopped'>(),
  /** A sentence without a full stop, such as "the load changed: 50/s to 80/s". */
  text,
  /** For `nodeLost`: the node was shut down gracefully, and did not fail. */
  graceful: optional(z.literal(true)),
});
export type RunEvent = TypeOf<typeof event>;

export const episode = object({ ...each(text, 'code', 'subject'), ...span, figures: z.record(text, z.number()) });
/** A span of run time in which the target was in trouble. The fields are those of a finding about the target. */
export type ReportedEpisode = TypeOf<typeof episode>;

export const gravestEpisode = object({
  ...each(text, 'code', 'subject'),
  ...span,
  gauges: list(gaugeValues),
  /** The last time without trouble before it. Omitted if there was none. */
  before: optional(object({ ...span, gauges: list(gaugeValues) })),
});
/** The first finding about the target, or the worst stall if stalls are told first, with the values of the gauges. */
export type GravestEpisode = TypeOf<typeof gravestEpisode>;

export const stall = object({
  ...span,
  longestWaitMs: amount,
  /** As in the figures of a finding. Omitted up to 0.8.0. */
  spoiledRequests: optional(amount),
  /** As in a finding. Present if the stall showed in one step, load or region. */
  subject: optional(text),
  /** Present if the stall began in that step, and then reached others. */
  hasSpread: optional(z.literal(true)),
});
/**
 * A span of run time in which at least a tenth of its subject's requests got no response for much longer than usual.
 */
export type Stall = TypeOf<typeof stall>;

export const outage = object({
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
export const slowdown = object({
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

export const stage = object({
  /** The name of its load, if the plan has several. */
  load: optional(text),
  /**
   * Its position in the plan's stages or the model's phases, from 1. Omitted after the last one, and after a change.
   */
  number: optional(amount),
  ...span,
  /** The iterations per second or the users at both ends. Omitted if it stands for all later stages. */
  planned: optional(object({ unit: openEnum<'perSecond' | 'users'>(), ...each(z.number(), 'from', 'to') })),
  /** The requests that began during the stage, and those of its dropped iterations. */
  offeredPerSecond: amount,
  /** The requests that succeeded during the stage, whichever stage sent them. */
  servedPerSecond: amount,
  /** The requests that began in the stage, whenever they ended. The last stage includes those after the load. */
  ...each(amount, 'requests', 'failed'),
  /** The iterations that ended in the stage, or after it if it is the last. Omitted if none did, and up to 0.8.0. */
  ...each(optional(amount), 'iterations', 'failedIterations'),
  response: coarsePercentiles,
  /** The iterations that were not started. */
  dropped: amount,
  /** The widest period of the timeline from which the figures come. */
  periodMs: runMs,
  /** Omitted if no gauge of the run has values. */
  gauges: optional(list(gaugeValues)),
  /** See docs/reference/stages.md. */
  ...each(
    optional(z.literal(true)),
    'inheritsBacklog',
    'leavesBacklog',
    'isBlended',
    'isUnfinished',
    'lacksMeasurements',
  ),
});
/** A span of run time in which a load followed one straight line. */
export type StageReport = TypeOf<typeof stage>;
