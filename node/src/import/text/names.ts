import { builtinVariables } from '../../load/plan/template/template.ts';
import { getOrAdd } from '../../lib/collections.ts';

/** Splits a name such as `X-CSRFToken` or `order_id` into words in lower case. */
export function wordsOf(name: string): readonly string[] {
  const withoutAccents = name.normalize('NFD').replace(/\p{M}/gu, '');
  return (withoutAccents.match(/[A-Z]+(?![a-z])\d*|[A-Z]?[a-z]+\d*|\d+/g) ?? []).map((word) => word.toLowerCase());
}

export const singular = (word: string): string => word.replace(/ies$/, 'y').replace(/(?<=ss|x|sh)es$|(?<![su])s$/, '');

/** Returns whether a value looks random: it has no spaces, and has digits or is long with several capitals. */
export const looksRandom = (value: string): boolean =>
  value.length >= 8 && !/\s/.test(value) && (/\d/.test(value) || /^(?=.*[A-Z].*[A-Z].*[A-Z]).{20,}$/.test(value));

/** Names that mean something else in a template or an expression. */
const celWords = 'as break const continue else false for function if import in let loop namespace null package return';
const otherWords =
  'true type var vars void while int uint double bool string bytes list map env event message response secret';
const reserved = new Set<string>([...builtinVariables, ...celWords.split(' '), ...otherWords.split(' ')]);

/** Hands out unique names. */
export class Names {
  readonly #taken = new Set<string>();
  readonly #variables = new Map<string, string>();
  /** The next number to try for each name, so that thousands of equal names do not take quadratic time. */
  readonly #nextNumbers = new Map<string, number>();

  /** Returns the name if it is free, and otherwise numbers it: `cart (2)`, or `cart_2` with the separator `_`. */
  unique(name: string, separator?: string): string {
    let free = name;
    const key = JSON.stringify([name, separator]);
    let number = this.#nextNumbers.get(key) ?? 2;
    for (; this.#taken.has(free); number++)
      free = separator === undefined ? `${name} (${number})` : `${name}${separator}${number}`;
    this.#nextNumbers.set(key, number);
    this.#taken.add(free);
    return free;
  }

  /** Returns a name in camel case that templates and expressions can use. */
  variable(hint: string): string {
    const words = wordsOf(hint.replace(/^x-/i, '')).slice(-5);
    const name = words.map((word, at) => (at === 0 ? word : word[0]!.toUpperCase() + word.slice(1))).join('');
    return this.unique(/^[a-z]/.test(name) ? (reserved.has(name) ? `${name}Value` : name) : `value${name}`, '');
  }

  /** Like `variable`, but returns the same name for the same key. Calls `onNew` the first time. */
  variableFor(key: string, hint: string, onNew?: (name: string) => void): string {
    const isNew = !this.#variables.has(key);
    const name = getOrAdd(this.#variables, key, () => this.variable(hint));
    if (isNew) onNew?.(name);
    return name;
  }
}

/** Returns the words of a name, separated by spaces: `order id` for `orderId`. */
export const spaced = (name: string): string => wordsOf(name).join(' ');
