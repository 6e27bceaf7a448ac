import { check, checkEqual } from '../difference.ts';
import type { Attempt, Iteration, Replay } from '../model/iteration.ts';
import { rowsOf } from '../model/rows.ts';
import { flatten, mentions, stepsOf } from '../plan.ts';
import { describe } from '../target.ts';
import { attemptsOf, warningsOf, type Outcome } from './report.ts';

/** The traffic of what a warning is about. */
interface Evidence {
  readonly run: Replay;
  readonly figures: Readonly<Record<string, unknown>>;
  /** The last name in the subject, and what follows its `#`. */
  readonly name: string;
  readonly detail: string;
  readonly attempts: readonly Attempt[];
  readonly iterations: readonly Iteration[];
  /** The rows that were sent. Undefined unless the subject is a named set. */
  readonly rows: readonly number[] | undefined;
  /** Includes those that were cut short, because a load may end while they wait for a row. */
  readonly failedIterations: number;
}

const textsOf = (attempts: readonly Attempt[]): string[] => attempts.map(({ chain }) => describe(chain[0]!.message));
const neverRan = ({ attempts }: Evidence): boolean => attempts.length === 0;
/** A warning about the plan cannot know of steps that a failure or a condition skips. */
const ifSent =
  (isTrue: (text: string) => boolean) =>
  ({ attempts }: Evidence): boolean =>
    attempts.length === 0 || textsOf(attempts).some(isTrue);

/** What the warnings and refusals state, by their codes. Null leaves a case unchecked. */
const claims: Readonly<Record<string, (evidence: Evidence) => boolean | null>> = {
  branch_never_taken: neverRan,
  list_always_empty: neverRan,
  missing_content_type: ifSent((text) => !text.includes('content-type')),
  template_in_body_file: ifSent((text) => text.includes('${')),
  header_never_sent: ({ run, name, detail }) =>
    !run.iterations.some(({ attempts }) =>
      attempts.some(
        ({ step, chain }) =>
          step.request && !step.request.headers && (detail || name).toLowerCase() in chain[0]!.message.headers,
      ),
    ),
  few_rows_used: ({ rows, figures }) => (rows ? new Set(rows).size <= Number(figures['usedRows']) : null),
  // Whether every user starts or keeps its pace, and how often `nextRow` runs, depends on the target.
  too_few_unique_rows: ({ run, name, failedIterations, rows, figures }) =>
    rows?.length === figures['rows'] &&
    !run.plan.data![name]!.per &&
    !['nextRow', 'pacing'].some((key) => mentions(run.plan, key))
      ? failedIterations > 0
      : null,
  row_repeated_in_loop: ({ attempts }) =>
    new Set(attempts.map(({ chain }) => JSON.stringify({ ...chain[0]!.marks, round: '' }))).size < attempts.length,
  remainders_missed: ({ iterations, figures }) =>
    new Set(iterations.filter(({ hasFailed }) => !hasFailed).map(({ number }) => number % Number(figures['divisor'])))
      .size < Number(figures['divisor']),
  login_cleared: ({ iterations }) =>
    iterations.every(
      ({ scenario }) =>
        stepsOf(scenario).some(({ clearCookies }) => clearCookies) &&
        flatten(scenario.onStart).some(({ request }) => request),
    ) || null,
  row_changes_after_on_start({ run, name, detail }) {
    const set = run.plan.data?.[name];
    const users = Map.groupBy(
      run.iterations.filter(({ scenario }) => scenario.name === detail),
      ({ user }) => user,
    );
    const rows = set ? [...users.values()].map((each) => rowsOf(each, set).filter((row) => row !== null)) : [];
    // Chance can give a user the same row again, but a set of one row has no other.
    return (
      rows.some((each) => new Set(each).size > 1) || (set?.rows.length === 1 && set.source !== 'setup' ? false : null)
    );
  },
  later_load_gets_other_rows({ run, name, detail }) {
    const { later = [], earlier = [] } = Object.groupBy(run.iterations, ({ scenario }) =>
      scenario.name === detail ? 'later' : 'earlier',
    );
    const [ofLater, ofEarlier] = [rowsOf(later, run.plan.data![name]!), rowsOf(earlier, run.plan.data![name]!)];
    if (ofLater.length === 0 || ofLater.includes(null) || run.plan.scenarios.length > 2) return null;
    return ofLater.some((row) => !ofEarlier.includes(row));
  },
  row_is_not_data: () => false,
  impossible: () => false,
};

/** The claim of each refusal. Its pattern finds the name and the detail that the subject of a warning would have. */
const refusals: readonly (readonly [claim: string, message: RegExp])[] = [
  ['template_in_body_file', /: "(.*)" would send .* as it is/],
  ['header_never_sent', /: no step sends (\S+)/],
  ['login_cleared', /: "(.*)" logs in under "onStart"/],
  ['row_changes_after_on_start', /: "onStart" of "(?=.*the set "(\w+)")(.*?)"/],
  ['later_load_gets_other_rows', /: "(?=.* runs after .* the set "(\w+)")(.*?)"/],
  // No generated plan has these mistakes.
  ['impossible', /RFC 9535|seconds; write|as a number, but|seems to begin with|sends the text/],
];

const claimsIn = (refusal: string) =>
  refusal.split('\n').flatMap((text) =>
    refusals.flatMap(([code, message]) => {
      const [found, name = '', detail = ''] = message.exec(text) ?? [];
      return found === undefined ? [] : { code, subject: `refusal:${name}#${detail}`, text, figures: {} };
    }),
  );

/** Checks what the report of an unmarked plan says about its requests, and why the plan is refused. Returns a note for each kind of warning. */
export function checkWarnings(run: Replay, { report }: Outcome, refusal = ''): string[] {
  if (report.run.ended !== 'completed') return [];
  for (const scenario of report.scenarios)
    for (const { name, distinctRequests } of scenario.steps)
      if (!distinctRequests?.isLowerBound && !name.endsWith('(resources)'))
        checkEqual(
          distinctRequests?.count ?? 0,
          new Set(textsOf(attemptsOf(run, scenario.name, name))).size,
          'the report counts the different requests',
          name,
        );

  const notes = [...warningsOf(report), ...claimsIn(refusal)].map(({ code, subject, text, figures }) => {
    const [, scenario, name = '', detail = ''] = /^\w+:?(?:([^#]*)\/)?([^#]*)#?(.*)/.exec(subject)!;
    const set = run.plan.data?.[name];
    const isTrue = claims[code]?.({
      run,
      figures,
      name,
      detail,
      attempts: attemptsOf(run, scenario === '*' ? undefined : scenario, name),
      iterations: run.iterations.filter((each) => each.scenario.name === name),
      rows: set && rowsOf(run.iterations, set).filter((row) => row !== null),
      failedIterations: report.scenarios.reduce((sum, { failed }) => sum + failed, report.books.cutShort ?? 0),
    });
    check(isTrue !== false, `the warning ${code} is true`, `${subject}: ${text}`);
    return `${isTrue === true ? 'true' : 'not checked'}: ${code}`;
  });
  return [...new Set(notes)];
}
