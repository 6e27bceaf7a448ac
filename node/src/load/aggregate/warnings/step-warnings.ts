import { clip } from '../../../lib/text/clip.ts';
import { formatCount } from '../../../lib/text/format-number.ts';
import { distinctCount, sentCount, type SentValues } from '../../measure/sent.ts';
import { childrenOf, columnVariables, iterationFlowOf, rowsIn } from '../../plan/flow.ts';
import type { FlowNode, Plan, Scenario } from '../../plan/plan.ts';
import { namesIn, tokensOf } from '../../syntax/expression-text.ts';
import type { RunReport, ScenarioReport } from '../../result/schema/report.ts';
import { dataUsesOf } from '../build-sent.ts';
import type { ReportInput } from '../report-input.ts';
import { summaryOf } from '../report-summary.ts';
import { areTooFew } from './too-few.ts';
import { type Subject, type Warning, warning, type WarningCode } from '../../plan/warning.ts';

/** With fewer iterations or rows, it is no surprise that a branch was not taken. */
const minIterations = 20;
const minRows = 5;

interface ObservedScenario {
  readonly plan: Plan;
  readonly planned: Scenario;
  readonly report: ScenarioReport;
  /** The variables that have changed from one iteration to another. */
  readonly changing: ReadonlySet<string>;
}

/** Warns of steps that did not send what their plan suggests. */
export function stepWarnings({ scenarios }: RunReport, input: ReportInput): readonly Warning[] {
  const plan = input.observedPlan;
  if (plan === undefined) return [];
  const { whole } = summaryOf(input);
  const varied = dataUsesOf(plan, whole).filter(({ rows }) => rows >= minRows);
  return scenarios.flatMap((report, at) => {
    const planned = plan.scenarios[at]!;
    const { steps } = whole.scenarios[at]!;
    const gaps = missedRemainders(report, steps[0]?.sent ?? null);
    const changing = new Set([
      // The warning about the gaps already explains whatever depends on `iteration`.
      ...(gaps.length === 0 ? ['iteration'] : []),
      'scenarioIteration',
      ...varied.flatMap(({ source, variables }) => (source.scenarios.includes(at) ? variables : [])),
    ]);
    const scenario = { plan, planned, report, changing };
    return [
      ...gaps,
      ...report.steps.flatMap((_, row) => resourceWarnings(report, row)),
      ...(report.succeeded < minIterations ? [] : skippedBlocks(scenario, iterationFlowOf(planned))),
    ];
  });
}

const titleOf = ({ name, steps }: ScenarioReport, row: number): string =>
  steps[row]!.name === name ? `"${name}"` : `"${steps[row]!.name}" of "${name}"`;
const subjectOf = ({ name, steps }: ScenarioReport, row: number): Subject => `step:${name}/${steps[row]!.name}`;

function missedRemainders({ name }: ScenarioReport, sent: SentValues | null): readonly Warning[] {
  const divisors = [...(sent?.distinct.keys() ?? [])]
    .flatMap((key) => /^remainders(\d+)/.exec(key)?.[1] ?? [])
    .map(Number);
  return divisors
    .sort((a, b) => a - b)
    .flatMap((divisor) => {
      const seen = distinctCount(sent, `remainders${divisor}`);
      if (!areTooFew(seen, divisor, sentCount(sent, `divided${divisor}`))) return [];
      return warning(
        'remainders_missed',
        `scenario:${name}#${divisor}`,
        `iteration % ${divisor} had only ${seen} of its ${formatCount(divisor)} values in "${name}", because the numbers that one scenario gets have gaps; use scenarioIteration instead`,
        { divisor, seen },
      );
    });
}

/** Recognizes an expression such as `iteration / 100` in a run of 50 iterations. */
const needsLongerRun = (expression: string, { succeeded }: ScenarioReport): boolean =>
  namesIn(expression).variables.some((name) => name === 'iteration' || name === 'scenarioIteration') &&
  tokensOf(expression).some(({ kind, text }) => kind === 'number' && parseFloat(text) >= succeeded);

/** A branch that depends on a response or on a setting is often meant to stay unused, so it gets no warning. */
function skippedBlocks(scenario: ObservedScenario, flow: readonly FlowNode[]): readonly Warning[] {
  const { plan, report, changing } = scenario;
  const inBlock = (
    nodes: readonly FlowNode[],
    code: WarningCode,
    whySkipped: () => string | null,
    otherwise = '',
  ): readonly Warning[] => {
    const rows = rowsIn(nodes);
    if (rows.some((row) => !report.steps[row]!.neverRan)) return skippedBlocks(scenario, nodes);
    // An inner block may be the one that skipped the steps.
    const why = nodes.some(alwaysSends) ? whySkipped() : null;
    return why === null
      ? []
      : [
          warning(
            code,
            subjectOf(report, rows[0]!),
            `${titleOf(report, rows[0]!)} never ran in ${formatCount(report.succeeded + report.failed)} iterations, because ${why}; check it with "tutti try"${otherwise}`,
            { iterations: report.succeeded + report.failed },
          ),
        ];
  };
  return flow.flatMap((node) => {
    if (node.type === 'forEach')
      return inBlock(
        node.steps,
        'list_always_empty',
        () => (mayBeEmptyByMistake(scenario, node.in) ? 'the list of its forEach was always empty' : null),
        `, or, if that is expected, put the loop under "if: size(${clip(node.in)}) > 0"`,
      );
    // The inner steps of a socket that never opened say nothing about their conditions.
    if (node.type === 'scope' && report.steps[node.step]!.failed > 0) return [];
    if (node.type !== 'if') return skippedBlocks(scenario, childrenOf(node));
    const always = (outcome: boolean) => (): string | null => {
      const { variables } = namesIn(node.condition, columnVariables(plan));
      const isByData = variables.length > 0 && variables.every((name) => changing.has(name));
      return isByData && !needsLongerRun(node.condition, report)
        ? `its condition on \${${clip(variables[0]!)}} was always ${outcome}`
        : null;
    };
    return [
      ...inBlock(node.steps, 'branch_never_taken', always(false)),
      ...inBlock(node.else, 'branch_never_taken', always(true)),
    ];
  });
}

/**
 * With `pick: all`, a wrong path or selector also yields an empty list. Any other list is empty because the plan, its
 * data or the target says so.
 */
function mayBeEmptyByMistake({ plan, planned }: ObservedScenario, list: string): boolean {
  return [...(plan.setup?.steps ?? []), ...planned.steps].some(({ extract }) =>
    extract.some((each) => each.name === list && 'pick' in each && each.pick === 'all'),
  );
}

const alwaysSends = (node: FlowNode): boolean =>
  'step' in node || (node.type !== 'if' && node.type !== 'forEach' && childrenOf(node).some(alwaysSends));

function resourceWarnings(report: ScenarioReport, row: number): readonly Warning[] {
  const { resources, requests, failed } = report.steps[row]!;
  if (!resources?.skipped || requests + failed + resources.cached > 0) return [];
  const text = `${titleOf(report, row)} fetched nothing, because all resources are on other hosts; "tutti try" names them, and "resources: { hosts: [...] }" allows them`;
  return [warning('resources_on_other_hosts', subjectOf(report, row), text)];
}
