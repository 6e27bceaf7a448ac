import * as z from 'zod';
import { errorCategories } from '../error-categories.ts';
import type { FlowNode } from '../flow-node.ts';
import {
  countMetrics,
  metricTypes,
  outcomes,
  phaseMetrics,
  streamMetrics,
  timeMetrics,
  type Threshold,
} from '../thresholds.ts';

/**
 * The stored form of a parsed plan, as the log, snapshots and `tutti validate --json` have it. The types in plan.ts
 * follow from it. It checks only types, not the rules for plans: the rules differ between versions, so only the leader
 * that accepts a plan applies them. A plan omits each optional key that it does not use, so that older nodes can read it.
 */

type DeepReadonly<Value> = { readonly [Key in keyof Value]: DeepReadonly<Value[Key]> };
export type StoredPlan = DeepReadonly<z.output<typeof planShape>>;
export type StoredStep = StoredPlan['scenarios'][number]['steps'][number];
export type StoredFlowNode = FlowNode<'websocket' | 'request' | 'grpc'>;

const nameValue = z.strictObject({ name: z.string(), value: z.string() });
const nameValues = z.array(nameValue);
const textOrNone = z.string().nullable();

/**
 * A rate or a number of users that changes with the run time. It follows straight lines from point to point, and keeps
 * the value of the last point after it.
 */
export const loadCurve = z.strictObject({
  /** The model as the plan names it. */
  model: z.enum(['ramp', 'dailytraffic', 'stages']),
  /**
   * In order of time, from 0 on. Two points at the same time are a jump. `total` is the area under the curve up to the
   * point: iterations, or seconds that users spend.
   */
  points: z.array(z.strictObject({ atMs: z.number(), value: z.number(), total: z.number() })).min(1),
  /** The curve starts again at the time of its last point. */
  repeats: z.literal(true).exactOptional(),
  /** The run time from which the times of the points count. */
  afterMs: z.number().exactOptional(),
});

/**
 * A time that is uniformly distributed in [minMs, maxMs]. If an `expression` in CEL computes it instead, the two
 * figures are only estimates for warnings, and 0 if there is no estimate.
 */
const pause = z.strictObject({ minMs: z.number(), maxMs: z.number(), expression: z.string().exactOptional() });

const anyLoad = {
  curve: loadCurve.exactOptional(),
  /** The load ends after this many iterations, or after `durationMs` (the maximum, if the plan sets no duration). */
  iterations: z.number().exactOptional(),
  /** The run times at which the load begins and ends. Each is absent if it is that of the run. */
  afterMs: z.number().exactOptional(),
  untilMs: z.number().exactOptional(),
  regions: z.array(z.strictObject({ name: z.string(), weight: z.number() })).exactOptional(),
};

/** Rates are in iterations per second, across the cluster. With a curve, `workers` or the rate is its highest value. */
const load = z.discriminatedUnion('model', [
  z.strictObject({
    model: z.literal('concurrent'),
    ...anyLoad,
    /** If present, `iterations` is the total of all users. */
    iterationsPerUser: z.number().exactOptional(),
    /** The time from the start of a user's iteration to the start of its next one. */
    pacing: pause.exactOptional(),
  }),
  z.strictObject({ model: z.literal('rps'), ratePerSecond: z.number().positive(), ...anyLoad }),
]);

const statusRanges = z.array(z.strictObject({ from: z.number(), to: z.number() }));
const expectedStatus = z.union([z.number(), statusRanges]);

const negatable = { not: z.literal(true).exactOptional() };

/** Texts other than the names of headers are templates (for `regex`, see `scanRegexTemplate`). */
const assertion = z.discriminatedUnion('type', [
  z.strictObject({ type: z.literal('statusCode'), expected: expectedStatus, ...negatable }),
  z.strictObject({ type: z.literal('responseTime'), maxMs: z.number(), ...negatable }),
  // Without `expected`, the path or the header only has to exist.
  z.strictObject({ type: z.literal('jsonPath'), path: z.string(), expected: textOrNone, ...negatable }),
  z.strictObject({ type: z.literal('xpath'), path: z.string(), expected: textOrNone, ...negatable }),
  z.strictObject({ type: z.literal('bodyContains'), text: z.string(), ...negatable }),
  z.strictObject({ type: z.literal('bodyMatches'), regex: z.string(), ...negatable }),
  z.strictObject({
    type: z.literal('headerExists'),
    header: z.string(),
    expected: z.string().exactOptional(),
    ...negatable,
  }),
  // A condition in CEL.
  z.strictObject({ type: z.literal('expression'), expect: z.string(), ...negatable }),
]);

/** The value if the response has none: a template of JSON, like that of a body. */
const withDefault = { default: z.string().exactOptional() };
/** Which of several matches is taken. */
const withChoice = { ...withDefault, pick: z.enum(['first', 'last', 'random', 'all']).exactOptional() };

/** Takes a value from a response and sets the variable `name`. The expressions may contain variables themselves. */
const extraction = z.discriminatedUnion('type', [
  // RFC 9535. Without `pick`, it must match exactly one node.
  z.strictObject({ type: z.literal('jsonPath'), name: z.string(), jsonPath: z.string(), ...withChoice }),
  // The first match in the body: its first group, or all of it if there are no groups.
  z.strictObject({ type: z.literal('regex'), name: z.string(), regex: z.string(), ...withChoice }),
  // An attribute, or else the text, of the first element that matches.
  z.strictObject({ type: z.literal('css'), name: z.string(), css: z.string(), attribute: textOrNone, ...withChoice }),
  z.strictObject({ type: z.literal('xpath'), name: z.string(), xpath: z.string(), ...withChoice }),
  z.strictObject({ type: z.literal('header'), name: z.string(), header: z.string(), ...withChoice }),
  z.strictObject({ type: z.literal('cookie'), name: z.string(), cookie: z.string(), ...withDefault }),
  // The URL where the redirects ended.
  z.strictObject({ type: z.literal('url'), name: z.string(), ...withDefault }),
]);

/** A part of a multipart form. All texts but the content type are templates. */
const part = nameValue.extend({
  /** Makes the part a file. */
  filename: z.string().exactOptional(),
  contentType: z.string().exactOptional(),
  /** Sends this file instead of `value`: its position in `files` of the plan. */
  file: z.number().exactOptional(),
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

/** A message that a conversation sends by itself. It has the same keys as a `send` step. */
const automaticMessage = z.strictObject({
  body: textOrNone,
  bodyBytes: z.number().nullable(),
  content: content.exactOptional(),
  binary: z.literal(true).exactOptional(),
});

const call = z.strictObject({ function: z.string(), with: z.string(), as: z.string().exactOptional() });

/** Every kind of step is stored with the keys of a request; stored-plan.ts converts between that form and `Step`. */
export const step = z.strictObject({
  name: z.string(),
  method: z.string(),
  /** A template. Either relative to baseUrl or a complete http(s) URL. */
  path: z.string(),
  /** Values are templates, percent-encoded after substitution. */
  queryParams: nameValues,
  /** Values are templates. */
  headers: nameValues,
  /** General and default headers that the step does not send, in lower case. */
  withoutHeaders: z.array(z.string()).exactOptional(),
  /** A template. */
  body: textOrNone,
  /** The size of a body of random letters and digits, new for each request. Never combined with `body`. */
  bodyBytes: z.number().nullable(),
  /** Any other kind of body. Never combined with `body` or `bodyBytes`. */
  content: content.exactOptional(),
  extract: z.array(extraction),
  assertions: z.array(assertion),
  /** The pause after the step succeeds. */
  thinkTime: pause.nullable(),
  followRedirects: z.literal(false).exactOptional(),
  /** How long a user reuses the result of the step instead of sending it again. */
  cacheMs: z.number().exactOptional(),
  /** From the step or its scenario. Absent if the timeout of the plan applies. */
  timeoutMs: z.number().exactOptional(),
  onFailure: z.literal('continue').exactOptional(),
  /** Absent for a request. */
  kind: z.enum(['grpc', 'websocket', 'send', 'receive', 'call']).exactOptional(),
  stream: z.enum(['sse', 'lines']).exactOptional(),
  until: z.string().exactOptional(),
  subprotocols: z.array(z.string()).exactOptional(),
  binary: z.literal(true).exactOptional(),
  proto: z.number().exactOptional(),
  hasSteps: z.literal(true).exactOptional(),
  where: z.string().exactOptional(),
  since: z.number().exactOptional(),
  takesEvents: z.literal(true).exactOptional(),
  replies: z.array(automaticMessage.extend({ when: z.string() })).exactOptional(),
  heartbeat: automaticMessage.extend({ everyMs: z.number() }).exactOptional(),
  onClose: z.enum(['fail', 'allow']).exactOptional(),
  call: call.exactOptional(),
  /** The names of metrics, each with an expression. */
  record: nameValues.exactOptional(),
  onMessage: z
    .array(
      z.strictObject({
        when: z.string().exactOptional(),
        record: nameValues.exactOptional(),
        fail: z.string().exactOptional(),
      }),
    )
    .exactOptional(),
});

const flow: z.ZodType<readonly StoredFlowNode[]> = z.lazy(() => z.array(flowNode));
const flowNode = z.discriminatedUnion('type', [
  z.strictObject({ type: z.literal('step'), step: z.number() }),
  z.strictObject({ type: z.literal('set'), values: nameValues }),
  z.strictObject({ type: z.literal('record'), values: nameValues }),
  z.strictObject({ type: z.literal('call'), call, timeoutMs: z.number().exactOptional() }),
  z.strictObject({ type: z.literal('pause'), ...pause.shape }),
  z.strictObject({ type: z.literal('if'), condition: z.string(), steps: flow, else: flow }),
  z.strictObject({
    type: z.literal('forEach'),
    in: z.string(),
    as: z.string(),
    max: z.number(),
    parallel: z.number().exactOptional(),
    steps: flow,
  }),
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
  z.strictObject({ type: z.enum(['websocket', 'request', 'grpc']), step: z.number(), steps: flow }),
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
    /** Further fields of the request for a token. Their names are not templates. */
    form: nameValues.exactOptional(),
  }),
]);

const strategy = z.enum(['sequential', 'cycle', 'random', 'unique']);

const scenario = z.strictObject({
  name: z.string(),
  weight: z.number(),
  /** In the order of the document. A step in a loop is listed once. */
  steps: z.array(step),
  /** Gives each iteration a row of a table, by its position in `tables`. */
  data: z.strictObject({ table: z.number(), strategy }).exactOptional(),
  /** Absent if the steps simply follow each other. */
  flow: flow.exactOptional(),
  /** The parts of the flow that have a total time. */
  groups: z.array(z.strictObject({ name: z.string(), kind: z.enum(['group', 'parallel', 'repeat']) })).exactOptional(),
  retry: z.strictObject({ count: z.number(), delayMs: z.number() }).exactOptional(),
  /** Takes precedence over `auth` of the plan. */
  auth: auth.exactOptional(),
  /** From the `config` of the scenario, or else of the plan. Absent if a virtual user keeps its cookies. */
  cookies: z.literal('perIteration').exactOptional(),
  /** Absent if the scenario shares the load of the plan. `workers` means what it means for that load. */
  load: load.exactOptional(),
  workers: z.number().exactOptional(),
  /** The data sets that the scenario uses, by their position in `sets` of the plan. */
  sets: z.array(z.number()).exactOptional(),
  /** The steps of these flows are in `steps` too, so a scenario that has one of them also has a `flow`. */
  onStart: flow.exactOptional(),
  finally: flow.exactOptional(),
  onStop: flow.exactOptional(),
  measured: z.literal(false).exactOptional(),
});

const threshold = z.strictObject({
  metric: z.union([z.enum([...timeMetrics, ...countMetrics]), z.enum(phaseMetrics), z.enum(streamMetrics), z.string()]),
  type: z.enum(metricTypes).exactOptional(),
  statistic: z.union([
    z.enum(['min', 'mean', 'max', 'count', 'share', 'perSecond']),
    z.templateLiteral(['p', z.number()]),
    z.literal('last'),
  ]),
  operator: z.enum(['<', '<=', '>', '>=']),
  limit: z.number(),
  scenario: z.string().exactOptional(),
  step: z.string().exactOptional(),
  region: z.string().exactOptional(),
  each: z.enum(['step', 'scenario', 'region']).exactOptional(),
  status: expectedStatus.exactOptional(),
  outcome: z.enum(outcomes).exactOptional(),
  error: z
    .union([
      z.enum(errorCategories).exclude(['auth_error', 'code_error']),
      z.literal('auth_error'),
      z.literal('code_error'),
    ])
    .exactOptional(),
  fromMs: z.number().exactOptional(),
  toMs: z.number().exactOptional(),
  abortOnFail: z.literal(true).exactOptional(),
}) satisfies z.ZodType<Threshold>;

/** Test data, as the leader read them from a file or from the plan. */
const table = z.strictObject({
  /** The path of the file as the plan calls it, for use in messages. */
  name: z.string(),
  /** The names of the variables. */
  columns: z.array(z.string()),
  rowCount: z.number(),
  /** The rows, packed (files/table.ts). Empty if the file is large. */
  rows: z.string(),
  /** `file` is the position in `largeFiles`, and `encoding` is null for UTF-8 or UTF-16. */
  large: z.strictObject({ file: z.number(), format: z.enum(['csv', 'json']), encoding: textOrNone }).exactOptional(),
});

/** A file that requests send as it is. */
const bodyFile = z.strictObject({
  /** The last part of its path. */
  name: z.string(),
  /** Compressed (lib/packed.ts). Empty if the file is large. */
  content: z.string(),
  /** Its position in `largeFiles`. */
  large: z.number().exactOptional(),
});

/** A file that is too large to travel with the plan, so each node reads it itself. `path` is as the plan calls it. */
const largeFile = z.strictObject({ path: z.string(), bytes: z.number(), sha256: z.string() });

/** An ES module. `source` is packed JavaScript, and each import of a file has that file's position among the modules. */
const codeModule = z.strictObject({
  path: z.string(),
  source: z.string(),
  imports: z.array(z.strictObject({ specifier: z.string(), module: z.number() })),
});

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
  /** The name of the file, which stands for a plan without a name (file-name.ts). */
  fileName: z.string().exactOptional(),
  baseUrl: z.string(),
  /** What reports show for a `baseUrl` that uses values of the machine (run/shown-target.ts). */
  shownTarget: z.string().exactOptional(),
  /** The maximum time for one request, from connecting to the last byte of the response. */
  timeoutMs: z.number(),
  durationMs: z.number().positive(),
  /** Absent for the default (graceful-stop.ts). */
  gracefulStopMs: z.number().exactOptional(),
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
  pool: z.strictObject({
    maxIdlePerHost: z.number(),
    idleTimeoutMs: z.number(),
    maxLifetimeMs: z.number().exactOptional(),
  }),
  /** Absent if all users share the connections. */
  connections: z.enum(['perUser', 'perIteration', 'perRequest']).exactOptional(),
  /** Examples of failed responses keep the start of their body, also where they are stored. */
  showBodies: z.literal(true).exactOptional(),
  /** Each request carries a W3C trace id. */
  traceparent: z.literal(true).exactOptional(),
  /** The address of a trace, with `${traceId}` in place of its id. */
  traceUrl: z.string().exactOptional(),
  /** At least one scenario runs under this load. If the text gives each scenario a load, this is the first of them. */
  load,
  /** Requests to baseUrl from the end of the run to the next plan, with at most `workers` in flight. */
  standby: z.strictObject({ ratePerSecond: z.number().positive(), workers: z.number() }).exactOptional(),
  scenarios: z.array(scenario).min(1),
  tables: z.array(table).exactOptional(),
  files: z.array(bodyFile).exactOptional(),
  largeFiles: z.array(largeFile).exactOptional(),
  thresholds: z.array(threshold).exactOptional(),
  auth: auth.exactOptional(),
  /** Every iteration starts with these. `isJson` marks a number, true or false. */
  variables: z.array(z.strictObject({ name: z.string(), text: z.string(), isJson: z.boolean() })).exactOptional(),
  /** Run once for the whole cluster, before and after the load. They have no data. */
  setup: scenario.exactOptional(),
  teardown: scenario.exactOptional(),
  /** Absent for HTTP/1.1. */
  httpVersion: z.enum(['2', 'auto']).exactOptional(),
  /** A URL. Like `baseUrl`, it may contain secrets such as `${env.NAME}`. */
  proxy: z.string().exactOptional(),
  /** The definitions of each .proto file that a step names, with its imports, packed (grpc/protobuf.ts). */
  protos: z.array(z.string()).exactOptional(),
  /** The named sets of test data. `table` is a position in `tables`. */
  sets: z
    .array(z.strictObject({ name: z.string(), table: z.number(), strategy, per: z.literal('user').exactOptional() }))
    .exactOptional(),
  metrics: z.array(z.strictObject({ name: z.string(), type: z.enum(metricTypes) })).exactOptional(),
  /** The first module exports the `functions`, which the steps call. */
  code: z.strictObject({ modules: z.array(codeModule).min(1), functions: z.array(z.string()) }).exactOptional(),
  /** The name of the profile that chose the variables. */
  profile: z.string().exactOptional(),
  /** What will probably not work as intended (check/warnings). Reports show these texts, so they quote no values. */
  warnings: z.array(z.string()).exactOptional(),
});
