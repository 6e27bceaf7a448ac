import { groupBy } from '../../lib/collections.ts';
import { sumBy } from '../../lib/sum.ts';
import { formatCounted, formatShare } from '../../lib/text/format-number.ts';
import { addressWords } from '../../load/figures/names.ts';
import { isSignInPage, stepsWords } from '../../load/judgement.ts';
import { otherAddresses, type RunReport } from '../../load/result/schema/report.ts';
import type { List } from '../tables/table.ts';

/** A step ends at a path throughout if this share of its responses does. The first visit of each user may differ. */
const minShare = 0.9;
/** The JSON result has the addresses of every step. */
const maxListed = 5;

/** Names the paths at which steps ended throughout, because their times are those of that page. */
export function redirectList(report: RunReport): List {
  const ends = report.scenarios.flatMap(({ name: scenario, steps }) =>
    steps.flatMap(({ name: step, responses: { bins = [], isSubmission = false } = {} }) =>
      [...groupBy(bins, ({ address }) => address)].flatMap(([address = otherAddresses, there]) => {
        const share = sumBy(there, ({ count }) => count) / sumBy(bins, ({ count }) => count);
        // A form usually leads on to another page, and a sign-in page is seldom what a step was meant to get.
        const rank = isSignInPage(address) ? 0 : isSubmission ? 2 : 1;
        return address !== otherAddresses && share >= minShare ? [{ scenario, step, address, share, rank }] : [];
      }),
    ),
  );
  const sorted = ends.sort((one, other) => one.rank - other.rank);
  const items = [...groupBy(sorted, ({ address }) => address)].map(([address, group]) => {
    const least = Math.min(...group.map(({ share }) => share));
    const amount = least === 1 ? 'All' : `${group.length > 1 ? 'At least ' : ''}${formatShare(least, 1)} of the`;
    return `${amount} successful requests of ${stepsWords(group, report)} ended at ${addressWords(address)}`;
  });
  const more = items.length > maxListed ? [`and ${formatCounted(items.length - maxListed, 'more path')}`] : [];
  return { title: 'Redirects', items: [...items.slice(0, maxListed), ...more] };
}
