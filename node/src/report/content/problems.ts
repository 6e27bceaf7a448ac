import { lossCounters } from '../../load/measure/counters.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import type { List } from '../tables/table.ts';
import { sumBy } from '../../lib/sum.ts';
import { formatCount, formatCounted } from '../../lib/text/format-number.ts';

/** The problems of a run that are not failed requests. */

export const warningList = ({ warnings = [] }: RunReport): List => ({ title: 'Warnings', items: warnings });

/** A plan may have hundreds of steps. The JSON result lists them all. */
const maxStepsNamed = 3;

/**
 * Lists problems that are not failed requests but often explain them. For example, a value that was not extracted
 * causes template errors, and a user whose cookie was dropped is not logged in.
 */
export function losses({ scenarios }: RunReport): { what: string; count: number; meaning: string }[] {
  const steps = scenarios.flatMap((scenario) => scenario.steps);
  return lossCounters.flatMap(({ name: lost, what, meaning }) => {
    const concerned = steps.filter((step) => step[lost] > 0);
    if (concerned.length === 0) return [];
    const named = concerned.slice(0, maxStepsNamed).map((step) => `${step.name}: ${formatCount(step[lost])}`);
    const where = [...named, ...(concerned.length > maxStepsNamed ? ['…'] : [])].join(', ');
    return [{ what, count: sumBy(concerned, (step) => step[lost]), meaning: `${meaning} (${where})` }];
  });
}

export const lossList = (report: RunReport): List => ({
  title: 'Other problems',
  items: losses(report).map(({ what, count, meaning }) => `${formatCount(count)} ${what}: ${meaning}`),
});

export function lostRowList({ nodes }: RunReport): List {
  const items = nodes.flatMap(({ node, lostRows = [] }) =>
    lostRows.map(({ file, atMost }) => {
      const rows = atMost === null ? 'its rows' : `up to ${formatCounted(atMost, 'row')}`;
      return `Node ${node} was lost with ${rows} of ${file}. No other node uses them.`;
    }),
  );
  return { title: 'Lost test data', items };
}
