import type { Path } from './problems.ts';
import type { Declaration } from './kinds/declare.ts';

/** These functions read YAML that may not fit the schema. Checks of a plan read its typed draft instead (draft/). */

export function at(value: unknown, key: string): unknown {
  if (typeof value !== 'object' || value === null || !Object.hasOwn(value, key)) return undefined;
  return (value as Record<string, unknown>)[key];
}

export const valueAt = (root: unknown, path: Path): unknown => path.map(String).reduce(at, root);

export function listAt(value: unknown, key: string): readonly unknown[] {
  const list = at(value, key);
  return Array.isArray(list) ? list : [];
}

export function entriesAt(value: unknown, key: string): readonly [string, unknown][] {
  const mapping = at(value, key);
  return typeof mapping === 'object' && mapping !== null && !Array.isArray(mapping) ? Object.entries(mapping) : [];
}

/** A text of the document that can contain variables. */
export interface PlacedTemplate extends Partial<Pick<Declaration, 'syntax'>> {
  readonly path: Path;
  readonly text: string;
  /** Whether the text is a key or a value of the document. The default is a value. */
  readonly at?: 'key' | 'value';
}

/** Lists the texts in a value of the document, whatever its depth. */
export function textsIn(value: unknown, path: Path, withNames = false): readonly PlacedTemplate[] {
  if (typeof value === 'string') return [{ path, text: value }];
  if (typeof value !== 'object' || value === null) return [];
  const isList = Array.isArray(value);
  return Object.entries(value).flatMap(([key, child]) => {
    const place = [...path, isList ? Number(key) : key];
    const name: readonly PlacedTemplate[] = withNames && !isList ? [{ path: place, text: key, at: 'key' }] : [];
    return [...name, ...textsIn(child, place, withNames)];
  });
}
