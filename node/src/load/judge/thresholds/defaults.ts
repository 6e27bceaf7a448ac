import { sumBy } from '../../../lib/sum.ts';
import type { Failures } from '../../figures/undiluted.ts';
import { extraCount } from '../../measure/extras.ts';
import { stepClasses } from '../../plan/step-classes.ts';
import { describeThreshold, type Threshold } from '../../plan/thresholds.ts';
import { thresholdId } from './id.ts';
import type { ThresholdReport } from '../../result/schema/report.ts';
import { breaksClass, breaksStep, defaultFailedShare, neverSucceeds, stepFactor } from '../failure-rule.ts';
import { appliesIn, hasWindow, type JudgedStep, judgedStepsOf } from './allowances.ts';
import type { JudgedPlan } from './sample.ts';
import { allowedSamplesIn, type MeasuredRegion } from './windows.ts';

// Judges the failures that no threshold of the plan speaks of (docs/reference/thresholds.md, "Failures").

interface CountedStep extends JudgedStep {
  readonly all: Failures;
  /** What is left after the plan's own limits. */
  readonly rest: Failures;
}

/** A plan may have hundreds of steps, and one cause often breaks many. */
const maxStepsListed = 5;

/**
 * Returns a threshold for each class of step that the plan's limits do not wholly cover, and one for each step whose
 * own failures are enough to fail the run.
 */
export function judgeDefaults(plan: JudgedPlan, regions: readonly MeasuredRegion[]): readonly ThresholdReport[] {
  const steps = judgedStepsOf(plan).map((step) => counted(step, plan, regions));
  const classes = stepClasses.filter((only) => steps.some((step) => step.only === only));
  const ofClasses = classes.flatMap((only) => {
    const own = steps.filter((step) => step.only === only && !isWhollyCovered(step, undefined));
    if (own.length === 0) return [];
    const rest = sumOf(own.map((step) => step.rest));
    const isOnlyAttempt = own.some(({ rest: { failed }, all }) => failed > 0 && all.failed >= all.attempts);
    const scope = classes.length > 1 ? { only } : {};
    const isBroken = breaksClass(rest, defaultFailedShare, isOnlyAttempt);
    const isPart = steps.some((step) => step.only === only && step.limits.length > 0);
    return [{ only, report: shareReport(scope, defaultFailedShare, rest, isBroken, isPart) }];
  });
  const isTold = ({ only, rest }: CountedStep): boolean =>
    rest.failed > 0 && ofClasses.some((each) => each.only === only && each.report.passed === false);
  // A limit on its class would not excuse a dead step, so the reader must learn of it at once.
  const isAnyAlive = steps.some(({ all }) => all.failed < all.attempts);
  const ofSteps = steps.flatMap((step) => {
    const scope = { ...(plan.scenarios.length > 1 && { scenario: step.scenario }), step: step.step };
    if (isTold(step)) return (isAnyAlive ? deadStepReport(step, scope, plan) : null) ?? [];
    return breaksStep(step.rest, defaultFailedShare)
      ? shareReport(scope, defaultFailedShare * stepFactor, step.rest, true, step.limits.length > 0)
      : (deadStepReport(step, scope, plan) ?? []);
  });
  return [...ofClasses.map(({ report }) => report), ...ofSteps.slice(0, maxStepsListed)];
}

const isWhollyCovered = ({ limits }: JudgedStep, region: string | undefined): boolean =>
  limits.some((limit) => appliesIn(limit, region) && !hasWindow(limit));

const sumOf = (parts: readonly Failures[]): Failures => ({
  failed: sumBy(parts, ({ failed }) => failed),
  attempts: sumBy(parts, ({ attempts }) => attempts),
});

const without = (whole: Failures, part: Failures): Failures => {
  const failed = Math.max(0, whole.failed - part.failed);
  return { failed, attempts: Math.max(failed, whole.attempts - part.attempts) };
};

function counted(step: JudgedStep, plan: JudgedPlan, regions: readonly MeasuredRegion[]): CountedStep {
  const parts = regions.map((region) => {
    const rows = step.rows.map((row) => region.measurements.scenarios[step.at]!.steps[row]!);
    // Production could not serve some rows of a log either, and the verdict answers for the generators' own errors.
    const excused = sumBy(rows, (row) => extraCount(row, 'failedAsLogged') + (row.errors.get('local_error') ?? 0));
    const all = {
      failed: sumBy(rows, ({ failed }) => failed) - excused,
      attempts: sumBy(rows, (row) => row.requests + row.notBuilt - extraCount(row, 'failedByClose')) - excused,
    };
    if (isWhollyCovered(step, region.region)) return { all, rest: sumOf([]) };
    const key = step.limits.some((limit) => limit.region === region.region) ? region.region : undefined;
    const samples = step.windows.filter((each) => each.region === key).map(allowedSamplesIn(plan, region));
    return {
      all,
      rest: without(all, sumOf(samples.map(({ matching, all: n }) => ({ failed: matching, attempts: n })))),
    };
  });
  return { ...step, all: sumOf(parts.map(({ all }) => all)), rest: sumOf(parts.map(({ rest }) => rest)) };
}

function deadStepReport(
  { all, scenario, step }: CountedStep,
  scope: Pick<Threshold, 'scenario' | 'step'>,
  plan: JudgedPlan,
): ThresholdReport | null {
  // A limit on times says nothing about failures, and a baseline gives one to each step.
  const namesIt = (each: Threshold): boolean =>
    each.step === step &&
    (each.scenario ?? scenario) === scenario &&
    ['requests', 'failedRequests'].includes(each.metric);
  if (!neverSucceeds(all) || plan.thresholds?.some(namesIt)) return null;
  const condition = { metric: 'requests', statistic: 'count', operator: '>', outcome: 'succeeded', ...scope } as const;
  return { ...namesOf({ ...condition, limit: 0 }), unit: 'count', limit: 0, actual: 0, passed: false, condition };
}

function shareReport(
  scope: Pick<Threshold, 'only' | 'scenario' | 'step'>,
  limit: number,
  { attempts, failed }: Failures,
  isBroken: boolean,
  isPart: boolean,
): ThresholdReport {
  const condition = { metric: 'failedRequests', statistic: 'share', operator: '<=', ...scope } as const;
  const [actual, passed] = attempts === 0 ? [null, null] : [failed / attempts, !isBroken];
  return { ...namesOf({ ...condition, limit }, isPart), unit: 'share', limit, actual, passed, condition };
}

function namesOf(threshold: Threshold, isPart = false): Pick<ThresholdReport, 'id' | 'kind' | 'text'> {
  const [text, mark] = [describeThreshold(threshold), isPart ? 'default where the plan sets no limit' : 'default'];
  const marked = text.endsWith(')') ? `${text.slice(0, -1)}, ${mark})` : `${text} (${mark})`;
  return { id: thresholdId(threshold), kind: 'default', text: marked };
}
