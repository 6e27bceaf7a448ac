import { nearest } from '../../../lib/text/nearest.ts';
import { fieldOf, type Violation, type Path } from '../problems.ts';
import { ourKeysFor, rewriteOf } from '../other-tools/words.ts';
import { at, valueAt } from '../raw-values.ts';
import { schemaAt, type JsonSchema } from './json-schema.ts';

/** Says what was probably meant by the unknown key at the end of `path`: another spelling, another name or another place. */
export function unknownKeyHint(path: Path, root: unknown): Pick<Violation, 'message' | 'mentions' | 'meant'> {
  const key = String(path.at(-1));
  const parent = path.slice(0, -1);
  const known = Object.keys(schemaAt(parent, root)?.properties ?? {});
  const rewrite = rewriteOf(path, valueAt(root, path), known);
  if (rewrite !== undefined) return rewrite;
  const meant = [...(ourKeysFor(key) ?? []), key];
  const near = meant.find((each) => known.includes(each)) ?? nearest(key, known);
  const suggest = (field: Path, shown: string): Pick<Violation, 'message' | 'meant'> => ({
    message: `did you mean ${shown}?${valueAt(root, field) === undefined ? '' : ' That key is there too, so keep only one'}`,
    meant: field,
  });
  if (near !== null) return suggest([...parent, near], `"${near}"`);
  const places = placesNear(parent, known, root);
  for (const name of meant) {
    const place = places.find((each) => hasKey(schemaAt(each, root), name));
    if (place === undefined) continue;
    const field = [...place, name];
    if (place.length > 0) return { ...suggest(field, fieldOf(field)), mentions: field };
    return { message: `"${name}" belongs at the top level of the plan, beside "scenarios"`, meant: field };
  }
  const ofScenario = meant.find((name) => hasKey(schemaAt(['scenarios', 0, 'config'], root), name));
  if (ofScenario !== undefined && places.length > 0)
    return { message: `"${ofScenario}" belongs in the "config" of a scenario, beside its "steps"` };
  // Passing null in place of the plan's values selects no load model, so this searches the keys of all models.
  const models = parent.at(-1) === 'load' || parent.length <= 1 ? schemaAt(['load'], null)!.oneOf! : [];
  const model = models.find((branch) => meant.some((name) => hasKey(branch, name)));
  const list = `known keys: ${known.join(', ')}`;
  if (model === undefined) return { message: list };
  const name = meant.find((each) => hasKey(model, each))!;
  const line = `"model: ${String(model.properties!['model']!.const)}"`;
  if (parent.at(-1) === 'load') return { message: `"${name}" belongs to ${line}; ${list}` };
  return { message: `"${name}" belongs in "load", beside ${line}`, meant: ['load', name] };
}

/** Lists the mappings where a misplaced key may belong: one level down, each level up, `config` and `load`. */
function placesNear(mapping: Path, keys: readonly string[], root: unknown): readonly Path[] {
  if (mapping.includes('assertions') || mapping.includes('extract')) return [];
  const written = valueAt(root, mapping);
  // The headers of a WebSocket step belong into its `websocket`, and not into a new `request`.
  const present = keys.filter((key) => at(written, key) !== undefined);
  // A stray `rps` is meant for the load of the test, and not for `standby.rps`.
  const below = [...new Set([...present, ...keys.filter((key) => key !== 'standby')])].map((key) => [...mapping, key]);
  const above = mapping.flatMap((part, length) => (typeof part === 'string' ? [mapping.slice(0, length)] : []));
  return [...below, ...above.toReversed(), ['config'], ['load']];
}

const hasKey = (schema: JsonSchema | null | undefined, key: string): boolean =>
  Object.hasOwn(schema?.properties ?? {}, key);
