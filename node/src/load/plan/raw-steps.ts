import { stepKinds, type Step } from './kinds/kinds.ts';
import type { Finding, Path } from './problems.ts';
import { at, listAt, type PlacedValue } from './raw-values.ts';

/** These functions read the steps of a document that may not fit the schema. */

export interface RawStep {
  readonly step: unknown;
  readonly path: Path;
}

/** Lists the kinds whose key a step has. A valid step has at most one. A call counts only if it is measured. */
export const kindsIn = (step: unknown): readonly Step['kind'][] =>
  (Object.keys(stepKinds) as Step['kind'][]).filter(
    (key) => at(step, key) !== undefined && (key !== 'call' || at(step, 'measured') === true),
  );

/** Returns whether a step sends or receives something, and so has a row in the report. */
export const isRow = (step: unknown): boolean => kindsIn(step).length > 0;

/** Returns whether a step opens a conversation, which stays open for its inner steps. */
export const opensScope = (step: unknown): boolean =>
  kindsIn(step).some((kind) => {
    const when = stepKinds[kind].opensScope;
    return when === 'always' || (when === 'withSteps' && at(step, 'steps') !== undefined);
  });

/** Lists the steps inside a conversation, without those inside a nested conversation. */
export function stepsInScope({ step, path }: RawStep): readonly RawStep[] {
  const inside = (each: RawStep): readonly RawStep[] => [
    each,
    ...(opensScope(each.step) ? ['else'] : ['parallel', 'steps', 'else']).flatMap((key) =>
      stepsAt(each.step, key, each.path).flatMap(inside),
    ),
  ];
  return stepsAt(step, 'steps', path).flatMap(inside);
}

/** Returns whether a step has a row and no inner steps. A `repeat` then sees its response and reports its total time. */
export const isSingleRow = (step: unknown): boolean => isRow(step) && !opensScope(step);

/** Returns a finding that points at a key of a step. */
export const atKey = ({ path }: RawStep, keys: string | readonly string[], message: string): Finding => ({
  path: [...path, keys].flat(),
  at: 'key',
  message,
});

/** The keys of a scenario that hold steps, in the order in which their steps become rows. */
export const stepListKeys = ['onStart', 'steps', 'finally', 'onStop'] as const;
export type StepListKey = (typeof stepListKeys)[number];

/**
 * Returns the default name of the last of a list's `rows`: its function, or else its number. Each list counts its own
 * rows, so that adding `onStart` to a scenario renames none of its steps.
 */
export function defaultStepName(rows: readonly unknown[], list: StepListKey): string {
  const call = at(rows.at(-1), 'call');
  if (typeof call !== 'string') return `${list === 'steps' ? 'Step' : list} ${rows.length}`;
  const uses = rows.filter((row) => (at(row, 'name') ?? at(row, 'call')) === call).length;
  return `${list === 'steps' ? '' : `${list} `}${call}${uses > 1 ? ` (${uses})` : ''}`;
}
export const defaultParallelName = (earlier: number, list: StepListKey = 'steps'): string =>
  `${list === 'steps' ? 'Parallel' : `${list} parallel`} ${earlier + 1}`;
/** Names the time that all rounds of a repeated step take. */
export const totalName = (step: string): string => `${step} (total)`;

/** Lists the steps under a key of the mapping at `path`. */
export const stepsAt = (parent: unknown, key: string, path: Path): readonly RawStep[] =>
  listAt(parent, key).map((step, index) => ({ step, path: [...path, key, index] }));

/** Lists the outermost steps of the scenario at `path`, from `onStart` to `onStop`. */
export const scenarioSteps = (scenario: unknown, path: Path): readonly RawStep[] =>
  stepListKeys.flatMap((key) => stepsAt(scenario, key, path));

/** Groups outermost steps by their list. The steps of the setup and of the teardown count as `steps`. */
export function stepsByList(steps: readonly RawStep[]): readonly (readonly [StepListKey, readonly RawStep[]])[] {
  const listOf = ({ path }: RawStep): StepListKey => stepListKeys.find((key) => key === path.at(-2)) ?? 'steps';
  return stepListKeys.map((list) => [list, steps.filter((step) => listOf(step) === list)]);
}

/** Lists steps and all steps inside them, in the order in which they become rows. */
export function withInnerSteps(steps: readonly RawStep[]): readonly RawStep[] {
  return steps.flatMap((each) => [
    each,
    ...['parallel', 'steps', 'else'].flatMap((key) => withInnerSteps(stepsAt(each.step, key, each.path))),
  ]);
}

/** Lists the outermost steps of the setup, of each scenario, and of the teardown. */
export function rawSequences(root: unknown): readonly (readonly RawStep[])[] {
  const scenarios = listAt(root, 'scenarios').map((each, index) => scenarioSteps(each, ['scenarios', index]));
  return [stepsAt(root, 'setup', []), ...scenarios, stepsAt(root, 'teardown', [])];
}

export const allRawSteps = (root: unknown): readonly RawStep[] => withInnerSteps(rawSequences(root).flat());

/** Lists the replies and the heartbeat under the key that opens a conversation. */
export function automaticMessages(value: unknown, path: Path): readonly PlacedValue[] {
  const replies = listAt(value, 'reply').map((each, index) => ({ value: each, path: [...path, 'reply', index] }));
  return [...replies, { value: at(value, 'heartbeat'), path: [...path, 'heartbeat'] }];
}

export const grpcSteps = (root: unknown): readonly RawStep[] =>
  allRawSteps(root).filter(({ step }) => at(step, 'grpc') !== undefined);

interface ReportedName extends RawStep {
  readonly name: unknown;
  readonly isGroup: boolean;
}

/** Lists the names that a report shows for steps: the names of rows and of groups. */
export function reportedNames(steps: readonly RawStep[]): readonly ReportedName[] {
  return stepsByList(steps).flatMap(([list, ofList]) => namesInList(ofList, list));
}

function namesInList(steps: readonly RawStep[], list: StepListKey): readonly ReportedName[] {
  const rows: unknown[] = [];
  let parallels = 0;
  return withInnerSteps(steps).flatMap((each): readonly ReportedName[] => {
    const has = (key: string): boolean => at(each.step, key) !== undefined;
    const written = at(each.step, 'name');
    if (has('parallel')) {
      const fallback = defaultParallelName(parallels++, list);
      return [{ ...each, name: written ?? fallback, isGroup: true }];
    }
    if (!isRow(each.step)) return written === undefined ? [] : [{ ...each, name: written, isGroup: true }];
    rows.push(each.step);
    const name = written ?? defaultStepName(rows, list);
    const hasTotal = has('repeat') && !opensScope(each.step) && typeof name === 'string';
    return [
      { ...each, name, isGroup: false },
      ...(hasTotal ? [{ ...each, name: totalName(name), isGroup: true }] : []),
    ];
  });
}
