import { groupBy } from '../../lib/collections.ts';
import { type Method, withoutQuery } from './fates.ts';

/** With the rows for the rest, a report still fits on a screen. */
const maxRoutes = 20;
const maxSegments = 4;
/** More different words than this in one place are names of items, as in /products/red-hat. */
const maxWords = 12;
/** Among such names, a word with this share of the requests is a route all the same, as /products/search is. */
const ownShare = 0.05;
/** Only such segments appear in names. So a name has no id, and nothing that YAML, a terminal or a sheet interprets. */
const word = /^(?:[\w.-]*[A-Za-z][\w.-]*)?$/;
const id = /\d\d|\d\D+\d|[-_]\d|^\d|.{33}/;

export interface RoutedRequest {
  readonly method: Method;
  /** The start of the path, with `*` for each segment that is not a word. */
  readonly segments: readonly string[];
}

function splitPath(path: string): readonly string[] {
  const segments = withoutQuery(path)
    .slice(1)
    .split('/', maxSegments + 1);
  if (segments.length > maxSegments) segments[maxSegments] = '**';
  return segments;
}

export const segmentsOf = (path: string): readonly string[] =>
  splitPath(path).map((each, at) => (at === maxSegments || (!id.test(each) && word.test(each)) ? each : '*'));

/** A row of the report. */
export interface Route {
  readonly name: string;
  readonly method: Method;
  /** Its number in the data file. */
  readonly number: number;
}

interface Branch {
  readonly below: Map<string, Branch>;
  route?: Route;
}

/** Finds the main routes in a sample of requests. Returns a function that gives any request its route. */
export function findRoutes(sample: readonly RoutedRequest[]): (method: Method, path: string) => Route {
  const found: { branch: Branch; method: Method; pattern: string; count: number }[] = [];
  function grow(requests: readonly RoutedRequest[], pattern: string, depth: number): Branch {
    const branch: Branch = { below: new Map() };
    const longer = requests.filter(({ segments }) => segments.length > depth);
    const count = requests.length - longer.length;
    if (count > 0) found.push({ branch, method: requests[0]!.method, pattern, count });
    const words = groupBy(longer, ({ segments }) => segments[depth]!);
    const least = depth === 0 || words.size <= maxWords ? 0 : Math.max(2, ownShare * longer.length);
    const kept = (each: string): string => (each === '' || words.get(each)!.length >= least ? each : '*');
    for (const [segment, group] of groupBy(longer, ({ segments }) => kept(segments[depth]!)))
      branch.below.set(segment, grow(group, `${pattern}/${segment}`, depth + 1));
    return branch;
  }
  const roots = new Map([...groupBy(sample, ({ method }) => method)].map(([key, group]) => [key, grow(group, '', 0)]));
  const main = found.sort((a, b) => b.count - a.count).slice(0, maxRoutes);
  for (const [at, { branch, method, pattern }] of main.entries())
    branch.route = { name: `${method} ${pattern}`, method, number: at + 1 };
  // A step has one method, so the rest needs a row for each.
  const rest: Record<Method, Route> = {
    GET: { name: 'GET other paths', method: 'GET', number: main.length + 1 },
    HEAD: { name: 'HEAD other paths', method: 'HEAD', number: main.length + 2 },
  };
  return (method, path) => {
    let branch = roots.get(method);
    for (const segment of splitPath(path)) branch = branch?.below.get(segment) ?? branch?.below.get('*');
    return branch?.route ?? rest[method];
  };
}
