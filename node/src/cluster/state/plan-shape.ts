import { z } from 'zod';
import type {
  Assertion,
  Extraction,
  Load,
  LoadCurve,
  NameValue,
  Plan,
  RequestContent,
  Scenario,
  Step,
} from '../../load/plan/plan.ts';
import { countMetrics, timeMetrics, type Threshold } from '../../load/plan/thresholds.ts';
import { errorCategories } from '../../load/plan/error-categories.ts';

/**
 * The schema of a plan in the log. It checks only types, not the rules for plans: these may differ between versions, so
 * only the leader that accepts a plan applies them. A plan with another shape comes from another version. Give each new
 * field a default; otherwise, older logs cannot be read.
 */
const nameValue = z.strictObject({ name: z.string(), value: z.string() }) satisfies z.ZodType<NameValue>;
const nameValues = z.array(nameValue);
const textOrNone = z.string().nullable();

export const loadCurve = z.strictObject({
  model: z.enum(['ramp', 'dailytraffic', 'stages']),
  points: z.array(z.strictObject({ atMs: z.number(), value: z.number(), total: z.number() })).min(1),
  repeats: z.literal(true).exactOptional(),
}) satisfies z.ZodType<LoadCurve>;

const load = z.discriminatedUnion('model', [
  z.strictObject({ model: z.literal('concurrent'), curve: loadCurve.exactOptional() }),
  z.strictObject({
    model: z.literal('rps'),
    ratePerSecond: z.number().positive(),
    curve: loadCurve.exactOptional(),
  }),
]) satisfies z.ZodType<Load>;

const expectedStatus = z.union([z.number(), z.array(z.strictObject({ from: z.number(), to: z.number() }))]);

const assertion = z.discriminatedUnion('type', [
  z.strictObject({
    type: z.literal('statusCode'),
    expected: expectedStatus,
  }),
  z.strictObject({ type: z.literal('responseTime'), maxMs: z.number() }),
  z.strictObject({ type: z.literal('jsonPath'), path: z.string(), expected: textOrNone }),
  z.strictObject({ type: z.literal('bodyContains'), text: z.string() }),
  z.strictObject({ type: z.literal('bodyMatches'), regex: z.string() }),
  z.strictObject({ type: z.literal('headerExists'), header: z.string(), expected: z.string().exactOptional() }),
]) satisfies z.ZodType<Assertion>;

const extraction = z.discriminatedUnion('type', [
  z.strictObject({ type: z.literal('jsonPath'), name: z.string(), jsonPath: z.string() }),
  z.strictObject({ type: z.literal('regex'), name: z.string(), regex: z.string() }),
  z.strictObject({ type: z.literal('css'), name: z.string(), css: z.string(), attribute: textOrNone }),
  z.strictObject({ type: z.literal('header'), name: z.string(), header: z.string() }),
  z.strictObject({ type: z.literal('cookie'), name: z.string(), cookie: z.string() }),
]) satisfies z.ZodType<Extraction>;

const content = z.discriminatedUnion('type', [
  z.strictObject({ type: z.literal('json'), text: z.string() }),
  z.strictObject({ type: z.literal('form'), fields: nameValues }),
  z.strictObject({
    type: z.literal('multipart'),
    parts: z.array(
      nameValue.extend({
        filename: z.string().exactOptional(),
        contentType: z.string().exactOptional(),
        file: z.number().exactOptional(),
      }),
    ),
  }),
  z.strictObject({ type: z.literal('file'), file: z.number() }),
]) satisfies z.ZodType<RequestContent>;

const step = z.strictObject({
  name: z.string(),
  method: z.enum(['GET', 'POST', 'PUT', 'PATCH', 'DELETE', 'HEAD', 'OPTIONS']),
  path: z.string(),
  queryParams: nameValues,
  headers: nameValues,
  body: textOrNone,
  bodyBytes: z.number().nullable(),
  content: content.exactOptional(),
  extract: z.array(extraction),
  assertions: z.array(assertion),
  thinkTime: z.strictObject({ minMs: z.number(), maxMs: z.number() }).nullable(),
  followRedirects: z.literal(false).exactOptional(),
  cacheMs: z.number().exactOptional(),
}) satisfies z.ZodType<Step>;

const scenario = z.strictObject({
  name: z.string(),
  weight: z.number(),
  steps: z.array(step),
  data: z
    .strictObject({ table: z.number(), strategy: z.enum(['sequential', 'cycle', 'random', 'unique']) })
    .exactOptional(),
}) satisfies z.ZodType<Scenario>;

const threshold = z.strictObject({
  metric: z.enum([...timeMetrics, ...countMetrics]),
  statistic: z.union([
    z.enum(['min', 'mean', 'max', 'count', 'share', 'perSecond']),
    z.templateLiteral(['p', z.number()]),
  ]),
  operator: z.enum(['<', '<=', '>', '>=']),
  limit: z.number(),
  scenario: z.string().exactOptional(),
  step: z.string().exactOptional(),
  region: z.string().exactOptional(),
  status: expectedStatus.exactOptional(),
  error: z.enum(errorCategories).exactOptional(),
  fromMs: z.number().exactOptional(),
  toMs: z.number().exactOptional(),
  abortOnFail: z.literal(true).exactOptional(),
}) satisfies z.ZodType<Threshold>;

const largeTable = z.strictObject({ file: z.number(), format: z.enum(['csv', 'json']), encoding: textOrNone });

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
  timeoutMs: z.number(),
  durationMs: z.number().positive(),
  workers: z.number().nullable(),
  skipTlsVerify: z.boolean(),
  headers: nameValues,
  resolve: z.strictObject({ host: z.string(), address: z.string(), port: z.number() }).nullable(),
  pool: z.strictObject({ maxIdlePerHost: z.number(), idleTimeoutMs: z.number() }),
  connections: z.enum(['perUser', 'perRequest']).exactOptional(),
  load,
  standby: z.strictObject({ ratePerSecond: z.number().positive(), workers: z.number() }).exactOptional(),
  scenarios: z.array(scenario).min(1),
  tables: z
    .array(
      z.strictObject({
        name: z.string(),
        columns: z.array(z.string()),
        rowCount: z.number(),
        rows: z.string(),
        large: largeTable.exactOptional(),
      }),
    )
    .exactOptional(),
  files: z
    .array(z.strictObject({ name: z.string(), content: z.string(), large: z.number().exactOptional() }))
    .exactOptional(),
  largeFiles: z.array(z.strictObject({ path: z.string(), bytes: z.number(), sha256: z.string() })).exactOptional(),
  thresholds: z.array(threshold).exactOptional(),
}) satisfies z.ZodType<Plan>;
