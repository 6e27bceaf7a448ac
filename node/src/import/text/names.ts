import { builtinVariables } from '../../load/syntax/template.ts';
import { getOrAdd } from '../../lib/collections.ts';
import { wordsOf } from '../../lib/text/words.ts';

export { looksRandom, spaced, wordsOf } from '../../lib/text/words.ts';

export const singular = (word: string): string => word.replace(/ies$/, 'y').replace(/(?<=ss|x|sh)es$|(?<![su])s$/, '');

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
