import { groupBy } from '../../lib/collections.ts';
import { sumBy } from '../../lib/sum.ts';
import { type Method, withoutQuery } from './fates.ts';

/** With the rows for the rest, a report still fits on a screen. */
const maxRoutes = 20;
const maxSegments = 8;
/** The files below this depth share a row. */
const maxFolders = 4;
const apiRoot = /\/(?:api|rest|rpc|v\d)(?=\/|$)/i;
const endsWithApiRoot = new RegExp(`${apiRoot.source}$`, 'i');
/** More different words than this in one place are names of items, as in /products/red-hat. */
const maxWords = 12;
/** Among such names, a word with this share of the requests is a route all the same, as /products/search is. */
const ownShare = 0.05;
/** Names of items have a long tail. Routes are a closed set, in which nearly every request has a word that recurs. */
const closedSet = { leastRequests: 3, share: 0.9 };
/** Only such segments appear in names. So a name has no id, and nothing that YAML, a terminal or a sheet interprets. */
const word = /^(?:[\w.-]*[A-Za-z][\w.-]*)?$/;
const id = /\d\d|\d\D+\d|[-_]\d|^\d|.{33}/;

export interface RoutedRequest {
  readonly method: Method;
  /** The start of the path, with `*` for each segment that is not a word. */
  readonly segments: readonly string[];
}

const splitPath = (path: string): readonly string[] =>
  withoutQuery(path)
    .slice(1)
    .split('/', maxSegments + 1);

export const segmentsOf = (path: string): readonly string[] =>
  splitPath(path).map((each) => (!id.test(each) && word.test(each) ? each : '*'));

/** A row of the report. */
export interface Route {
  readonly name: string;
  readonly method: Method;
  /** Its number in the data file. */
  readonly number: number;
}

/** The requests that got status 206. Its number follows those of all other routes. */
export const piecesRoute: Route = { name: 'GET pieces of files', method: 'GET', number: maxRoutes + 3 };

/** Returns how many requests a word needs for a route of its own, given those of all words in its place. */
function leastRequests(counts: readonly number[], pattern: string): number {
  if (pattern === '' || counts.length <= maxWords) return 0;
  const total = sumBy(counts, (count) => count);
  const recurring = counts.filter((count) => count >= closedSet.leastRequests);
  const isClosed = recurring.length <= maxRoutes && sumBy(recurring, (count) => count) >= closedSet.share * total;
  const ownLeast = Math.max(2, ownShare * total);
  return isClosed || endsWithApiRoot.test(pattern) ? Math.min(ownLeast, closedSet.leastRequests) : ownLeast;
}

/** What follows the root of an API is a route. So is what follows an id, unless it ends with the names of files. */
function isFolder(pattern: string, below: readonly RoutedRequest[]): boolean {
  if (apiRoot.test(pattern)) return false;
  const endings = below.map(({ segments }) => segments.at(-1)!).filter((each) => each !== '*');
  return (
    !pattern.includes('*') || 2 * endings.filter((each) => each === '' || each.includes('.')).length > endings.length
  );
}

interface Branch {
  readonly below: Map<string, Branch>;
  /** Takes all longer paths, in place of `below`. */
  rest?: Branch;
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
    if (depth === maxSegments || (depth === maxFolders && isFolder(pattern, longer))) {
      branch.rest = { below: new Map() };
      if (longer.length > 0)
        found.push({ branch: branch.rest, method: longer[0]!.method, pattern: `${pattern}/**`, count: longer.length });
      return branch;
    }
    const words = groupBy(longer, ({ segments }) => segments[depth]!);
    const least = leastRequests(
      [...words.values()].map(({ length }) => length),
      pattern,
    );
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
  const others: Record<Method, Route> = {
    GET: { name: 'GET other paths', method: 'GET', number: main.length + 1 },
    HEAD: { name: 'HEAD other paths', method: 'HEAD', number: main.length + 2 },
  };
  return (method, path) => {
    let branch = roots.get(method);
    for (const segment of splitPath(path)) {
      if (branch?.rest) return branch.rest.route ?? others[method];
      branch = branch?.below.get(segment) ?? branch?.below.get('*');
    }
    return branch?.route ?? others[method];
  };
}
