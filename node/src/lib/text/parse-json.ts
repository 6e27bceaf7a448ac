import type { z } from 'zod';

/** Returns null if the text is not JSON or does not match the schema. Drops the error, which may quote secrets. */
export function parseJson<Value>(schema: z.ZodType<Value>, text: string): Value | null {
  try {
    return schema.parse(JSON.parse(text));
  } catch {
    return null;
  }
}
