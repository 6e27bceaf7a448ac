/** Splits a name such as `X-CSRFToken` or `order_id` into words in lower case. */
export function wordsOf(name: string): readonly string[] {
  const withoutAccents = name.normalize('NFD').replace(/\p{M}/gu, '');
  return (withoutAccents.match(/[A-Z]+(?![a-z])\d*|[A-Z]?[a-z]+\d*|\d+/g) ?? []).map((word) => word.toLowerCase());
}

/** Returns whether a value looks random: it has no spaces, and has digits or is long with several capitals. */
export const looksRandom = (value: string): boolean =>
  value.length >= 8 && !/\s/.test(value) && (/\d/.test(value) || /^(?=.*[A-Z].*[A-Z].*[A-Z]).{20,}$/.test(value));

/** Returns the words of a name, separated by spaces: `order id` for `orderId`. */
export const spaced = (name: string): string => wordsOf(name).join(' ');
