/** Adds up one number for each item, in their order. Returns 0 if there are no items. */
export function sumBy<Item>(items: Iterable<Item>, numberOf: (item: Item, index: number) => number): number {
  let total = 0;
  let index = 0;
  for (const item of items) total += numberOf(item, index++);
  return total;
}

/** Adds up the numbers, in their order. Returns 0 if there are none. */
export const sum = (numbers: Iterable<number>): number => sumBy(numbers, (each) => each);

/** Adds up the numbers that are known. Returns null if none is. */
export const sumOfKnown = (numbers: readonly (number | null)[]): number | null =>
  numbers.reduce((total, each) => (each === null ? total : (total ?? 0) + each), null);
