import {
  type EncodedMeasurements,
  type EncodedStep,
  type ExtraCounter,
  type ExtraTime,
  list,
  record,
} from '../../../load/accounting.ts';
import type { RulesVersion } from '../../../load/results.ts';

/** The log format that added each field of a step's measurements. Null means that every version can read the field. */
const stepFormats = {
  n: null,
  failed: null,
  waiting: null,
  statuses: null,
  errors: null,
  assertions: null,
  bytes: null,
  response: null,
  service: null,
  lateness: null,
  extractionsFailed: null,
  resent: null,
  failedAssertions: 13,
  errorReasons: 13,
  redirects: 13,
  cookiesRefused: 13,
  notBuilt: 18,
  answers: 18,
  unanswered: 18,
  broken: 18,
  givenUp: 18,
  failedIterations: 18,
  overdue: 18,
  stragglers: 18,
  longWaits: 18,
  phases: 18,
  failedPhases: 18,
  brokenPhases: 18,
  examples: 18,
  slowest: 18,
  extras: 20,
  duringLoad: 23,
} satisfies Record<keyof EncodedStep, number | null>;

/** The fields that older versions ignore, and that their replicas would therefore lose, each with its log format. */
const newerFields: ReadonlyMap<string, number> = new Map(
  Object.entries(stepFormats).flatMap(([field, format]) => (format === null ? [] : [[field, format]])),
);

/** The log format that added each measurement that only some plans have (load/measure/extras.ts). */
const extraFormats: Readonly<Record<string, number>> = {
  retries: 20,
  retriedSteps: 20,
  succeededGroups: 20,
  failedGroups: 20,
  httpVersions: 22,
  events: 22,
  firstEvent: 22,
  noFirstEvent: 22,
  eventGap: 22,
  messagesSent: 22,
  messagesReceived: 22,
  messagesDropped: 22,
  closeCodes: 22,
  openWebSockets: 22,
  eventsDropped: 23,
  endedEarly: 23,
  failedByClose: 23,
  failedByMessage: 24,
  calls: 24,
  lateCalls: 24,
  codeBusyUs: 24,
  uncaughtErrors: 24,
  metrics: 24,
  timingsLeftOut: 24,
} satisfies Record<ExtraCounter | ExtraTime | 'metrics', number>;

/** Returns the oldest log format that has all fields of the measurements, or 0 if every version has them. */
export function formatOfMeasurements(scenarios: EncodedMeasurements): number {
  const steps = scenarios.flatMap((scenario) => scenario.steps);
  const ofFields = [...newerFields].map(([field, format]) => (steps.some((step) => field in step) ? format : 0));
  const extras = new Set([...scenarios, ...steps].flatMap((each) => Object.keys(each.extras ?? {})));
  return Math.max(0, ...ofFields, ...[...extras].map((name) => extraFormats[name] ?? 0));
}

/**
 * Returns the measurements that an agent may send. A plan of an older format can produce the extras of format 23 too,
 * but an older node, which may lead now or later, refuses a whole interval if it has an unknown extra.
 */
export function sendableUnder(rules: RulesVersion, scenarios: EncodedMeasurements): EncodedMeasurements {
  if ((rules ?? 1) >= 3) return scenarios;
  return mapSteps(scenarios, ({ extras = {}, ...step }) => {
    const kept = Object.entries(extras).filter(([name]) => extraFormats[name]! < 23);
    return { ...step, ...(kept.length > 0 && { extras: Object.fromEntries(kept) }) };
  });
}

/**
 * Returns the measurements that the leader counts. Newer nodes send all fields, but older nodes neither measure nor
 * store those that later rules added. Throws if the measurements are malformed.
 */
export function countedUnder(rules: RulesVersion, encoded: unknown): unknown {
  if ((rules ?? 1) >= 3) return encoded;
  const scenarios = list(encoded, 'measurements').map((each, index) => {
    const { duringLoad: _duringLoad, cutShort: _cutShort, ...scenario } = record(each, `scenario ${index}`);
    return { ...scenario, steps: list(scenario['steps'], `scenario ${index}`) };
  });
  const laterFormats = rules === 2 ? [23] : [18, 23];
  // The decoder checks the remaining fields.
  return mapSteps(scenarios as unknown as EncodedMeasurements, (step) =>
    withoutFields(step, (field) => laterFormats.includes(newerFields.get(field) ?? 0)),
  );
}

/** Returns the measurements as version 0.1.0 writes them. */
export function withoutNewerFields(measurements: EncodedMeasurements): EncodedMeasurements {
  return measurements.map(({ extras: _extras, duringLoad: _duringLoad, cutShort: _cutShort, ...scenario }) => ({
    ...scenario,
    steps: scenario.steps.map((step) => withoutFields(step, (field) => newerFields.has(field))),
  }));
}

const withoutFields = (step: EncodedStep, isDropped: (field: string) => boolean): EncodedStep =>
  Object.fromEntries(Object.entries(step).filter(([field]) => !isDropped(field))) as unknown as EncodedStep;

/** Converts each step, and the stragglers within it. */
function mapSteps(scenarios: EncodedMeasurements, convert: (step: EncodedStep) => EncodedStep): EncodedMeasurements {
  const convertAll = (given: EncodedStep): EncodedStep => {
    const { stragglers, ...step } = convert(given);
    if (stragglers === undefined) return step;
    const bySecond = Object.entries(stragglers).map(([second, each]) => [second, convertAll(each)] as const);
    return { ...step, stragglers: Object.fromEntries(bySecond) };
  };
  return scenarios.map((scenario) => ({ ...scenario, steps: scenario.steps.map(convertAll) }));
}
