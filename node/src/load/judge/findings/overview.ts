import { findingsOf } from '../../result/findings.ts';
import { overlap } from '../../result/rates.ts';
import type { RunReport } from '../../result/schema/report.ts';
import { flawsOf, hasCode, hasOwnDelays, isLimitedByTarget, isOverloaded } from '../blame.ts';
import { isTotalFailure } from '../../figures/total-failure.ts';
import { mainCause } from '../../figures/causes.ts';
import { failedRequests } from './failed-requests.ts';
import { failureNotes, type Headline, isDetail, notedHeadlineOf } from './headline.ts';
import { isSameFact, type Note, textsOf } from './note.ts';
import { slowdownId } from './slowdown-text.ts';
import { endsInStall } from './stalls.ts';
import { thresholdCauses } from './threshold-causes.ts';
import { verdictText } from './verdict-text.ts';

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

/** Sorts the findings of a run into the three parts that every medium shows, and the details. Each fact appears once. */
export function overviewOf(report: RunReport): Overview {
  const headline = notedHeadlineOf(report);
  const causes = thresholdCauses(report);
  // Once a finding has named their cause, the number of failures only repeats the threshold.
  const isCauseTold = mainCause(report)?.isTold === true;
  const repeatsThreshold = (note: Note): boolean =>
    note.code === 'failedRequests' && isCauseTold && causes.some((cause) => isSameFact(cause, note));
  const why = causes.filter((cause) => !repeatsThreshold(cause)).slice(0, maxSentencesInPart);

  const notes = headline.notes.filter((note) => !why.some((cause) => isSameFact(cause, note)));
  const main = mainNotes(notes, report).filter((note) => !repeatsThreshold(note));
  const folded = notes.filter((note) => !main.includes(note));
  const explained = main.map((note) => slowdownBehind(note, [...why, ...main], report) ?? note);
  const shown = [...new Set(explained)].filter((note) => !why.includes(note));

  const { title, meaning } = verdictText(report);
  const reasons = reasonsBeyondHeadline(report);
  // The sentence on an overload has said how much of the load the target took.
  const areReasonsTold = isLimitedByTarget(report) && isOverloaded(report);
  const isMain = (at: number): boolean => !areReasonsTold && isMainReason(report, at, reasons.length);
  return {
    headline: { ...headline, notes: textsOf(shown) },
    why: textsOf(why),
    trust: {
      answer: trustAnswer(report),
      verdict: `(${title.toLowerCase()}): ${meaning}`,
      reasons: reasons.filter((_, at) => isMain(at)),
    },
    details: [
      ...textsOf(folded),
      ...reasons.filter((_, at) => !isMain(at)),
      ...(report.verdict.notes ?? []),
      ...findingsOf(report, 'target')
        .filter(isDetail)
        .map(({ text }) => text),
    ],
  };
}

/** Chooses the notes that a reader must not miss: all findings, the stalls and outages among them, and a few more. */
function mainNotes(notes: readonly Note[], report: RunReport): readonly Note[] {
  const afterFindings = notes.findLastIndex(({ code }) => code === 'finding') + 1;
  const [findings, others] = [notes.slice(0, afterFindings), notes.slice(afterFindings)];
  const areFailedRequestsNews = failedRequests(report)?.isAccepted === false && !isTotalFailure(report);
  const isFailure = ({ code }: Note): boolean =>
    code === 'failure' || (code === 'failedRequests' && areFailedRequestsNews);
  // A failed run shows only its other failures.
  const first = (failureNotes(report).length > 0 ? others.filter(isFailure) : others).slice(0, maxSentencesInPart);
  // A ramp is run to find the highest rate.
  const isEssential = ({ code }: Note): boolean => code === 'held' || (code === 'stalls' && endsInStall(report));
  return [...findings, ...others.filter((note) => first.includes(note) || isEssential(note))];
}

/** Returns the sentence on a slowdown that says the same as a finding, and adds the server timing that explains it. */
function slowdownBehind(note: Note, shown: readonly Note[], report: RunReport): Note | undefined {
  const [slowdown] = report.slowdowns ?? [];
  if (note.finding === undefined || slowdown === undefined) return undefined;
  const id = slowdownId(slowdown);
  const { code, subject, figures, fromMs = 0, toMs = 0 } = note.finding;
  // A slowdown does not say that it came back.
  if ('occurrences' in figures) return undefined;
  const isSameTrouble = code === 'target_slow' && ['run', id].includes(subject) && overlap({ fromMs, toMs }, slowdown);
  return isSameTrouble ? shown.find((each) => each.code === 'slowdown' && each.subject === id) : undefined;
}

/** Returns the reasons of the verdict that the headline has not given. That of an aborted run says why it ended. */
export function reasonsBeyondHeadline(report: RunReport): readonly string[] {
  const { run, verdict } = report;
  const saysWhy = verdict.kind !== 'aborted' && (run.incomplete === true || run.ended !== 'stopped');
  const isOfEnd = hasCode('run_aborted', 'run_incomplete');
  return flawsOf(report).flatMap((flaw) => (saysWhy && isOfEnd(flaw) ? [] : flaw.text));
}

/** What limited the generators comes either before or after all the effects. */
const isMainReason = ({ verdict }: RunReport, at: number, count: number): boolean =>
  verdict.kind === 'generator-limited' ? at === 0 || at === count - 1 : at < maxSentencesInPart;

function trustAnswer(report: RunReport): string {
  const { kind } = report.verdict;
  if (kind === 'aborted') return 'None';
  if (kind === 'valid' || kind === 'running' || isLimitedByTarget(report)) return 'Can be trusted';
  // If load is missing, the times still describe the target under the load that it got.
  return hasOwnDelays(report) ? 'Cannot be trusted' : 'Use with care';
}
