import { formatShare, shortTime } from '../../lib/text/format-number.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import type { List } from '../tables/table.ts';

/** Lists the query, the resolution and the coverage of each metric that has one. */
export const queryList = ({ metrics = [] }: Pick<RunReport, 'metrics'>): List => ({
  title: 'Queries',
  items: metrics.flatMap(({ name, query, resolutionMs, coverage }) => {
    const covered = coverage === undefined ? '' : `, coverage ${formatShare(coverage, 1)}`;
    const resolution = resolutionMs === undefined ? '' : ` (resolution ${shortTime(resolutionMs)}${covered})`;
    return query === undefined ? [] : `${name}${resolution}: ${query.replace(/\s*\n\s*/g, ' ')}`;
  }),
});
