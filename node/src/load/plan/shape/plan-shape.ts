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
import { load } from './load-shape.ts';
import { auth, scenario, strategy } from './scenario-shape.ts';
import { expectedStatus, nameValues, textOrNone } from './step-shape.ts';
import { since, optionalSince } from './log-format.ts';

/**
 * The stored form of a parsed plan, as the log, snapshots and `tutti validate --json` have it. The types in plan.ts
 * follow from it. It checks only types, not the rules for plans: the rules differ between versions, so only the leader
 * that accepts a plan applies them. A plan omits each optional key that it does not use, so that older nodes can read it.
 * The numbers are the log formats that introduced a key or a value.
 */

type DeepReadonly<Value> = { readonly [Key in keyof Value]: DeepReadonly<Value[Key]> };
export type StoredPlan = DeepReadonly<z.output<typeof planShape>>;
export type StoredStep = StoredPlan['scenarios'][number]['steps'][number];

const threshold = z.strictObject({
  metric: z.union([
    z.enum([...timeMetrics, ...countMetrics]),
    since(18, z.enum(phaseMetrics)),
    since(22, z.enum(streamMetrics)),
    z.string(),
  ]),
  type: optionalSince(24, z.enum(metricTypes)),
  statistic: z.union([
    z.enum(['min', 'mean', 'max', 'count', 'share', 'perSecond']),
    z.templateLiteral(['p', z.number()]),
    z.literal('last'),
  ]),
  operator: z.enum(['<', '<=', '>', '>=']),
  limit: z.number(),
  scenario: optionalSince(15, z.string()),
  step: optionalSince(15, z.string()),
  region: optionalSince(15, z.string()),
  only: optionalSince(25, z.enum(['requests', 'sends', 'receives', 'calls', 'measured', 'resources'])),
  each: optionalSince(24, z.enum(['step', 'scenario', 'region'])),
  status: optionalSince(15, expectedStatus),
  outcome: optionalSince(18, z.enum(outcomes)),
  error: optionalSince(
    15,
    z.union([
      z.enum(errorCategories).exclude(['auth_error', 'code_error']),
      since(20, z.literal('auth_error')),
      since(24, z.literal('code_error')),
    ]),
  ),
  fromMs: optionalSince(15, z.number()),
  toMs: optionalSince(15, z.number()),
  abortOnFail: optionalSince(15, z.literal(true)),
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
  large: optionalSince(
    17,
    z.strictObject({
      file: z.number(),
      format: z.union([z.enum(['csv', 'json']), since(27, z.literal('jsonl'))]),
      encoding: textOrNone,
      /** The names for a CSV file without a header. */
      columns: optionalSince(25, z.array(z.string())),
    }),
  ),
  /** The variable of the setup that has the rows. `rows` is then empty, and `rowCount` 0 at first (found-rows.ts). */
  from: optionalSince(25, z.string()),
  /** Present if the plan uses `${set}` without a column. Each row then ends with one more cell: its whole object. */
  hasWholeRows: optionalSince(27, z.literal(true)),
});

/** A file that requests send as it is. */
const bodyFile = z.strictObject({
  /** The last part of its path. */
  name: z.string(),
  /** Compressed (lib/packed.ts). Empty if the file is large. */
  content: z.string(),
  /** Its position in `largeFiles`. */
  large: optionalSince(17, z.number()),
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
  fileName: optionalSince(23, z.string()),
  baseUrl: z.string(),
  /** What reports show for a `baseUrl` that uses values of the machine (run/shown-target.ts). */
  shownTarget: optionalSince(24, z.string()),
  /** The maximum time for one request, from connecting to the last byte of the response. */
  timeoutMs: z.number(),
  durationMs: z.number().positive(),
  /** Absent for the default (`defaultGracefulStopMs`). */
  gracefulStopMs: optionalSince(23, z.number()),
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
    maxLifetimeMs: optionalSince(24, z.number()),
  }),
  /** Absent if all users share the connections. */
  connections: optionalSince(16, z.enum(['perUser', 'perIteration', 'perRequest'])),
  /** Examples of failed responses keep the start of their body, also where they are stored. */
  showBodies: optionalSince(18, z.literal(true)),
  /** Each request carries a W3C trace id. */
  traceparent: optionalSince(18, z.literal(true)),
  /** The address of a trace, with `${traceId}` in place of its id. */
  traceUrl: optionalSince(24, z.string()),
  /** `config.allowLost`, as a fraction of 1. */
  allowedLostShare: optionalSince(27, z.number()),
  /** At least one scenario runs under this load. If the text gives each scenario a load, this is the first of them. */
  load,
  /** Requests to baseUrl from the end of the run to the next plan, with at most `workers` in flight. */
  standby: optionalSince(12, z.strictObject({ ratePerSecond: z.number().positive(), workers: z.number() })),
  scenarios: z.array(scenario).min(1),
  tables: optionalSince(14, z.array(table)),
  files: optionalSince(14, z.array(bodyFile)),
  largeFiles: optionalSince(17, z.array(largeFile)),
  thresholds: optionalSince(15, z.array(threshold)),
  auth: optionalSince(20, auth),
  /** Every iteration starts with these. `isJson` marks any value that is not text. */
  variables: optionalSince(20, z.array(z.strictObject({ name: z.string(), text: z.string(), isJson: z.boolean() }))),
  /** Run once for the whole cluster, before and after the load. They have no data. */
  setup: optionalSince(21, scenario),
  teardown: optionalSince(21, scenario),
  /** Absent for HTTP/1.1. */
  httpVersion: optionalSince(22, z.enum(['2', 'auto'])),
  /** A URL. Like `baseUrl`, it may contain secrets such as `${env.NAME}`. */
  proxy: optionalSince(22, z.string()),
  /** The packed definitions of each .proto file with its imports (grpc/protobuf.ts). Reflection fills the empty ones. */
  protos: optionalSince(22, z.array(z.string())),
  /** The named sets of test data. `table` is a position in `tables`. */
  sets: optionalSince(
    24,
    z.array(
      z.strictObject({
        name: z.string(),
        table: z.number(),
        strategy,
        per: optionalSince(24, z.literal('user')),
        /** Present if any step has `nextRow` for this set. */
        hasFurtherRows: optionalSince(25, z.literal(true)),
      }),
    ),
  ),
  metrics: optionalSince(24, z.array(z.strictObject({ name: z.string(), type: z.enum(metricTypes) }))),
  /** Where some of the `metrics` come from. It has either `prometheus` or `googleProject`. */
  monitoring: optionalSince(
    28,
    z.strictObject({
      /** Like `baseUrl`, this and `auth` may contain secrets such as `${env.NAME}`. */
      prometheus: optionalSince(28, z.string()),
      auth: optionalSince(
        28,
        z.discriminatedUnion('type', [
          z.strictObject({ type: z.literal('basic'), user: z.string(), password: z.string() }),
          z.strictObject({ type: z.literal('bearer'), token: z.string() }),
        ]),
      ),
      googleProject: optionalSince(28, z.string()),
      /** The longest wait after the load. */
      delayMs: z.number(),
      /** A metric with `zeroWith` is 0 wherever only that other metric has a sample. */
      queries: z.array(
        z.strictObject({ name: z.string(), query: z.string(), zeroWith: optionalSince(28, z.string()) }),
      ),
    }),
  ),
  /** The first module exports the `functions`, which the steps call. */
  code: optionalSince(24, z.strictObject({ modules: z.array(codeModule).min(1), functions: z.array(z.string()) })),
  /** The name of the profile that chose the variables. */
  profile: optionalSince(24, z.string()),
  /** Present if a weight or a load of 0 has removed parts of the text: the names of the scenarios among them. */
  turnedOff: optionalSince(25, z.array(z.string())),
  /** What will probably not work as intended (validate/warnings). Reports show these texts, so they quote no values. */
  warnings: optionalSince(24, z.array(z.string())),
  /** One entry for each of the `warnings`. Any code is readable, so a new one needs no new log format. */
  warningCodes: optionalSince(
    26,
    z.array(z.strictObject({ code: z.string(), subject: z.string(), figures: z.record(z.string(), z.number()) })),
  ),
});
