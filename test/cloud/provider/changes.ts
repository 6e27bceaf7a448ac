import { isList, isMap, unknownMarker, type Value, type Values } from './values.ts';

/**
 * Returns the dotted paths at which two sets of inputs differ, without list indexes. If a list has another length,
 * `PATH.#` differs as well. The order of the lists in `unordered` does not matter. Unknown values count as changed, as
 * they do for the real providers.
 */
export function changedPaths(before: Values, after: Values, unordered: readonly string[]): readonly string[] {
  const found = new Set<string>();
  const compare = (path: string, left: Value | undefined, right: Value | undefined): void => {
    if (isAbsent(left) && isAbsent(right)) return;
    if (isMap(left) && isMap(right)) {
      for (const name of new Set([...Object.keys(left), ...Object.keys(right)])) {
        compare(path === '' ? name : `${path}.${name}`, left[name], right[name]);
      }
    } else if (isList(left) && isList(right)) {
      const [first, second] = unordered.includes(path) ? [sorted(left), sorted(right)] : [left, right];
      if (first.length !== second.length) found.add(`${path}.#`);
      for (let at = 0; at < Math.max(first.length, second.length); at += 1) compare(path, first[at], second[at]);
    } else if (right === unknownMarker || left !== right) found.add(path);
  };
  compare('', before, after);
  return [...found].sort();
}

/** Whether two paths are the same, or one contains the other. */
export function overlaps(changed: string, path: string): boolean {
  return changed === path || changed.startsWith(`${path}.`) || path.startsWith(`${changed}.`);
}

/** Providers treat null and an empty list like a missing value. */
const isAbsent = (value: Value | undefined): boolean =>
  value === undefined || value === null || (isList(value) && value.length === 0);

function sorted(list: readonly Value[]): readonly Value[] {
  return [...list].sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1));
}
