import * as z from 'zod';
import { amount, each, list, object, openEnum, optional, runMs, text, type TypeOf } from './values.ts';

const lost = object({
  /** The largest share that any load lacks in any region and time, and the plan's limit for it. Both are fractions of 1. */
  ...each(amount, 'share', 'allowedShare'),
  /** Where that share is missing. Each is present if the run has several. */
  ...each(optional(text), 'load', 'region'),
  /** Present if that is the share in the window of a threshold or at the load's peak, and not in the whole run. */
  during: optional(openEnum<'window' | 'peak'>()),
  /** The time of that window or peak. Omitted for a peak that comes several times. */
  ...each(optional(runMs), 'fromMs', 'toMs'),
  /** Present if most of that share is missing because the region had no node. */
  hadNoNode: optional(z.literal(true)),
});
export type LostLoad = TypeOf<typeof lost>;

export const verdict = object({
  kind: z.enum(['valid', 'running', 'generator-limited', 'degraded', 'aborted']),
  reasons: list(text),
  /** Present if a run is generator-limited only by the limit on iterations in flight, a stalled target or overruns. */
  limitedBy: optional(openEnum<'inFlight' | 'stall' | 'pacing'>()),
  /** Present with `limitedBy` if the outages of these regions are the cause, and not the target. */
  regions: optional(list(text)),
  /** Present if the plan has `allowLost`, and lost nodes are the only defect of a finished run. */
  lost: optional(lost),
  /** Present instead of `lost` if a degraded run has other defects too. These are the codes of their findings. */
  beyondAllowance: optional(list(text)),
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

export const finding = object({
  /** Whether it tells what the target did, how well the load was sent and measured, or what may be wrong with the plan. */
  source: openEnum<'target' | 'measurement' | 'warning'>(),
  /** In snake_case. A code keeps its meaning in later releases. */
  code: text,
  /** `run`, or the kind and the name of a part, as in `node:a`, `region:eu`, `load:Browse` or `step:Browse/Log in`. */
  subject: text,
  /** `missing` makes the verdict degraded, `limited` makes it generator-limited, and `note` leaves it as it is. */
  effect: openEnum<'missing' | 'limited' | 'note'>(),
  /** A sentence without a full stop. It is for people, so nothing may decide by it. */
  text,
  /** A name ends with its unit, as in `p95Ms`, `servedPerSecond` or `failedShare`. Counts have none. */
  figures: z.record(text, z.number()),
  /** The part of the run that it concerns, if that is known. */
  ...each(optional(runMs), 'fromMs', 'toMs'),
});
/** A fact about a run, as the result lists it (docs/reference/findings.md). */
export type ReportedFinding = TypeOf<typeof finding>;
/** A fact about a run, as a judge returns it. */
export type Finding = Omit<ReportedFinding, 'source'>;

const condition = object({
  ...each(text, 'metric', 'statistic', 'operator'),
  ...each(optional(text), 'type', 'scenario', 'step', 'region', 'only', 'status', 'outcome', 'error'),
  /** The name of a split, and the words for one of its rows. */
  ...each(optional(text), 'split', 'value'),
  ...each(optional(runMs), 'fromMs', 'toMs'),
});
/** What a threshold judges, in the terms of the plan. */
export type ThresholdCondition = TypeOf<typeof condition>;

export const threshold = object({
  /** The same in every run of the plan, also if a baseline changes the limit. Omitted up to 0.9.0. */
  id: optional(text),
  /** Where the limit comes from. Omitted up to 0.9.0. */
  kind: optional(openEnum<'fixed' | 'baseline' | 'default'>()),
  /** The parts of `text`. */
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
  /** Present if the threshold passes, but would fail with this value of `only`. */
  undiluted: optional(object({ only: text, actual: z.number(), atLeast: optional(z.literal(true)) })),
  /**
   * Null if there is nothing to judge, because the run has not reached the time window or ended before it. Never true in
   * an incomplete result.
   */
  passed: z.boolean().nullable(),
  /** Present if `passed` is null because there were no such times, as in many a healthy run. */
  isExempt: optional(z.literal(true)),
  /** Present if the metric's query has several series. This is the worst one, to which `actual` belongs. */
  series: optional(text),
  /** Why the values of the metric's query are incomplete. The threshold has then failed, whatever `actual` is. */
  missing: optional(text),
  /** Present if the threshold counts failures, and covers a step that has failures. */
  judgesFailures: optional(z.boolean()),
  /** Present if the run was stopped because this threshold failed (`abortOnFail`). */
  stoppedRun: optional(z.boolean()),
});
/** A condition of the plan on the merged result. */
export type ThresholdReport = TypeOf<typeof threshold>;

const overload = object({
  cause: openEnum<'failures' | 'growth' | 'drops' | 'threshold' | 'responses' | 'unplaced'>(),
  /** A clause such as "requests piled up". */
  text,
});
/** Why the target could not sustain a rate. */
export type Overload = TypeOf<typeof overload>;

export const held = object({
  /** The load that grew, if the plan has several and only one of them did. The rates are its own. */
  load: optional(text),
  /** Iterations per second. Null if no rate was shown to be sustained; `limit` is then the only other field. */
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
