import { decodeTallies, encodeTallies } from '../during-load.ts';
import { decodeExtras, encodeExtras } from '../extras.ts';
import {
  errorCategories,
  zeroCounts,
  type EncodedInterval,
  type EncodedMeasurements,
  type EncodedScenario,
  type EncodedStep,
  type ErrorCategory,
  type Interval,
  type IterationCounts,
  type LoadCounts,
  type Measurements,
  type Status,
  type StepMeasurements,
} from '../measurements.ts';
import { countNames } from '../merge.ts';
import { optionalFields, usageFields } from '../node-usage.ts';
import { stepCounters, stepCounts } from '../step-counters.ts';
import { noUsage, type Usage } from '../usage.ts';
import { decodeByNumber, decodeDetails, encodeDetails } from './encode-details.ts';
import { encodeHistogram } from './encode-histogram.ts';
import { count, histogram, list, record, unreadable, type Unchecked } from './unchecked.ts';

/** Encodes measurements with their keys in a fixed order, so that equal measurements have equal JSON text. */
export function encodeMeasurements(measurements: Measurements): EncodedMeasurements {
  return measurements.scenarios.map((scenario) => ({
    ok: scenario.succeeded,
    failed: scenario.failed,
    ...(scenario.cutShort > 0 && { cutShort: scenario.cutShort }),
    ...(scenario.unfinishedStops !== undefined && { unfinishedStops: scenario.unfinishedStops }),
    duration: encodeHistogram(scenario.durationUs),
    steps: scenario.steps.map(encodeStep),
    ...encodeExtras(scenario),
    ...encodeTallies(scenario),
  }));
}

function encodeStep(step: StepMeasurements): EncodedStep {
  const counters = stepCounters.filter(({ name, isAlwaysEncoded }) => isAlwaysEncoded ?? step[name] > 0);
  const givenUp = step.givenUpUs?.count ?? 0;
  return {
    n: step.requests + step.notBuilt - givenUp,
    failed: step.failed - givenUp,
    ...(step.waiting > 0 ? { waiting: step.waiting } : {}),
    statuses: Object.fromEntries([...step.statuses].sort(([one], [other]) => (String(one) < String(other) ? -1 : 1))),
    errors: inOrder(withTimeouts(step.errors, -givenUp)),
    ...(step.errorReasons.size > 0 ? { errorReasons: inOrder(step.errorReasons) } : {}),
    assertions: [step.assertionsPassed, step.assertionsFailed],
    ...(step.failedAssertions.size > 0 ? { failedAssertions: encodeFailed(step.failedAssertions) } : {}),
    ...Object.fromEntries(counters.map(({ name }) => [name, step[name]])),
    bytes: [step.bytesSent, step.bytesReceived],
    response: encodeHistogram(step.responseUs),
    service: encodeHistogram(step.serviceUs),
    lateness: encodeHistogram(step.latenessUs),
    ...encodeDetails(step),
    ...encodeExtras(step),
    ...encodeTallies(step),
    ...(step.stragglers !== null && {
      stragglers: Object.fromEntries([...step.stragglers].map(([second, each]) => [second, encodeStep(each)])),
    }),
  };
}

function withTimeouts(errors: StepMeasurements['errors'], more: number): StepMeasurements['errors'] {
  if (more === 0) return errors;
  const changed = new Map(errors).set('timeout_error', (errors.get('timeout_error') ?? 0) + more);
  if (changed.get('timeout_error') === 0) changed.delete('timeout_error');
  return changed;
}

function inOrder<Value>(byError: ReadonlyMap<ErrorCategory, Value>): Partial<Record<ErrorCategory, Value>> {
  return Object.fromEntries(
    errorCategories.flatMap((error) => (byError.has(error) ? [[error, byError.get(error)!]] : [])),
  );
}

/** JavaScript orders integer keys ascending, so the order of insertion does not matter. */
function encodeFailed(failed: StepMeasurements['failedAssertions']): NonNullable<EncodedStep['failedAssertions']> {
  return Object.fromEntries([...failed].map(([index, { count, example }]) => [index, [count, example]]));
}

/**
 * Decodes what `encodeMeasurements` returned. The input comes from the network, so this throws INTERNAL with the
 * position of the first error.
 */
export function decodeMeasurements(encoded: unknown): Measurements {
  return {
    scenarios: list(encoded, 'measurements').map((each, index) => {
      const at = `scenario ${index}`;
      const scenario: Unchecked<EncodedScenario> = record(each, at);
      return {
        succeeded: count(scenario.ok, at),
        failed: count(scenario.failed, at),
        cutShort: count(scenario.cutShort ?? 0, at),
        ...(scenario.unfinishedStops !== undefined && { unfinishedStops: count(scenario.unfinishedStops, at) }),
        durationUs: histogram(scenario.duration, at),
        steps: list(scenario.steps, at).map((step, position) => decodeStep(step, `${at}, step ${position}`)),
        ...(scenario.extras !== undefined && { extras: decodeExtras(scenario.extras, at) }),
        duringLoad: decodeTallies(scenario.duringLoad, at),
      };
    }),
  };
}

function decodeStep(encoded: unknown, at: string): StepMeasurements {
  const step: Unchecked<EncodedStep> = record(encoded, at);
  const [passed, failed] = list(step.assertions, at);
  const [sent, received] = list(step.bytes, at);
  const statuses = Object.entries(record(step.statuses, at));
  const errors = record(step.errors, at);
  const known = errorCategories.filter((error) => error in errors);
  if (known.length !== Object.keys(errors).length) throw unreadable(at, 'unknown error category');
  const times = { responseUs: histogram(step.response, at), serviceUs: histogram(step.service, at) };
  const details = decodeDetails(step, times, at);
  const givenUp = details.givenUpUs?.count ?? 0;
  return {
    requests: count(count(step.n, at) - details.notBuilt, at) + givenUp,
    failed: count(step.failed, at) + givenUp,
    waiting: count(step.waiting ?? 0, at),
    statuses: new Map(statuses.map(([status, times]) => [decodeStatus(status, at), count(times, at)])),
    errors: withTimeouts(new Map(known.map((error) => [error, count(errors[error], at)])), givenUp),
    errorReasons: decodeReasons(step.errorReasons ?? {}, at),
    assertionsPassed: count(passed, at),
    assertionsFailed: count(failed, at),
    failedAssertions: decodeFailed(step.failedAssertions ?? {}, at),
    bytesSent: count(sent, at),
    bytesReceived: count(received, at),
    responseUs: times.responseUs,
    serviceUs: times.serviceUs,
    latenessUs: histogram(step.lateness, at),
    answers: details.answers,
    phasesUs: details.phasesUs,
    failedPhasesUs: details.failedPhasesUs,
    brokenPhasesUs: details.brokenPhasesUs,
    notBuilt: details.notBuilt,
    unanswered: details.unanswered,
    broken: details.broken,
    givenUpUs: details.givenUpUs,
    failedIterationsUs: details.failedIterationsUs,
    overdue: details.overdue,
    stragglers: decodeByNumber(step.stragglers, at, (each) => decodeStep(each, at)),
    longWaitsUs: details.longWaitsUs,
    examples: details.examples,
    slowest: details.slowest,
    ...stepCounts(({ name, isAlwaysEncoded }) => count(isAlwaysEncoded ? step[name] : (step[name] ?? 0), at)),
    extras: decodeExtras(step.extras, at),
    duringLoad: decodeTallies(step.duringLoad, at),
  };
}

function decodeStatus(status: string, at: string): Status {
  if (/^\d{1,5}$/.test(status)) return Number(status);
  if (/^[a-z]\w{0,31}$/i.test(status)) return status;
  throw unreadable(at, 'a status is neither a number nor a short name');
}

function decodeReasons(encoded: unknown, at: string): StepMeasurements['errorReasons'] {
  const reasons = record(encoded, at);
  const known = errorCategories.flatMap((error) => {
    const reason = reasons[error];
    return typeof reason === 'string' ? [[error, reason] as const] : [];
  });
  if (known.length !== Object.keys(reasons).length) throw unreadable(at, 'the reason of an error is not text');
  return new Map(known);
}

function decodeFailed(encoded: unknown, at: string): StepMeasurements['failedAssertions'] {
  const entries = Object.entries(record(encoded, at)).map(([index, entry]) => {
    const [times, example] = list(entry, at);
    if (typeof example !== 'string') throw unreadable(at, 'the example of a failed assertion is missing');
    return [count(Number(index), at), { count: count(times, at), example }] as const;
  });
  return new Map(entries);
}

export function intervalToJson(interval: Interval): EncodedInterval {
  const { number, final, books, inFlight, loads, usage } = interval;
  const measurements = encodeMeasurements(interval.measurements);
  return {
    number,
    final,
    books: { ...books },
    inFlight,
    ...(loads && { loads }),
    measurements,
    ...(usage && { usage }),
  };
}

/** Decodes what `intervalToJson` returned. Throws INTERNAL for anything else. */
export function intervalFromJson(encoded: unknown): Interval {
  const interval: Unchecked<EncodedInterval> = record(encoded, 'interval');
  if (typeof interval.final !== 'boolean') throw unreadable('interval', 'final is not a boolean');
  return {
    number: count(interval.number, 'interval'),
    final: interval.final,
    books: decodeCounts(interval.books),
    inFlight: count(interval.inFlight, 'interval'),
    ...(interval.loads !== undefined && { loads: list(interval.loads, 'loads').map(decodeLoad) }),
    measurements: decodeMeasurements(interval.measurements),
    ...(interval.usage !== undefined && { usage: decodeUsage(interval.usage) }),
  };
}

function decodeLoad(encoded: unknown): LoadCounts {
  const { books, inFlight, users, overruns }: Unchecked<LoadCounts> = record(encoded, 'load');
  return {
    books: decodeCounts(books),
    inFlight: count(inFlight, 'load'),
    users: count(users, 'load'),
    overruns: count(overruns, 'load'),
  };
}

/** The usage of a generator lacks the fields that only a node has. */
function decodeUsage(encoded: unknown): Usage {
  const usage = record(encoded, 'usage');
  const fields = [...usageFields, ...optionalFields].filter((field) => field in noUsage || field in usage);
  return { ...noUsage, ...Object.fromEntries(fields.map((field) => [field, count(usage[field], `usage.${field}`)])) };
}

/** Throws INTERNAL if a count is missing or invalid. */
export function decodeCounts(encoded: unknown): IterationCounts {
  const counts: Unchecked<IterationCounts> = record(encoded, 'books');
  const read = zeroCounts();
  for (const name of countNames) read[name] = count(counts[name], `books.${name}`);
  return read;
}
