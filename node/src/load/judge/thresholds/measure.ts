import { invariant } from '../../../lib/invariant.ts';
import { sumBy } from '../../../lib/sum.ts';
import { acceptsStatus } from '../../plan/steps.ts';
import { isCountStatistic, isUpperLimit, outcomes, overdueLimitUs, type Threshold } from '../../plan/thresholds.ts';
import { isFailedKind, statusOfKind, type Times } from '../../measure/answer-times.ts';
import { talliedIn } from '../../measure/during-load.ts';
import { extraTimes, extraCount } from '../../measure/extras.ts';
import { Histogram } from '../../measure/histogram/histogram.ts';
import type { Measurements, ScenarioMeasurements, StepMeasurements } from '../../measure/measurements.ts';
import { addStep, createScenario, createStep } from '../../measure/merge.ts';
import { phases } from '../../measure/phases.ts';
import { statusCode } from '../../measure/statuses.ts';
import type { JudgedPlan, Sample } from './sample.ts';
import { choosesStep, isResources } from '../../plan/step-classes.ts';
import { choosesScenario } from '../../plan/metrics.ts';

/** Adds the measurements that the threshold selects to a sample. The caller filters by region and time window. */
export function measure(
  into: Sample,
  threshold: Threshold,
  { scenarios }: Pick<JudgedPlan, 'scenarios'>,
  measurements: Measurements,
): void {
  measurements.scenarios.forEach((scenario, index) => {
    const { steps, groups = [] } = scenarios[index]!;
    if (!choosesScenario(threshold, scenarios[index]!)) return;
    // A resource never fails its iteration.
    const ownSteps = scenario.steps.filter((_, position) => !isResources(steps[position]!));
    if (addIterations(into, threshold, { ...scenario, steps: ownSteps })) return;
    scenario.steps.forEach((step, position) => {
      if (choosesStep(threshold, steps[position]!)) addRequests(into, threshold, step);
    });
    // A step takes precedence over a group of the same name.
    if (steps.some((step) => step.name === threshold.step)) return;
    groups.forEach((group, position) => group.name === threshold.step && addGroup(into, threshold, scenario, position));
  });
}

/** Adds the requests that began in the threshold's window and ended after it, and the iterations that they failed. */
export function measureStragglers(
  into: Sample,
  threshold: Threshold,
  plan: Pick<JudgedPlan, 'scenarios'>,
  measurements: Measurements,
): void {
  const { metric, statistic, fromMs = 0, toMs = Infinity } = threshold;
  // A request that ended after the window must not help to reach a minimum count or rate.
  if (isCountStatistic(statistic) && statistic !== 'share' && !isUpperLimit(threshold)) return;
  if (metric === 'lateness' || !measurements.scenarios.some(({ steps }) => steps.some((step) => step.stragglers)))
    return;
  const scenarios = measurements.scenarios.map((scenario, index): ScenarioMeasurements => {
    const durationUs = new Histogram();
    const steps = scenario.steps.map(({ stragglers }, position) => {
      const sum = createStep();
      stragglers?.forEach((step, second) => second * 1_000 >= fromMs && second * 1_000 < toMs && addStep(sum, step));
      if (sum.failedIterationsUs !== null && !isResources(plan.scenarios[index]!.steps[position]!))
        durationUs.add(sum.failedIterationsUs);
      return sum;
    });
    return { ...createScenario(steps), failed: durationUs.count, durationUs };
  });
  measure(into, threshold, plan, { scenarios });
}

/** Returns false if the threshold is about requests. An iteration whose request was abandoned counts as failed. */
function addIterations(into: Sample, threshold: Threshold, scenario: ScenarioMeasurements): boolean {
  const { metric } = threshold;
  const { succeeded, failed, durationUs, steps } = scenario;
  if (metric !== 'iterations' && metric !== 'failedIterations' && metric !== 'iterationDuration') return false;
  const givenUp = sumBy(steps, ({ givenUpUs }) => givenUpUs?.count ?? 0);
  // An iteration that the end of the run cut short has not failed.
  into.all += succeeded + failed + givenUp + (metric === 'failedIterations' ? scenario.cutShort : 0);
  if (metric !== 'iterationDuration') {
    into.matching += metric === 'iterations' ? succeeded + failed : failed + givenUp;
    return true;
  }
  into.timesUs.add(durationUs);
  for (const step of steps) {
    if (step.givenUpUs !== null) for (const us of [into.timesUs, into.failedUs]) us.add(step.givenUpUs);
    if (step.failedIterationsUs !== null) into.failedUs.add(step.failedIterationsUs);
    // A timeout counts as a lower bound only if unanswered requests were timed.
    if (step.unanswered !== null) into.unanswered += step.errors.get('timeout_error') ?? 0;
    addOverdue(into, threshold, step);
  }
  return true;
}

/** Each pass through a group counts like a request, and its total time like a response time. */
function addGroup(into: Sample, threshold: Threshold, scenario: ScenarioMeasurements, position: number): void {
  const { metric, outcome } = threshold;
  for (const each of outcomes) {
    const us = extraTimes(scenario, `${each}Groups`, position);
    const isChosen = each === (metric === 'failedRequests' ? 'failed' : (outcome ?? each));
    into.all += us.count;
    if (isChosen || metric === 'responseTime') into.matching += us.count;
    if (!isChosen || metric !== 'responseTime') continue;
    into.timesUs.add(us);
    if (each === 'failed' && outcome === undefined) into.failedUs.add(us);
  }
}

function addOverdue(into: Sample, threshold: Threshold, { overdue }: StepMeasurements): void {
  const limitUs = overdueLimitUs(threshold);
  if (limitUs !== null) into.overdue += overdue?.get(limitUs) ?? 0;
}

function addRequests(into: Sample, threshold: Threshold, step: StepMeasurements): void {
  into.all += step.requests + step.notBuilt;
  addOverdue(into, threshold, step);
  switch (threshold.metric) {
    case 'responseTime':
      return addChosenTimes(into, threshold, step, 'responseUs');
    case 'serviceTime':
      return addChosenTimes(into, threshold, step, 'serviceUs');
    case 'blocked':
    case 'lookup':
    case 'connect':
    case 'tls':
    case 'send':
    case 'firstByte':
    case 'download':
      return addPhase(into, step, phases.indexOf(threshold.metric));
    case 'firstEvent':
      into.unanswered += extraTimes(step, 'noFirstEvent').count;
      into.timesUs.add(extraTimes(step, 'noFirstEvent'));
      return into.timesUs.add(extraTimes(step, 'firstEvent'));
    case 'eventGap':
      return into.timesUs.add(extraTimes(step, 'eventGap'));
    case 'lateness':
      return into.timesUs.add(step.latenessUs);
    case 'failedRequests':
      into.all += talliedIn(step).get('cutShort') ?? 0;
      into.matching += step.failed;
      return countClosedOnce(into, threshold, step);
    case 'requests':
      into.matching += matchingRequests(threshold, step);
      return countClosedOnce(into, threshold, step);
    default:
      invariant(false, `${threshold.metric} does not count requests`);
  }
}

/**
 * A conversation that the target has closed was counted as a success when it opened, and again as a failure. This takes
 * the success back, as far as the threshold's window has it.
 */
function countClosedOnce(into: Sample, { outcome }: Threshold, step: StepMeasurements): void {
  const closed = extraCount(step, 'failedByClose');
  if (closed === 0) return;
  if (outcome === 'succeeded') into.matching = Math.max(0, into.matching - closed);
  into.all = Math.max(into.matching, into.all - closed);
}

/** Adds the times of the selected requests. A request that got no response has no status, and counts as failed. */
function addChosenTimes(into: Sample, { status, outcome }: Threshold, step: StepMeasurements, time: keyof Times): void {
  const { answers, unanswered, broken } = step;
  const choosesAll = status === undefined && outcome === undefined;
  if (choosesAll) {
    into.timesUs.add(step[time]);
    into.failedUs.add(answers.of(step, isFailedKind)[time]);
  } else {
    const isChosen = (kind: number): boolean =>
      status === undefined ? isFailedKind(kind) === (outcome === 'failed') : acceptsStatus(status, statusOfKind(kind));
    into.matching += step[time].count;
    into.timesUs.add(answers.of(step, isChosen)[time]);
  }
  if (!choosesAll && outcome !== 'failed') return;
  if (broken !== null) into.brokenUs.add(broken[time]);
  if (unanswered === null) return;
  into.timesUs.add(unanswered[time]);
  into.unanswered += unanswered[time].count;
  if (choosesAll) into.failedUs.add(unanswered[time]);
}

function addPhase(into: Sample, step: StepMeasurements, phase: number): void {
  const [succeeded, failed, broken] = [step.phasesUs[phase], step.failedPhasesUs[phase], step.brokenPhasesUs[phase]];
  into.matching += step.responseUs.count;
  if (succeeded !== undefined) into.timesUs.add(succeeded.toHistogram());
  if (broken !== undefined) into.brokenUs.add(broken.toHistogram());
  if (failed === undefined) return;
  const failedUs = failed.toHistogram();
  into.timesUs.add(failedUs);
  into.failedUs.add(failedUs);
  into.unanswered += failed.unanswered;
}

function matchingRequests({ status, outcome, error }: Threshold, step: StepMeasurements): number {
  if (outcome !== undefined) return outcome === 'failed' ? step.failed : step.requests + step.notBuilt - step.failed;
  if (error !== undefined) return step.errors.get(error) ?? 0;
  if (status === undefined) return step.requests;
  const matching = [...step.statuses].filter(([each]) => acceptsStatus(status, statusCode(each)));
  const sent = sumBy(matching, ([, count]) => count);
  return acceptsStatus(status, grpcOk) ? sent + assumedOk(step) : sent;
}

const grpcOk = statusCode('OK');

/** Counts the gRPC streams that `until` ended. They are timed as OK, although the target sent no status. */
function assumedOk(step: StepMeasurements): number {
  const timed = step.answers.of(step, (kind) => statusOfKind(kind) === grpcOk).responseUs.count;
  return Math.max(0, timed - (step.statuses.get('OK') ?? 0));
}
