import { escapeRegex } from '../text/templates.ts';
import { jsonIn } from './splitters.ts';

type Holder = Record<string, unknown>;

/** Matches the texts that differ from an example only in their strings, numbers and literals. */
interface Shape {
  readonly pattern: RegExp;
  readonly value: unknown;
  /** The place in `value` of each group of the pattern. */
  readonly slots: readonly { readonly holder: Holder; readonly key: string }[];
}

/** Each further shape slows down the texts that match none. */
const maxShapes = 8;
/** Examples are taken at intervals, which favours the frequent shapes. */
const missesPerExample = 100;
/** Keeps a pattern quick to compile. */
const maxExampleLength = 8_000;

const plain = String.raw`[^"\\\0-\x1f]*`;
const anyString = String.raw`"${plain}(?:\\(?:["\\/bfnrt]|u[\da-fA-F]{4})${plain})*"`;
const anyOther = String.raw`-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null`;
const token = new RegExp(String.raw`(${anyString})\s*:|(${anyString}|${anyOther})|\s+|.`, 'g');

/**
 * Returns a function like `jsonIn` for many objects of few shapes. Its result may lack other keys than `keys` and the
 * contents of lists, and is valid until the next call. `JSON.parse` is slower, and interns millions of short ids.
 */
export function fieldParser(keys: readonly string[]): (text: string) => unknown {
  const shapes: Shape[] = [];
  let misses = 0;
  return (text) => {
    for (const { pattern, value, slots } of shapes) {
      const match = pattern.exec(text);
      if (match === null) continue;
      slots.forEach(({ holder, key }, at) => (holder[key] = scalarOf(match[at + 1]!)));
      return value;
    }
    const value = jsonIn(text);
    const isExample = value !== null && text.length <= maxExampleLength && misses++ % missesPerExample === 0;
    if (isExample && shapes.length < maxShapes) shapes.push(shapeOf(text, keys));
    return value;
  };
}

const scalarOf = (text: string): unknown =>
  text.startsWith('"') && !text.includes('\\') ? text.slice(1, -1) : Number(text) || JSON.parse(text);

function shapeOf(example: string, keys: readonly string[]): Shape {
  const root: Holder = {};
  const open: (Holder | null)[] = [];
  const slots: Shape['slots'][number][] = [];
  /** Where the next value belongs. Null if it is not wanted. */
  let slot: Shape['slots'][number] | null = { holder: root, key: 'value' };
  let source = '';
  for (const [text, name, scalar] of example.matchAll(token)) {
    source +=
      scalar === undefined ? escapeRegex(text) : `(${slot ? '' : '?:'}${text.startsWith('"') ? anyString : anyOther})`;
    if (name !== undefined) {
      const [holder, key] = [open.at(-1), JSON.parse(name) as string];
      slot = holder && keys.includes(key) ? { holder, key } : null;
    } else if (scalar !== undefined) {
      if (slot) slots.push(slot);
      slot = null;
    } else if (text === '{' || text === '[') {
      const inner = text === '{' ? {} : null;
      if (slot) slot.holder[slot.key] = inner ?? [];
      open.push(slot && inner);
      slot = null;
    } else if (text === '}' || text === ']') open.pop();
  }
  return { pattern: new RegExp(`^${source}$`), value: root.value, slots };
}
