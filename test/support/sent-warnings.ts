import { expect } from 'vitest';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';

/** Matches each warning about what a run really sent, and no warning about a plan. sent.test.ts checks the former. */
export const sentWarning =
  /used only \d+ of the|all rounds of a loop|had only \d+ of its|sent the same request|never ran in/;

/**
 * Expects no such warning, and no doubt about the responses, in a report or in the output of a command, whose lines may
 * be wrapped.
 */
export function expectSentAsPlanned(result: string | Pick<RunReport, 'warnings' | 'responseChanges'>): void {
  const text = typeof result === 'string' ? result.replaceAll(/\s+/g, ' ') : (result.warnings ?? []).join('\n');
  expect(text).not.toMatch(sentWarning);
  if (typeof result === 'string') expect(text).not.toContain('the wrong page');
  else expect(result.responseChanges).toBeUndefined();
}

export const textsOf = (warnings: readonly { readonly text: string }[] = []): readonly string[] =>
  warnings.map(({ text }) => text);
