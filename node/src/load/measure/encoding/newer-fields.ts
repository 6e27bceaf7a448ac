import { formatOfExtras } from '../extras.ts';
import type { EncodedMeasurements, EncodedStep } from '../measurements.ts';
import { stepCounters } from '../step-counters.ts';

const detailFields = [
  'notBuilt',
  'answers',
  'unanswered',
  'broken',
  'givenUp',
  'failedIterations',
  'overdue',
  'stragglers',
  'longWaits',
  'phases',
  'failedPhases',
  'brokenPhases',
  'examples',
  'slowest',
] as const;

/** The fields that older versions ignore, so that their replicas would lose them, with the format that keeps each. */
export const newerFields: ReadonlyMap<string, number> = new Map<keyof EncodedStep, number>([
  ['failedAssertions', 13],
  ['errorReasons', 13],
  ['extras', 20],
  ['duringLoad', 23],
  ...detailFields.map((field) => [field, 18] as const),
  ...stepCounters.flatMap(({ name, since }) => (since === null ? [] : [[name, since] as const])),
]);

/** Returns the format that keeps all fields of the measurements, or 0 if every version does. */
export function formatOfMeasurements(measurements: EncodedMeasurements): number {
  const isUsed = (field: string): boolean => measurements.some(({ steps }) => steps.some((step) => field in step));
  const ofFields = Math.max(0, ...[...newerFields].map(([field, since]) => (isUsed(field) ? since : 0)));
  return measurements
    .flatMap((scenario) => [scenario, ...scenario.steps])
    .reduce((newest, { extras }) => Math.max(newest, formatOfExtras(extras)), ofFields);
}

/** Returns the measurements as version 0.1.0 writes them. */
export function withoutNewerFields(measurements: EncodedMeasurements): EncodedMeasurements {
  return measurements.map(({ extras: _extras, duringLoad: _duringLoad, cutShort: _cutShort, ...scenario }) => ({
    ...scenario,
    steps: scenario.steps.map((step) =>
      Object.fromEntries(Object.entries(step).filter(([field]) => !newerFields.has(field))),
    ) as unknown as typeof scenario.steps,
  }));
}
