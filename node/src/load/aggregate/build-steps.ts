import { sumBy } from '../../lib/sum.ts';
import { flowKeys, nodesOf, rowsIn } from '../plan/flow.ts';
import type { Assertion, FlowNode, Plan } from '../plan/plan.ts';
import { breakdownOf, percentilesOfStep, responseTimesOf } from './breakdown.ts';
import { withoutPrivate } from '../measure/split-values.ts';
import {
  errorCategories,
  type FailedAssertion,
  type Measurements,
  type StepMeasurements,
  countsOf,
  type ScenarioMeasurements,
} from '../measure/measurements.ts';
import { percentiles } from '../measure/histogram/percentiles.ts';
import { requestRateOf } from '../result/rates.ts';
import type {
  AssertionFailure,
  RegionReport,
  RequestExample,
  RunReport,
  ScenarioReport,
  StepReport,
  Subtotals,
  Features,
  GroupReport,
} from '../result/schema/report.ts';
import { maskFailure } from '../secrets/mask-assertion.ts';
import { statusName } from '../measure/statuses.ts';
import { byCounter, scenarioCounters, stepCounters } from '../measure/counters.ts';
import { binsOf, coarsen } from '../measure/histogram/log-histogram.ts';
import { duringLoadOf } from './build-rates.ts';
import { mapSteps, type ReportedStep, type ReportInput } from './report-input.ts';
import { extraCount, extraCounts, extraTimes } from '../measure/extras.ts';
import { together } from '../measure/histogram/histogram.ts';
import { featuresOfKinds, reportedKind } from '../measure/kinds/kinds.ts';
import type { StepClass } from '../plan/step-classes.ts';

/** The measurements of several steps together. */
export interface StepSum extends StepMeasurements {
  /** The sum of each class of step, if there are several. */
  readonly classes?: readonly (readonly [StepClass, StepMeasurements])[];
  /** The resources of pages. The sum leaves them out, because many quick images would hide a slow page. */
  readonly resources?: StepMeasurements;
}

const classTotalsOf = ({ classes }: StepSum): Pick<Subtotals, 'only'> =>
  classes ? { only: Object.fromEntries(classes.map(([name, steps]) => [name, subtotalsOf(steps)])) } : {};

export function totalsOf(
  scenarios: readonly ScenarioReport[],
  allSteps: StepSum,
  durationMs: number,
): RunReport['totals'] {
  const duringLoad = duringLoadOf(allSteps);
  const { resources } = featuresOf(allSteps.resources ?? allSteps);
  return {
    requests: allSteps.requests,
    failedRequests: allSteps.failed,
    requestsPerSecond: requestRateOf({ requests: allSteps.requests, ...duringLoad }, { durationMs }),
    ...duringLoad,
    iterations: sumBy(scenarios, ({ succeeded, failed }) => succeeded + failed),
    failedIterations: sumBy(scenarios, ({ failed }) => failed),
    resent: allSteps.resent,
    redirects: allSteps.redirects,
    bytesSent: allSteps.bytesSent + (allSteps.resources?.bytesSent ?? 0),
    bytesReceived: allSteps.bytesReceived + (allSteps.resources?.bytesReceived ?? 0),
    response: percentilesOfStep(allSteps, 'responseUs'),
    service: percentilesOfStep(allSteps, 'serviceUs'),
    lateness: percentiles(allSteps.latenessUs),
    errors: errorsOf(allSteps),
    ...reasonsOf(allSteps),
    histogram: binsOf(coarsen(responseTimesOf(allSteps))),
    ...breakdownOf(allSteps),
    ...featuresOf(allSteps),
    ...(resources && { resources }),
    ...classTotalsOf(allSteps),
  };
}

export function regionTotals(allSteps: StepSum): NonNullable<RegionReport['totals']> {
  const { requests, failed } = allSteps;
  const response = percentilesOfStep(allSteps, 'responseUs');
  const { conversations } = featuresOf(allSteps);
  return {
    requests,
    failedRequests: failed,
    response,
    ...duringLoadOf(allSteps),
    ...breakdownOf(allSteps),
    ...(conversations && { conversations }),
    ...classTotalsOf(allSteps),
  };
}

export const subtotalsOf = (steps: StepSum): Subtotals => ({
  ...regionTotals(steps),
  service: percentilesOfStep(steps, 'serviceUs'),
  lateness: percentiles(steps.latenessUs),
});

/** `books` shows `cutShort`. This fails to compile until the schema of the result has every other counter. */
const shownCounters = scenarioCounters.flatMap(({ name }) =>
  name === 'cutShort' ? [] : [name satisfies keyof ScenarioReport],
);

export function scenarioOf(
  planned: ReportInput['plan']['scenarios'][number],
  scenario: ScenarioMeasurements,
  plan?: Plan,
): ScenarioReport {
  const { name, measured, steps, groups = [] } = planned;
  const ranges = stepRanges(
    flowKeys.flatMap((key) => planned[key] ?? []),
    steps,
  );
  return {
    name,
    ...(measured === false && { measured }),
    succeeded: scenario.succeeded,
    failed: scenario.failed,
    ...countsOf(shownCounters, (counter) => scenario[counter]),
    duration: percentiles(scenario.durationUs),
    ...duringLoadOf(scenario),
    steps: scenario.steps.map((step, position) => stepOf(steps[position]!, step, plan)),
    ...(groups.length > 0 && {
      groups: groups.map((group, position) => ({
        ...groupOf(group.name, scenario, position),
        ...ranges.get(position),
      })),
    }),
  };
}

export function withExamples(
  scenarios: readonly ScenarioReport[],
  measurements: Measurements,
  hasBodies: boolean,
): readonly ScenarioReport[] {
  const measured = measurements.scenarios.flatMap(({ steps }) => steps);
  const shown = (example: RequestExample): RequestExample => withStatusName(hasBodies ? example : withheld(example));
  return mapSteps(scenarios, (step, position) => {
    const { examples, slowest } = measured[position]!;
    return {
      ...step,
      ...(examples.length > 0 && { examples: examples.map(shown) }),
      ...(slowest.length > 0 && { slowest: slowest.map(shown) }),
    };
  });
}

/** Leaves out what may be personal data, which the generators of `tutti run` always collect for its terminal. */
function withheld({ body: _body, url: _url, ...example }: RequestExample): RequestExample {
  const splits = example.splits?.map(({ name, value }) => ({ name, value: withoutPrivate(name, value) }));
  return { ...example, ...(splits && { splits }) };
}

function withStatusName(example: RequestExample): RequestExample {
  const { status, ...rest } = example;
  const name = status === undefined ? status : statusName(status);
  return typeof name === 'string' ? { ...rest, grpcStatus: name } : example;
}

function stepOf(
  { name, kind, stream, assertions = [] }: ReportedStep,
  step: StepMeasurements,
  plan?: Plan,
): StepReport {
  const overIapQuota = extraCount(step, 'overIapQuota');
  const failures = [...step.failedAssertions].sort(([one], [other]) => one - other);
  return {
    name,
    ...(kind && { kind: reportedKind({ kind, stream }) }),
    requests: step.requests,
    failed: step.failed,
    statuses: Object.fromEntries(step.statuses),
    errors: errorsOf(step),
    ...reasonsOf(step),
    ...(overIapQuota > 0 && { overIapQuota }),
    assertions: {
      passed: step.assertionsPassed,
      failed: step.assertionsFailed,
      ...(failures.length > 0 ? { failures: failures.map((each) => failureOf(assertions, each, plan)) } : {}),
    },
    ...byCounter(stepCounters, (counter) => step[counter.name satisfies keyof StepReport]),
    response: percentilesOfStep(step, 'responseUs'),
    service: percentilesOfStep(step, 'serviceUs'),
    lateness: percentiles(step.latenessUs),
    ...duringLoadOf(step),
    ...breakdownOf(step),
    ...featuresOf(step),
  };
}

function failureOf(
  assertions: readonly Assertion[],
  [index, { count, example }]: readonly [number, FailedAssertion],
  plan?: Plan,
): AssertionFailure {
  const assertion = assertions[index];
  const shown = assertion === undefined ? { expected: 'unknown', example } : maskFailure(assertion, example, plan);
  return { number: index + 1, expected: shown.expected, failed: count, example: shown.example };
}

const reasonsOf = ({ errorReasons }: StepMeasurements): Pick<StepReport, 'errorReasons'> =>
  errorReasons.size > 0 ? { errorReasons: Object.fromEntries(errorReasons) } : {};

const errorsOf = ({ errors }: StepMeasurements): StepReport['errors'] =>
  countsOf(errorCategories, (error) => errors.get(error) ?? 0);

function groupOf(name: string, scenario: ScenarioMeasurements, position: number): GroupReport {
  const succeededUs = extraTimes(scenario, 'succeededGroups', position);
  const failedUs = extraTimes(scenario, 'failedGroups', position);
  const duration = percentiles(together(succeededUs, failedUs));
  return { name, succeeded: succeededUs.count, failed: failedUs.count, duration, ...duringLoadOf(scenario, position) };
}

/** Finds the steps inside each group, by the position of the group. The steps of a group follow each other. */
function stepRanges(
  flow: readonly FlowNode[],
  steps: readonly ReportedStep[],
): ReadonlyMap<number, Pick<GroupReport, 'firstStep' | 'lastStep'>> {
  return new Map(
    nodesOf(flow).flatMap((node) => {
      if (!('group' in node) || node.group === null) return [];
      const inside = rowsIn(node.steps);
      const last = Math.max(...inside);
      const range = {
        firstStep: Math.min(...inside),
        lastStep: steps[last + 1]?.kind === 'resources' ? last + 1 : last,
      };
      return inside.length === 0 ? [] : [[node.group, range] as const];
    }),
  );
}

function featuresOf(step: StepMeasurements): Features {
  if (step.extras === undefined) return {};
  return featuresOfKinds({
    count: (name) => extraCount(step, name),
    countsByKey: (name) => extraCounts(step, name),
    percentiles: (answered, unanswered) =>
      percentiles(extraTimes(step, answered), unanswered && extraTimes(step, unanswered)),
  });
}
