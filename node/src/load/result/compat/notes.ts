import type { RunReport } from '../schema/report.ts';
import { rulesOf } from './counting-rules.ts';

// What reports and comparisons say about a run that was counted by the rules of an earlier release.

type Run = RunReport['run'];

/** Returns why a report has no phases and no examples, or null if it has them. */
export const missingDetailsNote = ({ run }: RunReport): string | null =>
  rulesOf(run).hasDetails
    ? null
    : 'This run was counted by the rules of an earlier release, so it has no phases and no examples.';

/** Returns a warning if the rates include requests after the load, and these are over 5 % of all requests. */
export function inflatedRateNotes({ run, totals, timeline = [] }: RunReport): readonly string[] {
  if (rulesOf(run).hasLoadRates) return [];
  const later = timeline.filter(({ fromMs }) => fromMs >= run.durationMs + 1_000);
  return later.reduce((sum, { requests }) => sum + requests, 0) > totals.requests * 0.05
    ? ['The rates are too high: by the rules of an earlier release, they include requests after the end of the load.']
    : [];
}

/** Returns why the rates of a run cannot serve as a baseline, or null if they can. */
export const baselineRatesProblem = (run: Run): string | null =>
  rulesOf(run).hasLoadRates
    ? null
    : 'the baseline has the rates of an earlier release, which include what began after the end of the load';
