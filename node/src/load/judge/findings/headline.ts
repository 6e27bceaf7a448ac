import { exitCodes } from '../../../lib/exit-codes.ts';
import { clip } from '../../../lib/text/clip.ts';
import type { RunReport } from '../../result/schema/report.ts';
import { findingsOf } from '../../result/findings.ts';
import { isLimitedByTarget } from '../blame.ts';
import { loadWords } from '../figures/names.ts';
import { attemptNoun } from '../figures/steps.ts';
import { exitCodeOf, isLossAllowed } from '../exit-code.ts';
import { deviationText } from './deviations.ts';
import { endedEarly, failedRequests, failedResources, totalFailure } from './failed-requests.ts';
import { clockTime, formatCounted } from '../../../lib/text/format-number.ts';
import { heldText, ratesText } from './held-text.ts';
import { cappedIterations, iterationsText, teardownFailure } from './setup-teardown.ts';
import { slowdownTexts } from './slowdown-text.ts';
import { stallsText } from './stalls.ts';
import { flatteredThresholds, partlyJudged, thresholdCount, thresholdFailure } from './thresholds.ts';
import { isDoubtful, lostLoadText, runTimeText } from './verdict-text.ts';
import { doubtText } from '../responses/names.ts';
import { outageTexts } from './outages.ts';

/** How a run went. The texts contain names from the plan, so the caller must escape them for its output format. */
export interface Headline {
  /** For example, "Failed" or "Passed with failures". Begins with Passed or Completed exactly if the exit code is 0. */
  readonly outcome: string;
  /** Why, such as "1 of 2 thresholds failed: the p95 response time was 812 ms, but must be below 500 ms". */
  readonly reason: string;
  /** Selects the colour of the headline, which is the only coloured text above the figures. */
  readonly tone: 'good' | 'warning' | 'bad' | 'neutral';
  /** What the target did (`courseTexts`), then further problems and the highest sustained rate, as sentences without a full stop. */
  readonly notes: readonly string[];
}

/** Puts the outcome of a run into the words that the terminal, the page and the report files share. */
export function headlineOf(report: RunReport): Headline {
  const headline = withUnfinishedStops(
    withLostConnections(withMissingValues(withDilution(withDoubt(outcomeOf(report), report), report), report), report),
    report,
  );
  const { baseline } = report.run;
  const more = [
    ...slowdownTexts(report),
    baseline === undefined ? null : `compared with the baseline ${baseline}`,
    ...unmeasuredFailures(report),
    neverRanText(report),
    ...overrunTexts(report),
    tooShortText(report),
    heldText(report),
  ].filter((text) => text !== null);
  return withDeviations({ ...headline, notes: [...courseTexts(report), ...headline.notes, ...more] }, report);
}

/** Says what the target did and when. Every medium shows these sentences right under the headline. */
export const courseTexts = (report: RunReport): readonly string[] =>
  findingsOf(report, 'target').map(({ text }) => text);

/** Deviations are part of the reason, because lists and status records show no notes. A missing region is never green. */
function withDeviations(headline: Headline, report: RunReport): Headline {
  const text = deviationText(report);
  if (text === null) return headline;
  const isFine = headline.tone === 'good' || headline.tone === 'neutral';
  if (isFine)
    return {
      ...headline,
      ...(report.missingRegions && { tone: 'warning' }),
      reason: `${headline.reason}, but ${text}`,
    };
  // The reason for an abort stays last, because it may be long and end with a remedy.
  const parts = report.run.state === 'aborted' ? [text, headline.reason] : [headline.reason, text];
  return { ...headline, reason: parts.join('; ') };
}

/** No total has these failures, but they leave gaps in what the scenario watches. */
const unmeasuredFailures = ({ scenarios }: RunReport): readonly string[] =>
  scenarios
    .filter(({ measured, failed }) => measured === false && failed > 0)
    .slice(0, maxScenariosNamed)
    .map(
      ({ name, failed }) =>
        `"${clip(name)}" is not included in the totals, but failed ${formatCounted(failed, 'time')}`,
    );

/**
 * tutti cannot know that another page is wrong, so the exit code stays. The doubt is part of the reason, because lists
 * and the outputs of a stack show no notes.
 */
function withDoubt(headline: Headline, report: RunReport): Headline {
  const doubt = doubtText(report);
  const { outcome, tone, reason } = headline;
  if (doubt === null || tone === 'bad') return headline;
  if (tone === 'warning') return { ...headline, reason: `${reason}; ${doubt}` };
  const word = tone === 'good' ? `${outcome} with doubts` : outcome;
  return { ...headline, outcome: word, tone: 'warning', reason: `${reason}, but ${doubt}` };
}

/** The exit code stays 0 if a threshold would fail with `only`, but the headline is not green. */
function withDilution(headline: Headline, { thresholds = [] }: RunReport): Headline {
  const count = thresholds.filter(({ undiluted }) => undiluted !== undefined).length;
  if (count === 0 || (headline.tone !== 'good' && headline.tone !== 'neutral')) return headline;
  return {
    ...headline,
    tone: 'warning',
    reason: `${headline.reason}, but ${formatCounted(count, 'threshold')} would fail without the steps that dilute the result`,
  };
}

/** The missing values may be the very ones that would fail a threshold, so the headline is never green. */
function withMissingValues(headline: Headline, report: RunReport): Headline {
  const partly = partlyJudged(report);
  if (partly === null) return headline;
  const { tone, reason, notes } = headline;
  const { summary, cause, remedy } = partly;
  return tone === 'good' || tone === 'neutral'
    ? { ...headline, tone: 'warning', reason: `${reason}, but ${summary}`, notes: [cause, remedy, ...notes] }
    : { ...headline, notes: [...notes, `${summary}; ${cause}`, remedy] };
}

/** A run whose users were thrown out had less load than it seems, so its headline is never green. */
function withLostConnections(headline: Headline, report: RunReport): Headline {
  const lost = endedEarly(report);
  if (lost === null) return headline;
  const { tone, reason, notes } = headline;
  return tone === 'good' || tone === 'neutral'
    ? { ...headline, tone: 'warning', reason: `${reason}, but ${lost.users}`, notes: [...notes, lost.kinds] }
    : { ...headline, notes: [...notes, `${lost.users}: ${lost.kinds}`] };
}

/** The JSON result lists them all. */
const maxScenariosNamed = 5;

/** Such users may have left sessions or data behind, although no request has failed. */
function withUnfinishedStops(headline: Headline, { run, scenarios }: RunReport): Headline {
  const users = scenarios.flatMap(({ name, unfinishedStops }) =>
    unfinishedStops ? [`${formatCounted(unfinishedStops, 'user')} of "${clip(name)}"`] : [],
  );
  if (users.length === 0) return headline;
  const who = users.slice(0, maxScenariosNamed).join(', ') + (users.length > maxScenariosNamed ? ' and others' : '');
  const why = run.ended === 'stopped' ? 'a stop waits only a few seconds' : 'raise config.gracefulStop to wait longer';
  const note = `onStop was cut short or never ran for ${who}; ${why}`;
  const noted = { ...headline, notes: [...headline.notes, note] };
  return headline.tone === 'good'
    ? { ...noted, tone: 'warning', reason: `${headline.reason}, but not all users finished onStop` }
    : noted;
}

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

/** Lists what makes a run fail. Empty if nothing does. */
export function failureTexts(report: RunReport): readonly string[] {
  const stops = (report.thresholds ?? []).filter(({ stoppedRun }) => stoppedRun);
  return [
    thresholdFailure(report),
    totalFailure(report),
    teardownFailure(report),
    ...stops.map(({ text }) => `the run was stopped because of ${text}`),
  ].filter((text) => text !== null);
}

function outcomeOf(report: RunReport): Headline {
  const { run, verdict, thresholds = [], skippedThresholds = [] } = report;
  if (verdict.kind === 'aborted') {
    const [outcome, tone] = run.ended === 'stopped' ? (['Stopped', 'warning'] as const) : (['Aborted', 'bad'] as const);
    return { outcome, tone, reason: 'the run ended before it sent any load', notes: [] };
  }
  const failed = failedRequests(report);
  const ofResources = failedResources(report);
  const flattered = flatteredThresholds(report);
  const stalled = stallsText(report);
  const failures = failureTexts(report);
  const findings = [
    ...failures,
    ...outageTexts(report),
    flattered,
    failed?.text ?? null,
    ofResources,
    stalled,
    cappedIterations(report),
  ].filter((text) => text !== null);
  const headline = (outcome: string, tone: Headline['tone'], ...first: readonly string[]): Headline => {
    const [reason = '', ...notes] = [...first, ...findings];
    return { outcome, tone, reason, notes };
  };
  const isWorrying = flattered !== null || ofResources !== null || failed?.isAccepted === false;
  const isTooSlow = isLimitedByTarget(report);
  const doubt = isTooSlow
    ? 'the target did not take all of the planned load'
    : (lostLoadText(verdict) ?? 'the load was not sent or measured as planned');

  if (run.ended === null) {
    if (failures.length > 0) return headline('Failing', 'bad');
    if (isDoubtful(verdict)) return headline('In progress', 'warning', doubt);
    if (report.outages) return headline('In progress', 'warning');
    if (failed === null && ofResources === null) return headline('In progress', 'neutral', 'nothing has failed so far');
    return headline('In progress', isWorrying ? 'warning' : 'neutral');
  }
  if (run.incomplete) return headline('Incomplete', 'bad', run.ended);
  const code = exitCodeOf(report);
  if (code === exitCodes.stopped)
    return headline('Stopped', 'warning', `the run ended at ${runTimeText(run, clockTime)}`);
  if (code === exitCodes.aborted) return headline('Aborted', 'bad', run.ended);
  if (failures.length > 0) return headline('Failed', 'bad');
  if (isTooSlow) return headline('Too slow', 'bad', doubt);
  if (isDoubtful(verdict) && !isLossAllowed(verdict)) return headline('Inconclusive', 'warning', doubt);
  // Without thresholds, nothing has judged the target.
  const judged = thresholds.filter(({ passed }) => passed === true).length;
  const word = judged === 0 ? 'Completed' : 'Passed';
  if (isLossAllowed(verdict))
    return headline(`${word} with ${isWorrying ? 'failures and ' : ''}lost load`, 'warning', doubt);
  if (isWorrying) return headline(`${word} with failures`, 'warning');
  if (report.outages) return headline(`${word} with outages`, 'warning');
  if (stalled !== null)
    return { ...headline(`${word} with stalls`, 'warning', stalled), notes: failed ? [failed.text] : [] };
  if (judged > 0) return headline(word, 'good', thresholdCount(report, 'passed'));
  const skipped = skippedThresholds.length;
  const unjudged =
    skipped === 0
      ? 'no threshold checks the response times'
      : `${formatCounted(skipped, 'threshold')} ${skipped === 1 ? 'was' : 'were'} skipped`;
  return headline(word, 'good', `no ${attemptNoun(report)} failed, and ${unjudged}`);
}

/** Returns the headline as one sentence, without a full stop. */
export const headlineText = ({ outcome, reason }: Headline): string => `${outcome}: ${reason}`;
