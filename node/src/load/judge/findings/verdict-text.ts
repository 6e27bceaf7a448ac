import type { RunReport, Verdict } from '../../result/schema/report.ts';
import type { LostLoad } from '../../result/schema/verdict-shapes.ts';
import { clockSpan, clockTime, formatNumber, formatShare } from '../../../lib/text/format-number.ts';
import { flawsOf, isLimitedByTarget } from '../blame.ts';
import { unansweredText } from './outages.ts';
import { rulesOf } from '../../result/compat/counting-rules.ts';
import { clip } from '../../../lib/text/clip.ts';
import { runTimeText } from '../../figures/run.ts';

/**
 * The verdict in words. It describes the measurements and not the target, so it has no colour of its own. The texts
 * contain names, so the caller must escape them for its output format.
 */
export interface VerdictText {
  /** In capitals, such as "VALID" or "DEGRADED, AND STOPPED at 5.4 s of 20.0 s". */
  readonly title: string;
  /** Explains the title, such as "the load was sent as planned, and all measurements arrived". */
  readonly meaning: string;
  /** The title and its meaning as one sentence, without a full stop. */
  readonly sentence: string;
  /** The reasons, followed by the notes. */
  readonly reasons: readonly string[];
}

/** Puts the verdict of a report into the words that the terminal, the page and the report files share. */
export function verdictText(report: RunReport): VerdictText {
  const [title, meaning] = wordsOf(report);
  const { reasons, notes = [] } = report.verdict;
  const marked = notes.map((note) => `note: ${note}`);
  return { title, meaning, sentence: `${title}: ${meaning}`, reasons: [...reasons, ...marked] };
}

/** Names the key of a plan that limits the iterations in flight. */
export const inFlightKey = (run: RunReport['run'], hasSeveralLoads: boolean): string =>
  hasSeveralLoads ? 'maxInFlight' : rulesOf(run).hasMaxInFlight ? 'maxInFlight or workers' : 'workers';

/** Says why iterations may have hit the limit on those in flight, if the measurements do not decide that. */
export const inFlightCause = (run: RunReport['run'], hasSeveralLoads: boolean): string =>
  `the target responds too slowly for this rate, or ${inFlightKey(run, hasSeveralLoads)} is too low`;

function meaningOf(report: RunReport): string {
  const { kind, limitedBy, regions } = report.verdict;
  if (regions) return `${unansweredText(regions)}, which kept the load from being sent as planned`;
  if (isLimitedByTarget(report)) return 'the slow target held back the load, so the times are lower bounds';
  if (limitedBy === 'pacing') return 'the users could not keep the pacing';
  return limitedBy === 'inFlight' ? 'the limit of iterations in flight held back the load' : meanings[kind];
}

function wordsOf(report: RunReport): readonly [title: string, meaning: string] {
  const { run } = report;
  const { kind } = report.verdict;
  if (kind === 'aborted') return ['ABORTED before the start', meanings.aborted];
  if (run.incomplete)
    return [`INCOMPLETE, ABORTED at ${runTimeText(run, clockTime)}`, 'any later measurements are missing'];
  const word = isLimitedByTarget(report) ? 'TARGET-LIMITED' : kind === 'running' ? 'VALID' : kind.toUpperCase();
  const meaning = meaningOf(report);
  // While the run is in progress, the verdict can still change.
  if (run.ended === null) return [`${word} SO FAR`, meaning];
  if (run.ended !== 'stopped' || run.durationMs >= run.plannedDurationMs) return [word, meaning];
  // If a run was stopped early, the verdict covers only the time up to the stop.
  if (kind === 'valid')
    return [`VALID UNTIL IT WAS STOPPED at ${runTimeText(run, clockTime)}`, `until then, ${meanings.valid}`];
  return [`${word}, AND STOPPED at ${runTimeText(run, clockTime)}`, meaning];
}

const meanings = {
  valid: 'the load was sent as planned, and all measurements arrived',
  running: 'the load is being sent as planned',
  'generator-limited': 'the generators could not send the load as planned',
  degraded: 'part of the load or of the measurements is missing',
  aborted: 'no load was sent',
} as const satisfies Record<Verdict['kind'], string>;

/** Returns whether the verdict says that the figures do not describe the planned load. */
export const isDoubtful = ({ kind }: Verdict): boolean => kind === 'degraded' || kind === 'generator-limited';

/**
 * Compares what lost nodes have cost with the plan's `allowLost`, or says why that key does not apply. Null if the plan
 * lacks the key, or if nothing is missing.
 */
export function allowanceText(report: RunReport): string | null {
  const { lost, beyondAllowance } = report.verdict;
  const other = flawsOf(report).find(({ code }) => beyondAllowance?.includes(code));
  if (other !== undefined) return `allowLost covers only lost nodes, but ${other.text}`;
  if (lost === undefined) return null;
  const load = lost.load === undefined ? 'the load' : `load "${clip(lost.load)}"`;
  const where = lost.region === undefined ? '' : ` in region ${clip(lost.region)}`;
  const why = lost.hadNoNode ? ', because the region had no node for a time' : '';
  const allowed = `the plan allows ${formatNumber(lost.allowedShare * 100)} %`;
  return `${formatShare(lost.share, 1)} of ${load}${where} is missing${lostWhen(lost)}${why}, and ${allowed}`;
}

function lostWhen({ during, fromMs, toMs }: LostLoad): string {
  if (during === undefined) return '';
  if (fromMs === undefined || toMs === undefined) return ' at its peaks';
  return ` ${during === 'peak' ? 'at its peak' : 'in the window of a threshold'} (${clockSpan(fromMs, toMs)})`;
}
