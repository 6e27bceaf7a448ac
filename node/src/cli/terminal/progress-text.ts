import { visibleText } from '../../lib/escape/terminal.ts';
import { formatBound, type TimeName } from '../../load/figures/times.ts';
import { shareText, worstFailures } from '../../load/figures/undiluted.ts';
import { errorsByCount } from '../../load/figures/errors.ts';
import { isUnlimited, iterationsText, stageText } from '../../load/figures/run.ts';
import { failedThresholdCount, failedThresholds } from '../../load/figures/thresholds.ts';
import { isDoubtful, verdictText } from '../../load/judgement.ts';
import type { LiveRun, RecentFigures, RunProgress } from '../../load/result/progress.ts';
import { clockTime, formatCount, formatCounted, formatRate, shortTime } from '../../lib/text/format-number.ts';
import { silenceOf, silentSteps } from '../../report/content/silent-steps.ts';
import { perSecond } from '../../report/series.ts';
import { formatTime } from '../../report/content/figures.ts';

/** Describes the progress of a run, for both the plain progress line and the terminal view. */

/** Returns the progress as one line: first the live figures, then the totals of the whole run. */
export function describeProgress(progress: RunProgress): string {
  const { nodesFiring, standbyPerSecond } = progress;
  const parts = [
    ...(hasStarted(progress)
      ? [`${progress.state} ${timeText(progress)}`, alarmText(progress), drainingText(progress)]
      : [stageText(progress) ?? progress.state]),
    ...(hasStarted(progress) ? [nowText(progress), wholeRunText(progress)] : []),
    standbyPerSecond === undefined ? null : `standby load of ${standbyPerSecond}/s`,
    nodesFiring > 0 ? formatCounted(nodesFiring, 'node') : null,
  ];
  return visibleText(parts.filter((part) => part !== null).join(' | '));
}

export const hasStarted = ({ elapsedMs, iterations }: RunProgress): boolean => elapsedMs > 0 || iterations.fired > 0;

export const hasEnded = ({ state }: RunProgress): boolean => state === 'finished' || state === 'aborted';

/** Returns, for example, "0:10 of 0:20" or "120 of 500 iterations". */
export function timeText({ elapsedMs, durationMs, iterations, plannedIterations }: RunProgress): string {
  if (plannedIterations !== undefined)
    return iterationsText(iterations.answered + iterations.failed, plannedIterations);
  if (isUnlimited(durationMs)) return clockTime(elapsedMs);
  return `${clockTime(Math.min(elapsedMs, durationMs))} of ${clockTime(durationMs)}`;
}

/** Returns an alarm if no node sends load or the target does not respond, and otherwise null. */
export function alarmText(progress: RunProgress): string | null {
  const { state, nodesFiring, recent } = progress;
  if (hasStarted(progress) && state === 'running' && nodesFiring === 0) return 'NO NODE IS SENDING LOAD';
  return recent !== undefined && recent.silentMs > 0 ? `NO RESPONSE FOR ${shortTime(recent.silentMs)}` : null;
}

/** Something that has gone wrong in the run so far. `what` stays the same while the figures in `text` change. */
export interface Warning {
  readonly what: string;
  readonly text: string;
}

/** Returns the warnings for the plain line: steps without responses, failing thresholds and a bad verdict. */
export function warningsOf(progress: RunProgress, live: LiveRun): readonly Warning[] {
  const { report } = live;
  const { title, reasons } = verdictText(report);
  const silent = alarmText(progress) === null ? silentSteps(live) : [];
  const names = silent.map(({ name }) => name).sort();
  const failing = failedThresholds(report).map(({ text }) => text);
  const texts = [
    ...(silent.length > 0
      ? [`${silenceOf(silent).toUpperCase()} ${silent.length > 1 ? 'STEPS' : 'STEP'} ${firstOf(names)}`]
      : []),
    ...(failing.length > 0 ? [`${failedThresholdCount(report).toUpperCase()}: ${firstOf(failing)}`] : []),
  ];
  return [
    ...texts.map((text) => ({ what: text, text })),
    ...(isDoubtful(report.verdict) ? [{ what: title, text: `${title}: ${firstOf(reasons)}` }] : []),
  ];
}

const maxListed = 3;

function firstOf(texts: readonly string[]): string {
  const more = texts.length - maxListed;
  return [...texts.slice(0, maxListed), ...(more > 0 ? [`and ${formatCount(more)} more`] : [])].join('; ');
}

const maxNodesNamed = 3;

/** Says what a draining run waits for. Returns null in any other state. */
export function drainingText(progress: RunProgress): string | null {
  const { state, draining } = progress;
  const { inFlight } = progress.iterations;
  if (state !== 'draining') return null;
  const stage = stageText(progress);
  if (stage !== null) return stage;
  if (inFlight > 0) {
    const limit = draining === undefined ? '' : `, at most ${Math.ceil(draining.remainingMs / 1_000)} s more`;
    return `waiting for ${formatCounted(inFlight, 'iteration')} in flight${limit}`;
  }
  const nodes = draining?.nodes ?? [];
  const names = nodes.length > maxNodesNamed ? formatCounted(nodes.length, 'node') : nodes.join(', ');
  return `waiting for the last measurements${names === '' ? '' : ` of ${names}`}`;
}

function nowText(progress: RunProgress): string | null {
  if (hasEnded(progress)) return null;
  const { recent, iterationsPerSecond } = progress;
  if (recent === undefined) {
    return progress.state === 'draining' ? null : `now: ${formatCount(iterationsPerSecond)} iterations/s`;
  }
  const { response, dropped } = recent;
  return `now: ${[
    `${formatRate(perSecond(recent.started, recent))} iterations/s`,
    ...(dropped > 0 ? [`${formatCount(dropped)} dropped`] : []),
    // While the run drains, `drainingText` shows a more recent count.
    ...(progress.state === 'draining' ? [] : [`${formatCount(recent.inFlight)} in flight`]),
    `${formatCount(recent.waiting)} waiting`,
    failedText(recent),
    ...(response.count === 0 ? [] : [`p50 ${formatTime(response, 'p50')}`, `p99 ${formatTime(response, 'p99')}`]),
  ].join(', ')}`;
}

function failedText(recent: RecentFigures): string {
  const { failed, errors } = recent;
  const worst = worstFailures(recent);
  const share = worst.only === undefined ? '' : `; ${shareText(worst)} of ${worst.only}`;
  const causes = errorsByCount(errors).map(([cause, count]) => `${formatCount(count)} ${cause}`);
  return `${formatCount(failed)} failed${causes.length === 0 ? '' : ` (${causes.join(', ')}${share})`}`;
}

/** Formats a percentile of the whole run. Returns null if the progress does not have it. */
export function wholeRunTime(
  { responseMsP50, responseMsP99, responseAtLeast = [] }: RunProgress,
  name: TimeName,
): string | null {
  if (name !== 'p50' && name !== 'p99') return null;
  const ms = name === 'p50' ? responseMsP50 : responseMsP99;
  return ms === null ? null : formatBound(ms, responseAtLeast.includes(name));
}

function wholeRunText(progress: RunProgress): string {
  const { requests, failedRequests } = progress;
  const [p50, p99] = [wholeRunTime(progress, 'p50'), wholeRunTime(progress, 'p99')];
  const times = p50 === null || p99 === null ? '' : `, p50 ${p50}, p99 ${p99}`;
  return `whole run: ${formatCounted(requests, 'request')}, ${formatCount(failedRequests)} failed${times}`;
}
