import { Histogram } from '../../../measure/histogram/histogram.ts';
import type { ErrorCategory, StepMeasurements } from '../../../measure/measurements.ts';

/** Counts a step as failed, and records how long its iteration had taken. */
export function countFailure(
  measured: StepMeasurements,
  failure: ErrorCategory,
  iterationMs: number,
  among: 'failedIterationsUs' | 'givenUpUs' = 'failedIterationsUs',
): void {
  measured.failed++;
  measured.errors.set(failure, (measured.errors.get(failure) ?? 0) + 1);
  (measured[among] ??= new Histogram()).record(iterationMs * 1000);
}
