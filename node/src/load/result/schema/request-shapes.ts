import * as z from 'zod';
import type { ReportedKind } from '../../plan/steps.ts';
import type { phaseMetrics } from '../../plan/thresholds.ts';
import type { StepClass } from '../../plan/step-classes.ts';
import type { ErrorCategory } from '../../plan/statuses.ts';
import {
  amount,
  bins,
  coarsePercentiles,
  counts,
  each,
  errorCounts,
  percentiles,
  span,
  text,
  list,
  object,
  openEnum,
  optional,
  type TypeOf,
} from './values.ts';
import { metric, metricPeriod } from './metric-shapes.ts';
import { stepResponses } from './response-shapes.ts';
import { sentFigures } from './sent-shapes.ts';

// The parts of a result that describe requests: by period, by step, by scenario and by region.

export const period = object({
  ...span,
  ...each(amount, 'requests', 'failed'),
  /** As in `Breakdown`. */
  notBuilt: optional(amount),
  errors: errorCounts,
  /** The counts of each class of step, if the plan has several classes. Not in the timeline of a step. */
  only: optional(z.partialRecord(openEnum<StepClass>(), object(each(amount, 'attempts', 'failed')))),
  /** The requests that were waiting for a response at the end of a second, averaged over the period. */
  waiting: amount,
  /**
   * The requests to which the target had owed something for over a second at the end of the period. Omitted if none.
   */
  longWaits: optional(amount),
  /** Averaged like `waiting`. Omitted if there are none. */
  openWebSockets: optional(amount),
  /** The events of streams. Omitted if there are none. */
  events: optional(amount),
  /** As in `Features.conversations`. Each is omitted if it is 0. */
  ...each(optional(amount), 'endedEarly', 'failedByClose'),
  /**
   * The percentiles are accurate to 2.5 %; the other values are exact. A request counts as unanswered if, at the end of
   * the period, it has waited for more than a second and for longer than the slowest response of the period took.
   */
  response: coarsePercentiles,
  /** By name, the metrics that have values in this period. Only in the timelines of the run and of steps. */
  metrics: optional(z.record(text, metricPeriod)),
});
/**
 * The requests that ended in a period of run time. In a timeline, the latest periods last one second and older periods
 * are longer, so divide a count by the length of its period. A timeline omits the periods that no node measured.
 */
export type Period = TypeOf<typeof period>;

const comparisonBatch = object({
  /** The requests, plus the steps that could not be built. */
  attempts: amount,
  failed: amount,
  /** `counts[i]` is the number of response times in the bucket that begins at 2^((first + i) / 16) microseconds. */
  ...bins.shape,
});
/**
 * The requests that ended in one of eight equal parts of a run. A comparison needs these batches to tell a change from
 * noise. Only a run that has ended has them.
 */
export type ComparisonBatch = TypeOf<typeof comparisonBatch>;

const duringLoad = object({
  /** Includes the requests, iterations or passes that never ended. */
  begun: amount,
  succeeded: amount,
  /** Includes the steps that could not be built. */
  failed: amount,
  /** Only requests have `statuses`, `errors` and `events`. Each is omitted if there is nothing to count. */
  statuses: optional(counts),
  errors: optional(errorCounts),
  /** The events of streams that arrived while the load was on. */
  events: optional(amount),
  /** For how long the scenario's own load was on; in totals, any load. Present if the result has `loads`. */
  durationMs: optional(amount),
});
/**
 * The requests, iterations or passes through a group that began while the load was on, no matter when they ended.
 * Divide a count by `durationMs`, or else by `run.durationMs`, to get a rate. Present if `run.rules` is 3 or more.
 */
export type DuringLoad = TypeOf<typeof duringLoad>;

const phase = coarsePercentiles.extend({
  /** The mean over all requests, with or without this phase. These means add up, so a chart can stack them. */
  perRequest: amount,
});
/**
 * The times of the requests that went through a phase. Only a request that opened a connection has `lookup`, `connect`
 * and `tls`. The percentiles are accurate to 2.5 %.
 */
export type PhaseReport = TypeOf<typeof phase>;

const breakdown = object({
  duringLoad: optional(duringLoad),
  /**
   * Failures without a request of their own: steps that could not be built (`template_error`, `auth_error`), and
   * conversations that failed after they had opened. They count as failed but not as requests, so the share of failures
   * is failed / (requests + notBuilt - conversations.failedByClose). Omitted if there are none.
   */
  notBuilt: optional(amount),
  /** The part of `timeout_error` that was still waiting when the run ended. Omitted if there is none, and up to 0.6.0. */
  givenUp: optional(amount),
  /** The response times by outcome. Unanswered requests count as failed. Omitted if no failed request has a time. */
  outcomes: optional(object(each(percentiles, 'succeeded', 'failed'))),
  /** Where the time went. Omits the phases that no request had. */
  phases: optional(z.partialRecord(openEnum<(typeof phaseMetrics)[number]>(), phase)),
});
/** The details behind the figures of a step, a region or the run. A run without `rules` has none of these fields. */
export type Breakdown = TypeOf<typeof breakdown>;

const features = object({
  /** `requests` counts the retries, and `steps` how often a step needed any. Every attempt counts as a request. */
  retries: optional(object(each(amount, 'requests', 'steps'))),
  /** Responses by version, `1.1` or `2`. Present only with `config.httpVersion`; without it, all use version 1.1. */
  httpVersions: optional(counts),
  /**
   * For a row of the kind `resources`: its `pages`, and the resources that got no request because they were `cached`, or
   * `skipped` on a host that the plan does not list. The totals of a run have the sums of all such rows.
   */
  resources: optional(object(each(amount, 'pages', 'cached', 'skipped'))),
  stream: optional(
    object({
      events: amount,
      /** The events that no inner step read before newer events replaced them. Omitted if there are none. */
      eventsDropped: optional(amount),
      /** The rate within one stream, from its first event on. Null if no stream had events at different times. */
      eventsPerSecond: amount.nullable(),
      /** Measured from the planned start of the request. A stream that timed out before any event is `unanswered`. */
      firstEvent: percentiles,
      eventGap: percentiles,
    }),
  ),
  /** The time from a message to its reply is the response time of the step that receives the reply. */
  webSocket: optional(
    object({
      ...each(amount, 'messagesSent', 'messagesReceived'),
      /** Received messages that no step read before newer messages replaced them. */
      messagesDropped: amount,
      closeCodes: counts,
    }),
  ),
  /** The step that opened a conversation counts how it ended. Counted if `run.rules` is 3 or more. */
  conversations: optional(
    object({
      /** The target ended the conversation while the user was still meant to stay, whether or not that failed a step. */
      endedEarly: amount,
      /** The part of `notBuilt` in which such an end failed the opening step. `requests` has counted its opening. */
      failedByClose: amount,
      /** The part of `failedByClose` that `onMessage` closed, and not the target. Omitted if there are none. */
      failedByMessage: optional(amount),
    }),
  ),
});
/** The figures that only some plans have, for a step or the whole run. Each is omitted if there is nothing to count. */
export type Features = TypeOf<typeof features>;

/** The fields that a step and the totals of the run have in common. */
export const requestFigures = {
  requests: amount,
  /** Requests sent again because the target had closed the connection or refused the first attempt. */
  resent: amount,
  /** The redirects that were followed. `requests` does not count them. Release 0.1.0 lacks this field. */
  redirects: amount.default(0),
  ...each(percentiles, 'response', 'service', 'lateness'),
  errors: errorCounts,
  /** One example of the reason for each category, such as an untrusted certificate. Omitted if there is none. */
  errorReasons: optional(z.partialRecord(openEnum<ErrorCategory>(), text)),
  ...breakdown.shape,
  ...features.shape,
  /** A step omits its batches whenever it omits its `timeline`. */
  batches: optional(list(comparisonBatch).max(100)),
};

const example = object({
  /** The run time at which the request was planned to start. */
  atMs: z.number(),
  /** The response time, or the time until the request failed or was abandoned. */
  ms: z.number(),
  node: text,
  /** Omitted if there was no response, or if the response has a `grpcStatus`. */
  status: optional(amount),
  /** For example, NOT_FOUND. Measurements store its code as the `status`. */
  grpcStatus: optional(text),
  /** Omitted if the request succeeded, or was still open at the end of the run. */
  error: optional(openEnum<ErrorCategory>()),
  /** Present if the request timed out or was still open at the end of the run. `ms` is then a lower bound. */
  unanswered: optional(z.literal(true)),
  /** The trace id from the request's `traceparent` header, if it had one. */
  traceId: optional(text),
  /** When the request was sent, in UTC by the clock of its node. This field and the next six are omitted up to 0.9.0. */
  sentAt: optional(text),
  /** The method and the path as the shared plan spells them. Omitted for a message, a resource and a call of code. */
  request: optional(text),
  /** The address as it was sent, before any redirect. It is kept like a body (see `run.bodies`), also in `slowest`. */
  url: optional(text),
  /** The iteration's rows, by the name of the data set or file. They count from 1, without a header or empty lines. */
  rows: optional(list(object({ name: text, row: amount }))),
  /** The request's values of the splits. */
  splits: optional(list(object({ name: text, value: text }))),
  /** Why this request failed, if its status and `error` do not say it all. Not in `slowest`. */
  reason: optional(text),
  /** For `assertion_failed`, what up to three assertions found in this response. `number` counts from 1. */
  assertions: optional(list(object({ number: amount, found: text }))),
  /** Up to 200 characters of the response body (see `run.bodies`), with an ellipsis if it is cut. Not in `slowest`. */
  body: optional(text),
});
/** One request. Its texts come from outside. They are masked, but not escaped. */
export type RequestExample = TypeOf<typeof example>;

const assertionFailure = object({
  /** The position of the assertion in its step, counted from 1. */
  number: amount,
  failed: amount,
  /** The expectation of the plan, as in `$.status is "active"`. */
  expected: text,
  /** The value that one of the responses had instead. */
  example: text,
});
export type AssertionFailure = TypeOf<typeof assertionFailure>;

const step = object({
  name: text,
  kind: optional(openEnum<ReportedKind>()),
  ...requestFigures,
  /** Includes `notBuilt`. */
  failed: amount,
  extractionsFailed: amount,
  /** Cookies that were not stored, because a browser would refuse them. Release 0.1.0 lacks this field. */
  cookiesRefused: amount.default(0),
  ...sentFigures,
  /** Responses by their HTTP status, or by the name of their gRPC status. */
  statuses: counts,
  /** The responses with which Identity-Aware Proxy enforced its quota, in place of the target. Omitted if there are none. */
  overIapQuota: optional(amount),
  assertions: object({
    ...each(amount, 'passed', 'failed'),
    /** The assertions that failed, in the order of the plan. Omitted if none did. */
    failures: optional(list(assertionFailure)),
  }),
  /** Up to three failed requests for each cause, ordered by cause. Omitted if there are none, and within a region. */
  examples: optional(list(example)),
  /** The three slowest requests, slowest first. Omitted if there are none, and within a region. */
  slowest: optional(list(example)),
  /** Only for plain HTTP requests, once the run has ended. Omitted within a region, and up to 0.8.0. */
  responses: optional(stepResponses),
  /** The metrics that the step recorded. Omitted if there are none, as it is for a scenario and a region. */
  metrics: optional(list(metric)),
  /** The step over time. Omitted within a region, and if this is the only step: use the timeline of the run then. */
  timeline: optional(list(period)),
});
export type StepReport = TypeOf<typeof step>;

const passes = object({
  name: text,
  ...each(amount, 'succeeded', 'failed'),
  /** The total time of each pass, successful or not. It includes think times for a scenario, but not for a group. */
  duration: percentiles,
  duringLoad: optional(duringLoad),
});

const group = passes.extend({
  /**
   * The positions in `steps` of the scenario, counted from 0, of the first and the last step inside the group. Omitted
   * if it has no steps.
   */
  ...each(optional(amount), 'firstStep', 'lastStep'),
});
/** A group or a repeated step. */
export type GroupReport = TypeOf<typeof group>;

const stepTotals = object({
  ...each(amount, 'requests', 'failedRequests'),
  response: percentiles,
  ...breakdown.shape,
  conversations: features.shape.conversations,
});

const regionTotals = stepTotals.extend({
  /** The totals count messages and calls of code as requests. If they mix such classes, this lists each separately. */
  only: optional(z.partialRecord(openEnum<StepClass>(), stepTotals.extend(each(percentiles, 'service', 'lateness')))),
});

export const subtotals = regionTotals.extend(each(percentiles, 'service', 'lateness'));
/** The requests of a scenario or a load. */
export type Subtotals = TypeOf<typeof subtotals>;

export const scenario = passes.extend({
  /** Present if the scenario counts in no totals of the run, of a region or of their timelines. */
  measured: optional(z.literal(false)),
  metrics: optional(list(metric)),
  /** The users whose `onStop` had not begun or not ended when the run ended. Omitted if there are none. */
  unfinishedStops: optional(amount),
  /** Present from version 4 of the rules on, if there are several scenarios, but not within a region. */
  totals: optional(subtotals),
  steps: list(step),
  /** In the order of the plan, so a group precedes the groups inside it. Omitted if the scenario has none. */
  groups: optional(list(group)),
  /** The requests of all its steps over time. Present if the plan has several loads, but not within a region. */
  timeline: optional(list(period)),
});
export type ScenarioReport = TypeOf<typeof scenario>;

export const region = object({
  region: text,
  /** The fastest TCP handshake with the host of `baseUrl`. Omitted behind a proxy. */
  roundTripMs: optional(amount),
  scenarios: list(scenario),
  /** The requests of all steps. */
  totals: optional(regionTotals),
  metrics: optional(list(metric)),
  /** The region over time. Omitted if this is the only region: use the timeline of the run then. */
  timeline: optional(list(period)),
});
export type RegionReport = TypeOf<typeof region>;
