import { hashOfText } from '../../../lib/text/hash.ts';
import { describeStatus } from '../../plan/steps.ts';
import type { BaselineThreshold, Threshold } from '../../plan/thresholds.ts';

/** Identifies a threshold, or one part of it, by what the plan says. It is the same in every run, whatever the baseline. */
export function thresholdId(threshold: Threshold | BaselineThreshold): string {
  const { metric, statistic, operator, scenario, step, region, only, each, status, outcome, error } = threshold;
  const { baseline, fromMs, toMs } = threshold;
  const limit = baseline ? [baseline.factor, baseline.offset] : (threshold as Threshold).limit;
  const filters = [only, each, status && describeStatus(status), outcome, error, fromMs, toMs];
  const scope = [scenario, step, region, threshold.split, threshold.value];
  const hash = hashOfText(JSON.stringify([metric, statistic, operator, limit, ...scope, ...filters]));
  return hash.toString(16).padStart(8, '0');
}
