import { parser } from '@prometheus-io/lezer-promql';
import { parseDurationMs } from '../../../lib/text/units.ts';

/** What a query reads. */
export interface QueryParts {
  /** Such as `http_requests_total{job="shop"}`. Empty if the query cannot be parsed, as in another server's dialect. */
  readonly selectors: readonly string[];
  /** The longest time over which it looks back, such as a minute for `rate(x[1m])`. 0 if it reads single samples. */
  readonly windowMs: number;
}

/** Never throws: only the server decides whether a query is valid. */
export function partsOf(query: string): QueryParts {
  const selectors = new Set<string>();
  let [windowMs, isValid] = [0, true];
  parser.parse(query).iterate({
    enter({ name, type, from, to }) {
      const text = query.slice(from, to);
      if (type.isError) isValid = false;
      if (name === 'VectorSelector') selectors.add(text);
      if (name !== 'MatrixSelector' && name !== 'SubqueryExpr') return;
      const window = parseDurationMs(/\[\s*(\w+)[^[]*$/.exec(text)?.[1] ?? '');
      if (window.ok) windowMs = Math.max(windowMs, window.value);
    },
  });
  return { selectors: isValid ? [...selectors] : [], windowMs };
}
