import { exitCodes } from '../../../lib/exit-codes.ts';
import { clockTime, formatCounted } from '../../../lib/text/format-number.ts';
import type { Finding, RunReport } from '../../result/schema/report.ts';
import { findingsOf } from '../../result/findings.ts';
import { isLimitedByTarget } from '../blame.ts';
import { isMuchSlower, placeAmong } from '../course/order.ts';
import { attemptNoun } from '../../figures/steps.ts';
import { exitCodeOf, failsByDoubt, isLossAllowed } from '../exit-code.ts';
import { isTotalFailure } from '../../figures/total-failure.ts';
import { doubtText } from '../responses/names.ts';
import { deviationText, runTimeText } from '../../figures/run.ts';
import { failedRequests, failedResources, totalFailureNote } from './failed-requests.ts';
import { heldText } from './held-text.ts';
import { isSameFact, type Note, noteOf, remarks, textsOf } from './note.ts';
import { outageNotes, outagesOf } from './outages.ts';
import { cappedIterations, leftovers, reservationsOf, sideRemarks, teardownFailure } from './remarks.ts';
import { slowdownNotes } from './slowdown-text.ts';
import { stallNote } from './stalls.ts';
import { failedThresholds, flatteredThresholds, thresholdCount, thresholdFailure } from '../../figures/thresholds.ts';
import { allowanceText, isDoubtful } from './verdict-text.ts';

/** How a run went. The texts contain names from the plan, so the caller must escape them for its output format. */
export interface Headline<Each = string> {
  /** For example, "Failed" or "Passed with failures". Begins with Passed or Completed exactly if the exit code is 0. */
  readonly outcome: string;
  /** Why, such as "1 of 2 thresholds failed: the p95 response time was 812 ms, but must be below 500 ms". */
  readonly reason: string;
  /** Selects the colour of the headline, which is the only coloured text above the figures. */
  readonly tone: 'good' | 'warning' | 'bad' | 'neutral';
  /** What the target did, then further problems and the highest sustained rate, as sentences without a full stop. */
  readonly notes: readonly Each[];
}

type Success = 'Passed' | 'Completed';
type Caveat =
  | 'failures'
  | 'lost load'
  | 'failures and lost load'
  | 'outages'
  | 'overload'
  | 'stalls'
  | 'slowdown'
  | 'doubts';
type Unfinished = 'In progress' | 'Failing' | 'Stopped' | 'Aborted' | 'Incomplete';
/** Every outcome that the headline of a run can have. The manual's table needs a row for each. */
export type RunOutcome = Success | `${Success} with ${Caveat}` | 'Failed' | 'Too slow' | 'Inconclusive' | Unfinished;
type RunHeadline = Headline<Note> & { readonly outcome: RunOutcome };

/** Puts the outcome of a run into the words that the terminal, the page and the report files share. */
export function headlineOf(report: RunReport): Headline {
  const headline = notedHeadlineOf(report);
  return { ...headline, notes: textsOf(headline.notes) };
}

/** Like `headlineOf`, with notes among which a caller can still choose. */
export function notedHeadlineOf(report: RunReport): Headline<Note> {
  const outcome = withDoubt(outcomeOf(report), report);
  const headline = withReservations(outcome, reservationsOf(report));
  const notes = [
    ...withFindings(headline.notes, report),
    ...slowdownNotes(report),
    ...sideRemarks(report),
    ...noteOf('held', heldText(report)),
  ];
  return withDeviations({ ...headline, notes }, report);
}

/** Says what the target did and when, the gravest first. Every medium shows these sentences right under the headline. */
export const courseTexts = (report: RunReport): readonly string[] => mainFindings(report).map(({ text }) => text);

/** A cache is expected to have misses. */
export const isDetail = ({ code }: Finding): boolean => code === 'split_cache_share';
const mainFindings = (report: RunReport): readonly Finding[] =>
  findingsOf(report, 'target').filter((each) => !isDetail(each));

/** Puts the findings about the target first. Stalls and outages move up among them, unless they matter least. */
function withFindings(notes: readonly Note[], report: RunReport): readonly Note[] {
  const findings = mainFindings(report);
  const placeOf = ({ code, subject }: Note): number => {
    if (code === 'stalls') return placeAmong(findings, report.stalls);
    return code === 'outage' ? placeAmong(findings, outagesOf(subject, report)) : findings.length;
  };
  const notesAt = (place: number): readonly Note[] => notes.filter((note) => placeOf(note) === place);
  const told = findings.flatMap((finding, at): Note[] => [
    ...notesAt(at),
    { code: 'finding', text: finding.text, finding },
  ]);
  return [...told, ...notesAt(findings.length)];
}

const isFine = ({ tone }: Headline<Note>): boolean => tone === 'good' || tone === 'neutral';

function withReservations(headline: Headline<Note>, reservations: readonly Note[]): Headline<Note> {
  const [first, ...rest] = reservations;
  if (first === undefined || !isFine(headline)) return { ...headline, notes: [...headline.notes, ...reservations] };
  const reason = `${headline.reason}, but ${first.text}`;
  return { ...headline, tone: 'warning', reason, notes: [...rest, ...headline.notes] };
}

/** Deviations are part of the reason, because lists and status records show no notes. A missing region is never green. */
function withDeviations(headline: Headline<Note>, report: RunReport): Headline<Note> {
  const text = deviationText(report);
  if (text === null) return headline;
  if (isFine(headline))
    return {
      ...headline,
      ...(report.missingRegions && { tone: 'warning' }),
      reason: `${headline.reason}, but ${text}`,
    };
  // The reason for an abort stays last, because it may be long and end with a remedy.
  const parts = report.run.state === 'aborted' ? [text, headline.reason] : [headline.reason, text];
  return { ...headline, reason: parts.join('; ') };
}

/**
 * Adds the doubt to a run that it does not fail: one that is in progress or was stopped, or one of an earlier release. It is
 * part of the reason, because lists and the outputs of a stack show no notes.
 */
function withDoubt(headline: RunHeadline, report: RunReport): RunHeadline {
  const doubt = doubtText(report);
  const { outcome, tone, reason } = headline;
  if (doubt === null || tone === 'bad') return headline;
  if (tone === 'warning') return { ...headline, reason: `${reason}; ${doubt}` };
  const word: RunOutcome = outcome === 'Passed' || outcome === 'Completed' ? `${outcome} with doubts` : outcome;
  return { ...headline, outcome: word, tone: 'warning', reason: `${reason}, but ${doubt}` };
}

/** Lists what makes a run fail. Empty if nothing does. */
export function failureNotes(report: RunReport): readonly Note[] {
  const onlyRepeatsTotal = isTotalFailure(report) && failedThresholds(report).every(({ isDefault }) => isDefault);
  const stops = (report.thresholds ?? []).filter(({ stoppedRun }) => stoppedRun);
  return [
    ...noteOf('failure', onlyRepeatsTotal ? null : thresholdFailure(report), 'thresholds'),
    ...totalFailureNote(report),
    ...noteOf('failure', failsByDoubt(report) ? doubtText(report) : null, 'doubt'),
    ...noteOf('failure', report.baseline?.failure, 'baseline'),
    ...noteOf('failure', teardownFailure(report), 'teardown'),
    ...stops.flatMap(({ text }, at) => noteOf('failure', `the run was stopped because of ${text}`, `stop ${at}`)),
  ];
}

/** The first outcome that applies wins, so they stand in the order of their weight. */
function outcomeOf(report: RunReport): RunHeadline {
  const { run, verdict, thresholds = [], skippedThresholds = [] } = report;
  if (verdict.kind === 'aborted') {
    const [outcome, tone] = run.ended === 'stopped' ? (['Stopped', 'warning'] as const) : (['Aborted', 'bad'] as const);
    return { outcome, tone, reason: 'the run ended before it sent any load', notes: remarks(leftovers(report)) };
  }
  const failures = failureNotes(report);
  const failed = failedRequests(report);
  const [flattered, ofResources] = [flatteredThresholds(report), failedResources(report)];
  const [stalls] = stallNote(report);
  const problems = [
    ...failures,
    ...outageNotes(report.outages),
    ...remarks(flattered),
    ...noteOf('failedRequests', failed?.text),
    ...remarks(ofResources),
    ...stallNote(report),
    ...remarks(cappedIterations(report)),
  ];
  /** Without a reason of its own, a headline has the first of the problems. */
  const headline = (outcome: RunOutcome, tone: Headline['tone'], reason?: string): RunHeadline =>
    reason === undefined
      ? { outcome, tone, reason: problems[0]!.text, notes: problems.slice(1) }
      : { outcome, tone, reason, notes: problems };
  const hasWorryingFailures = flattered !== null || ofResources !== null || failed?.isAccepted === false;
  const isTooSlow = isLimitedByTarget(report);
  const doubt = isTooSlow
    ? 'the target did not take all of the planned load'
    : (allowanceText(report) ?? 'the load was not sent or measured as planned');

  if (run.ended === null) {
    if (failures.length > 0) return headline('Failing', 'bad');
    if (isDoubtful(verdict)) return headline('In progress', 'warning', doubt);
    if (report.outages || hasWorryingFailures) return headline('In progress', 'warning');
    return headline('In progress', 'neutral', failed === null ? 'nothing has failed so far' : undefined);
  }
  if (run.incomplete) return headline('Incomplete', 'bad', run.ended);
  const code = exitCodeOf(report);
  if (code === exitCodes.stopped)
    return headline('Stopped', 'warning', `the run ended at ${runTimeText(run, clockTime)}`);
  if (code === exitCodes.aborted) return headline('Aborted', 'bad', run.ended);
  if (failures.length > 0) {
    // Mending the failure would not be enough, and the missing load may even be its cause.
    const excess = remarks(isLossAllowed(verdict) || isTooSlow ? null : allowanceText(report));
    return { ...headline('Failed', 'bad'), notes: [...problems.slice(1), ...excess] };
  }
  if (isTooSlow) return headline('Too slow', 'bad', doubt);
  if (isDoubtful(verdict) && !isLossAllowed(verdict)) return headline('Inconclusive', 'warning', doubt);
  // Without thresholds, nothing has judged the target.
  const isJudged = thresholds.some(({ passed }) => passed === true);
  const word = isJudged ? 'Passed' : 'Completed';
  if (isLossAllowed(verdict))
    return headline(`${word} with ${hasWorryingFailures ? 'failures and ' : ''}lost load`, 'warning', doubt);
  if (hasWorryingFailures) return headline(`${word} with failures`, 'warning');
  if (report.outages) return headline(`${word} with outages`, 'warning');
  const overload = overloadText(report);
  if (overload !== null) return headline(`${word} with overload`, 'warning', overload);
  if (stalls) {
    const notes = problems.filter((note) => !isSameFact(note, stalls));
    return { outcome: `${word} with stalls`, tone: 'warning', reason: stalls.text, notes };
  }
  if (staysSlow(report))
    return headline(`${word} with slowdown`, 'warning', 'the target became much slower, and was not seen to recover');
  if (isJudged) return headline(word, 'good', thresholdCount(report, 'passed'));
  const skipped = skippedThresholds.length;
  const unjudged =
    skipped === 0
      ? 'no threshold checks the response times'
      : `${formatCounted(skipped, 'threshold')} ${skipped === 1 ? 'was' : 'were'} skipped`;
  return headline(word, 'good', `no ${attemptNoun(report)} failed, and ${unjudged}`);
}

/** Says that the target reached the limit of its throughput. Null if it did not, or if stalls are told before that. */
function overloadText(report: RunReport): string | null {
  const { held, stalls } = report;
  const findings = findingsOf(report, 'target');
  const isFound = findings.slice(0, placeAmong(findings, stalls)).some(({ figures }) => 'servedPerSecond' in figures);
  // Users that all start at once leave no knee to find, but the search for the highest rate sees their queue.
  // It takes a stall for a queue too.
  const hasPiledUp = stalls === undefined && held?.limit?.cause === 'growth';
  return isFound || hasPiledUp ? 'the load was more than the target could serve' : null;
}

/** Users wait instead of piling up requests, so their overload often shows only in the times. */
const staysSlow = (report: RunReport): boolean =>
  findingsOf(report, 'target').some(
    ({ code, figures }) => code !== 'target_slow_start' && isMuchSlower(figures) && !('recoveredAtMs' in figures),
  );

/** Returns the headline as one sentence, without a full stop. */
export const headlineText = ({ outcome, reason }: Headline): string => `${outcome}: ${reason}`;
