import { stepKinds, type WrittenKind, defaultStepName } from '../kinds/kinds.ts';
import { type Violation, type Path, atKey } from '../problems.ts';
import { type PlanDraft, type ScenarioDraft, type StepDraft, type StepKey, type Placed, placedItems } from './draft.ts';
import { valueAt } from '../raw-values.ts';
import { resourcesRowOf } from '../kinds/request/resources-step.ts';

/** These functions list and name the steps of a draft. The builder uses them too, because a valid step is also a draft. */

export interface PlacedStep {
  readonly step: StepDraft;
  readonly path: Path;
}

/** Lists the kinds whose key a step has. A valid step has at most one. A call counts only if it is measured. */
export const kindsIn = (step: StepDraft): readonly WrittenKind[] =>
  (Object.keys(stepKinds) as WrittenKind[]).filter(
    (key) => step[key] !== undefined && (key !== 'call' || step.measured === true),
  );

/** Returns whether a step sends or receives something, and so has a row in the report. */
export const isRow = (step: StepDraft): boolean => kindsIn(step).length > 0;

/** Returns whether a step opens a conversation, which stays open for its inner steps. */
export const opensScope = (step: StepDraft): boolean =>
  kindsIn(step).some((kind) => {
    const when = stepKinds[kind].opensScope;
    return when === 'always' || (when === 'withSteps' && step.steps !== undefined);
  });

/** Lists the steps inside a conversation, without those inside a nested conversation. */
export function stepsInScope({ step, path }: PlacedStep): readonly PlacedStep[] {
  const inside = (each: PlacedStep): readonly PlacedStep[] => [
    each,
    ...(opensScope(each.step) ? (['else'] as const) : innerListKeys).flatMap((key) =>
      stepsAt(each.step, key, each.path).flatMap(inside),
    ),
  ];
  return stepsAt(step, 'steps', path).flatMap(inside);
}

/** Returns whether a step has a row and no inner steps. A `repeat` then sees its response and reports its total time. */
export const isSingleRow = (step: StepDraft): boolean => isRow(step) && !opensScope(step);

/** A key of a step, or a key of the mapping under it. */
export type KeyInStep =
  | StepKey
  | { [Key in StepKey]: readonly [Key, keyof NonNullable<StepDraft[Key]> & string] }[StepKey];

/** Returns a violation if the step has this key. */
export const refuseKey = ({ step, path }: PlacedStep, key: KeyInStep, message: string): readonly Violation[] =>
  valueAt(step, [key].flat()) === undefined ? [] : [atKey([...path, key].flat(), message)];

/** The keys of a step that hold steps, in the order in which their steps become rows. */
export const innerListKeys = ['parallel', 'steps', 'else'] as const;
/** The keys of a scenario that hold steps, in the order in which their steps become rows. */
export const stepListKeys = ['onStart', 'steps', 'finally', 'onStop'] as const;
export type StepListKey = (typeof stepListKeys)[number];

/** Names the time that all rounds of a repeated step take. */
export const totalName = (step: string): string => `${step} (total)`;

/** Lists the steps under a key of the mapping at `path`. */
export const stepsAt = <Key extends string>(
  parent: { readonly [Each in NoInfer<Key>]?: StepDraft['steps'] },
  key: Key & (StepKey | keyof ScenarioDraft | keyof PlanDraft),
  path: Path,
): readonly PlacedStep[] => (parent[key] ?? []).map((step, index) => ({ step, path: [...path, key, index] }));

/** Lists the outermost steps of the scenario at `path`, from `onStart` to `onStop`. */
export const scenarioSteps = (scenario: ScenarioDraft, path: Path): readonly PlacedStep[] =>
  stepListKeys.flatMap((key) => stepsAt(scenario, key, path));

/** Groups outermost steps by their list. The steps of the setup and of the teardown count as `steps`. */
export function stepsByList(steps: readonly PlacedStep[]): readonly (readonly [StepListKey, readonly PlacedStep[]])[] {
  const listOf = ({ path }: PlacedStep): StepListKey => stepListKeys.find((key) => key === path.at(-2)) ?? 'steps';
  return stepListKeys.map((list) => [list, steps.filter((step) => listOf(step) === list)]);
}

/** Lists steps and all steps inside them, in the order in which they become rows. */
export function withInnerSteps(steps: readonly PlacedStep[]): readonly PlacedStep[] {
  return steps.flatMap((each) => [
    each,
    ...innerListKeys.flatMap((key) => withInnerSteps(stepsAt(each.step, key, each.path))),
  ]);
}

/** Lists the outermost steps of the setup, of each scenario, and of the teardown. */
export function sequencesIn(plan: PlanDraft): readonly (readonly PlacedStep[])[] {
  const scenarios = (plan.scenarios ?? []).map((each, index) => scenarioSteps(each, ['scenarios', index]));
  return [stepsAt(plan, 'setup', []), ...scenarios, stepsAt(plan, 'teardown', [])];
}

export const allSteps = (plan: PlanDraft): readonly PlacedStep[] => withInnerSteps(sequencesIn(plan).flat());

/** Lists the replies and the heartbeat of a step that opens a socket. */
export function automaticMessages({ step: { websocket }, path }: PlacedStep): readonly Placed<StepDraft['send']>[] {
  const replies = placedItems(websocket?.reply, [...path, 'websocket', 'reply']);
  return [...replies, { value: websocket?.heartbeat, path: [...path, 'websocket', 'heartbeat'] }];
}

export const grpcSteps = (plan: PlanDraft): readonly PlacedStep[] =>
  allSteps(plan).filter(({ step }) => step.grpc !== undefined);

interface ReportedName extends PlacedStep {
  readonly name: string;
  readonly isGroup: boolean;
  /** Absent for a group. */
  readonly kind?: WrittenKind | 'resources';
}

/** Lists the names that a report shows for steps: the names of rows and of groups. */
export function reportedNames(steps: readonly PlacedStep[]): readonly ReportedName[] {
  return stepsByList(steps).flatMap(([list, ofList]) => namesInList(ofList, list));
}

function namesInList(steps: readonly PlacedStep[], list: StepListKey): readonly ReportedName[] {
  const rows: StepDraft[] = [];
  let parallels = 0;
  return withInnerSteps(steps).flatMap(({ step, path }): readonly ReportedName[] => {
    const group = (name: string): ReportedName => ({ step, path, name, isGroup: true });
    if (step.parallel !== undefined) {
      parallels++;
      return [group(step.name ?? `${list === 'steps' ? 'Parallel' : `${list} parallel`} ${parallels}`)];
    }
    if (!isRow(step)) return step.name == null ? [] : [group(step.name)];
    rows.push(step);
    const row = { step, path, name: step.name ?? defaultStepName(rows, list), isGroup: false, kind: kindsIn(step)[0]! };
    const { name, kind } = resourcesRowOf(row.name);
    return [
      row,
      ...(step.request?.resources ? [{ ...row, name, kind }] : []),
      ...(step.repeat !== undefined && isSingleRow(step) ? [group(totalName(row.name))] : []),
    ];
  });
}
