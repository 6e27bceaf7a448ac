import { hidden } from '../../secrets/known-values.ts';
import { stretchesOf } from '../course/division.ts';
import { type Bins, largestIn, smallestIn } from './bins.ts';

// Writes the assertions that fail a suspect response, as YAML for a step's `assertions`.

const expecting = (condition: string): string => `{ type: expression, expect: '${condition.replaceAll("'", "''")}' }`;

/** A page may show an id or a date, so its size varies a little. */
const margin = 1.25;

/** Rounds to one digit, so that steps which got the same page get the same assertion. */
function rounded(bytes: number, round: (value: number) => number): number {
  const unit = 10 ** Math.floor(Math.log10(Math.max(1, bytes)));
  return round(bytes / unit) * unit;
}

/** Returns an assertion that fails the sizes in `failed`, and passes those in `passed` and these statuses. */
export function sizeAssertion(failed: Bins, passed: Bins, statuses: readonly number[]): string {
  const sorted = [...failed, ...passed].sort((one, other) => one.meanBytes - other.meanBytes);
  const ranges = stretchesOf(sorted, (bin) => passed.includes(bin)).map((range) => {
    const below = sorted.slice(0, sorted.indexOf(range[0]!)).filter((bin) => failed.includes(bin));
    const above = failed.filter((bin) => !below.includes(bin));
    const [max, min] = [largestIn(below), smallestIn(above)];
    const [high, low] = [rounded(max * margin, Math.ceil), rounded(min / margin, Math.floor)];
    const limits = [
      below.length > 0 && `response.bodyBytes > ${high < smallestIn(range) ? high : max}`,
      above.length > 0 && `response.bodyBytes < ${low > largestIn(range) ? low : min}`,
    ];
    return limits.filter(Boolean).join(' && ');
  });
  return expecting([...statuses.map((status) => `response.status == ${status}`), ...ranges].join(' || '));
}

/** Returns the origin of an address, if it has one, and its path. */
const partsOf = (address: string): readonly [string | undefined, string] => {
  const [, origin, path = ''] = /^([^/]+\/\/[^/]*)?(.*)$/s.exec(address)!;
  return [origin, path];
};

/** Returns whether no word is left of a path, so that it may stand for any page. */
export const isWhollyMasked = (address: string): boolean => /^[^a-z]*\*[^a-z]*$/i.test(partsOf(address)[1]);

/** Returns an assertion that demands a masked address, or that fails it. */
export function addressAssertion(address: string, isWanted: boolean): string {
  const not = isWanted ? '' : '!';
  const [origin, path] = partsOf(address);
  if (origin !== undefined && !origin.includes(hidden))
    return expecting(`${not}response.url.startsWith("${origin}${path.split(hidden, 1)[0]!}")`);
  if (!path.includes(hidden)) return expecting(`response.path ${isWanted ? '==' : '!='} "${path}"`);
  if (isWhollyMasked(address)) return '{ type: bodyContains, text: WORDS OF THE RIGHT PAGE }';
  const pattern = path.replaceAll('.', '[.]').replaceAll(hidden, '.*');
  return expecting(`${not}response.path.matches("^${pattern}$")`);
}
