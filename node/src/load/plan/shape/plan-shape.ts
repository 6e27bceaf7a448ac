import * as z from 'zod';
import { errorCategories } from '../statuses.ts';
import {
  countMetrics,
  metricTypes,
  outcomes,
  phaseMetrics,
  streamMetrics,
  timeMetrics,
  type Threshold,
} from '../thresholds.ts';
import { baselineShape, fingerprintShape } from './baseline-shape.ts';
import { load } from './load-shape.ts';
import { auth, scenario, strategy } from './scenario-shape.ts';
import { expectedStatus, nameValues, textOrNone } from './step-shape.ts';

/**
 * The stored form of a parsed plan, as the log, snapshots and `tutti validate --json` have it. The types in plan.ts
 * follow from it. It checks only types, not the rules for plans: the rules differ between versions, so only the leader
 * that accepts a plan applies them. A plan omits each optional key that it does not use.
 */

type DeepReadonly<Value> = { readonly [Key in keyof Value]: DeepReadonly<Value[Key]> };
export type StoredPlan = DeepReadonly<z.output<typeof planShape>>;
export type StoredStep = StoredPlan['scenarios'][number]['steps'][number];

const margin = z.strictObject({ factor: z.number(), offset: z.number() });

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
  writtenUnit: z.enum(['ms', 's', 'm', '%', 'kB', 'MB', 'GB', 'KiB', 'MiB', 'GiB']).exactOptional(),
  scenario: z.string().exactOptional(),
  step: z.string().exactOptional(),
  region: z.string().exactOptional(),
  only: z.enum(['requests', 'sends', 'receives', 'calls', 'measured', 'resources']).exactOptional(),
  each: z.enum(['step', 'scenario', 'region']).exactOptional(),
  split: z.string().exactOptional(),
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
  position: z.number().exactOptional(),
  baseline: margin.exactOptional(),
  regionLimits: z
    .array(z.tuple([z.string(), z.number()]).readonly())
    .readonly()
    .exactOptional(),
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
  large: z
    .strictObject({
      file: z.number(),
      format: z.union([z.enum(['csv', 'json']), z.literal('jsonl')]),
      encoding: textOrNone,
      /** The names for a CSV file without a header. */
      columns: z.array(z.string()).exactOptional(),
    })
    .exactOptional(),
  /** The variable of the setup that has the rows. `rows` is then empty, and `rowCount` 0 at first (found-rows.ts). */
  from: z.string().exactOptional(),
  /** Present if the plan uses `${set}` without a column. Each row then ends with one more cell: its whole object. */
  hasWholeRows: z.literal(true).exactOptional(),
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
  /** Absent for the default (`defaultGracefulStopMs`). */
  gracefulStopMs: z.number().exactOptional(),
  /**
   * For `concurrent`, the virtual users of the whole cluster. For `rps`, the maximum number of iterations in flight in
   * the whole cluster; if null, the rate determines it.
   */
  workers: z.number().nullable(),
  skipTlsVerify: z.boolean(),
  /** Sent with every request. Values are templates. A header of the step with the same name takes precedence. */
  headers: nameValues,
  /** The URLs whose origins get credentials as `baseUrl` does. They too may contain secrets such as `${env.NAME}`. */
  credentialOrigins: z.array(z.string()).exactOptional(),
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
  /** `config.splitBy`. Each has a `header` in lower case, or the template of a `value`. */
  splits: z
    .array(z.strictObject({ name: z.string(), header: z.string().exactOptional(), value: z.string().exactOptional() }))
    .exactOptional(),
  defaultSplits: z.literal(false).exactOptional(),
  /** Each request carries a W3C trace id. */
  traceparent: z.literal(true).exactOptional(),
  /** The address of a trace, with `${traceId}` in place of its id. */
  traceUrl: z.string().exactOptional(),
  /** `config.allowLost`, as a fraction of 1. */
  allowedLostShare: z.number().exactOptional(),
  /** At least one scenario runs under this load. If the text gives each scenario a load, this is the first of them. */
  load,
  /** Requests to baseUrl from the end of the run to the next plan, with at most `workers` in flight. */
  standby: z.strictObject({ ratePerSecond: z.number().positive(), workers: z.number() }).exactOptional(),
  scenarios: z.array(scenario).min(1),
  tables: z.array(table).exactOptional(),
  files: z.array(bodyFile).exactOptional(),
  largeFiles: z.array(largeFile).exactOptional(),
  /** Those with a fixed limit, and those that have got one from the `baseline`. */
  thresholds: z.array(threshold).exactOptional(),
  /** The thresholds that refer to an earlier run, as they are written. A run skips those that have got no limit. */
  baselineThresholds: z
    .array(threshold.omit({ limit: true }).extend({ position: z.number(), baseline: margin }))
    .exactOptional(),
  baseline: baselineShape.exactOptional(),
  /** Only the plan of a run has it. */
  fingerprint: fingerprintShape.exactOptional(),
  auth: auth.exactOptional(),
  /** Every iteration starts with these. `isJson` marks any value that is not text. */
  variables: z.array(z.strictObject({ name: z.string(), text: z.string(), isJson: z.boolean() })).exactOptional(),
  /** Run once for the whole cluster, before and after the load. They have no data. */
  setup: scenario.exactOptional(),
  teardown: scenario.exactOptional(),
  /** Absent for HTTP/1.1. */
  httpVersion: z.enum(['2', 'auto']).exactOptional(),
  /** A URL. Like `baseUrl`, it may contain secrets such as `${env.NAME}`. */
  proxy: z.string().exactOptional(),
  /** The packed definitions of each .proto file with its imports (grpc/protobuf.ts). Reflection fills the empty ones. */
  protos: z.array(z.string()).exactOptional(),
  /** The named sets of test data. `table` is a position in `tables`. */
  sets: z
    .array(
      z.strictObject({
        name: z.string(),
        table: z.number(),
        strategy,
        per: z.literal('user').exactOptional(),
        /** Present if any step has `nextRow` for this set. */
        hasFurtherRows: z.literal(true).exactOptional(),
      }),
    )
    .exactOptional(),
  metrics: z.array(z.strictObject({ name: z.string(), type: z.enum(metricTypes) })).exactOptional(),
  /** Where some of the `metrics` come from. It has either `prometheus` or `googleProject`. */
  monitoring: z
    .strictObject({
      /** Like `baseUrl`, this, `auth` and `headers` may contain secrets such as `${env.NAME}`. */
      prometheus: z.string().exactOptional(),
      auth: z
        .discriminatedUnion('type', [
          z.strictObject({ type: z.literal('basic'), user: z.string(), password: z.string() }),
          z.strictObject({ type: z.literal('bearer'), token: z.string() }),
        ])
        .exactOptional(),
      headers: nameValues.exactOptional(),
      googleProject: z.string().exactOptional(),
      /** The longest wait after the load. */
      delayMs: z.number(),
      /** A metric with `zeroWith` is 0 wherever only that other metric has a sample. */
      queries: z.array(z.strictObject({ name: z.string(), query: z.string(), zeroWith: z.string().exactOptional() })),
    })
    .exactOptional(),
  /** The first module exports the `functions`, which the steps call. */
  code: z.strictObject({ modules: z.array(codeModule).min(1), functions: z.array(z.string()) }).exactOptional(),
  /** The name of the profile that chose the variables. */
  profile: z.string().exactOptional(),
  /** Present if a weight or a load of 0 has removed parts of the text: the names of the scenarios among them. */
  turnedOff: z.array(z.string()).exactOptional(),
  /** What will probably not work as intended (validate/warnings). Reports show these texts, so they quote no values. */
  warnings: z.array(z.string()).exactOptional(),
  /** One entry for each of the `warnings`. Any code is readable, so a new one needs no new log format. */
  warningCodes: z
    .array(z.strictObject({ code: z.string(), subject: z.string(), figures: z.record(z.string(), z.number()) }))
    .exactOptional(),
});
