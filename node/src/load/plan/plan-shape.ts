import * as z from 'zod';
import { errorCategories } from './error-categories.ts';
import type { FlowNode } from './flow-node.ts';
import { countMetrics, outcomes, phaseMetrics, streamMetrics, timeMetrics, type Threshold } from './thresholds.ts';

/**
 * The keys of a parsed plan: their types (plan.ts), their shape in the log, and the format of the log that each needs.
 * This checks only types, not the rules for plans: these may differ between versions, so only the leader that accepts a
 * plan applies them.
 */

declare module 'zod' {
  interface GlobalMeta {
    /** The format (cluster/state/formats.ts) that a plan needs if it has such a value. */
    since?: number;
  }
}

/** A key that came with a later format. Plans that do not use it omit it, so that older nodes can read them. */
function since<Shape extends z.ZodType>(format: number, shape: Shape): z.ZodExactOptional<Shape> {
  return shape.exactOptional().meta({ since: format });
}

const nameValue = z.strictObject({ name: z.string(), value: z.string() });
const nameValues = z.array(nameValue);
const textOrNone = z.string().nullable();

/**
 * A rate or a number of users that changes with the run time. It follows straight lines from point to point, and keeps
 * the value of the last point after it.
 */
export const loadCurve = z.strictObject({
  /** What the plan calls it. */
  model: z.enum(['ramp', 'dailytraffic', 'stages']),
  /**
   * In order of time, from 0 on. Two points at the same time are a jump. `total` is the area under the curve up to the
   * point: iterations, or seconds that users spend.
   */
  points: z.array(z.strictObject({ atMs: z.number(), value: z.number(), total: z.number() })).min(1),
  /** The curve starts again at the time of its last point. */
  repeats: since(11, z.literal(true)),
});

/** The run ends after so many, or after `durationMs`, which is the longest allowed if the plan names none. */
const iterations = since(21, z.number());

/** Rates are in iterations per second, across the cluster. With a curve, `workers` or the rate is its highest value. */
export const load = z.discriminatedUnion('model', [
  z.strictObject({ model: z.literal('concurrent'), curve: since(11, loadCurve), iterations }),
  z.strictObject({
    model: z.literal('rps'),
    ratePerSecond: z.number().positive(),
    curve: since(11, loadCurve),
    iterations,
  }),
]);

const statusRanges = z.array(z.strictObject({ from: z.number(), to: z.number() }));
const expectedStatus = z.union([z.number(), statusRanges.meta({ since: 10 })]);

const negatable = { not: since(20, z.literal(true)) };

/** Texts other than the names of headers are templates (for `regex`, see regex-template.ts). */
const assertion = z.discriminatedUnion('type', [
  z.strictObject({ type: z.literal('statusCode'), expected: expectedStatus, ...negatable }),
  z.strictObject({ type: z.literal('responseTime'), maxMs: z.number(), ...negatable }),
  // Without `expected`, the path or the header only has to exist.
  z.strictObject({ type: z.literal('jsonPath'), path: z.string(), expected: textOrNone, ...negatable }),
  z.strictObject({ type: z.literal('bodyContains'), text: z.string(), ...negatable }),
  z.strictObject({ type: z.literal('bodyMatches'), regex: z.string(), ...negatable }),
  z.strictObject({
    type: z.literal('headerExists'),
    header: z.string(),
    expected: since(10, z.string()),
    ...negatable,
  }),
  // A condition in CEL.
  z.strictObject({ type: z.literal('expression'), expect: z.string(), ...negatable }).meta({ since: 20 }),
]);

/** The value if the response has none: a template of JSON, like that of a body. */
const withDefault = { default: since(20, z.string()) };
/** Which of several matches is taken. */
const withChoice = { ...withDefault, pick: since(20, z.enum(['first', 'last', 'random', 'all'])) };

/** Takes a value from a response and sets the variable `name`. The expressions may contain variables themselves. */
const extraction = z.discriminatedUnion('type', [
  // RFC 9535. Without `pick`, it must match exactly one node.
  z.strictObject({ type: z.literal('jsonPath'), name: z.string(), jsonPath: z.string(), ...withChoice }),
  // The first match in the body: its first group, or all of it if there are no groups.
  z.strictObject({ type: z.literal('regex'), name: z.string(), regex: z.string(), ...withChoice }).meta({ since: 10 }),
  // An attribute, or else the text, of the first element that matches.
  z
    .strictObject({ type: z.literal('css'), name: z.string(), css: z.string(), attribute: textOrNone, ...withChoice })
    .meta({ since: 10 }),
  z
    .strictObject({ type: z.literal('header'), name: z.string(), header: z.string(), ...withChoice })
    .meta({ since: 10 }),
  z
    .strictObject({ type: z.literal('cookie'), name: z.string(), cookie: z.string(), ...withDefault })
    .meta({ since: 10 }),
]);

/** A part of a multipart form. All texts but the content type are templates. */
const part = nameValue.extend({
  /** Makes the part a file. */
  filename: since(10, z.string()),
  contentType: since(10, z.string()),
  /** Sends this file instead of `value`: its position in `files` of the plan. */
  file: since(14, z.number()),
});

const content = z.discriminatedUnion('type', [
  // Its texts are templates, and `${name}` can also stand in place of a value, without quotes.
  z.strictObject({ type: z.literal('json'), text: z.string() }),
  // URL-encoded. Names and values are templates.
  z.strictObject({ type: z.literal('form'), fields: nameValues }),
  z.strictObject({ type: z.literal('multipart'), parts: z.array(part) }),
  // The position of the file in `files` of the plan.
  z.strictObject({ type: z.literal('file'), file: z.number() }),
]);

/**
 * A row of the report. Every kind has the keys of a request. `grpc` is a POST of the message in `content` to the path of
 * its method, with the metadata in `headers`. `websocket` is the request that opens the socket. `send` and `receive` have
 * the method and the path of their socket, and `send` has its message in `body` or `content`.
 */
export const step = z.strictObject({
  name: z.string(),
  method: z.enum(['GET', 'POST', 'PUT', 'PATCH', 'DELETE', 'HEAD', 'OPTIONS']),
  /** A template. Either relative to baseUrl or a complete http(s) URL. */
  path: z.string(),
  /** Values are templates, percent-encoded after substitution. */
  queryParams: nameValues,
  /** Values are templates. */
  headers: nameValues,
  /** General and default headers that the step does not send, in lower case. */
  withoutHeaders: since(18, z.array(z.string())),
  /** A template. */
  body: textOrNone,
  /** The size of a body of random letters and digits, new for each request. Never combined with `body`. */
  bodyBytes: z.number().nullable(),
  /** A body of another kind. Never combined with the two above. */
  content: since(10, content),
  extract: z.array(extraction),
  assertions: z.array(assertion),
  /** The pause after the step succeeds, uniformly distributed in [minMs, maxMs]. */
  thinkTime: z.strictObject({ minMs: z.number(), maxMs: z.number() }).nullable(),
  followRedirects: since(10, z.literal(false)),
  /** How long a user reuses the result of the step instead of sending it again. */
  cacheMs: since(10, z.number()),
  /** That of the step, or else of its scenario. Absent if that of the plan applies. */
  timeoutMs: since(20, z.number()),
  onFailure: since(20, z.literal('continue')),
  /** Absent for a request. */
  kind: since(22, z.enum(['grpc', 'websocket', 'send', 'receive'])),
  /** The response to a request is read as events. */
  stream: since(22, z.enum(['sse', 'lines'])),
  /** The condition that ends the step: on an `event` of a stream, or else on a `message`. */
  until: since(22, z.string()),
  subprotocols: since(22, z.array(z.string())),
  /** The message of `send` is a file, or the bytes that `body` has in base64. */
  binary: since(22, z.literal(true)),
  /** For `grpc`: the position in `protos` of the plan. */
  proto: since(22, z.number()),
});

const flow: z.ZodType<readonly FlowNode[]> = z.lazy(() => z.array(flowNode));
const flowNode = z.discriminatedUnion('type', [
  z.strictObject({ type: z.literal('step'), step: z.number() }),
  z.strictObject({ type: z.literal('set'), values: nameValues }),
  z.strictObject({ type: z.literal('pause'), minMs: z.number(), maxMs: z.number() }),
  z.strictObject({ type: z.literal('if'), condition: z.string(), steps: flow, else: flow }),
  z.strictObject({ type: z.literal('forEach'), in: z.string(), as: z.string(), max: z.number(), steps: flow }),
  z.strictObject({
    type: z.literal('repeat'),
    group: z.number().nullable(),
    until: textOrNone,
    everyMs: z.number(),
    max: z.number(),
    steps: flow,
  }),
  z.strictObject({ type: z.literal('group'), group: z.number(), steps: flow }),
  z.strictObject({ type: z.literal('parallel'), group: z.number(), steps: flow }),
  z.strictObject({ type: z.literal('websocket'), step: z.number(), steps: flow }),
]);

/** All texts are templates. */
const auth = z.discriminatedUnion('type', [
  z.strictObject({ type: z.literal('basic'), user: z.string(), password: z.string() }),
  z.strictObject({ type: z.literal('bearer'), token: z.string() }),
  z.strictObject({ type: z.literal('google'), audience: z.string() }),
  // The password grant if there is a user, and client credentials otherwise.
  z.strictObject({
    type: z.literal('oauth2'),
    tokenUrl: z.string(),
    clientId: z.string(),
    clientSecret: textOrNone,
    scope: textOrNone,
    user: textOrNone,
    password: textOrNone,
  }),
]);

const strategy = z.enum(['sequential', 'cycle', 'random', 'unique']);

const scenario = z.strictObject({
  name: z.string(),
  weight: z.number(),
  /** In the order of the document. A step in a loop is listed once. */
  steps: z.array(step),
  /** Gives each iteration a row of a table, by its position in `tables`. */
  data: since(14, z.strictObject({ table: z.number(), strategy })),
  /** Absent if the steps simply follow each other. */
  flow: since(20, flow),
  /** The parts of the flow that have a total time. */
  groups: since(20, z.array(z.strictObject({ name: z.string(), kind: z.enum(['group', 'parallel', 'repeat']) }))),
  retry: since(20, z.strictObject({ count: z.number(), delayMs: z.number() })),
  /** Takes precedence over that of the plan. */
  auth: since(20, auth),
  /** From the `config` of the scenario, or else of the plan. Absent if a virtual user keeps its cookies. */
  cookies: since(23, z.literal('perIteration')),
});

const threshold = z.strictObject({
  metric: z.union([
    z.enum([...timeMetrics, ...countMetrics]),
    z.enum(phaseMetrics).meta({ since: 18 }),
    z.enum(streamMetrics).meta({ since: 22 }),
  ]),
  statistic: z.union([
    z.enum(['min', 'mean', 'max', 'count', 'share', 'perSecond']),
    z.templateLiteral(['p', z.number()]),
  ]),
  operator: z.enum(['<', '<=', '>', '>=']),
  limit: z.number(),
  scenario: since(15, z.string()),
  step: since(15, z.string()),
  region: since(15, z.string()),
  status: since(15, expectedStatus),
  outcome: since(18, z.enum(outcomes)),
  error: since(
    15,
    z.union([z.enum(errorCategories).exclude(['auth_error']), z.literal('auth_error').meta({ since: 20 })]),
  ),
  fromMs: since(15, z.number()),
  toMs: since(15, z.number()),
  abortOnFail: since(15, z.literal(true)),
}) satisfies z.ZodType<Threshold>;

/** Test data, as the leader read them from a file or from the plan. */
const table = z.strictObject({
  /** For messages: the path of the file, as the plan calls it. */
  name: z.string(),
  /** The names of the variables. */
  columns: z.array(z.string()),
  rowCount: z.number(),
  /** The rows, packed (files/table.ts). Empty if the file is large. */
  rows: z.string(),
  /** `file` is the position in `largeFiles`, and `encoding` is null for UTF-8 or UTF-16. */
  large: since(17, z.strictObject({ file: z.number(), format: z.enum(['csv', 'json']), encoding: textOrNone })),
});

/** A file that requests send as it is. */
const bodyFile = z.strictObject({
  /** The last part of its path. */
  name: z.string(),
  /** Compressed (lib/packed.ts). Empty if the file is large. */
  content: z.string(),
  /** Its position in `largeFiles`. */
  large: since(17, z.number()),
});

/** A file that is too large to travel with the plan, so each node reads it itself. `path` is as the plan calls it. */
export const largeFile = z.strictObject({ path: z.string(), bytes: z.number(), sha256: z.string() });

export const planShape = z.strictObject({
  version: z.string(),
  metadata: z.strictObject({
    name: textOrNone,
    description: textOrNone,
    author: textOrNone,
    tags: z.array(z.string()),
    tenant: textOrNone,
    runId: textOrNone,
  }),
  baseUrl: z.string(),
  /** The maximum time for one request, from connecting to the last byte of the response. */
  timeoutMs: z.number(),
  durationMs: z.number().positive(),
  /** Absent for the default (graceful-stop.ts). */
  gracefulStopMs: since(23, z.number()),
  /**
   * For `concurrent`, the virtual users of the whole cluster. For `rps`, the maximum number of iterations in flight in
   * the whole cluster; if null, the rate determines it.
   */
  workers: z.number().nullable(),
  skipTlsVerify: z.boolean(),
  /** Sent with every request. Values are templates. A header of the step with the same name takes precedence. */
  headers: nameValues,
  /** Requests to this host connect to this address, without a name lookup. */
  resolve: z.strictObject({ host: z.string(), address: z.string(), port: z.number() }).nullable(),
  pool: z.strictObject({ maxIdlePerHost: z.number(), idleTimeoutMs: z.number() }),
  /** Absent if all users share the connections. */
  connections: since(16, z.enum(['perUser', 'perRequest'])),
  /** Examples of failed responses keep the start of their body, also where they are stored. */
  showBodies: since(18, z.literal(true)),
  /** Each request carries a W3C trace id. */
  traceparent: since(18, z.literal(true)),
  load,
  /** Requests to baseUrl from the end of the run to the next plan, with at most `workers` in flight. */
  standby: since(12, z.strictObject({ ratePerSecond: z.number().positive(), workers: z.number() })),
  scenarios: z.array(scenario).min(1),
  tables: since(14, z.array(table)),
  files: since(14, z.array(bodyFile)),
  largeFiles: since(17, z.array(largeFile)),
  thresholds: since(15, z.array(threshold)),
  auth: since(20, auth),
  /** Every iteration starts with these. `isJson` marks a number, true or false. */
  variables: since(20, z.array(z.strictObject({ name: z.string(), text: z.string(), isJson: z.boolean() }))),
  /** Run once for the whole cluster, before and after the load. They have no data. */
  setup: since(21, scenario),
  teardown: since(21, scenario),
  /** Absent for HTTP/1.1. */
  httpVersion: since(22, z.enum(['2', 'auto'])),
  /** A URL. Like `baseUrl`, it may contain secrets such as `${env.NAME}`. */
  proxy: since(22, z.string()),
  /** The definitions of each .proto file that a step names, with its imports, packed (grpc/protobuf.ts). */
  protos: since(22, z.array(z.string())),
});

/** Returns the newest format that a value needs, or 0 if every version knows all its keys. */
type FormatFinder = (value: unknown) => number;
type Fields = Readonly<Record<string, unknown>>;

const formatOfKeys = finderOf(planShape);

/** Returns the newest format that a plan needs, or 0 if every version can read it. */
export function formatOfPlan(plan: { readonly thresholds?: readonly Threshold[] }): number {
  // Older nodes know both keys, but would judge the times of all requests.
  const hasTimesByStatus = plan.thresholds?.some(({ metric, status }) => status !== undefined && metric !== 'requests');
  return Math.max(formatOfKeys(plan), hasTimesByStatus === true ? 18 : 0);
}

/** Reads the shape only once, because the leader waits for the answer, even with the largest plan. */
function finderOf(shape: z.core.$ZodType): FormatFinder {
  const own = z.globalRegistry.get(shape)?.since ?? 0;
  const inner = innerFinders(shape);
  return (value) =>
    value === undefined || value === null ? 0 : inner.reduce((newest, find) => Math.max(newest, find(value)), own);
}

function innerFinders(shape: z.core.$ZodType): readonly FormatFinder[] {
  if (shape instanceof z.ZodExactOptional || shape instanceof z.ZodNullable) return [finderOf(shape.unwrap())];
  if (shape instanceof z.ZodArray) {
    const find = finderOf(shape.element);
    return [(list) => (list as readonly unknown[]).reduce<number>((newest, each) => Math.max(newest, find(each)), 0)];
  }
  if (shape instanceof z.ZodObject) {
    return Object.entries<z.ZodType>(shape.shape).map(([key, field]) => {
      const find = finderOf(field);
      return (value) => find((value as Fields)[key]);
    });
  }
  if (!(shape instanceof z.ZodUnion)) return [];
  const key = shape instanceof z.ZodDiscriminatedUnion ? shape.def.discriminator : null;
  return shape.options.map((option) => {
    const find = finderOf(option);
    if (key === null) return (value) => (z.safeParse(option, value).success ? find(value) : 0);
    const tag = ((option as z.ZodObject).shape[key] as z.ZodLiteral).value;
    return (value) => ((value as Fields)[key] === tag ? find(value) : 0);
  });
}
