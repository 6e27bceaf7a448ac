import { groupBy } from '../../lib/collections.ts';
import { TuttiError } from '../../lib/errors.ts';
import { visibleText } from '../../lib/escape/terminal.ts';
import { clip } from '../../lib/text/clip.ts';
import { doubtAbout, headlineOf } from '../judge/index.ts';
import { shortName } from '../plan/limits.ts';
import type { RunReport } from '../result/schema/report.ts';
import { actualLoadText, deviationText } from '../figures/run.ts';
import { stepsOf } from '../figures/steps.ts';
import { attemptsOf } from '../figures/times.ts';
import type { KeptRun } from '../result/schema/kept-run-shape.ts';
import { worstFailures } from '../figures/undiluted.ts';

export type { KeptRun };

/** The response to `GET /runs`, and the output of `tutti runs --json`. */
export interface RunList {
  /** The newest comes first. */
  readonly runs: readonly KeptRun[];
  /** A message for each file that cannot be read, with its name. */
  readonly problems: readonly string[];
}

const maxStepsInOutline = 10;

/**
 * Identifies an unnamed plan by its file and its steps. Its hash would not work, because options and a baseline change it.
 */
function outlineOf(report: RunReport): readonly string[] {
  const { planFile } = report.run;
  const steps = stepsOf(report).slice(0, maxStepsInOutline);
  return [...(planFile === undefined ? [] : [planFile]), ...steps.map(({ scenario, name }) => `${scenario}/${name}`)];
}

/** Returns whether two runs have the same plan and profile, whatever their targets and loads. */
export function isSamePlan(one: RunReport, other: RunReport): boolean {
  const [first, second] = [one, other].map((each) =>
    JSON.stringify([each.run.planName ?? outlineOf(each), each.run.profile]),
  );
  return first === second;
}

/** The text stays as it is for a run without a profile or `loads`, so that its trend continues after an upgrade. */
function seriesOf(report: RunReport): string {
  const { planName, target, load, profile = [] } = report.run;
  const loads = (report.loads ?? []).map((each) => [each.name, each.load, each.afterMs, each.regions]);
  return JSON.stringify([planName ?? outlineOf(report), target, load, ...[profile].flat(), ...loads]);
}

/** Summarizes a run for a list. `fallbackAt` is the time to show if the run never started. */
export function summarize(report: RunReport, key: string, fallbackAt: string): KeptRun {
  const { run, totals } = report;
  const { outcome, tone, reason } = headlineOf(report);
  const { only, ...failures } = worstFailures(totals);
  const title = shortName(run.planName ?? run.planFile ?? run.target ?? null) ?? 'Unnamed plan';
  const isAsPlanned = doubtAbout(report) === null && run.ended === 'completed' && deviationText(report) === null;
  return {
    key,
    id: run.id,
    ...(run.label !== undefined && { label: run.label }),
    at: run.startedAt ?? fallbackAt,
    plan: run.profile ? `${title} (${run.profile})` : title,
    load: actualLoadText(report) ?? null,
    ...(report.loadChanges.length > 0 && { isLoadChanged: true }),
    target: run.target ?? null,
    series: isAsPlanned && report.responseChanges === undefined ? seriesOf(report) : null,
    headline: { outcome, tone, reason },
    durationMs: run.durationMs,
    requestsPerSecond: totals.requestsPerSecond,
    attempts: attemptsOf(totals),
    failed: totals.failedRequests,
    ...(only !== undefined && { undiluted: { only, ...failures } }),
    response: totals.response,
  };
}

export const newestFirst = (runs: readonly KeptRun[]): readonly KeptRun[] =>
  runs.toSorted((one, other) => Date.parse(other.at) - Date.parse(one.at));

/** Returns the name that selects this run on the command line: its id, or its key if other runs have the same id. */
export const nameOf = (run: KeptRun, runs: readonly KeptRun[]): string =>
  run.key.startsWith('gs://') || runs.some(({ id, key }) => id === run.id && key !== run.key) ? run.key : run.id;

const maxRunsNamed = 5;

/**
 * Finds a run by its key, else the newest run with this id, else a run whose id begins with the name (with or without
 * `run-`). Returns null if none matches. Throws RUN_NOT_FOUND if several ids begin with the name.
 */
export function findRun<Run extends Pick<KeptRun, 'id' | 'key'>>(runs: readonly Run[], name: string): Run | null {
  const exact = runs.find(({ key }) => key === name) ?? runs.find(({ id }) => id === name);
  if (exact !== undefined || name === '') return exact ?? null;
  const found = runs.filter(({ id }) => id.startsWith(name) || id.startsWith(`run-${name}`));
  const ids = [...new Set(found.map(({ id }) => id))];
  if (ids.length <= 1) return found[0] ?? null;
  const named = ids.slice(0, maxRunsNamed).join(', ') + (ids.length > maxRunsNamed ? ', ...' : '');
  throw new TuttiError(
    'RUN_NOT_FOUND',
    visibleText(`"${clip(name)}" matches ${ids.length} runs (${named}); give more of the id`),
  );
}

/** Runs of the same test, oldest first. */
export type Trend = readonly [KeptRun, KeptRun, ...KeptRun[]];

/** Returns a trend for each test that has at least two runs with responses. The most recently run test comes first. */
export function trendsOf(runs: readonly KeptRun[]): readonly Trend[] {
  const measured = runs.filter(({ series, response }) => series !== null && response.count > 0);
  return [...groupBy(measured, ({ series }) => series).values()]
    .map((series): readonly KeptRun[] => series.reverse())
    .filter((series): series is Trend => series.length > 1);
}
