import type { TestContext } from 'vitest';
import { Unavailable, Unsupported } from './unavailable.ts';

/**
 * Returns what `find` finds. If this machine lacks it, skips the test and prints why; in CI, where nobody would notice,
 * the test fails.
 */
export async function availableOrSkip<Value>(context: TestContext, find: () => Promise<Value>): Promise<Value> {
  try {
    return await find();
  } catch (error) {
    if (!(error instanceof Unavailable) || (process.env.CI && !(error instanceof Unsupported))) throw error;
    process.stderr.write(`NOT CHECKED: ${error.message}\n`);
    return context.skip(error.message);
  }
}
