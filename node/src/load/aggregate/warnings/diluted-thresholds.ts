import { undilutedText } from '../../figures/thresholds.ts';
import type { RunReport } from '../../result/schema/report.ts';
import { type Warning, warning } from '../../plan/warning.ts';

/** With `each`, hundreds of thresholds can have the same cause. Their own lines in the report mark them all. */
const maxWarnings = 5;

/** Warns of the thresholds that passed, but would have failed with `only`. */
export function dilutedThresholds({ thresholds = [], scenarios }: RunReport): readonly Warning[] {
  const has = (...kinds: readonly string[]): boolean =>
    scenarios.some(({ steps }) => steps.some(({ kind = '' }) => kinds.includes(kind)));
  const others = [...(has('send', 'receive') ? ['messages'] : []), ...(has('call') ? ['calls of code'] : [])];
  return thresholds
    .filter(({ undiluted, passed }) => passed && undiluted !== undefined)
    .slice(0, maxWarnings)
    .map((threshold) => {
      const { only } = threshold.undiluted!;
      const cause =
        only === 'measured' ? 'scenarios with "measured: false" count' : `${others.join(' and ')} count as requests`;
      return warning(
        'threshold_diluted',
        `threshold:${thresholds.indexOf(threshold) + 1}`,
        `${cause} in the threshold ${threshold.text}, which would fail at ${undilutedText(threshold)!}; add "only: ${only}" to check that value`,
      );
    });
}
