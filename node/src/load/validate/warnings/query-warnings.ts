import { parser } from '@prometheus-io/lezer-promql';
import { clip } from '../../../lib/text/clip.ts';
import type { MetricQuery } from '../../plan/monitoring.ts';
import { type Warning, warning } from '../../plan/warning.ts';

/** Names the first place that the grammar of PromQL cannot read. That is only advice, because servers have dialects. */
export function queryWarnings({ name, query }: MetricQuery): readonly Warning[] {
  const cursor = parser.parse(query).cursor();
  while (!cursor.type.isError) if (!cursor.next()) return [];
  // The parser often notices an unknown word only at its end.
  const rest = query.slice(query.slice(0, cursor.from).search(/\w*$/)).replace(/\s+/g, ' ').trim();
  const where = rest === '' ? 'its end' : `"${clip(rest, 40)}"`;
  const text = `the query of "${name}" cannot be read as PromQL at ${where}; if the server has a dialect, check it with tutti try`;
  return [warning('query_not_understood', `metric:${name}`, text)];
}
