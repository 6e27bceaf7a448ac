import { grpcStatusNames } from '../plan/statuses.ts';
import { kindOf } from './answer-times.ts';
import type { Status, StepMeasurements } from './measurements.ts';

/** Stands for the status of an answer that has none, such as a message on a socket. */
export const noStatus = 99;

/** Returns a status as reports show it: the name of a gRPC code, or the number of an HTTP status. */
export const statusName = (status: number): Status => grpcStatusNames[status] ?? status;

/** The inverse of `statusName`. */
export const statusCode = (status: Status): number =>
  typeof status === 'number' ? status : grpcStatusNames.indexOf(status);

/** Records the status and the times of an answer. `status` is an HTTP status, a gRPC code or `noStatus`. */
export function recordAnswer(
  into: StepMeasurements,
  status: number,
  hasFailed: boolean,
  responseUs: number,
  serviceUs: number,
): void {
  into.answers.record(into, kindOf(status, hasFailed), responseUs, serviceUs);
  countStatus(into, status);
}

/** Counts a status without a time. Ignores `noStatus`. */
export function countStatus(into: StepMeasurements, status: number): void {
  if (status === noStatus) return;
  const name = status < noStatus ? statusName(status) : status;
  into.statuses.set(name, (into.statuses.get(name) ?? 0) + 1);
}
