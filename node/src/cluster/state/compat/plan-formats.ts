import { type StoredPlan, type StoredStep, toStoredPlan } from '../../../load/stored-plans.ts';
import {
  type Assertion,
  commonMethods,
  type Extraction,
  formOf,
  functionsCalledIn,
  messageFieldsReadIn,
  nodesOf,
  type Part,
  phaseMetrics,
  type Plan,
  responseFieldsReadIn,
  type Scenario,
  sequencesOf,
  streamMetrics,
  strictOnlyFunctions,
  type Threshold,
} from '../../../load/plans.ts';

/** Returns the log format that the keys of a plan need, or 0 if every version knows them all. */
export function formatOfPlan(plan: Plan): number {
  const stored = toStoredPlan(plan);
  const { setup, scenarios, teardown, tables = [], files = [], thresholds = [], load } = stored;
  const sequences = [setup ?? [], scenarios, teardown ?? []].flat();
  return Math.max(
    formatOfKeys(stored, planKeys),
    formatOfKeys(load, {
      curve: 11,
      iterations: 21,
      afterMs: 24,
      untilMs: 24,
      regions: 24,
      iterationsPerUser: 24,
      pacing: 24,
    }),
    formatOfKeys(stored.pool, { maxLifetimeMs: 24 }),
    stored.connections === 'perIteration' ? 24 : 0,
    functionsCalledIn(plan).some((name) => functionsOfFormat24.includes(name)) ? 24 : 0,
    sequencesOf(plan).some(hasNewerFlow) ? 24 : 0,
    newestOf([...tables, ...files], (each) => formatOfKeys(each, { large: 17 })),
    newestOf([stored, ...sequences], ({ auth }) => (formOf(auth).length > 0 ? 23 : 0)),
    newestOf(thresholds, formatOfThreshold),
    sequencesOf(plan).some(hasNestedScopes) ? 23 : 0,
    newestOf(sequences, (each) => Math.max(formatOfKeys(each, scenarioKeys), newestOf(each.steps, formatOfStep))),
  );
}

const functionsOfFormat24: readonly string[] = ['randomNormal', 'resolveUrl', 'xmlEscape'];

type OptionalKey<Value> = Value extends unknown
  ? { [Key in keyof Value]-?: undefined extends Value[Key] ? Key : never }[keyof Value]
  : never;

/** The format that introduced each optional key. A new key does not compile until it has a format here. */
type KeyFormats<Value> = Readonly<Record<OptionalKey<Value>, number>>;

const newestOf = <Item>(items: readonly Item[], formatOf: (item: Item) => number): number =>
  items.reduce((newest, item) => Math.max(newest, formatOf(item)), 0);

const formatOfKeys = <Value extends object>(value: Value, formats: NoInfer<KeyFormats<Value>>): number =>
  newestOf(Object.keys(value), (key) => (formats as Readonly<Record<string, number>>)[key] ?? 0);

const planKeys: KeyFormats<StoredPlan> = {
  standby: 12,
  tables: 14,
  files: 14,
  thresholds: 15,
  connections: 16,
  largeFiles: 17,
  showBodies: 18,
  traceparent: 18,
  auth: 20,
  variables: 20,
  setup: 21,
  teardown: 21,
  httpVersion: 22,
  proxy: 22,
  protos: 22,
  gracefulStopMs: 23,
  fileName: 23,
  sets: 24,
  metrics: 24,
  traceUrl: 24,
  shownTarget: 24,
  profile: 24,
  code: 24,
  warnings: 24,
};

const scenarioKeys: KeyFormats<Scenario> = {
  data: 14,
  flow: 20,
  groups: 20,
  retry: 20,
  auth: 20,
  cookies: 23,
  load: 24,
  workers: 24,
  sets: 24,
  onStart: 24,
  finally: 24,
  onStop: 24,
  measured: 24,
};

const stepKeys: KeyFormats<StoredStep> = {
  content: 10,
  followRedirects: 10,
  cacheMs: 10,
  withoutHeaders: 18,
  timeoutMs: 20,
  onFailure: 20,
  kind: 22,
  stream: 22,
  until: 22,
  subprotocols: 22,
  binary: 22,
  proto: 22,
  hasSteps: 23,
  where: 23,
  since: 23,
  takesEvents: 23,
  replies: 23,
  heartbeat: 23,
  onClose: 23,
  call: 24,
  record: 24,
  onMessage: 24,
};

const hasNestedScopes = ({ flow = [] }: Scenario): boolean =>
  nodesOf(flow).some((node) => node.type === 'scope' && nodesOf(node.steps).some(({ type }) => type === 'scope'));

const hasNewerFlow = ({ flow = [], steps }: Scenario): boolean =>
  nodesOf(flow).some((node) => 'expression' in node || 'parallel' in node) ||
  steps.some(({ thinkTime }) => thinkTime?.expression !== undefined);

function formatOfStep(step: StoredStep): number {
  const parts = step.content?.type === 'multipart' ? step.content.parts : [];
  return Math.max(
    formatOfKeys(step, stepKeys),
    commonMethods.includes(step.method) ? 0 : 24,
    newestOf(parts, (part: Part) => formatOfKeys(part, { filename: 10, contentType: 10, file: 14 })),
    newestOf(step.extract, formatOfExtraction),
    newestOf(step.assertions, formatOfAssertion),
  );
}

const extractionTypes = { jsonPath: 0, regex: 10, css: 10, header: 10, cookie: 10, xpath: 24, url: 24 };

const formatOfExtraction = (extraction: Extraction): number =>
  Math.max(extractionTypes[extraction.type], formatOfKeys(extraction, { default: 20, pick: 20 }));

function formatOfAssertion(assertion: Assertion): number {
  if (assertion.type === 'xpath') return 24;
  if (assertion.type === 'expression' || assertion.not) return 20;
  if (assertion.type === 'headerExists') return formatOfKeys(assertion, { expected: 10, not: 20 });
  return assertion.type === 'statusCode' && typeof assertion.expected !== 'number' ? 10 : 0;
}

function formatOfThreshold({ metric, status, outcome, error, each, type }: Threshold): number {
  if ((each ?? type) !== undefined) return 24;
  if (streamMetrics.some((name) => name === metric)) return 22;
  if (error === 'code_error') return 24;
  if (error === 'auth_error') return 20;
  // Older nodes know `status` and the timing metrics, but not their combination: they would ignore the status and judge
  // the times of all requests.
  const hasTimesByStatus = status !== undefined && metric !== 'requests';
  return hasTimesByStatus || outcome !== undefined || phaseMetrics.some((name) => name === metric) ? 18 : 15;
}

const firstResponseFields: readonly string[] = ['status', 'headers', 'body', 'json', 'timeMs'];

/** Returns whether an expression of the plan uses a function or a field that version 0.3.0 lacks. */
export const hasNewerExpressions = (plan: Plan): boolean =>
  functionsCalledIn(plan).some((name) => strictOnlyFunctions.includes(name)) ||
  messageFieldsReadIn(plan).includes('bytes') ||
  responseFieldsReadIn(plan).some((field) => !firstResponseFields.includes(field));
