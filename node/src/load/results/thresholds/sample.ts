import { acceptsStatus } from '../../plan/statuses.ts';
import type { Threshold } from '../../plan/thresholds.ts';
import { TuttiError } from '../../../lib/errors.ts';
import { invariant } from '../../../lib/invariant.ts';
import { decodeHistogram, encodeHistogram } from '../encode-histogram.ts';
import { Histogram } from '../histogram.ts';
import type { Measurements, ScenarioMeasurements, StepMeasurements } from '../measurements.ts';

/**
 * What a threshold is judged by. Like measurements, samples are added up, so that the result of a cluster does not
 * depend on who measured what.
 */
export interface Sample {
  /** The requests or iterations that the threshold counts. Always 0 for a threshold on times. */
  matching: number;
  /** All requests or iterations of the same scenarios, steps, regions and time. */
  all: number;
  /** Empty for a threshold on counts. */
  readonly timesUs: Histogram;
}

/** The JSON form of a sample. Equal samples have equal text. */
export type EncodedSample = readonly [matching: number, all: number, timesUs: string];

/** The parts of a plan that thresholds refer to. A `Plan` has this shape. */
export interface JudgedPlan {
  readonly scenarios: readonly { readonly name: string; readonly steps: readonly { readonly name: string }[] }[];
  readonly thresholds?: readonly Threshold[];
}

export const createSample = (): Sample => ({ matching: 0, all: 0, timesUs: new Histogram() });

/** Adds `from` to `into`, and leaves `from` unchanged. */
export function addSample(into: Sample, from: Sample): void {
  into.matching += from.matching;
  into.all += from.all;
  into.timesUs.add(from.timesUs);
}

export const encodeSample = ({ matching, all, timesUs }: Sample): EncodedSample => [
  matching,
  all,
  encodeHistogram(timesUs),
];

/** Decodes what `encodeSample` returned. The input may come from the network, so this throws INTERNAL for the rest. */
export function decodeSample(encoded: unknown): Sample {
  const [matching, all, timesUs] = Array.isArray(encoded) ? (encoded as unknown[]) : [];
  if (!isCount(matching) || !isCount(all) || typeof timesUs !== 'string')
    throw new TuttiError('INTERNAL', 'cannot read the encoded sample of a threshold');
  return { matching, all, timesUs: decodeHistogram(timesUs) };
}

const isCount = (value: unknown): value is number => Number.isSafeInteger(value) && Number(value) >= 0;

/** Adds the part of the measurements that the threshold is about. It may contain any region and time. */
export function measure(
  into: Sample,
  threshold: Threshold,
  { scenarios }: Pick<JudgedPlan, 'scenarios'>,
  measurements: Measurements,
): void {
  measurements.scenarios.forEach((scenario, index) => {
    const { name, steps } = scenarios[index]!;
    if (threshold.scenario !== undefined && threshold.scenario !== name) return;
    if (addIterations(into, threshold, scenario)) return;
    scenario.steps.forEach((step, position) => {
      if (threshold.step === undefined || threshold.step === steps[position]!.name) addRequests(into, threshold, step);
    });
  });
}

/** Returns false if the threshold is about requests. */
function addIterations(into: Sample, { metric }: Threshold, scenario: ScenarioMeasurements): boolean {
  const { succeeded, failed, durationUs } = scenario;
  if (metric !== 'iterations' && metric !== 'failedIterations' && metric !== 'iterationDuration') return false;
  into.all += succeeded + failed;
  if (metric === 'iterationDuration') into.timesUs.add(durationUs);
  else into.matching += metric === 'iterations' ? succeeded + failed : failed;
  return true;
}

function addRequests(into: Sample, threshold: Threshold, step: StepMeasurements): void {
  into.all += step.requests;
  switch (threshold.metric) {
    case 'responseTime':
      into.timesUs.add(step.responseUs);
      return;
    case 'serviceTime':
      into.timesUs.add(step.serviceUs);
      return;
    case 'lateness':
      into.timesUs.add(step.latenessUs);
      return;
    case 'failedRequests':
      into.matching += step.failed;
      return;
    case 'requests':
      into.matching += matchingRequests(threshold, step);
      return;
    case 'iterations':
    case 'failedIterations':
    case 'iterationDuration':
      invariant(false, `${threshold.metric} does not count requests`);
  }
}

function matchingRequests({ status, error }: Threshold, step: StepMeasurements): number {
  if (error !== undefined) return step.errors.get(error) ?? 0;
  if (status === undefined) return step.requests;
  const matching = [...step.statuses].filter(([each]) => typeof each === 'number' && acceptsStatus(status, each));
  return matching.reduce((sum, [, count]) => sum + count, 0);
}
