import type { z } from 'zod';
import { orNull } from '../or-null.ts';

/** Returns null if the text is not JSON or does not match the schema. Drops the error, which may quote secrets. */
export function parseJson<Value>(schema: z.ZodType<Value>, text: string): Value | null {
  return orNull(() => schema.parse(JSON.parse(text)));
}
