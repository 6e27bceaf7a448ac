import { childrenOf, columnVariables, iterationFlowOf, sequencesOf } from '../plan/flow.ts';
import type { FlowNode, Plan, Scenario, Step } from '../plan/plan.ts';
import { fieldsOf, readsOf, resultsOf } from '../plan/steps.ts';

/** What one node of a flow does with variables. Each value of a `set` counts as a node of its own. */
export interface Use {
  readonly node: FlowNode;
  readonly step: Step | null;
  /** Its conditions, and the names and expressions in its templates. */
  readonly placeholders: readonly string[];
  readonly reads: readonly string[];
  readonly writes: readonly string[];
  readonly isInLoop: boolean;
}

/** The uses in a scenario, the setup or the teardown, in the order of the document. */
export interface SequenceUses {
  readonly sequence: Scenario;
  readonly onStart: readonly Use[];
  readonly iteration: readonly Use[];
  readonly all: readonly Use[];
}

/** Finds where the setup, the scenarios and the teardown read and write variables. */
export function variableUses(plan: Plan): readonly SequenceUses[] {
  const columns = columnVariables(plan);
  return sequencesOf(plan).map((sequence) => usesOf(plan, sequence, columns));
}

export function usesOf(plan: Plan, sequence: Scenario, columns = columnVariables(plan)): SequenceUses {
  const usesIn = (flow: readonly FlowNode[] = [], isInLoop = false): readonly Use[] =>
    flow.flatMap(splitSet).flatMap((node) => {
      const step = 'step' in node ? sequence.steps[node.step]! : null;
      const fields = fieldsOf(step ?? node);
      const placeholders = [...new Set(fields.flatMap((each) => each.placeholders))];
      const inner = usesIn(childrenOf(node), isInLoop || node.type === 'repeat' || node.type === 'forEach');
      return [
        { node, step, placeholders, reads: readsOf(fields, columns), writes: resultsOf(step ?? node), isInLoop },
        ...inner,
      ];
    });
  const [onStart, iteration] = [usesIn(sequence.onStart), usesIn(iterationFlowOf(sequence))];
  return { sequence, onStart, iteration, all: [...onStart, ...iteration, ...usesIn(sequence.onStop)] };
}

export const readsIn = (uses: readonly Use[]): ReadonlySet<string> => new Set(uses.flatMap(({ reads }) => reads));

/** Lists the uses of these variables, also through the variables that `set` or `with` derives from them. */
export function readersOf(variables: readonly string[], { all }: SequenceUses): readonly Use[] {
  const derived = new Set(variables);
  const readers: Use[] = [];
  for (const use of all) {
    if (!use.reads.some((name) => derived.has(name))) continue;
    if (use.node.type === 'set') for (const name of use.writes) derived.add(name);
    else readers.push(use);
  }
  return readers;
}

const splitSet = (node: FlowNode): readonly FlowNode[] =>
  node.type === 'set' ? node.values.map((value) => ({ ...node, values: [value] })) : [node];
