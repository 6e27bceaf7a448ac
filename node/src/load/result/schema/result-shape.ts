import * as z from 'zod';

/**
 * What the reports and the comparison rely on in a saved result, of this release or an earlier one. Unknown fields pass,
 * because a later release may add some. The limits keep a damaged number from filling the memory with a chart.
 */

const object = z.looseObject;
const text = z.string();
const amount = z.number().min(0).max(Number.MAX_SAFE_INTEGER);
/** Over a year. */
const runMs = z.number().min(0).max(4e10);
const counts = z.record(text, amount);
const each = <Name extends string, Shape>(shape: Shape, ...names: readonly Name[]): Record<Name, Shape> =>
  Object.fromEntries(names.map((name) => [name, shape])) as Record<Name, Shape>;

const times = object({
  ...each(amount, 'count', 'min', 'mean', 'p50', 'p90', 'p95', 'p99', 'max'),
  ...each(amount.optional(), 'p999', 'unanswered'),
  atLeast: z.array(text).optional(),
});
const bins = object({ first: z.int().min(0).max(1_000), counts: z.array(amount).max(1_000) });
const batches = z.array(bins.extend(each(amount, 'attempts', 'failed'))).max(100);
const span = each(runMs, 'fromMs', 'toMs');
const period = object({
  ...span,
  ...each(amount, 'requests', 'failed', 'waiting'),
  ...each(amount.optional(), 'notBuilt', 'events', 'openWebSockets'),
  errors: counts,
  response: times,
});
const examples = z.array(
  object({
    ...each(z.number(), 'atMs', 'ms'),
    node: text,
    status: amount.optional(),
    ...each(text.optional(), 'error', 'grpcStatus', 'traceId', 'body'),
  }),
);

const duringLoad = object({
  ...each(amount, 'begun', 'succeeded', 'failed'),
  ...each(counts.optional(), 'statuses', 'errors'),
  events: amount.optional(),
}).optional();
const breakdown = {
  duringLoad,
  notBuilt: amount.optional(),
  outcomes: object(each(times, 'succeeded', 'failed')).optional(),
  phases: z.record(text, times.extend({ perRequest: amount })).optional(),
};
/** What a step and the whole run have in common. The first release has no `redirects`. */
const requests = {
  ...each(amount, 'requests', 'resent'),
  redirects: amount.default(0),
  ...each(times, 'response', 'service', 'lateness'),
  errors: counts,
  errorReasons: z.record(text, text).optional(),
  ...breakdown,
  retries: object(each(amount, 'requests', 'steps')).optional(),
  httpVersions: counts.optional(),
  stream: object({
    events: amount,
    eventsPerSecond: amount.nullable(),
    ...each(times, 'firstEvent', 'eventGap'),
  }).optional(),
  webSocket: object({
    ...each(amount, 'messagesSent', 'messagesReceived', 'messagesDropped'),
    closeCodes: counts,
  }).optional(),
  batches: batches.optional(),
};

const step = object({
  name: text,
  ...requests,
  ...each(amount, 'failed', 'extractionsFailed'),
  cookiesRefused: amount.default(0),
  statuses: counts,
  assertions: object({
    ...each(amount, 'passed', 'failed'),
    failures: z.array(object({ ...each(amount, 'number', 'failed'), ...each(text, 'expected', 'example') })).optional(),
  }),
  ...each(examples.optional(), 'examples', 'slowest'),
  timeline: z.array(period).optional(),
});
const passes = { name: text, ...each(amount, 'succeeded', 'failed'), duration: times, duringLoad };
const scenarios = z.array(object({ ...passes, steps: z.array(step), groups: z.array(object(passes)).optional() }));

const books = object(each(amount, 'fired', 'dropped', 'notFired', 'lost', 'answered', 'failed', 'heldUserMs'));
const connections = object(each(amount, 'opened', 'mostOpen'));
const usage = object({
  ...each(amount, 'generators', 'elapsedMs', 'cpuMs', 'saturatedMs'),
  loopDelay: object(each(amount, 'mean', 'max')),
  connections,
});
const node = object({
  ...each(text, 'node', 'session', 'region', 'state'),
  countedMs: runMs,
  lost: object({ ...span, arrivals: amount.nullable() }).nullable(),
  lostRows: z.array(object({ file: text, atMost: amount.nullable() })).optional(),
  ...each(z.number().nullable(), 'clockErrorMs', 'startedLateMs'),
  books,
  ...each(usage.optional(), 'usage', 'recentUsage'),
});
const once = object({ state: text, ...each(text.optional(), 'node', 'reason'), durationMs: amount.optional() });

export const resultShape = object({
  schema: text,
  run: object({
    ...each(text, 'id', 'planHash', 'state'),
    ...each(text.nullable(), 'planName', 'tenant', 'startedAt', 'ended'),
    ...each(runMs, 'durationMs', 'plannedDurationMs'),
    ...each(text.optional(), 'load', 'target'),
    ...each(amount.optional(), 'plannedIterations', 'rules'),
    bodies: z.enum(['shown', 'terminal', 'withheld']).optional(),
  }),
  verdict: object({
    kind: z.enum(['valid', 'running', 'generator-limited', 'degraded', 'aborted']),
    reasons: z.array(text),
  }),
  ...each(once.optional(), 'setup', 'teardown'),
  thresholds: z
    .array(
      object({
        text,
        unit: z.enum(['ms', 'count', 'share', 'perSecond']),
        limit: z.number(),
        actual: z.number().nullable(),
        withoutFailed: z.number().nullish(),
        passed: z.boolean().nullable(),
      }),
    )
    .optional(),
  held: object({
    ratePerSecond: amount.nullable(),
    ...each(amount.optional(), 'requestsPerSecond', 'users'),
    limit: object({ text }).optional(),
  }).optional(),
  tooShortFor: z.array(text).optional(),
  totals: object({
    ...requests,
    ...each(
      amount,
      'failedRequests',
      'requestsPerSecond',
      'iterations',
      'failedIterations',
      'bytesSent',
      'bytesReceived',
    ),
    histogram: bins.optional(),
    connections: connections.optional(),
  }),
  scenarios,
  regions: z.array(
    object({
      region: text,
      scenarios,
      totals: object({ ...each(amount, 'requests', 'failedRequests'), response: times, ...breakdown }).optional(),
      timeline: z.array(period).optional(),
    }),
  ),
  books: books.extend({
    ...each(amount.nullable(), 'planned', 'plannedUserMs'),
    unanswered: amount,
    cutShort: amount.optional(),
    balanced: z.boolean(),
  }),
  nodes: z.array(node),
  missing: z.array(text),
  withoutMajority: z.array(object({ ...each(z.number(), 'agreedMs', 'fromMs', 'toMs'), arrivals: amount.nullable() })),
  stripeChanges: z.array(object({ fromMs: z.number(), reason: text })),
  loadChanges: z.array(
    object({ ...each(z.number(), 'fromMs', 'durationMs'), ...each(amount.nullable(), 'ratePerSecond', 'workers') }),
  ),
  ...each(z.array(amount), 'firedPerSecond', 'endedPerSecond'),
  timeline: z.array(period.extend({ ...each(amount, 'started', 'dropped', 'inFlight'), histogram: bins })).optional(),
  events: z.array(object({ atMs: z.number(), ...each(text, 'kind', 'text') })).optional(),
  stalls: z.array(object({ ...span, longestWaitMs: amount })).optional(),
});
