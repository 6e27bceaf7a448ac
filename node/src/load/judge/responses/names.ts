import type { ResponseChange, RunReport } from '../../result/schema/report.ts';
import { type Scenarios, stepWords } from '../../figures/names.ts';

// The short texts about changed responses. The live page loads these, and gets the sentences from its node.

type Changed = Pick<ResponseChange, 'scenario' | 'step'>;

const maxStepsNamed = 3;

/** Returns `step "list"`, `steps "list" and "cart"`, or `steps "list", "cart", "pay" and 2 more`. */
export function stepsWords(changes: readonly Changed[], run: Scenarios): string {
  const names = [...new Set(changes.map(({ scenario, step }) => stepWords({ scenario, name: step }, run)))];
  if (names.length === 1) return names[0]!;
  const named = names.slice(0, maxStepsNamed).map((name) => name.replace('step ', ''));
  const last = names.length > named.length ? `${names.length - named.length} more` : named.pop()!;
  return `steps ${named.join(', ')} and ${last}`;
}

/** Returns a clause that names the steps, without any figures. */
export const wrongPageText = (changes: readonly Changed[], run: Scenarios): string =>
  `${stepsWords(changes, run)} may have got the wrong page`;

/** Returns the doubt about a run as a clause, or null if there is none. */
export const doubtText = (report: Pick<RunReport, 'responseChanges' | 'scenarios'>): string | null =>
  report.responseChanges ? wrongPageText(report.responseChanges, report) : null;

/** Returns whether an address has a word that only sign-in pages have. */
export const isSignInPage = (address: string): boolean =>
  /(?<![a-z])(?:log.?[io]n|sign.?[io]n|o?auth(?:orize|enticate)?|sso)(?![a-z])/i.test(address);
