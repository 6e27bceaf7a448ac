import { sumBy } from '../../lib/sum.ts';
import { formatCounted } from '../../lib/text/format-number.ts';
import type { RunReport, StepReport } from '../result/schema/report.ts';

/** Counts the requests that Identity-Aware Proxy (IAP) kept from the target because of its own quota. */
export const overIapQuotaIn = (steps: readonly StepReport[]): number =>
  sumBy(steps, ({ overIapQuota = 0 }) => overIapQuota);

/** Says that a run has used up the quota of IAP, or returns null if it has not. */
export function iapQuotaText({ scenarios }: Pick<RunReport, 'scenarios'>): string | null {
  const count = overIapQuotaIn(scenarios.flatMap(({ steps }) => steps));
  if (count === 0) return null;
  return (
    `Identity-Aware Proxy (IAP) refused ${formatCounted(count, 'request')} because the quota of the whole project was used up, ` +
    "so this run does not show the target's limit; lower the load, or test without IAP"
  );
}
