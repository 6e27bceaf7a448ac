import { sumBy } from '../../../lib/sum.ts';
import type { Threshold } from '../../plan/thresholds.ts';
import type { Overload, Period, RunPeriod, RunReport } from '../../result/schema/report.ts';
import { formatShare } from '../../../lib/text/format-number.ts';
import { attemptsOf } from '../../figures/times.ts';
import { stepWords } from '../../figures/names.ts';
import { measuredSteps } from '../../figures/steps.ts';
import type { TimeSpan } from '../../result/rates.ts';
import { during } from '../course/division.ts';
import { breaksClass, breaksStep, defaultFailedShare, limitsFailures } from '../failure-rule.ts';
import { sumOfClasses } from '../../measure/timeline/class-counts.ts';
import { type Failures, failuresByClass, shareText } from '../../figures/undiluted.ts';

// Decides whether the target sustains ("holds") a rate, as described in docs/reference/capacity.md. The capacity search
// and runs with a growing load share this rule. If a function gets an `amount`, its text has these words instead of a
// share.

const maxDroppedShare = 0.01;

export type Timelines = Pick<RunReport, 'scenarios' | 'timeline' | 'loads' | 'stages'>;

const limitsShareOfAll = (each: Threshold): boolean =>
  each.statistic === 'share' &&
  (each.only ?? 'requests') === 'requests' &&
  (each.scenario ?? each.step ?? each.region) === undefined;

/** Returns the share of requests that may fail: what a threshold on all failures allows, or else 1 %. */
export function allowedFailedShare(thresholds: readonly Threshold[] = []): number {
  const own = thresholds.filter((each) => limitsFailures(each) && limitsShareOfAll(each));
  return own.length === 0 ? defaultFailedShare : Math.min(...own.map(({ limit }) => limit));
}

/**
 * Returns the share that a search allows each load and each few seconds. If no one share says what the plan allows, that
 * is all, and the thresholds and defaults of the whole run decide alone.
 */
export const allowedInSearch = (thresholds: readonly Threshold[]): number =>
  thresholds.filter(limitsFailures).every((each) => each.metric === 'failedRequests' && limitsShareOfAll(each))
    ? allowedFailedShare(thresholds)
    : 1;

const failuresOver = (periods: readonly Period[]): Failures => ({
  failed: sumBy(periods, ({ failed }) => failed),
  attempts: sumBy(periods, attemptsOf),
});

/** Returns an overload if a step turned away too much of its load. */
export function failuresOfSteps(
  run: Timelines,
  time: TimeSpan,
  allowedShare: number,
  amount?: string,
): Overload | null {
  for (const step of measuredSteps(run)) {
    const own = step.failed === 0 ? null : failuresOver(during(step.timeline ?? [], time));
    if (own !== null && breaksStep(own, allowedShare))
      return {
        cause: 'failures',
        text: `${amount ?? shareText(own)} of the requests failed in ${stepWords(step, run)}`,
      };
  }
  return null;
}

/** Returns an overload if too many steps of one class failed. A single failure among several steps is not enough. */
export function failuresIn(periods: readonly Period[], allowedShare: number, amount?: string): Overload | null {
  const { attempts: requests, failed } = failuresOver(periods);
  const worst = failuresByClass({ requests, failed, ...sumOfClasses(periods) }).find((each) =>
    breaksClass(each, allowedShare, requests === 1),
  );
  return worst
    ? { cause: 'failures', text: `${amount ?? shareText(worst)} of the ${worst.only ?? 'requests'} failed` }
    : null;
}

/** Returns an overload if too many iterations could not start. */
export function dropsIn(periods: readonly Pick<RunPeriod, 'started' | 'dropped'>[], amount?: string): Overload | null {
  const dropped = sumBy(periods, (period) => period.dropped);
  const due = dropped + sumBy(periods, (period) => period.started);
  if (dropped <= due * maxDroppedShare) return null;
  return { cause: 'drops', text: `${amount ?? formatShare(dropped, due)} of the iterations could not start` };
}

/** Describes a growing backlog. `part` names the step or load that has it. */
export const growthOf = (part?: string | null): Overload => ({
  cause: 'growth',
  text: `requests piled up${part ? ` in ${part}` : ''}`,
});

/** The times of two sound runs differ by less than this factor, plus the noise of a fast target. */
const sameTime = { factor: 1.5, plusMs: 10 };

/** Returns whether a time is clearly above the usual time. */
export const isSlowerThan = (ms: number, usualMs: number): boolean => ms > usualMs * sameTime.factor + sameTime.plusMs;
