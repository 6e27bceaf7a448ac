import { sumBy } from '../../../lib/sum.ts';
import { findingsOf } from '../../result/findings.ts';
import type { RunEvent, RunReport, Stall } from '../../result/schema/report.ts';
import { clockTime, formatCount, formatMs, formatRunTime } from '../../../lib/text/format-number.ts';
import { periodOf } from '../course/waves.ts';
import { attemptNoun } from '../../figures/steps.ts';
import { everyWords } from '../../figures/run.ts';
import { subjectWords } from '../../figures/names.ts';
import { type Note, noteOf } from './note.ts';
import { outageText } from './outages.ts';

/** An event of the run, a stall of its target, or an outage of a region. */
export interface TimelineEvent extends Omit<RunEvent, 'kind'> {
  readonly kind: RunEvent['kind'] | 'stall' | 'outage';
}

const lengthOf = ({ fromMs, toMs }: Stall): number => toMs - fromMs;

/** Names the step, load or region that all these stalls concern, if there is one. */
function placeOf(stalls: readonly Stall[], report: RunReport): string {
  const { subject } = stalls[0]!;
  if (subject === undefined || stalls.some((each) => each.subject !== subject)) return '';
  return `${stalls.some(({ hasSpread }) => hasSpread) ? ', first' : ''} in ${subjectWords(subject, report)}`;
}

const stallText = (stall: Stall, report: RunReport): string =>
  `the target stalled for ${formatRunTime(lengthOf(stall))}${placeOf([stall], report)}, and ${attemptNoun(report)}s waited up to ${formatMs(stall.longestWaitMs)}`;

/** The charts mark all stalls, but listing more than this many would bury the other events. */
const maxStallsListed = 10;

/** Returns the events, outages and longest stalls, in chronological order. One more event counts the other stalls. */
export function eventsOf(report: RunReport): readonly TimelineEvent[] {
  const { events = [], stalls = [], outages = [] } = report;
  const byLength = stalls.toSorted((one, other) => lengthOf(other) - lengthOf(one));
  const longest = byLength.slice(0, stalls.length > maxStallsListed ? maxStallsListed - 1 : maxStallsListed);
  const others = stalls.filter((stall) => !longest.includes(stall));
  const eventOf = ({ fromMs }: Stall, text: string): TimelineEvent => ({ atMs: fromMs, kind: 'stall', text });
  const listed = longest.map((stall) => eventOf(stall, stallText(stall, report)));
  if (others.length > 0)
    listed.push(eventOf(others[0]!, `the first of ${formatCount(others.length)} further stalls, which are not listed`));
  // The nodes of a lost region have events of their own.
  for (const outage of outages.filter(({ kind }) => kind !== 'lost').slice(0, maxStallsListed))
    listed.push({ atMs: outage.fromMs, kind: 'outage', text: outageText(outage) });
  return [...events, ...listed].sort((one, other) => one.atMs - other.atMs);
}

/** Returns for how long the target stalled in a span of run time, by default the whole run. */
export function stalledMs({ stalls = [] }: RunReport, { fromMs, toMs } = { fromMs: 0, toMs: Infinity }): number {
  return sumBy(stalls, (stall) => Math.max(0, Math.min(toMs, stall.toMs) - Math.max(fromMs, stall.fromMs)));
}

export const stallNote = (report: RunReport): readonly Note[] => noteOf('stalls', stallsText(report));

/** Summarizes the stalls of a run. Returns null if there were none. */
export function stallsText(report: RunReport): string | null {
  const { stalls = [] } = report;
  if (stalls.length === 0) return null;
  const length = formatRunTime(stalledMs(report));
  const [first, last, place] = [stalls[0]!, stalls.at(-1)!, placeOf(stalls, report)];
  // The sentence on these waves has their times and their period.
  const waves = findingsOf(report, 'target').find(({ figures }) => figures['stalls'] === stalls.length)?.figures;
  if (waves && !endsInStall(report))
    return `the target stalled in ${formatCount(stalls.length)} of its ${formatCount(waves['occurrences']!)} slow periods, for ${length}`;
  const text =
    stalls.length === 1
      ? `the target stalled for ${length}${place}, at ${clockTime(first.fromMs)}`
      : `between ${clockTime(first.fromMs)} and ${clockTime(last.toMs)}, the target stalled ${formatCount(stalls.length)} times${place}${everyWords(periodOf(stalls, edgeMs / 2))}, for ${length} in total`;
  if (endsInStall(report)) return `${text}; ${attemptNoun(report)}s still hung when the load ended`;
  const longestMs = stalls.reduce((most, { longestWaitMs }) => Math.max(most, longestWaitMs), 0);
  // The requests of a short stall may never get a response.
  return longestMs > stalledMs(report) + edgeMs
    ? `${text}, and ${attemptNoun(report)}s waited up to ${formatMs(longestMs)}`
    : text;
}

/** Each end of a stall is known to a second. */
const edgeMs = 2_000;

/** Returns whether the load ended while the target stalled. */
export const endsInStall = ({ run, stalls = [] }: RunReport): boolean =>
  run.ended !== null &&
  stalls.some(
    ({ fromMs, toMs, longestWaitMs }) =>
      toMs + edgeMs > run.durationMs && (toMs >= run.durationMs || longestWaitMs > run.durationMs - fromMs),
  );
