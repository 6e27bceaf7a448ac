import type { EncodedMeasurements, EncodedStep } from '../../../load/measure/measurements.ts';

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
export const newerFields: ReadonlyMap<string, number> = new Map(
  Object.entries(stepFormats).flatMap(([field, format]) => (format === null ? [] : [[field, format]])),
);

/** Returns the measurements as version 0.1.0 writes them. */
export function withoutNewerFields(measurements: EncodedMeasurements): EncodedMeasurements {
  return measurements.map(({ extras: _extras, duringLoad: _duringLoad, cutShort: _cutShort, ...scenario }) => ({
    ...scenario,
    steps: scenario.steps.map((step) =>
      Object.fromEntries(Object.entries(step).filter(([field]) => !newerFields.has(field))),
    ) as unknown as typeof scenario.steps,
  }));
}
