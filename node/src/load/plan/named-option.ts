import * as z from 'zod';

/** Returns the option of a union that a mapping names, as an assertion does with its `type`, if there is one. */
export function namedOption(union: z.ZodUnion, mapping: unknown): z.core.$ZodType | undefined {
  if (!(union instanceof z.ZodDiscriminatedUnion)) return undefined;
  const key = union.def.discriminator;
  const name = (mapping as Record<string, string> | null)?.[key];
  return union.options.find((option) => option._zod.propValues?.[key]?.has(name));
}
