import { jsonOf } from '../kinds/request/build.ts';
import { buildStep, buildThinkTime } from './build-step.ts';
import type { PlanData } from '../files/read-plan-data.ts';
import type { FlowNode, Group, Scenario, Step } from '../plan.ts';
import type { Path } from '../problems.ts';
import { defaultParallelName, defaultStepName, isRow, totalName } from '../raw-steps.ts';
import type { StepInput } from '../schema/step.ts';
import type { PlanDocument } from '../yaml/document.ts';

/** Splits the nested steps at `path` into the rows of the report and the flow between them. */
export function buildSteps(
  inputs: readonly StepInput[],
  path: Path,
  document: PlanDocument,
  data: PlanData,
  timeoutMs?: number,
): Pick<Scenario, 'steps' | 'flow' | 'groups'> {
  const builder = new FlowBuilder(document, data, timeoutMs);
  const flow = builder.list(inputs, path, '');
  const { steps, groups } = builder;
  return { steps, ...(flow.some(({ type }) => type !== 'step') && { flow }), ...(groups.length > 0 && { groups }) };
}

class FlowBuilder {
  readonly steps: Step[] = [];
  readonly groups: Group[] = [];
  readonly #document: PlanDocument;
  readonly #data: PlanData;
  readonly #timeoutMs: number | undefined;

  constructor(document: PlanDocument, data: PlanData, timeoutMs: number | undefined) {
    this.#document = document;
    this.#data = data;
    this.#timeoutMs = timeoutMs;
  }

  /** `socketPath` is that of the WebSocket that is open here. */
  list(inputs: readonly StepInput[], path: Path, socketPath: string): readonly FlowNode[] {
    return inputs.flatMap((input, index) => this.#nodes(input, [...path, index], socketPath));
  }

  /** From the outside in, a step is its condition, its group, its loop, and what it does. */
  #nodes(input: StepInput, path: Path, socketPath: string): readonly FlowNode[] {
    const { name, forEach, repeat } = input;
    const isGroup = name !== undefined && input.steps !== undefined && !isRow(input);
    const group = isGroup ? this.groups.push({ name, kind: 'group' }) - 1 : null;
    let steps = this.#action(input, path, socketPath);
    if (forEach !== undefined) steps = [{ type: 'forEach', ...forEach, steps }];
    if (repeat !== undefined) {
      const isStep = isRow(input) && input.websocket === undefined;
      const total = isStep ? this.groups.push({ name: totalName(this.steps.at(-1)!.name), kind: 'repeat' }) - 1 : null;
      const { until = null, every: everyMs = 0, max, times } = repeat;
      steps = [{ type: 'repeat', group: total, until, everyMs, max: (times ?? max)!, steps }];
    }
    if (group !== null) steps = [{ type: 'group', group, steps }];
    const thinkTime = isRow(input) && input.websocket === undefined ? null : buildThinkTime(input);
    if (thinkTime !== null) steps = [...steps, { type: 'pause', ...thinkTime }];
    if (input.if === undefined) return steps;
    return [
      { type: 'if', condition: input.if, steps, else: this.list(input.else ?? [], [...path, 'else'], socketPath) },
    ];
  }

  #action(input: StepInput, path: Path, socketPath: string): readonly FlowNode[] {
    const { set, parallel, steps = [] } = input;
    const document = this.#document;
    if (set !== undefined) {
      const values = Object.entries(set).map(([name, value]) => ({
        name,
        value: jsonOf(value, [...path, 'set', name], document),
      }));
      return [{ type: 'set', values }];
    }
    if (parallel !== undefined) {
      const name = input.name ?? defaultParallelName(this.groups.filter(({ kind }) => kind === 'parallel').length);
      const group = this.groups.push({ name, kind: 'parallel' }) - 1;
      const branches = parallel.map((each, index) =>
        asOneNode(this.#nodes(each, [...path, 'parallel', index], socketPath)),
      );
      return [{ type: 'parallel', group, steps: branches }];
    }
    if (!isRow(input)) return this.list(steps, [...path, 'steps'], socketPath);
    const step = this.steps.length;
    const place = { path, document, data: this.#data, timeoutMs: this.#timeoutMs, socketPath };
    const row = buildStep(input, { ...place, defaultName: defaultStepName(step) });
    // The think time of a socket follows its steps, like that of any block.
    this.steps.push(row.kind === 'websocket' ? { ...row, thinkTime: null } : row);
    if (row.kind !== 'websocket') return [{ type: 'step', step }];
    return [{ type: 'websocket', step, steps: this.list(steps, [...path, 'steps'], row.path) }];
  }
}

/** A loop of one round holds several nodes together. */
const asOneNode = (steps: readonly FlowNode[]): FlowNode =>
  steps.length === 1 ? steps[0]! : { type: 'repeat', group: null, until: null, everyMs: 0, max: 1, steps };
