import { type Extent, extentOf } from '../estimates.ts';
import { childrenOf, columnVariables, flowKeys, hasNextRow, iterationFlowOf } from '../flow.ts';
import type { FlowNode, Plan, Scenario } from '../plan.ts';
import { actionAt, fieldsOf, readsOf } from '../template/fields.ts';
import { variablesReadBy } from '../template/used-variables.ts';

/**
 * Returns whether an iteration gets a row of a set when it starts. It gets none if a `nextRow` comes before every use of
 * the set, because that row would never be sent.
 */
export function startsWithRow(plan: Plan, scenario: Scenario, set: number): boolean {
  if (!hasNextRow(scenario, set)) return true;
  const columns = columnVariables(plan, [set]);
  const hasColumn = (names: Iterable<string>): boolean => [...names].some((name) => columns.has(name));
  const reads = (node: FlowNode): boolean => hasColumn(readsOf(fieldsOf(actionAt(scenario, node)), columns));
  // General headers, `auth` and `pacing` read their variables outside the flow.
  const withoutSteps = { ...scenario, steps: [], onStart: [], flow: [], finally: [], onStop: [] };
  return (
    hasColumn(variablesReadBy(plan, withoutSteps)) ||
    flowKeys.some((key) => firstUse(scenario[key] ?? [], set, reads) === 'read')
  );
}

/** Returns `read` if any way through a flow reads the set before a `nextRow`, and `nextRow` if every way has one. */
function firstUse(
  flow: readonly FlowNode[],
  set: number,
  reads: (node: FlowNode) => boolean,
): 'read' | 'nextRow' | null {
  for (const node of flow) {
    if (node.type === 'nextRow' && node.set === set) return 'nextRow';
    const uses = branchesOf(node).map((branch) => firstUse(branch, set, reads));
    const takesRow = uses.every((use) => use === 'nextRow');
    // The condition of a `repeat` is tested after its steps.
    if (takesRow && node.type === 'repeat') return 'nextRow';
    if (reads(node) || uses.includes('read')) return 'read';
    if (takesRow) return 'nextRow';
  }
  return null;
}

/** A list may be empty, and the inner steps of a conversation are skipped if it does not open. */
function branchesOf(node: FlowNode): readonly (readonly FlowNode[])[] {
  if (node.type === 'if') return [node.steps, node.else];
  if (node.type === 'parallel') return node.steps.map((each) => [each]);
  return node.type === 'forEach' || node.type === 'scope' ? [node.steps, []] : [childrenOf(node)];
}

/** Counts the rows of a set that a successful iteration takes. The scenario must use the set. */
export function rowsPerIteration(plan: Plan, scenario: Scenario, set: number): Extent {
  const costs = { step: () => 0, nextRow: (each: number) => Number(each === set) };
  const { least, most } = extentOf(iterationFlowOf(scenario), costs);
  const first = Number(startsWithRow(plan, scenario, set));
  return { least: first + least, most: first + most + extentOf(scenario.onStart ?? [], costs).most };
}
