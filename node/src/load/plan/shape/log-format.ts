import * as z from 'zod';
import { namedOption } from '../named-option.ts';

const formats = z.registry<{ format: number }>();

/** Declares a key that a plan may omit, and the log format that introduced it (cluster/state/compat/formats.ts). */
export const optionalSince = <Shape extends z.ZodType>(format: number, shape: Shape): z.ZodExactOptional<Shape> =>
  since(format, shape.exactOptional());

/** Declares the log format that introduced one of the values of a key. */
export function since<Shape extends z.ZodType>(format: number, shape: Shape): Shape {
  // Older keys may have the same shape.
  const copy = shape.clone();
  formats.add<z.ZodType>(copy, { format });
  return copy;
}

/** Returns the newest log format among the keys and values in a stored value, or 0 if every version knows them all. */
export function logFormatOf(shape: z.core.$ZodType, value: unknown): number {
  const ofParts = value == null ? [] : partsOf(shape, value).map((part) => logFormatOf(...part));
  return Math.max(formats.get(shape)?.format ?? 0, ...new Set(ofParts));
}

function partsOf(shape: z.core.$ZodType, value: unknown): readonly (readonly [z.core.$ZodType, unknown])[] {
  if (shape instanceof z.ZodExactOptional || shape instanceof z.ZodNullable || shape instanceof z.ZodLazy)
    return [[shape.unwrap(), value]];
  if (shape instanceof z.ZodArray) return (value as unknown[]).map((item) => [shape.element, item]);
  if (shape instanceof z.ZodUnion) {
    const option = namedOption(shape, value) ?? shape.options.find((each) => z.safeParse(each, value).success);
    return option === undefined ? [] : [[option, value]];
  }
  const mapping = value as Record<string, unknown>;
  const fields = shape instanceof z.ZodObject ? Object.entries<z.ZodType>(shape.shape) : [];
  return fields.flatMap(([key, field]) => (mapping[key] === undefined ? [] : [[field, mapping[key]]]));
}
