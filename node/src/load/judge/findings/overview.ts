import { findingsOf } from '../../result/findings.ts';
import type { Finding, RunReport } from '../../result/schema/report.ts';
import { flawsOf, hasCode, hasOwnDelays, isLimitedByTarget, isOverloaded } from '../blame.ts';
import { isTotalFailure } from '../total-failure.ts';
import { mainCause } from './causes.ts';
import { failedRequests } from './failed-requests.ts';
import { failureTexts, type Headline, headlineOf } from './headline.ts';
import { heldText } from './held-text.ts';
import { slowdownTexts } from './slowdown-text.ts';
import { endsInStall, stallsText } from './stalls.ts';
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
/** A finding begins with a whole second, and a stall anywhere within one. */
const roundingMs = 1_000;

/** Sorts the findings of a run into the three parts that every medium shows, and the details. Each fact appears once. */
export function overviewOf(report: RunReport): Overview {
  const headline = headlineOf(report);
  const ofTarget = findingsOf(report, 'target');
  const causes = thresholdCauses(report);
  // Without its cause, the number of failures only repeats the threshold.
  const repeated = mainCause(report)?.isTold ? causes.find((text) => text === failedRequests(report)?.text) : undefined;
  const why = causes.filter((text) => text !== repeated).slice(0, maxSentencesInPart);
  const others = headline.notes.slice(ofTarget.length).filter((note) => !why.includes(note));
  const [stalled, stalledAtMs] = [stallsText(report), report.stalls?.[0]?.fromMs ?? Infinity];
  const followsStall = ({ fromMs = 0, figures }: Finding): boolean =>
    (figures['firstFromMs'] ?? fromMs) + roundingMs > stalledAtMs;
  const main = mainNotes(report, others);
  // A stall takes its place among the findings. If it began first, it may be their cause, and is never folded away.
  const early = others.filter(
    (note) => note === stalled && ofTarget.some(followsStall) && (followsStall(ofTarget[0]!) || main.includes(note)),
  );
  const notes = main.filter((note) => note !== repeated && !early.includes(note));
  const showsSlowdown = [...why, ...notes].includes(slowdownTexts(report)[0]!);
  const course = ofTarget.flatMap((each) => [
    ...(each === ofTarget.find(followsStall) ? early : []),
    ...(showsSlowdown && isMainSlowdown(each, report) ? [] : [each.text]),
  ]);
  const { title, meaning } = verdictText(report);
  const reasons = reasonsBeyondHeadline(report);
  // The sentence on an overload has said how much of the load the target took.
  const isTold = isLimitedByTarget(report) && isOverloaded(report);
  const isMain = (at: number): boolean => !isTold && isMainReason(report, at, reasons.length);
  return {
    headline: { ...headline, notes: [...course, ...notes] },
    why,
    trust: {
      answer: trustAnswer(report),
      verdict: `(${title.toLowerCase()}): ${meaning}`,
      reasons: reasons.filter((_, at) => isMain(at)),
    },
    details: [
      ...others.filter((note) => !notes.includes(note) && !early.includes(note)),
      ...reasons.filter((_, at) => !isMain(at)),
      ...(report.verdict.notes ?? []),
    ],
  };
}

/** The sentence on a slowdown says the same as such a finding, and adds the server timing that explains it. */
function isMainSlowdown(
  { code, subject, fromMs = 0, toMs = 0 }: Finding,
  { slowdowns: [main] = [] }: RunReport,
): boolean {
  if (code !== 'target_slow' || main === undefined) return false;
  return fromMs < main.toMs && main.fromMs < toMs && ['run', `step:${main.scenario}/${main.step}`].includes(subject);
}

/** A failed run shows only its other failures. The highest rate is always shown, because a ramp is run to find it. */
function mainNotes(report: RunReport, notes: readonly string[]): readonly string[] {
  const [failures, failed, held] = [failureTexts(report), failedRequests(report), heldText(report)];
  const isFailure = (note: string): boolean =>
    failures.includes(note) || (note === failed?.text && !failed.isAccepted && !isTotalFailure(report));
  const main = (failures.length > 0 ? notes.filter(isFailure) : notes).slice(0, maxSentencesInPart);
  return notes.filter(
    (note) => main.includes(note) || note === held || (note === stallsText(report) && endsInStall(report)),
  );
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
