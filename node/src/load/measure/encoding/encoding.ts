import { AnswerTimes, type Times } from '../answer-times.ts';
import { decodeTallies, encodeTallies } from '../during-load.ts';
import { decodeExtras, encodeExtras } from '../extras.ts';
import { times } from '../field-types.ts';
import {
  type EncodedInterval,
  type EncodedMeasurements,
  type EncodedScenario,
  type EncodedStep,
  errorCategories,
  type ErrorCategory,
  type Interval,
  type IterationCounts,
  type LoadCounts,
  type Measurements,
  type ScenarioMeasurements,
  type Status,
  type StepMeasurements,
  zeroCounts,
} from '../measurements.ts';
import { countNames } from '../merge.ts';
import { optionalFields, usageFields } from '../node-usage.ts';
import { byCounter, type Counter, scenarioCounters, stepCounters } from '../counters.ts';
import { type AnyDetails, type StepDetails, stepDetails } from '../step-details.ts';
import { noUsage, type Usage } from '../usage.ts';
import { encodeHistogram } from './encode-histogram.ts';
import { byNumber, count, histogram, list, record, type Unchecked, unreadable } from './unchecked.ts';

/** Encodes measurements with their keys in a fixed order, so that equal measurements have equal JSON text. */
export function encodeMeasurements(measurements: Measurements): EncodedMeasurements {
  return measurements.scenarios.map(encodeScenario);
}

export function encodeScenario(scenario: ScenarioMeasurements): EncodedScenario {
  return {
    ok: scenario.succeeded,
    failed: scenario.failed,
    ...encodeCounters(scenarioCounters, scenario),
    duration: encodeHistogram(scenario.durationUs),
    steps: scenario.steps.map(encodeStep),
    ...encodeExtras(scenario),
    ...encodeTallies(scenario),
  };
}

export function encodeStep(step: StepMeasurements): EncodedStep {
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
    ...encodeCounters(stepCounters, step),
    bytes: [step.bytesSent, step.bytesReceived],
    response: encodeHistogram(step.responseUs),
    service: encodeHistogram(step.serviceUs),
    lateness: encodeHistogram(step.latenessUs),
    ...(step.notBuilt > 0 && { notBuilt: step.notBuilt }),
    ...(step.answers.lowestKind < Infinity && { answers: encodeAnswers(step.answers) }),
    ...encodeDetails(step),
    ...encodeExtras(step),
    ...encodeTallies(step),
    ...(step.stragglers !== null && {
      stragglers: Object.fromEntries([...step.stragglers].map(([second, each]) => [second, encodeStep(each)])),
    }),
  };
}

function encodeCounters<Name extends string>(all: readonly Counter<Name>[], counts: Record<Name, number>): object {
  const stored = all.filter(({ name, isAlwaysEncoded }) => isAlwaysEncoded ?? counts[name] > 0);
  return byCounter(stored, ({ name }) => counts[name]);
}

function encodeDetails(step: StepDetails): object {
  const stored: Record<string, unknown> = {};
  for (const { name, storedAs, type } of stepDetails) {
    const encoded = type.encode(step[name]);
    if (encoded !== undefined) stored[storedAs] = encoded;
  }
  return stored;
}

function encodeAnswers({ lowestKind, extremes, others }: AnswerTimes): NonNullable<EncodedStep['answers']> {
  if (others.size === 0) return [lowestKind];
  // JavaScript orders integer keys ascending, so the order of insertion does not matter.
  return [lowestKind, [...extremes], Object.fromEntries([...others].map(([kind, each]) => [kind, times.encode(each)]))];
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
        durationUs: histogram(scenario.duration, at),
        steps: list(scenario.steps, at).map((step, position) => decodeStep(step, `${at}, step ${position}`)),
        ...decodeCounters(scenarioCounters, scenario, at),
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
  const all = { responseUs: histogram(step.response, at), serviceUs: histogram(step.service, at) };
  const details = decodeDetails(step, at);
  const notBuilt = count(step.notBuilt ?? 0, at);
  const givenUp = details.givenUpUs?.count ?? 0;
  return {
    requests: count(count(step.n, at) - notBuilt, at) + givenUp,
    failed: count(step.failed, at) + givenUp,
    waiting: count(step.waiting ?? 0, at),
    statuses: new Map(statuses.map(([status, each]) => [decodeStatus(status, at), count(each, at)])),
    errors: withTimeouts(new Map(known.map((error) => [error, count(errors[error], at)])), givenUp),
    errorReasons: decodeReasons(step.errorReasons ?? {}, at),
    assertionsPassed: count(passed, at),
    assertionsFailed: count(failed, at),
    failedAssertions: decodeFailed(step.failedAssertions ?? {}, at),
    bytesSent: count(sent, at),
    bytesReceived: count(received, at),
    responseUs: all.responseUs,
    serviceUs: all.serviceUs,
    latenessUs: histogram(step.lateness, at),
    answers: step.answers === undefined ? new AnswerTimes() : decodeAnswers(step.answers, all, at),
    notBuilt,
    stragglers: step.stragglers === undefined ? null : byNumber(step.stragglers, at, decodeStep),
    extras: decodeExtras(step.extras, at),
    duringLoad: decodeTallies(step.duringLoad, at),
    ...details,
    ...decodeCounters(stepCounters, step, at),
  };
}

type Stored = Readonly<Record<string, unknown>>;

const decodeCounters = <Name extends string>(
  all: readonly Counter<Name>[],
  stored: Stored,
  at: string,
): Record<Name, number> =>
  byCounter(all, ({ name, isAlwaysEncoded }) => count(isAlwaysEncoded ? stored[name] : (stored[name] ?? 0), at));

function decodeDetails(stored: Stored, at: string): StepDetails {
  const details: Partial<AnyDetails> = {};
  for (const { name, storedAs, type } of stepDetails)
    details[name] = stored[storedAs] === undefined ? type.create() : type.decode(stored[storedAs], at);
  return details as StepDetails;
}

function decodeAnswers(encoded: unknown, { responseUs, serviceUs }: Times, at: string): AnswerTimes {
  const [kind, extremes, others] = list(encoded, at);
  const answers = new AnswerTimes();
  answers.lowestKind = count(kind, at);
  answers.extremes = [responseUs.min, responseUs.max, serviceUs.min, serviceUs.max];
  let left = responseUs.count;
  if (others !== undefined) {
    for (const position of [0, 1, 2, 3] as const) answers.extremes[position] = count(list(extremes, at)[position], at);
    for (const [other, each] of Object.entries(record(others, at))) {
      const ofKind = times.decode(each, at);
      answers.others.set(count(Number(other), at), ofKind);
      left -= ofKind.responseUs.count;
    }
  }
  if (left <= 0) throw unreadable(at, 'the times by status are not part of the times of the step');
  return answers;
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
  return byNumber(encoded, at, (entry) => {
    const [amount, example] = list(entry, at);
    if (typeof example !== 'string') throw unreadable(at, 'the example of a failed assertion is missing');
    return { count: count(amount, at), example };
  });
}

export function intervalToJson(interval: Interval): EncodedInterval {
  const { number, final, books, inFlight, users, loads, usage } = interval;
  const measurements = encodeMeasurements(interval.measurements);
  return {
    number,
    final,
    books: { ...books },
    inFlight,
    ...(users !== undefined && { users }),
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
    ...(interval.users !== undefined && { users: count(interval.users, 'interval') }),
    ...(interval.loads !== undefined && { loads: list(interval.loads, 'loads').map(decodeLoad) }),
    measurements: decodeMeasurements(interval.measurements),
    ...(interval.usage !== undefined && { usage: decodeUsage(interval.usage) }),
  };
}

function decodeLoad(encoded: unknown): LoadCounts {
  const { books, inFlight, users, overruns, isBusy }: Unchecked<LoadCounts> = record(encoded, 'load');
  return {
    books: decodeCounts(books),
    inFlight: count(inFlight, 'load'),
    users: count(users, 'load'),
    overruns: count(overruns, 'load'),
    ...(isBusy === true && { isBusy }),
  };
}

/** The usage of a generator lacks the fields that only a node has. */
function decodeUsage(encoded: unknown): Usage {
  const usage = record(encoded, 'usage');
  const fields = [...usageFields, ...optionalFields].filter((field) => field in noUsage || field in usage);
  return { ...noUsage, ...Object.fromEntries(fields.map((field) => [field, count(usage[field], `usage.${field}`)])) };
}

/** Throws INTERNAL if a count is missing or invalid. */
function decodeCounts(encoded: unknown): IterationCounts {
  const counts: Unchecked<IterationCounts> = record(encoded, 'books');
  const read = zeroCounts();
  for (const name of countNames) read[name] = count(counts[name], `books.${name}`);
  return read;
}
