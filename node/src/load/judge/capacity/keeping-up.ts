import { sum, sumBy } from '../../../lib/sum.ts';
import type { Overload, Period, RunReport } from '../../result/schema/report.ts';
import {
  chanceIn,
  type Growth,
  growthIn,
  isBusy,
  judgeGrowth,
  mayIdle,
  type Work,
  workOf,
} from '../course/open-work.ts';
import { halvesOf, total, within } from '../course/division.ts';
import { stepWords } from '../../figures/names.ts';
import { measuredSteps, type NamedStep } from '../../figures/steps.ts';
import { growthOf } from './rule.ts';

// Applies the notion of overload (../course/open-work.ts) to the result of one run of a search.

/**
 * - behind: a backlog clearly grew.
 * - growing: a backlog grew, but chance or the start of the run may explain that.
 * - unproven: none grew, but a busy step had too few requests to rule out an overload of `maxHiddenShortfall`.
 */
export type KeepingUp =
  | { readonly state: 'kept' | 'unproven' }
  | { readonly state: 'behind' | 'growing'; readonly overload: Overload };

/** The search promises its answer to within a tenth. */
const maxHiddenShortfall = 0.1;
/** With this margin, chance hides such an overload in about one run of forty. */
const standardErrors = 2;
/** A step is named if it has this share of the growth. Otherwise several steps wait in one queue. */
const minMainShare = 2 / 3;

/** Returns the open work of a timeline from the result, while the load was on. */
export function workIn(
  { run }: RunReport,
  periods: readonly (Period & { started?: number })[],
  steps: readonly NamedStep[],
): readonly Work[] {
  const counts = periods.map((each) => ({
    longWaits: 0,
    ...each,
    quickestMs: each.requests > 0 ? each.response.min : 0,
  }));
  return within(workOf(counts, steps.some(mayIdle)), { fromMs: 0, toMs: run.durationMs });
}

/**
 * Looks at each step, because the queue of a rare step would vanish among all requests, and at all of them together.
 */
export function keepingUp(report: RunReport, warmUpMs: number, allowedShare: number): KeepingUp {
  const steps = measuredSteps(report);
  const judge = (periods: readonly Period[], own: readonly NamedStep[]): { work: readonly Work[]; growth: Growth } => {
    const work = workIn(report, periods, own).filter(({ fromMs }) => fromMs >= warmUpMs);
    // A step whose first response comes this late has not shown what it can serve.
    const [early = []] = halvesOf(work);
    const isWaiting =
      (early.at(-1)?.open ?? 0) > 1 &&
      periods.every(({ requests, toMs }) => requests === 0 || toMs > early.at(-1)!.toMs);
    // Timeouts keep a queue from growing, so they count towards it, unless the plan allows so many.
    const timeouts = new Map(periods.map(({ fromMs, errors }) => [fromMs, errors.timeout_error ?? 0]));
    const isSteady = own.some(mayIdle) || sum(timeouts.values()) <= allowedShare * total(work, 'jobs');
    return {
      work,
      growth: isWaiting ? 'possible' : judgeGrowth(work, ({ fromMs }) => (isSteady ? 0 : timeouts.get(fromMs)!)),
    };
  };
  const ofSteps = steps.flatMap((step) => (step.timeline ? [{ step, ...judge(step.timeline, [step]) }] : []));
  const all = [judge(report.timeline ?? [], steps), ...ofSteps];
  if (all.every(({ growth }) => growth === 'none'))
    return { state: all.every(({ work }) => isProven(work)) ? 'kept' : 'unproven' };
  const growing = ofSteps.filter(({ growth }) => growth !== 'none');
  const main = growing.find(
    ({ work }) => growthIn(work) > minMainShare * sumBy(ofSteps, (each) => Math.max(0, growthIn(each.work))),
  );
  const state = all.some(({ growth }) => growth === 'clear') ? 'behind' : 'growing';
  return { state, overload: growthOf(main && stepWords(main.step, report)) };
}

const isProven = (work: readonly Work[]): boolean =>
  !isBusy(work) ||
  Math.max(0, growthIn(work)) + standardErrors * chanceIn(work) < maxHiddenShortfall * total(work, 'jobs');
