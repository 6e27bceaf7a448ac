import type { RunReport } from '../../result/schema/report.ts';
import { isTotalFailure } from '../total-failure.ts';
import { failedRequests } from './failed-requests.ts';
import { failureTexts, type Headline, headlineOf } from './headline.ts';
import { heldText } from './held-text.ts';
import { thresholdCauses } from './threshold-causes.ts';
import { hasOwnDelays, verdictText } from './verdict-text.ts';

/**
 * What a reader sees first: what failed, why, and whether the measurement can be trusted. The texts are sentences
 * without a full stop. They contain names from the plan, so the caller must escape them for its output format.
 */
export interface Overview {
  /** Has only the notes that a reader must not miss. */
  readonly headline: Headline;
  /** Why thresholds failed. Empty if none did, or if the measurements show no cause. */
  readonly why: readonly string[];
  readonly trust: {
    /** Such as "Can be trusted". */
    readonly answer: string;
    /** Continues the answer, as in "(valid): the load was sent as planned". */
    readonly verdict: string;
    readonly reasons: readonly string[];
  };
  /** All other findings, which a page folds away. */
  readonly details: readonly string[];
}

const maxSentencesInPart = 2;

/** Sorts the findings of a run into the three parts that every medium shows, and the details. None is left out. */
export function overviewOf(report: RunReport): Overview {
  const headline = headlineOf(report);
  const why = thresholdCauses(report).slice(0, maxSentencesInPart);
  const others = headline.notes.filter((note) => !why.includes(note));
  const notes = mainNotes(report, others);
  const { title, meaning } = verdictText(report);
  const { reasons: allReasons, notes: verdictNotes = [] } = report.verdict;
  const reasons = mainReasons(report, headline);
  return {
    headline: { ...headline, notes },
    why,
    trust: { answer: trustAnswer(report), verdict: `(${title.toLowerCase()}): ${meaning}`, reasons },
    details: [...others, ...allReasons, ...verdictNotes].filter((text) => ![...notes, ...reasons].includes(text)),
  };
}

/** A failed run shows only its other failures. The highest rate is always shown, because a ramp is run to find it. */
function mainNotes(report: RunReport, notes: readonly string[]): readonly string[] {
  const [failures, failed, held] = [failureTexts(report), failedRequests(report), heldText(report)];
  const isFailure = (note: string): boolean =>
    failures.includes(note) || (note === failed?.text && !failed.isAccepted && !isTotalFailure(report));
  const main = (failures.length > 0 ? notes.filter(isFailure) : notes).slice(0, maxSentencesInPart);
  return notes.filter((note) => main.includes(note) || note === held);
}

/** Returns the reasons of the verdict that the headline has not given. That of an aborted run says why it ended. */
export function reasonsBeyond({ run, verdict }: RunReport, headline: string): readonly string[] {
  const said = run.state === 'aborted' && run.ended && headline.endsWith(run.ended) ? run.ended : headline;
  return verdict.reasons.filter((reason) => !reason.endsWith(said));
}

function mainReasons(report: RunReport, headline: Headline): readonly string[] {
  const { verdict } = report;
  const reasons = reasonsBeyond(report, headline.reason);
  // This verdict names what limited the generators either before or after all the effects.
  if (verdict.kind === 'generator-limited') return reasons.filter((_, at) => at === 0 || at === reasons.length - 1);
  return reasons.slice(0, maxSentencesInPart);
}

function trustAnswer(report: RunReport): string {
  const { kind } = report.verdict;
  if (kind === 'aborted') return 'None';
  if (kind === 'valid' || kind === 'running') return 'Can be trusted';
  // If load is missing, or the target held it back, the times still describe the target under the load that it got.
  return hasOwnDelays(report) ? 'Cannot be trusted' : 'Use with care';
}
