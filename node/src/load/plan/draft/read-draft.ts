import * as z from 'zod';
import { type PlanDraft, notAMapping } from './draft.ts';
import { namedOption } from '../named-option.ts';
import { planSchema } from '../schema/schema.ts';
import { isMapping } from '../resolve/fields.ts';
import { planLimits } from '../limits.ts';
import { keptAsWritten } from '../schema/fields.ts';

/** Reads as much of a plan's YAML as fits the schema. Never throws. */
export const draftOf = (root: unknown): PlanDraft => read(planSchema, root) ?? notAMapping;

/** Returns undefined if the value does not fit. */
function read(schema: z.core.$ZodType, value: unknown): unknown {
  const { def } = (schema as z.core.$ZodTypes)._zod;
  if (def.type === 'nullable' && value === null) return null;
  if (def.type === 'pipe' && keptAsWritten.has(schema)) return read(def.in, value);
  if ('innerType' in def) return read(def.innerType, value);
  // oxlint-disable-next-line typescript/switch-exhaustiveness-check -- zod itself reads the other types
  switch (def.type) {
    case 'unknown':
      return value;
    case 'string':
    case 'number':
    case 'boolean':
      return typeof value === def.type ? value : undefined;
    case 'lazy':
      return read(def.getter(), value);
    case 'object':
      return mapValues(value, (each, key) =>
        Object.hasOwn(def.shape, key) ? (read(def.shape[key]!, each) ?? null) : null,
      );
    case 'record':
      return mapValues(value, (each) => read(def.valueType, each));
    case 'array':
      return Array.isArray(value) ? readList(def, value) : undefined;
    case 'union':
      return readUnion(schema as z.ZodUnion, value);
    default:
      return z.safeParse(schema, value).data;
  }
}

const mapValues = (value: unknown, convert: (each: unknown, key: string) => unknown): object | undefined =>
  isMapping(value)
    ? Object.fromEntries(Object.entries(value).map(([key, each]) => [key, convert(each, key)]))
    : undefined;

function readList({ element, checks = [] }: z.core.$ZodArrayDef, items: readonly unknown[]): readonly unknown[] {
  const maximum = checks.find((check) => check instanceof z.core.$ZodCheckMaxLength)?._zod.def.maximum ?? Infinity;
  // Some rules compare each item with all others, so they get only the start of a list that is far too long.
  const checked = items.slice(0, Math.max(maximum, planLimits.stepsInAll) + 1);
  return checked.map((item) => read(element, item) ?? (isMapping(read(element, {})) ? notAMapping : undefined));
}

/** A mapping with a misspelled `type` is read as the option that fits best, so that an extraction keeps its `name`. */
function readUnion(union: z.ZodUnion, value: unknown): unknown {
  const named = namedOption(union, value);
  if (named !== undefined) return read(named, value);
  const drafts = union.options.map((option) => read(option, value)).filter((draft) => draft !== undefined);
  const gapsIn = (draft: unknown): number => Object.values(draft ?? {}).filter((each) => each === null).length;
  return drafts.sort((one, other) => gapsIn(one) - gapsIn(other))[0];
}
