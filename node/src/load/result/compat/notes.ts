import { sumBy } from '../../../lib/sum.ts';
import type { RunReport } from '../schema/report.ts';
import { rulesOf } from './counting-rules.ts';

// What reports and comparisons say about a run that was counted by the rules of an earlier release.

type Run = RunReport['run'];
type Compared = Readonly<Record<'before' | 'after', RunReport>>;

/** Returns why a report has no phases and no examples, or null if it has them. */
export const missingDetailsNote = ({ run }: RunReport): string | null =>
  rulesOf(run).hasDetails
    ? null
    : 'This run was counted by the rules of an earlier release, so it has no phases and no examples.';

/** Returns a warning if the rates include requests after the load, and these are over 5 % of all requests. */
export function inflatedRateNotes({ run, totals, timeline = [] }: RunReport): readonly string[] {
  if (rulesOf(run).hasLoadRates) return [];
  const later = timeline.filter(({ fromMs }) => fromMs >= run.durationMs + 1_000);
  return sumBy(later, ({ requests }) => requests) > totals.requests * 0.05
    ? ['The rates are too high: by the rules of an earlier release, they include requests after the end of the load.']
    : [];
}

/** Returns why the rates of a run cannot serve as a baseline, or null if they can. */
export const baselineRatesProblem = (run: Run): string | null =>
  rulesOf(run).hasLoadRates
    ? null
    : 'the baseline has the rates of an earlier release, which include what began after the end of the load';

export const areRatesComparable = ({ before, after }: Compared): boolean =>
  rulesOf(before.run).hasLoadRates === rulesOf(after.run).hasLoadRates;

/** Says how the rules of two runs differ, in sentences without a full stop. */
export const differencesOfRules = (runs: Compared): readonly string[] =>
  [
    rulesOf(runs.before.run).timesUnanswered !== rulesOf(runs.after.run).timesUnanswered &&
      'one run was counted by the rules of an earlier release, so its times leave out unanswered requests',
    !areRatesComparable(runs) &&
      'the rates are not compared, because an earlier release also counted requests that began after the load',
  ].filter((note) => note !== false);

/** Names the runs that lack the batches which a judgement needs, or returns null if both have them. */
export function missingBatchesNote(runs: Compared, names: Readonly<Record<keyof Compared, string>>): string | null {
  const older = (['before', 'after'] as const)
    .filter((side) => runs[side].totals.batches === undefined)
    .map((side) => names[side]);
  if (older.length === 0) return null;
  return `an earlier release measured ${older.join(' and ')}, without the details that tell a change from noise`;
}
