import { invariant } from '../../lib/invariant.ts';
import { AnswerTimes } from './answer-times.ts';
import { addTallies } from './during-load.ts';
import { noExamples } from './examples.ts';
import { addExtras, clearExtras } from './extras.ts';
import { addByKey, timesByPhase } from './field-types.ts';
import { Histogram } from './histogram/histogram.ts';
import {
  zeroCounts,
  type EncodedInterval,
  type IterationCounts,
  type LoadCounts,
  type Measurements,
  type ScenarioMeasurements,
  type StepMeasurements,
} from './measurements.ts';
import { byCounter, scenarioCounters, stepCounters } from './counters.ts';
import { limitTimings, timingLimitOf } from './metrics/series.ts';
import { limitSplits } from './splits.ts';
import { type AnyDetails, stepDetails } from './step-details.ts';

/** The part of a plan that determines the shape of its measurements. A `Plan` has this shape. */
export interface MeasuredPlan {
  readonly scenarios: readonly { readonly steps: readonly unknown[] }[];
}

const noCounts = byCounter(stepCounters, () => 0);
const ownCounts = ['requests', 'failed', 'assertionsPassed', 'assertionsFailed', 'bytesSent', 'bytesReceived'] as const;
const clearedCounts = [...ownCounts, 'notBuilt' as const, ...stepCounters.map(({ name }) => name)];
const scenarioCounts = ['succeeded', 'failed', ...scenarioCounters.map(({ name }) => name)] as const;

/** Creates empty measurements in the shape of the plan. */
export function createMeasurements(plan: MeasuredPlan): Measurements {
  return { scenarios: plan.scenarios.map(({ steps }) => createScenario(steps.map(createStep))) };
}

export function createScenario(steps: readonly StepMeasurements[]): ScenarioMeasurements {
  return { succeeded: 0, failed: 0, durationUs: new Histogram(), steps, ...byCounter(scenarioCounters, () => 0) };
}

export function createStep(): StepMeasurements {
  return {
    requests: 0,
    failed: 0,
    waiting: 0,
    statuses: new Map(),
    errors: new Map(),
    errorReasons: new Map(),
    assertionsPassed: 0,
    assertionsFailed: 0,
    failedAssertions: new Map(),
    bytesSent: 0,
    bytesReceived: 0,
    responseUs: new Histogram(),
    serviceUs: new Histogram(),
    latenessUs: new Histogram(),
    answers: new AnswerTimes(),
    phasesUs: [],
    failedPhasesUs: [],
    brokenPhasesUs: [],
    notBuilt: 0,
    unanswered: null,
    broken: null,
    givenUpUs: null,
    failedIterationsUs: null,
    overdue: null,
    stragglers: null,
    longWaitsUs: null,
    excusedTimeouts: 0,
    examples: noExamples,
    slowest: noExamples,
    sent: null,
    readingUs: null,
    responseBins: null,
    splits: null,
    // These fields come last, so that V8 stores the fields that every request changes inside the object itself.
    ...noCounts,
    extras: undefined,
    duringLoad: undefined,
  };
}

/** Clears the measurements for the next interval. Keeps `waiting`, because those requests are still open. */
export function clearMeasurements({ scenarios }: Measurements): void {
  for (const scenario of scenarios) {
    for (const name of scenarioCounts) scenario[name] = 0;
    scenario.durationUs.reset();
    clearExtras(scenario);
    scenario.duringLoad?.clear();
    for (const step of scenario.steps) {
      for (const name of clearedCounts) step[name] = 0;
      for (const map of [step.statuses, step.errors, step.errorReasons, step.failedAssertions]) map.clear();
      for (const histogram of [step.responseUs, step.serviceUs, step.latenessUs]) histogram.reset();
      step.answers.reset();
      for (const { name, type } of stepDetails) (step as AnyDetails)[name] = type.create();
      step.stragglers = null;
      clearExtras(step);
      step.duringLoad?.clear();
    }
  }
}

/** Returns whether both have the same numbers of scenarios and steps, so that their measurements can be added. */
export function sameShape(a: MeasuredPlan, b: MeasuredPlan): boolean {
  return (
    a.scenarios.length === b.scenarios.length &&
    a.scenarios.every((scenario, index) => scenario.steps.length === b.scenarios[index]!.steps.length)
  );
}

/** Adds `from` to `into`, position by position, and leaves `from` unchanged. Throws if they have different shapes. */
export function addMeasurements(into: Measurements, from: Measurements): void {
  invariant(sameShape(into, from), 'cannot add measurements of different plans');
  into.scenarios.forEach((scenario, index) => addScenario(scenario, from.scenarios[index]!));
  const limit = timingLimitOf(into.scenarios);
  for (const { steps } of into.scenarios) for (const step of steps) limitTimings(step, limit);
  limitSplits(into.scenarios);
}

function addScenario(into: ScenarioMeasurements, from: ScenarioMeasurements): void {
  for (const name of scenarioCounts) into[name] += from[name];
  into.durationUs.add(from.durationUs);
  addExtras(into, from);
  addTallies(into, from);
  into.steps.forEach((step, index) => addStep(step, from.steps[index]!));
}

export function addStep(into: StepMeasurements, from: StepMeasurements): void {
  for (const name of clearedCounts) into[name] += from[name];
  into.waiting += from.waiting;
  addByKey(into.statuses, from.statuses);
  addByKey(into.errors, from.errors);
  for (const [error, reason] of from.errorReasons) {
    const known = into.errorReasons.get(error);
    // Keep the reason that sorts first, so that the order of merging does not matter.
    if (known === undefined || reason < known) into.errorReasons.set(error, reason);
  }
  for (const [index, { count, example }] of from.failedAssertions) {
    const known = into.failedAssertions.get(index);
    into.failedAssertions.set(index, {
      count: count + (known?.count ?? 0),
      // Keep the example that sorts first, so that the order of merging does not matter.
      example: known === undefined || example < known.example ? example : known.example,
    });
  }
  into.answers.add(into, from.answers, from);
  into.latenessUs.add(from.latenessUs);
  for (const { name, type } of stepDetails) (into as AnyDetails)[name] = type.add(into[name], from[name]);
  from.stragglers?.forEach((step, second) => addStep(stragglersOf(into, second), step));
  addExtras(into, from);
  addTallies(into, from);
}

/** Merges the phases of successful and failed requests. Leaves out `brokenPhasesUs`. */
export function allPhasesOf({ phasesUs, failedPhasesUs }: StepMeasurements): Readonly<StepMeasurements['phasesUs']> {
  return failedPhasesUs.length === 0 ? phasesUs : timesByPhase.add(timesByPhase.add([], phasesUs), failedPhasesUs);
}

export function addOverdue(into: StepMeasurements, limitUs: number, count: number): void {
  const overdue = (into.overdue ??= new Map<number, number>());
  overdue.set(limitUs, (overdue.get(limitUs) ?? 0) + count);
}

/** Returns the stragglers of a second, and creates them if there are none yet. */
export function stragglersOf(step: StepMeasurements, second: number): StepMeasurements {
  const all = (step.stragglers ??= new Map<number, StepMeasurements>());
  if (!all.has(second)) all.set(second, createStep());
  return all.get(second)!;
}

/** Returns the measurements of all steps together. Their metrics are left to `sumOfMetrics`, and their splits are left out. */
export function sumOfSteps({ scenarios }: Measurements): StepMeasurements {
  const sum = createStep();
  for (const step of scenarios.flatMap(({ steps }) => steps))
    addStep(sum, step.extras?.metrics.size || step.splits ? withoutNamed(step) : step);
  return sum;
}

const withoutNamed = ({ extras, ...step }: StepMeasurements): StepMeasurements => ({
  ...step,
  splits: null,
  extras: extras && { ...extras, metrics: new Map() },
});

export const countNames = Object.keys(zeroCounts()) as readonly (keyof IterationCounts)[];

export function addCounts(into: IterationCounts, from: Readonly<IterationCounts>): void {
  for (const name of countNames) into[name] += from[name];
}

/** Adds up the counts of several loads, or of one load on several generators. */
export function sumOfLoads(all: readonly LoadCounts[]): LoadCounts {
  const sum = { books: zeroCounts(), inFlight: 0, users: 0, overruns: 0 };
  for (const { books, inFlight, users, overruns } of all) {
    addCounts(sum.books, books);
    sum.inFlight += inFlight;
    sum.users += users;
    sum.overruns += overruns;
  }
  return sum;
}

/** Returns a node's counts of each load after another interval. */
export const loadsAfter = (
  before: readonly LoadCounts[] | undefined,
  interval: readonly LoadCounts[],
): readonly LoadCounts[] =>
  interval.map((load, at) => {
    const { books, overruns } = before ? sumOfLoads([before[at]!, load]) : load;
    return { ...load, books, overruns };
  });

/** Returns the counts of each load of an interval or a node, even if the run keeps only the totals. */
export const loadsOf = ({
  books,
  inFlight,
  users = 0,
  loads,
}: Pick<EncodedInterval, 'books' | 'inFlight' | 'users' | 'loads'>): readonly LoadCounts[] =>
  loads ?? [{ books, inFlight, users, overruns: 0 }];

/** Counts the planned iterations whose fate is known. */
export const accountedIn = ({ fired, dropped, notFired, lost }: Readonly<IterationCounts>): number =>
  fired + dropped + notFired + lost;
