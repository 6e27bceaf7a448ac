import {
  formatCount,
  formatNumber,
  shortTime,
  formatRate,
  clockTime,
  formatRunTime,
  formatCounted,
} from '../../lib/text/format-number.ts';
import type { NodeReport, RunReport } from '../result/schema/report.ts';
import { planLimits } from '../plan/limits.ts';
import type { LiveRun, RunProgress } from '../result/progress.ts';
import { clip } from '../../lib/text/clip.ts';

// Formats the rates, the length, the progress and the deviations of a run.

/** Formats a rate with at least two digits. */
export const roundRate = (perSecond: number): string =>
  perSecond >= 10 ? formatCount(perSecond) : formatNumber(Number(perSecond.toPrecision(2)));

/** Returns, for example, ", about every 6 s", or nothing if a trouble has no period. */
export const everyWords = (periodMs: number | undefined): string =>
  periodMs === undefined ? '' : `, about every ${shortTime(Math.round(periodMs / 1_000) * 1_000)}`;

/** Formats a rate of iterations. Adds the rate of requests if the two differ by more than 10 %. */
export function ratesText(ratePerSecond: number, requestsPerSecond = ratePerSecond): string {
  const differs = Math.abs(requestsPerSecond / ratePerSecond - 1) > 0.1;
  return `${shortRate(ratePerSecond)} iterations/s${differs ? ` (${shortRate(requestsPerSecond)} requests/s)` : ''}`;
}

/** Formats a rate. Below 100, it gets three significant digits and no trailing zeros. */
export const shortRate = (perSecond: number): string =>
  perSecond >= 100 ? formatRate(perSecond) : String(Number(perSecond.toPrecision(3)));

/** Returns how long the run took, such as "20.0 s", or "5.4 s of 20.0 s" if it has not reached its planned end. */
export function runTimeText(run: RunReport['run'], format = formatRunTime): string {
  const { durationMs, plannedDurationMs, plannedIterations, ended } = run;
  const isCap = plannedIterations !== undefined || ended === 'completed' || isUnlimited(plannedDurationMs);
  const reached = format(durationMs);
  return durationMs >= plannedDurationMs || isCap ? reached : `${reached} of ${format(plannedDurationMs)}`;
}

/** Returns whether this is the duration of a plan that sets none, and ends with its last iteration. */
export const isUnlimited = (durationMs: number): boolean => durationMs >= planLimits.durationMs;

/** Says for which time a lost node has no measurements. A span that is too short to show has only its start. */
export function lostTimeText({ fromMs, toMs }: NonNullable<NodeReport['lost']>): string {
  const [from, to] = [clockTime(fromMs), clockTime(toMs)];
  return from === to ? `no measurements after ${from}` : `no measurements from ${from} to ${to}`;
}

/** Returns, for example, "120 of 500 iterations". */
export const iterationsText = (count: number, planned: number): string =>
  `${formatCount(count)} of ${formatCounted(planned, 'iteration')}`;

/** Says what a run does before or after its load, or returns null. */
export function stageText({ stage, openedConnections, metricsDueInMs }: RunProgress): string | null {
  if (metricsDueInMs === 0) return "reading the target's metrics";
  if (metricsDueInMs !== undefined)
    return `waiting for the target's metrics, at most ${Math.ceil(metricsDueInMs / 1_000)} s more`;
  if (openedConnections !== undefined) return `opening connections: ${formatCount(openedConnections)} so far`;
  return stage ? `running the ${stage}` : null;
}

/** The JSON result lists them all. */
const maxRegionsNamed = 5;

/** Says how the run differs from the test that was asked for, in ways that its verdict ignores. Null if it does not. */
export function deviationText(report: RunReport): string | null {
  return [missingRegionsText(report), loadChangeText(report)].filter((text) => text !== null).join(', and ') || null;
}

function missingRegionsText({ run, missingRegions = [] }: RunReport): string | null {
  if (missingRegions.length === 0) return null;
  const named = missingRegions.slice(0, maxRegionsNamed).map((name) => clip(name));
  const more = missingRegions.length > named.length ? ` and ${missingRegions.length - named.length} more` : '';
  const regions = `${named.length === 1 ? 'region' : 'regions'} ${named.join(', ')}${more}`;
  return `no load ${run.ended === null ? 'has come' : 'came'} from ${regions}`;
}

/** One change has an element for each load that it affects. */
const changeTimesMs = ({ loadChanges }: RunReport): readonly number[] => [
  ...new Set(loadChanges.map(({ fromMs }) => fromMs)),
];

/** Describes the load of the plan and what became of it, such as "6 iterations/s, changed at 0:04 (6/s to 2/s)". */
export function actualLoadText(report: RunReport): string | undefined {
  const { run, events = [] } = report;
  const changes = changeTimesMs(report).map((fromMs) => {
    const details = events
      .filter(({ kind, atMs }) => kind === 'loadChanged' && atMs === fromMs)
      .map(({ text }) => ` (${text.replace(/^the load changed: /, '')})`);
    return `at ${clockTime(fromMs)}${details.join('')}`;
  });
  if (changes.length === 0) return run.load;
  const when =
    changes.length <= 2
      ? changes.join(' and ')
      : `${changes.length} times, first ${changes[0]!} and last ${changes.at(-1)!}`;
  return [run.load, `changed ${when}`].filter(Boolean).join(', ');
}

/**
 * Describes the current load. The report describes the planned load, which still applies if only the duration changed.
 */
export function loadText({ load, report }: LiveRun): string | undefined {
  const { loads = [] } = report;
  if (loads.length > 1) return `${loads.length} loads`;
  if (report.loadChanges.length === 0 || load.isAsPlanned) return report.run.load;
  const rate = `${Number(load.ratePerSecond?.toPrecision(6))} iterations/s`;
  return `changed to ${load.users === null ? rate : formatCounted(load.users, 'user')}`;
}

function loadChangeText(report: RunReport): string | null {
  const [firstMs, ...later] = changeTimesMs(report);
  if (firstMs === undefined) return null;
  const times = later.length === 0 ? '' : ` ${formatCounted(later.length + 1, 'time')}, first`;
  return `the load was changed${times} at ${clockTime(firstMs)}`;
}
