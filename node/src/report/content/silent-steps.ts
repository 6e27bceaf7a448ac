import type { LiveRun } from '../../load/result/progress.ts';
import type { Period, StepReport } from '../../load/result/schema/report.ts';
import { formatCounted } from '../../lib/text/format-number.ts';
import { hasAnswers } from '../../load/result/times.ts';
import { liveSteps } from '../tables/live.ts';

/** A step that got no response in the last seconds, although a response is overdue. */
export interface SilentStep {
  /** Starts with the name of the scenario if the plan has several scenarios. */
  readonly name: string;
  readonly waiting: number;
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
    const text = `no response in the last ${(toMs - fromMs) / 1_000} s, ${formatCounted(waiting, 'request')} waiting`;
    return [{ name, waiting, text }];
  });
  return silent.sort((one, other) => other.waiting - one.waiting);
}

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
