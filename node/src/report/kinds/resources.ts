import { sumBy } from '../../lib/sum.ts';
import { formatCount, formatCounted } from '../../lib/text/format-number.ts';
import { stepsOf } from '../../load/figures/steps.ts';
import type { Features } from '../../load/result/schema/report.ts';
import type { KindReport } from './kind.ts';

function unsentText({ resources }: Features): string {
  const { cached, skipped } = resources!;
  return `${formatCount(cached)} cached${skipped > 0 ? `, ${formatCount(skipped)} skipped on other hosts` : ''}`;
}

export const resources: KindReport = {
  field: 'resources',
  fact({ scenarios, totals }) {
    const steps = stepsOf({ scenarios: scenarios.filter(({ measured }) => measured !== false) });
    const requests = sumBy(steps, (step) => (step.kind === 'resources' ? step.requests : 0));
    return ['resources', `${formatCounted(requests, 'more request')} (not in totals), ${unsentText(totals)}`];
  },
  lines: (step) => [`resources of ${formatCounted(step.resources!.pages, 'page')}: ${unsentText(step)}`],
  brief: (step) => `not in totals, ${formatCount(step.resources!.cached)} cached`,
  // New columns go last, so csv.ts has them.
  csvColumns: [],
  counters: [
    ['resources_cached_total', "Resources that were fresh in the user's cache", (it) => it.resources?.cached],
    ['resources_skipped_total', 'Resources on hosts that the plan does not list', (it) => it.resources?.skipped],
  ],
};
