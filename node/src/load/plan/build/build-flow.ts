import { planLimits } from '../limits.ts';
import { groupBy } from '../../../lib/collections.ts';
import { jsonOf } from './values.ts';
import { buildStep, buildThinkTime } from './build-step.ts';
import type { PlanData } from '../files/read-plan-data.ts';
import type { FlowKey, FlowNode, Group, Scenario, Step } from '../plan.ts';
import type { Path } from '../problems.ts';
import {
  isRow,
  totalName,
  isSingleRow,
  opensScope,
  stepListKeys,
  type PlacedStep,
  reportedNames,
  scenarioSteps,
  stepsAt,
} from '../draft/steps.ts';
import type { PlanInput } from '../schema/schema.ts';
import type { StepInput } from '../schema/step.ts';
import type { PlanDocument } from '../yaml/document.ts';
import { buildEffects } from '../effects.ts';
import { buildCall } from '../kinds/call/parse-call.ts';
import { loadsResources } from '../kinds/kinds.ts';
import { resourcesRowOf } from '../kinds/request/resources-step.ts';

type Built = Pick<Scenario, 'steps' | 'groups' | FlowKey>;

/** Splits the nested steps of a hook into the rows of the report and the flow between them. */
export function buildSteps(plan: PlanInput, hook: 'setup' | 'teardown', document: PlanDocument, data: PlanData): Built {
  const builder = new FlowBuilder(stepsAt(plan, hook, []), document, data, undefined);
  return builder.finish({ flow: builder.list(plan[hook]!, [hook]) });
}

/** Does the same as `buildSteps` for all lists of steps of the scenario at `path`. */
export function buildScenarioSteps(
  input: PlanInput['scenarios'][number],
  path: Path,
  document: PlanDocument,
  data: PlanData,
): Built {
  const builder = new FlowBuilder(scenarioSteps(input, path), document, data, input.config?.timeout);
  const flows = stepListKeys.flatMap((key) => {
    const flow = builder.list(input[key] ?? [], [...path, key]);
    return flow.length === 0 ? [] : [[key === 'steps' ? 'flow' : key, flow] as const];
  });
  return builder.finish(Object.fromEntries(flows));
}

class FlowBuilder {
  readonly steps: Step[] = [];
  readonly groups: Group[] = [];
  readonly #document: PlanDocument;
  readonly #data: PlanData;
  readonly #timeoutMs: number | undefined;
  /** The steps that open the conversations around the current place, the innermost last. */
  readonly #openers: StepInput[] = [];
  /** The names in the report by the path of each step: its own name, and then that of its total time. */
  readonly #names: ReadonlyMap<string, readonly { readonly name: string }[]>;

  constructor(all: readonly PlacedStep[], document: PlanDocument, data: PlanData, timeoutMs: number | undefined) {
    this.#names = groupBy(reportedNames(all), ({ path }) => path.join());
    this.#document = document;
    this.#data = data;
    this.#timeoutMs = timeoutMs;
  }

  /** Leaves out the flow if it is only the sequence of all rows. */
  finish(flows: Pick<Scenario, FlowKey>): Built {
    const { steps, groups } = this;
    const isPlain =
      Object.keys(flows).length === 1 &&
      !steps.some(loadsResources) &&
      flows.flow!.every(({ type }) => type === 'step');
    return { steps, ...(!isPlain && flows), ...(groups.length > 0 && { groups }) };
  }

  list(inputs: readonly StepInput[], path: Path): readonly FlowNode[] {
    return inputs.flatMap((input, index) => this.#nodes(input, [...path, index]));
  }

  /**
   * Builds the nodes of a step. They nest in this order, from the outside in: its condition, its group, its loop, and
   * its action.
   */
  #nodes(input: StepInput, path: Path): readonly FlowNode[] {
    const { name, forEach, repeat } = input;
    const isGroup = name !== undefined && input.steps !== undefined && !isRow(input);
    const group = isGroup ? this.groups.push({ name, kind: 'group' }) - 1 : null;
    let steps = [...this.#action(input, path), ...this.#effects(input, path)];
    if (forEach !== undefined) {
      const { parallel, max = planLimits.defaultElements, ...loop } = forEach;
      const own = forEach.max === planLimits.defaultElements && { hasOwnMax: true as const };
      steps = [{ type: 'forEach', ...loop, max, ...own, ...(parallel > 1 && { parallel }), steps }];
    }
    if (repeat !== undefined) {
      const total = isSingleRow(input)
        ? this.groups.push({ name: totalName(this.#names.get(path.join())![0]!.name), kind: 'repeat' }) - 1
        : null;
      const { until = null, every: everyMs = 0, max, times } = repeat;
      steps = [{ type: 'repeat', group: total, until, everyMs, max: (times ?? max)!, steps }];
    }
    if (group !== null) steps = [{ type: 'group', group, steps }];
    const thinkTime = isSingleRow(input) ? null : buildThinkTime(input);
    if (thinkTime !== null) steps = [...steps, { type: 'pause', ...thinkTime }];
    if (input.if === undefined) return steps;
    return [{ type: 'if', condition: input.if, steps, else: this.list(input.else ?? [], [...path, 'else']) }];
  }

  #effects(input: StepInput, path: Path): readonly FlowNode[] {
    // The `record` of a request belongs to its row, where it sees the response.
    if (isRow(input)) return [];
    return buildEffects(input, {
      sets: this.#data.tables.sets,
      jsonAt: (value, ...keys) => jsonOf(value, [...path, ...keys], this.#document),
    });
  }

  #action(input: StepInput, path: Path): readonly FlowNode[] {
    const { parallel, steps = [] } = input;
    const document = this.#document;
    const [reported] = this.#names.get(path.join()) ?? [];
    if (parallel !== undefined) {
      const group = this.groups.push({ name: reported!.name, kind: 'parallel' }) - 1;
      const branches = parallel.map((each, index) => asOneNode(this.#nodes(each, [...path, 'parallel', index])));
      return [{ type: 'parallel', group, steps: branches }];
    }
    if (input.call !== undefined && !isRow(input)) {
      const timeoutMs = input.timeout ?? this.#timeoutMs;
      return [
        { type: 'call', call: buildCall(input, { path, document }), ...(timeoutMs !== undefined && { timeoutMs }) },
      ];
    }
    if (!isRow(input)) return this.list(steps, [...path, 'steps']);
    const step = this.steps.length;
    const defaults = { name: reported!.name, timeoutMs: this.#timeoutMs };
    const rowOf = (name: string): number => this.steps.findIndex((each) => each.name === name);
    const row = buildStep(input, { path, document, data: this.#data, opener: this.#openers.at(-1), rowOf }, defaults);
    // The row of a step with inner steps gets no think time, because that follows the inner steps, as in any block.
    this.steps.push(opensScope(input) ? { ...row, thinkTime: null } : row);
    if (loadsResources(row)) this.steps.push(resourcesRowOf(row.name));
    if (!opensScope(input)) return [{ type: 'step', step }];
    this.#openers.push(input);
    const inner = this.list(steps, [...path, 'steps']);
    this.#openers.pop();
    return [{ type: 'scope', step, steps: inner }];
  }
}

/** Turns several nodes into one, by wrapping them in a loop that has a single round. */
const asOneNode = (steps: readonly FlowNode[]): FlowNode =>
  steps.length === 1 ? steps[0]! : { type: 'repeat', group: null, until: null, everyMs: 0, max: 1, steps };
