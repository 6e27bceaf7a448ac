import {
  isCollection,
  isMap,
  isNode,
  isScalar,
  isSeq,
  parseDocument,
  type Pair,
  type Scalar,
  type YAMLMap,
} from 'yaml';
import type { Path } from '../problems.ts';
import { at } from '../raw-values.ts';
import { type PlanDocument, readDocument } from './document.ts';
import { withoutLookAlikes } from '../../syntax/look-alikes.ts';

/** These functions change single keys in the text of a plan, and leave all other text as it is. */

/** Replaces the text from `start` to `end`. */
export interface Edit {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

export const edited = (text: string, edit: Edit): string =>
  text.slice(0, edit.start) + edit.text + text.slice(edit.end);

/** Returns the text, repaired if it was pasted, and its document. Returns null if it is too broken to be edited. */
export function editable(original: string): { readonly text: string; readonly document: PlanDocument } | null {
  for (const text of new Set([original, withoutLookAlikes(original)])) {
    const { document } = readDocument(text);
    if (document !== null && Array.isArray(at(document.value, 'scenarios'))) return { text, document };
  }
  return null;
}

/** Sets `profile` without moving any line, so that problems keep their places. A broken plan stays as it is. */
export function withProfile(original: string, profile: string): string {
  const { text } = editable(original) ?? {};
  if (text === undefined) return original;
  const root = rootOf(text);
  const value = JSON.stringify(profile);
  if (root.flow === true || root.has('profile')) return edited(text, editIn(text, root, 'profile', value)!);
  const [start, last] = root.range!;
  const lineEnd = text.indexOf('\n', last - 1);
  const end = lineEnd === -1 ? text.length : lineEnd;
  return edited(text, { start: end, end, text: `\n${indentAt(text, start)}profile: ${value}` });
}

/**
 * Returns the edit that sets the key at `path` to the YAML text `value`, or removes it if that is null. Returns null if
 * there is nothing to remove, and `notMapping` if the key's parent is an alias or another kind of value.
 */
export function editAt(text: string, path: Path, value: string | null): Edit | 'notMapping' | null {
  const key = String(path.at(-1));
  if (value === null && !text.includes(key)) return null;
  const above = path.slice(0, -1);
  const parent = above.reduce<unknown>(
    (node, part) => (isCollection(node) ? node.get(part, true) : node),
    rootOf(text),
  );
  if (isMap(parent)) return editIn(text, parent as Mapping, key, value);
  if (parent != null && !(isScalar(parent) && parent.value === null)) return 'notMapping';
  return value === null ? null : editAt(text, above, `{ ${key}: ${value} }`);
}

/** Returns the edit that puts the YAML text `item` first in a list at the top level, or null if `key` is not a list. */
export function editToPrepend(text: string, key: string, item: string): Edit | null {
  const root = rootOf(text);
  const list = root.get(key);
  if (!isSeq(list)) return list == null ? editIn(text, root, key, `[${item}]`) : null;
  const [start] = list.range!;
  if (list.flow === true) return { start: start + 1, end: start + 1, text: `${item}, ` };
  return { start, end: start, text: `- ${item}${text.slice(text.lastIndexOf('\n', start), start)}` };
}

type Mapping = YAMLMap<Scalar>;

const rootOf = (text: string): Mapping =>
  parseDocument(text, { uniqueKeys: false, stringKeys: true }).contents as Mapping;

/** Returns the spaces that align a new line with this position, which may follow the "- " of a list. */
const indentAt = (text: string, position: number): string =>
  /^\ufeff?((?: |- )*)/.exec(text.slice(text.lastIndexOf('\n', position) + 1))![1]!.replaceAll('-', ' ');

const pairOf = ({ items }: Mapping, key: string): Pair<Scalar> | undefined =>
  items.find((pair) => pair.key.value === key);

/** Sets a key of a mapping to the YAML text `value`, or removes it if that is null. */
function editIn(text: string, mapping: Mapping, key: string, value: string | null): Edit | null {
  const pair = pairOf(mapping, key);
  if (pair === undefined) {
    if (value === null) return null;
    const start = mapping.items[0]?.key.range![0] ?? mapping.range![0] + 1;
    const indent = indentAt(text, start);
    return { start, end: start, text: `${key}: ${value}${mapping.flow === true ? ', ' : `\n${indent}`}` };
  }
  const [keyStart, keyEnd] = pair.key.range!;
  const [valueStart, valueEnd] = isNode(pair.value) ? pair.value.range! : [keyEnd, keyEnd];
  // The range of a block includes the line break after it.
  const end = text.slice(0, valueEnd).trimEnd().length;
  if (value === null) {
    const comma = mapping.flow === true ? (/^(?:\s|#.*)*,/.exec(text.slice(end))?.[0] ?? '') : '';
    return { start: keyStart, end: end + comma.length, text: '' };
  }
  // Replacing only the value keeps its YAML anchor, so aliases get the new value too.
  if (isScalar(pair.value) && valueStart < end) return { start: valueStart, end, text: value };
  return { start: keyStart, end, text: `${key}: ${value}` };
}
