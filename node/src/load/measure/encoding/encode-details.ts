import { AnswerTimes, type Times } from '../answer-times.ts';
import { encodeHistogram } from './encode-histogram.ts';
import { maxBodyLength, maxExamples, noExamples } from '../examples.ts';
import { errorCategories, type EncodedDetails, type StepDetails } from '../measurements.ts';
import { phases } from '../phases.ts';
import type { RequestExample } from '../../result/schema/report.ts';
import { SparseHistogram } from '../histogram/sparse-histogram.ts';
import { count, histogram, list, record, unreadable, type Unchecked } from './unchecked.ts';

/** Like `decodeDetails`, this leaves `stragglers` to the caller, because stragglers are whole steps. */
export function encodeDetails(step: StepDetails): EncodedDetails {
  const { notBuilt, answers, unanswered, longWaitsUs, phasesUs, examples, slowest } = step;
  const { broken, givenUpUs, failedIterationsUs, overdue, failedPhasesUs, brokenPhasesUs } = step;
  return {
    ...(notBuilt > 0 && { notBuilt }),
    ...(answers.lowestKind < Infinity && { answers: encodeAnswers(answers) }),
    ...(unanswered !== null && { unanswered: encodeTimes(unanswered) }),
    ...(longWaitsUs !== null && { longWaits: longWaitsUs.encode() }),
    ...(broken !== null && { broken: encodeTimes(broken) }),
    ...(givenUpUs !== null && { givenUp: encodeHistogram(givenUpUs) }),
    ...(failedIterationsUs !== null && { failedIterations: encodeHistogram(failedIterationsUs) }),
    ...(overdue !== null && { overdue: Object.fromEntries([...overdue].sort(([one], [other]) => one - other)) }),
    ...(phasesUs.some(Boolean) && { phases: encodePhases(phasesUs) }),
    ...(failedPhasesUs.some(Boolean) && { failedPhases: encodePhases(failedPhasesUs) }),
    ...(brokenPhasesUs.some(Boolean) && { brokenPhases: encodePhases(brokenPhasesUs) }),
    ...(examples.length > 0 && { examples }),
    ...(slowest.length > 0 && { slowest }),
  };
}

function encodePhases(phasesUs: StepDetails['phasesUs']): NonNullable<EncodedDetails['phases']> {
  return Object.fromEntries(phasesUs.flatMap((us, phase) => (us ? [[phases[phase]!, us.encode()] as const] : [])));
}

function encodeAnswers({ lowestKind, extremes, others }: AnswerTimes): NonNullable<EncodedDetails['answers']> {
  if (others.size === 0) return [lowestKind];
  // JavaScript orders integer keys ascending, so the order of insertion does not matter.
  return [lowestKind, [...extremes], Object.fromEntries([...others].map(([kind, each]) => [kind, encodeTimes(each)]))];
}

const encodeTimes = ({ responseUs, serviceUs }: Times): readonly string[] =>
  [responseUs, serviceUs].map(encodeHistogram);

/** Decodes what `encodeDetails` returned, and throws INTERNAL for anything else. `all` are the times of the step. */
export function decodeDetails(
  step: Unchecked<EncodedDetails>,
  all: Times,
  at: string,
): Omit<StepDetails, 'stragglers'> {
  return {
    notBuilt: count(step.notBuilt ?? 0, at),
    answers: step.answers === undefined ? new AnswerTimes() : decodeAnswers(step.answers, all, at),
    unanswered: step.unanswered === undefined ? null : decodeTimes(step.unanswered, at),
    longWaitsUs: decodeSparse(step.longWaits, at) ?? null,
    broken: step.broken === undefined ? null : decodeTimes(step.broken, at),
    givenUpUs: step.givenUp === undefined ? null : histogram(step.givenUp, at),
    failedIterationsUs: step.failedIterations === undefined ? null : histogram(step.failedIterations, at),
    overdue: decodeByNumber(step.overdue, at, (each) => count(each, at)),
    phasesUs: decodePhases(step.phases, at),
    failedPhasesUs: decodePhases(step.failedPhases, at),
    brokenPhasesUs: decodePhases(step.brokenPhases, at),
    examples: decodeExamples(step.examples, maxExamples * errorCategories.length, at),
    slowest: decodeExamples(step.slowest, maxExamples, at),
  };
}

/** Decodes an object whose keys are whole numbers. Returns null if it was omitted. */
export function decodeByNumber<Value>(
  encoded: unknown,
  at: string,
  decode: (each: unknown) => Value,
): Map<number, Value> | null {
  if (encoded === undefined) return null;
  return new Map(Object.entries(record(encoded, at)).map(([key, each]) => [count(Number(key), at), decode(each)]));
}

function decodePhases(encoded: unknown, at: string): StepDetails['phasesUs'] {
  if (encoded === undefined) return [];
  const byPhase = record(encoded, at);
  return phases.map((phase) => decodeSparse(byPhase[phase], at));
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
      const times = decodeTimes(each, at);
      answers.others.set(count(Number(other), at), times);
      left -= times.responseUs.count;
    }
  }
  if (left <= 0) throw unreadable(at, 'the times by status are not part of the times of the step');
  return answers;
}

function decodeTimes(encoded: unknown, at: string): Times {
  const [response, service] = list(encoded, at);
  return { responseUs: histogram(response, at), serviceUs: histogram(service, at) };
}

function decodeSparse(encoded: unknown, at: string): SparseHistogram | undefined {
  if (encoded === undefined) return undefined;
  const decoded = SparseHistogram.decode(encoded);
  if (decoded === null) throw unreadable(at, 'a sparse histogram is invalid');
  return decoded;
}

function decodeExamples(encoded: unknown, most: number, at: string): readonly RequestExample[] {
  if (encoded === undefined) return noExamples;
  const examples = list(encoded, at).map((each) => record(each, at));
  if (examples.length > most || !examples.every(isExample)) throw unreadable(at, 'an example is invalid');
  return examples as readonly unknown[] as readonly RequestExample[];
}

function isExample({ atMs, ms, node, status, error, unanswered, traceId, body }: Unchecked<RequestExample>): boolean {
  return (
    Number.isFinite(atMs) &&
    Number.isFinite(ms) &&
    typeof node === 'string' &&
    (status === undefined || Number.isInteger(status)) &&
    (error === undefined || errorCategories.some((each) => each === error)) &&
    (unanswered === undefined || unanswered === true) &&
    (traceId === undefined || (typeof traceId === 'string' && traceId.length === 32)) &&
    (body === undefined || (typeof body === 'string' && body.length <= maxBodyLength))
  );
}
