import type { StepWords } from '../../load/measure/kinds/kind.ts';
import { wordsOf } from '../../load/measure/kinds/kinds.ts';
import type { LiveRun } from '../../load/result/progress.ts';
import type { Period, StepReport } from '../../load/result/schema/report.ts';
import { formatCounted } from '../../lib/text/format-number.ts';
import { liveSteps } from '../tables/live.ts';

/** A step that got no response in the last seconds, although a response is overdue. */
export interface SilentStep {
  /** Starts with the name of the scenario if the plan has several scenarios. */
  readonly name: string;
  readonly waiting: number;
  readonly awaited: StepWords['awaited'];
  /** Such as "no response in the last 5 s, 80 requests waiting". */
  readonly text: string;
}

/** In the first second of a run, even a fast target may not have responded yet. */
const minPeriodMs = 2_000;
/** A response is overdue after `minWaitMs`, or after `minFirstWaitMs` if the step has had no response yet. */
const minWaitMs = 2_000;
const minFirstWaitMs = 5_000;
const minTimesUsual = 1.5;

/**
 * Returns the steps that get no response, sorted by the number of waiting requests. The totals of a run hide such a
 * step as long as other steps get responses. The caller must escape the names.
 */
export function silentSteps(run: Pick<LiveRun, 'report' | 'recentSteps'>): readonly SilentStep[] {
  const silent = liveSteps(run).flatMap((step) => {
    const { title: name, recent } = step;
    if (recent === null) return [];
    const { fromMs, toMs, waiting } = recent;
    if (waiting === 0 || toMs - fromMs < minPeriodMs || isResponding(recent) || !isOverdue(recent, step)) return [];
    const { awaited, noun } = wordsOf(step);
    const waiters = formatCounted(waiting, awaited === 'message' ? 'user' : noun);
    const text = `no ${awaited} in the last ${(toMs - fromMs) / 1_000} s, ${waiters} waiting`;
    return [{ name, waiting, awaited, text }];
  });
  return silent.sort((one, other) => other.waiting - one.waiting);
}

/** Returns the word for what the steps wait for: their own if they agree, and otherwise "response". */
export function awaitedBy(steps: readonly SilentStep[]): SilentStep['awaited'] {
  const [first = 'response', ...others] = new Set(steps.map(({ awaited }) => awaited));
  return others.length === 0 ? first : 'response';
}

/** Returns the words that precede the names of silent steps, such as "no response to" or "no message in". */
export const silenceOf = (steps: readonly SilentStep[]): string =>
  awaitedBy(steps) === 'response' ? 'no response to' : `no ${awaitedBy(steps)} in`;

const hasAnswers = ({ count, unanswered = 0 }: Period['response']): boolean => count > unanswered;

/**
 * A step shows that it is alive by a response, by an event of its stream, or by a success that has no response time.
 */
const isResponding = ({ response, events = 0, requests, failed, notBuilt = 0 }: Period): boolean =>
  hasAnswers(response) || events > 0 || requests + notBuilt > failed;

/** In a period without responses, `response.max` is the longest time that an open request has waited. */
function isOverdue({ response, errors }: Period, step: StepReport): boolean {
  if (errors.timeout_error !== undefined) return true;
  const usual = step.outcomes?.succeeded ?? step.response;
  if (hasAnswers(usual)) return response.max >= Math.max(minWaitMs, usual.p95 * minTimesUsual);
  // A stream that has sent events and has never ended may just be pausing.
  return (step.stream?.events ?? 0) === 0 && response.max >= minFirstWaitMs;
}
