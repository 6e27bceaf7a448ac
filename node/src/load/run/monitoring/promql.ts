import { parser } from '@prometheus-io/lezer-promql';
import { parseDurationMs } from '../../../lib/text/units.ts';

/** What a query reads. */
export interface QueryParts {
  /** Such as `http_requests_total{job="shop"}`. Empty if the query cannot be parsed, as in another server's dialect. */
  readonly selectors: readonly string[];
  /** The selectors without a window, which give the last sample of a series even if that is minutes old. */
  readonly repeated: ReadonlySet<string>;
  /** The longest time over which it looks back, such as a minute for `rate(x[1m])` or `job:x:rate1m`. 0 if it reads single samples. */
  readonly windowMs: number;
  /** Whether it reads a recording rule whose name does not tell its window. */
  readonly hasUnknownWindow: boolean;
  /** Whether it gives values also while a selector has no series, as with `or vector(0)`. */
  readonly mayLackSeries: boolean;
  /** Such as `job="shop"`, if all selectors have it. */
  readonly jobMatcher: string;
}

/** Never throws: only the server decides whether a query is valid. */
export function partsOf(query: string): QueryParts {
  const [selectors, repeated, jobs] = [new Set<string>(), new Set<string>(), new Set<string>()];
  let [windowMs, isValid, hasUnknownWindow, mayLackSeries] = [0, true, false, false];
  parser.parse(query).iterate({
    enter({ name, type, from, to, node }) {
      const text = query.slice(from, to);
      let window =
        name === 'MatrixSelector' || name === 'SubqueryExpr' ? /\[\s*(\w+)[^[]*$/.exec(text)?.[1] : undefined;
      if (type.isError) isValid = false;
      if (['Or', 'Unless', 'Absent', 'AbsentOverTime'].includes(name)) mayLackSeries = true;
      if (name === 'VectorSelector') {
        selectors.add(text);
        if (node.parent?.name !== 'MatrixSelector') repeated.add(text);
        jobs.add(/[{,]\s*(job\s*=~?\s*"[^"\\]+")/.exec(text)?.[1] ?? '');
        // By convention, a recording rule is named level:metric:operations.
        const operations = /^\w*:\w+:([\w:]+)/.exec(text)?.[1];
        window = operations?.match(/\d+[smhdw](?![a-z])/g)?.at(-1);
        hasUnknownWindow ||= operations !== undefined && window === undefined;
      }
      const parsed = parseDurationMs(window ?? '');
      if (parsed.ok) windowMs = Math.max(windowMs, parsed.value);
    },
  });
  const jobMatcher = jobs.size === 1 ? [...jobs][0]! : '';
  return { selectors: isValid ? [...selectors] : [], repeated, windowMs, hasUnknownWindow, mayLackSeries, jobMatcher };
}
