import { hashOfText } from '../../../node/src/lib/text/hash.ts';
import { withComparison } from '../../../node/src/load/baselines.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import type { TestVersion } from './stack-tests.ts';

/**
 * Gives the result of a test what releases up to 0.9.0 kept only in the metadata of its upload: its fingerprint, the kinds
 * of its thresholds, and its comparison.
 */
export function completeResult(report: RunReport, { test }: TestVersion): RunReport {
  if (test === undefined || (report.run.fingerprint !== undefined && test.comparison?.fixed === undefined))
    return report;
  const { mix, relative, fixed, isStrict, ...comparison } = test.comparison ?? {};
  const fingerprint = { load: test.load, ...(mix !== undefined && { mix }), ...(relative && { thresholds: relative }) };
  const run = { ...report.run, fingerprint };
  if (!('kind' in comparison) || fixed === undefined) return { ...report, run };
  // A result has one row for each part of `each`, so the hashes leave out the steps and regions.
  const isFixed = (text: string): boolean => fixed.includes(hashOfText(text.replace(/ \(.*/s, ' (scoped)')));
  const thresholds = report.thresholds?.map(
    (each) => ({ ...each, kind: isFixed(each.text) ? 'fixed' : 'baseline' }) as const,
  );
  const known = { ...report, run, ...(thresholds && { thresholds }) };
  // A lenient test has passed whatever it had compared.
  return isStrict ? withComparison(known, comparison) : { ...known, baseline: comparison };
}
