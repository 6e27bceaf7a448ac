/** Returns the most frequent value. In a tie, the first value wins. */
export function mostFrequent<Value>(values: readonly Value[]): Value | undefined {
  const counts = new Map<Value, number>();
  for (const value of values) counts.set(value, (counts.get(value) ?? 0) + 1);
  return [...counts].sort((a, b) => b[1] - a[1])[0]?.[0];
}

/** A `Map` or a `WeakMap`. */
type Store<Key, Value> = Pick<Map<Key, Value>, 'has' | 'get'> & { set(key: Key, value: Value): unknown };

/** Returns the value of a key. If the map lacks the key, adds the result of `create` first. */
export function getOrAdd<Key, Value>(map: Store<Key, Value>, key: Key, create: () => Value): Value {
  if (!map.has(key)) map.set(key, create());
  return map.get(key)!;
}

/** Groups items by a key, like `Map.groupBy`, which Node.js 20 lacks. */
export function groupBy<Item, Key = string>(
  items: readonly Item[],
  keyOf: (item: Item) => Key,
): ReadonlyMap<Key, Item[]> {
  const groups = new Map<Key, Item[]>();
  for (const item of items) getOrAdd(groups, keyOf(item), () => []).push(item);
  return groups;
}

/** Returns the first `max` distinct lines, and then a line that says how many more there are. */
export function shortList(lines: Iterable<string>, max: number): readonly string[] {
  const distinct = [...new Set(lines)];
  return distinct.length <= max ? distinct : [...distinct.slice(0, max), `and ${distinct.length - max} more`];
}

/**
 * Returns the first whole number from `least` on that passes a test, which all higher numbers must pass too. The closer
 * the `guess` is, the fewer tests it takes.
 */
export function firstPassing(passes: (number: number) => boolean, least: number, guess: number): number {
  let [failing, passing] = [guess - 1, guess];
  for (let step = 1; !passes(passing); step *= 2) [failing, passing] = [passing, passing + step];
  for (let step = 1; failing >= least && passes(failing); step *= 2)
    [failing, passing] = [Math.max(least - 1, failing - step), failing];
  while (passing - failing > 1) {
    const middle = Math.floor((failing + passing) / 2);
    if (passes(middle)) passing = middle;
    else failing = middle;
  }
  return passing;
}
