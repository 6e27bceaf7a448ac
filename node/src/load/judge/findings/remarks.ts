import { clip } from '../../../lib/text/clip.ts';
import { formatCounted, shortTime } from '../../../lib/text/format-number.ts';
import type { RunReport } from '../../result/schema/report.ts';
import { loadWords, stepWords } from '../../figures/names.ts';
import { measuredSteps } from '../../figures/steps.ts';
import { choosesStep } from '../../plan/step-classes.ts';
import { endedEarly } from './failed-requests.ts';
import { iterationsText, ratesText } from '../../figures/run.ts';
import { iapQuotaText } from '../iap-quota.ts';
import { type Note, noteOf, remarks } from './note.ts';
import { partlyJudged } from '../../figures/thresholds.ts';

// What a headline adds to the outcome of a run.

/** The JSON result lists them all. */
const maxScenariosNamed = 5;

/**
 * Lists what leaves the exit code at 0 but rules out a green headline, the weightiest first. Each reservation can follow
 * "but" in a headline, and the remarks after it have its details.
 */
export const reservationsOf = (report: RunReport): readonly Note[] =>
  [usedUpQuota, dilution, missingValues, weakReadings, stepsWithoutValue, lostConnections, unfinishedStops].flatMap(
    (notesOf) => notesOf(report),
  );

const reservation = (clause: string, ...details: readonly string[]): readonly Note[] => [
  ...noteOf('reservation', clause, clause),
  ...remarks(...details),
];

function usedUpQuota(report: RunReport): readonly Note[] {
  const text = iapQuotaText(report);
  return text === null ? [] : reservation(text);
}

/** The list of thresholds says which would fail with `only`. */
function dilution({ thresholds = [] }: RunReport): readonly Note[] {
  const count = thresholds.filter(({ undiluted, passed }) => passed && undiluted !== undefined).length;
  if (count === 0) return [];
  return reservation(`${formatCounted(count, 'threshold')} would fail without the steps that dilute the result`);
}

/** The missing values may be the very ones that would fail a threshold. */
function missingValues(report: RunReport): readonly Note[] {
  const partly = partlyJudged(report);
  return partly === null ? [] : reservation(partly.summary, partly.cause, partly.remedy);
}

/** A query can keep its limit because of a gap that nobody looked for, or because its window reaches far before the load. */
function weakReadings({ thresholds = [], metrics = [], run }: RunReport): readonly Note[] {
  for (const { name, isUnchecked, coverage, resolutionMs = 0 } of metrics) {
    if (!thresholds.some(({ condition, passed }) => passed && condition?.metric === name)) continue;
    if (isUnchecked) return reservation(`tutti could not check that the samples of "${clip(name)}" cover the load`);
    if (coverage !== undefined && resolutionMs > run.durationMs)
      return reservation(
        `"${clip(name)}" is too coarse for this run`,
        `each of its values stands for ${shortTime(resolutionMs)}, which is longer than the load; test for longer, or use a shorter window`,
      );
  }
  return [];
}

/** A threshold for each value does not judge a step that never had one, which may be the slow one. */
function stepsWithoutValue(report: RunReport): readonly Note[] {
  for (const { condition, passed } of report.thresholds ?? []) {
    if (condition?.split === undefined || passed !== true) continue;
    const { steps = [] } = report.splits?.find(({ name }) => name === condition.split) ?? {};
    const [first, ...more] = measuredSteps(report).filter(
      (each) =>
        each.response.count > 0 &&
        (condition.scenario ?? each.scenario) === each.scenario &&
        choosesStep(condition, each) &&
        !steps.some(({ scenario, step }) => scenario === each.scenario && step === each.name),
    );
    if (first === undefined) continue;
    const where =
      stepWords(first, report) + (more.length > 0 ? ` and ${formatCounted(more.length, 'other step')}` : '');
    return reservation(
      `a threshold for each ${condition.split} has not judged ${where}`,
      'no request there had a value; give such steps a threshold of their own, and this one a "step" or a "scenario"',
    );
  }
  return [];
}

/** A run whose users were thrown out had less load than it seems. */
function lostConnections(report: RunReport): readonly Note[] {
  const lost = endedEarly(report);
  return lost === null ? [] : reservation(lost.users, lost.kinds);
}

/** Such users may have left sessions or data behind, although no request has failed. */
function unfinishedStops({ run, scenarios }: RunReport): readonly Note[] {
  const users = scenarios.flatMap(({ name, unfinishedStops: count }) =>
    count ? [`${formatCounted(count, 'user')} of "${clip(name)}"`] : [],
  );
  if (users.length === 0) return [];
  const who = users.slice(0, maxScenariosNamed).join(', ') + (users.length > maxScenariosNamed ? ' and others' : '');
  const why = run.ended === 'stopped' ? 'a stop waits only a few seconds' : 'raise config.gracefulStop to wait longer';
  return reservation('not all users finished onStop', `onStop was cut short or never ran for ${who}; ${why}`);
}

/** Lists what is worth knowing about a run, but does not change its headline. */
export const sideRemarks = (report: RunReport): readonly Note[] =>
  remarks(
    ...(report.splits ?? []).map(({ name, rows }) =>
      rows.length === 0 && report.totals.requests > 0 ? `no request had a value of the split "${name}"` : null,
    ),
    report.run.baseline === undefined ? null : `compared with the baseline ${report.run.baseline}`,
    ...(report.baseline?.notes ?? []),
    ...unmeasuredFailures(report),
    neverRanText(report),
    ...overrunTexts(report),
    tooShortText(report),
  );

/** No total has these failures, but they leave gaps in what the scenario watches. */
const unmeasuredFailures = ({ scenarios }: RunReport): readonly string[] =>
  scenarios
    .filter(({ measured, failed }) => measured === false && failed > 0)
    .slice(0, maxScenariosNamed)
    .map(
      ({ name, failed }) =>
        `"${clip(name)}" is not included in the totals, but failed ${formatCounted(failed, 'time')}`,
    );

function neverRanText({ neverRan = [] }: RunReport): string | null {
  if (neverRan.length === 0) return null;
  const named = neverRan.slice(0, maxScenariosNamed).map((name) => `"${clip(name)}"`);
  const more = neverRan.length > named.length ? ` and ${neverRan.length - named.length} more` : '';
  return `${formatCounted(neverRan.length, 'scenario')} never ran: ${named.join(', ')}${more}`;
}

const overrunTexts = ({ loads = [] }: RunReport): readonly string[] =>
  loads.flatMap(({ scenarios, overruns = 0, books, iterationsPerSecond }) => {
    const which = iterationsText(overruns, books.fired) + (loads.length > 1 ? ` of ${loadWords(scenarios)}` : '');
    return overruns === 0
      ? []
      : [`${which} took longer than the pacing; the users reached ${ratesText(iterationsPerSecond)}`];
  });

function tooShortText({ tooShortFor: [first, ...others] = [] }: RunReport): string | null {
  if (first === undefined) return null;
  const more = others.length > 0 ? ` and ${formatCounted(others.length, 'other scenario')}` : '';
  return `the run was too short for "${first}"${more} to reach a steady load, so a longer run would have other rates`;
}

/** Says what the teardown has done after a failed setup, or returns null. */
export function leftovers(report: RunReport): string | null {
  if (report.setup?.state !== 'failed' || report.teardown === undefined) return null;
  return (
    teardownFailure(report) ?? "the teardown ran only the steps that use the setup's values, so look for leftovers"
  );
}

/** Returns why the target may not have been cleaned up, or null. */
export function teardownFailure({ teardown }: RunReport): string | null {
  if (teardown?.state !== 'failed' && teardown?.state !== 'skipped') return null;
  const { state, reason } = teardown;
  return `the teardown ${state === 'failed' ? 'failed' : 'did not run'}${reason === undefined ? '' : `: ${reason}`}`;
}

/** Says that its duration or its last stage ended a load before all its iterations were due. Returns null otherwise. */
export function cappedIterations({ run, books, loads = [] }: RunReport): string | null {
  if (run.ended !== 'completed') return null;
  const capped = (what: string, due: number | null, all = 0): readonly string[] =>
    due === null || due >= all ? [] : [`${what} reached its planned end after ${iterationsText(due, all)}`];
  const texts =
    loads.length > 1
      ? loads.flatMap((load) => capped(loadWords(load.scenarios), load.books.planned, load.plannedIterations))
      : capped('the run', books.planned, run.plannedIterations);
  return texts.join('; ') || null;
}
