import { getOrAdd } from '../../lib/collections.ts';
import { timeOf } from '../judge/course/index.ts';
import { loadOf, mapSteps, type ReportInput, type RunResponses } from './report-input.ts';
import {
  byAddress,
  changesOf,
  type ObservedStep,
  readBins,
  stepsAtOnePage,
  writtenStepsOf,
} from '../judge/responses/index.ts';
import { partialStatuses, sumOfBins } from '../measure/response-bins.ts';
import { distinctCount, sentCount } from '../measure/sent.ts';
import type { Series } from '../measure/timeline/timeline.ts';
import { baselineBinsOf } from '../judge/baseline/index.ts';
import { isMeasured } from '../plan/metrics.ts';
import type { Plan } from '../plan/plan.ts';
import type { ResponseChange, RunReport, StepResponses } from '../result/schema/report.ts';
import { onlyLoadIn } from './course-subjects.ts';
import { summaryOf } from './report-summary.ts';

interface PlacedStep extends ObservedStep {
  readonly names: Pick<ResponseChange, 'scenario' | 'step'>;
  /** Its position among the steps of all scenarios. */
  readonly position: number;
  /** Its `bins` for the result, which name no address that occurred once, as that of a one-time token does. */
  readonly shownBins: StepResponses['bins'];
}

/** A step that has ended at many addresses lists only the most frequent. */
const maxAddresses = 8;

const written = new WeakMap<Plan['scenarios'][number], ReturnType<typeof writtenStepsOf>>();

/** Examines the responses before the second `until`. Yields how many bins it has read, whenever it could be paused. */
export function* examineResponses(input: ReportInput, until: number): Generator<number, RunResponses> {
  const responses: StepResponses[] = [];
  let changes: RunResponses['changes'] = [];
  const journeys = new Map<string, PlacedStep[]>();
  for (const step of observedSteps(input, until)) {
    const { bins, shownBins, otherStatuses, checked, isSubmission, names, position } = step;
    responses[position] = {
      bins: shownBins,
      ...(otherStatuses && { otherStatuses }),
      ...(checked && { checked }),
      ...(isSubmission && { isSubmission }),
    };
    changes = changes.concat(changesOf(step).map((change) => ({ ...names, ...change, position })));
    if (step.isOfIteration) getOrAdd(journeys, names.scenario, () => []).push(step);
    yield step.periods.length * bins.length;
  }
  // Scenarios of one step each are a journey through a site too.
  const singles = [...journeys.values()].filter(({ length }) => length === 1).flat();
  for (const [step, difference] of [...journeys.values(), singles].flatMap((each) => [...stepsAtOnePage(each)])) {
    const { names, position, periods } = step;
    const isThere = ({ address }: { readonly address?: string }): boolean => address === difference.address;
    const own = changes.filter((change) => change.position === position);
    if (own.some(isThere)) continue;
    // That page may also have been found by its size, which says less.
    changes = [
      ...changes.filter((change) => !own.includes(change) || change.bytes !== difference.bytes),
      { ...names, ...difference, ...timeOf(periods.filter(({ bins }) => bins.some(isThere))), position },
    ];
  }
  return { steps: responses, changes: changes.toSorted((one, other) => one.position - other.position) };
}

/** Like `examineResponses`, without pauses. */
export function responsesOf(input: ReportInput, until: number): RunResponses {
  const work = examineResponses(input, until);
  for (;;) {
    const piece = work.next();
    if (piece.done === true) return piece.value;
  }
}

/** Lists the measured steps that have recorded responses. */
function* observedSteps(input: ReportInput, until: number): Generator<PlacedStep> {
  const { observedPlan: plan, timeline, hiddenSteps = timeline.steps, nodes } = input;
  if (plan === undefined) return;
  const roundTripsUs = nodes.flatMap(({ usage }) => usage?.total.roundTripUs ?? []);
  const roundTripMs = roundTripsUs.length === 0 ? 0 : Math.min(...roundTripsUs) / 1_000;
  let position = -1;
  for (const [at, scenario] of plan.scenarios.entries()) {
    const users = mostUsersOf(input, at);
    for (const [row, step] of getOrAdd(written, scenario, () => writtenStepsOf(scenario)).entries()) {
      position++;
      const spans = (hiddenSteps[position] ?? timeline.run).filter(({ from, bins }) => bins && from < until);
      if (step === null || spans.length === 0 || !isMeasured(scenario)) continue;
      const { sent, statuses } = summaryOf(input).whole.scenarios[at]!.steps[row]!;
      const otherStatuses = partialStatuses.filter((status) => statuses.has(status));
      yield {
        ...step,
        ...(sentCount(sent, 'submissions') > 0 && { isSubmission: true }),
        names: { scenario: scenario.name, step: scenario.steps[row]!.name },
        position,
        ...sumsOf(spans),
        periods: spans.map(({ from, to, bins }) => ({ fromMs: from * 1_000, toMs: to * 1_000, bins: readBins(bins!) })),
        ...(otherStatuses.length > 0 && { otherStatuses }),
        hasNoContent: statuses.has(204),
        isAlwaysSame: distinctCount(sent, 'requests') === 1 && sentCount(sent, 'uncompared') === 0,
        users,
        baseline: baselineBinsOf(plan).get(scenario.steps[row]!),
        roundTripMs,
      };
    }
  }
}

function sumsOf(spans: Series): Pick<PlacedStep, 'bins' | 'shownBins'> {
  const all = sumOfBins(spans.map(({ bins }) => bins!));
  const frequent = byAddress(readBins(all)).slice(0, maxAddresses);
  const naming = (groups: typeof frequent): StepResponses['bins'] =>
    readBins(sumOfBins([all], (address) => groups.some(([first]) => first!.address === address)));
  return {
    bins: naming(frequent),
    shownBins: naming(frequent.filter((bins) => bins.length > 1 || bins[0]!.count > 1)),
  };
}

function mostUsersOf(input: ReportInput, scenario: number): number {
  const { users, schedule } = loadOf(input, scenario);
  if (users === null) return 0;
  const { loads, run } = input.timeline;
  const spans = loads?.[schedule?.index ?? 0] ?? run.map(onlyLoadIn);
  return Math.max(users, ...spans.map((span) => span.users / (span.to - span.from)));
}

/** Adds the changes, and once the run has ended, the responses of each step. */
export function withResponses(report: RunReport, { steps, changes }: RunResponses, isSettled: boolean): RunReport {
  const scenarios = mapSteps(report.scenarios, (step, position) =>
    isSettled && steps[position] ? { ...step, responses: steps[position] } : step,
  );
  const responseChanges = changes.map(({ position: _position, ...change }) => change);
  return { ...report, scenarios, ...(changes.length > 0 && { responseChanges }) };
}
