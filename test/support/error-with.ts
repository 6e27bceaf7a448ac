import { expect } from 'vitest';

/** For `toMatchObject`: an error with this code, whose message contains the text or matches the pattern. */
export function errorWith(code: string, message: string | RegExp): object {
  const matcher: unknown =
    typeof message === 'string' ? expect.stringContaining(message) : expect.stringMatching(message);
  return { code, message: matcher };
}
