import * as z from 'zod';
import { at } from './raw-values.ts';

/** Returns the option of a union that a mapping names, as an assertion does with its `type`, if there is one. */
export function namedOption(union: z.ZodUnion, mapping: unknown): z.core.$ZodType | undefined {
  if (!(union instanceof z.ZodDiscriminatedUnion)) return undefined;
  const key = union.def.discriminator;
  return union.options.find((option) => option._zod.propValues?.[key]?.has(at(mapping, key) as string));
}
