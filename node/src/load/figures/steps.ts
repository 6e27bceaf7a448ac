import type { GroupReport, RunReport, ScenarioReport, StepReport } from '../result/schema/report.ts';
import { formatCounted } from '../../lib/text/format-number.ts';
import type { StepWords } from '../measure/kinds/kind.ts';
import { wordsOf } from '../measure/kinds/kinds.ts';
import { isResources } from '../plan/step-classes.ts';
import { withoutRepeat } from './names.ts';

interface Named extends Pick<ScenarioReport, 'measured'> {
  readonly scenario: string;
  /** The name, prefixed with the scenario's name if that differs and the plan has several scenarios. */
  readonly title: string;
}

export type NamedStep = StepReport & Named;
type Scenarios = Pick<RunReport, 'scenarios'>;

/** Lists the steps of all scenarios, in the order of the plan. Those that count in no total have `measured: false`. */
export const stepsOf = (report: Scenarios): readonly NamedStep[] =>
  partsOf(report, ({ steps }) =>
    steps.map((step) => (isResources(step) ? { ...step, measured: false as const } : step)),
  );

/** Lists the steps that count in the totals. */
export const measuredSteps = (report: Scenarios): readonly NamedStep[] =>
  stepsOf(report).filter(({ measured }) => measured !== false);

export const groupsOf = (report: Scenarios): readonly (GroupReport & Named)[] =>
  partsOf(report, ({ groups = [] }) => groups);

function partsOf<Part extends { readonly name: string }>(
  { scenarios }: Scenarios,
  listOf: (scenario: ScenarioReport) => readonly Part[],
): readonly (Part & Named)[] {
  return scenarios.flatMap((each) =>
    listOf(each).map((part) => ({
      ...part,
      scenario: each.name,
      ...(each.measured === false && { measured: false as const }),
      title: scenarios.length > 1 ? withoutRepeat(`${each.name} / ${part.name}`) : part.name,
    })),
  );
}

/** Returns the noun that covers everything a run counts as requests: "step" if some of them are messages. */
export const attemptNoun = ({ scenarios }: Scenarios): 'request' | 'step' =>
  scenarios.some(({ steps }) => steps.some((step) => wordsOf(step).awaited !== 'response')) ? 'step' : 'request';

/**
 * Adds up a count of the steps by their kind, as in ["3 requests got no response", "1 message did not arrive"].
 * `restOf` returns the text after the noun. Counts of 0 are left out.
 */
export function countsByKind(
  { scenarios }: Scenarios,
  countOf: (step: StepReport) => number,
  restOf: (words: StepWords) => string = () => '',
): readonly string[] {
  const sums = new Map<StepWords, number>();
  for (const step of measuredSteps({ scenarios })) {
    const [words, count] = [wordsOf(step), countOf(step)];
    if (count > 0) sums.set(words, count + (sums.get(words) ?? 0));
  }
  return [...sums].map(([words, sum]) => `${formatCounted(sum, words.noun)} ${restOf(words)}`.trimEnd());
}
