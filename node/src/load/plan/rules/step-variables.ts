import { clip } from '../../../lib/text/clip.ts';
import { atKey, type Path, type Violation, allowingBuild } from '../problems.ts';
import {
  isRow,
  stepsAt,
  stepsByList,
  type StepListKey,
  withInnerSteps,
  type PlacedStep,
  isSingleRow,
  opensScope,
} from '../draft/steps.ts';
import { textsIn } from '../raw-values.ts';
import { branchOf, merge, type Scope } from './scope.ts';
import type { TemplateChecker } from './step-templates.ts';
import { resultsIn, writtenFields } from '../draft/written-fields.ts';
import { variableNameProblem } from '../schema/response.ts';
import { bindingIn } from '../kinds/step-syntax.ts';
import type { Binding } from '../../syntax/expression/subject.ts';
import { messageEntries, recordsAt } from './metric-rules.ts';
import { type Absent, type AssertionDraft, type StepDraft, type Placed, placedItems } from '../draft/draft.ts';

/** A place that gives a variable a value. */
export interface Setter {
  readonly name: string;
  /** Null if the value may have any type. */
  readonly type: 'string' | 'int' | null;
  /** The step that extracts it, as a message names it. */
  readonly row?: string;
}

/** Lists the places where steps set variables. */
export function settersIn(steps: readonly PlacedStep[]): readonly Setter[] {
  return stepsByList(steps).flatMap(([list, ofList]) => settersInList(ofList, list));
}

/** Lists the variables that a step itself sets, without its inner steps. */
export const setBy = (placed: PlacedStep): readonly string[] =>
  [...resultsIn(placed), placed.step.forEach?.as ?? [], ...Object.keys(placed.step.set ?? {})].flat();

function settersInList(steps: readonly PlacedStep[], list: StepListKey): readonly Setter[] {
  let rows = 0;
  return withInnerSteps(steps).flatMap((placed) => {
    const { step } = placed;
    const row = `step ${isRow(step) ? ++rows : rows + 1}${list === 'steps' ? '' : ` of "${list}"`}`;
    return setBy(placed).map((name): Setter => {
      const extraction = step.extract?.find((each) => each.name === name);
      if (extraction === undefined) return { name, type: null };
      const { type, pick, default: fallback } = extraction;
      const isText = type !== 'jsonPath' && type !== 'xpath' && pick !== 'all' && (fallback ?? '') === '';
      return { name, type: isText ? 'string' : null, row };
    });
  });
}

/** Checks steps in order, and adds what they set to the scope. */
export function checkSteps(steps: readonly PlacedStep[], scope: Scope, checker: TemplateChecker): void {
  for (const placed of steps) {
    const condition = placed.step.if;
    if (condition === undefined) {
      checkLoop(placed, scope, checker);
      continue;
    }
    const [taken, other] = [branchOf(scope), branchOf(scope)];
    const tested = checkBare(condition, [...placed.path, 'if'], scope, checker, { result: 'bool' });
    // After `if: '!has(vars.x)'`, the variable is set in the `else` branch.
    const isNegated = typeof condition === 'string' && /^\s*!/.test(condition);
    for (const name of tested) (isNegated ? other : taken).known.add(name);
    checkLoop(placed, taken, checker);
    checkSteps(stepsAt(placed.step, 'else', placed.path), other, checker);
    merge(scope, taken, (name) => other.known.has(name));
    merge(scope, other, (name) => taken.known.has(name));
  }
}

function checkLoop(placed: PlacedStep, scope: Scope, checker: TemplateChecker): void {
  const { step, path } = placed;
  const { forEach } = step;
  const element = forEach?.as;
  const inside = forEach === undefined ? scope : branchOf(scope);
  checkBare(forEach?.in, [...path, 'forEach', 'in'], scope, checker, { result: 'list' });
  if (typeof element === 'string') inside.known.add(element);
  checkAction(placed, inside, checker);
  checkUntil(placed, inside, checker);
  // A single row pauses in each round, and a block after its last round.
  const checkPause = (where: Scope): void => checker.pause(step.thinkTime, [...path, 'thinkTime'], where);
  if (isSingleRow(step)) checkPause(inside);
  if (typeof element === 'string') inside.known.delete(element);
  // The list may be empty, so no variable that the loop sets is certain to be set.
  if (inside !== scope) merge(scope, inside, () => false);
  if (!isSingleRow(step)) checkPause(scope);
}

/** The condition of a repeated step sees the response and what the step extracts from it, even if the step may fail. */
function checkUntil({ step, path }: PlacedStep, scope: Scope, checker: TemplateChecker): void {
  const until = step.repeat?.until;
  if (until === undefined) return;
  const afterRound = branchOf(scope);
  for (const name of resultsIn({ step, path })) afterRound.known.add(name);
  checkBare(until, [...path, 'repeat', 'until'], afterRound, checker, {
    result: 'bool',
    binding: isSingleRow(step) ? 'response' : undefined,
  });
}

function checkAction(placed: PlacedStep, scope: Scope, checker: TemplateChecker): void {
  const { step, path } = placed;
  for (const [name, value] of Object.entries(step.set ?? {})) {
    for (const template of textsIn(value, [...path, 'set', name], true)) checker.template(template, scope);
    scope.known.add(name);
  }
  if (typeof step.nextRow === 'string') checker.nextRow(step.nextRow, [...path, 'nextRow'], scope);
  const isReceive = step.receive !== undefined;
  const incoming = bindingIn(isReceive ? scope.opener : step);
  const binding = isReceive ? incoming : 'response';
  for (const field of writtenFields(placed)) {
    const place = { result: 'bool', binding: field.place === 'condition' ? incoming : binding } as const;
    if (field.syntax === 'expression') checkBare(field.text, field.path, scope, checker, place);
    else if (field.syntax !== 'variable') checker.template(field, scope);
  }
  for (const entry of messageEntries(placed)) {
    const place = { result: 'bool', binding: incoming } as const;
    const tested = checkBare(entry.value.when, [...entry.path, 'when'], scope, checker, place);
    checkRecords(entry, tested, scope, checker, incoming);
  }
  const [own, results] = [{ value: step, path }, resultsIn(placed)];
  if (isRow(step)) checkRecords(own, results, scope, checker, step.send ? undefined : binding);
  checker.violations.push(...unclearMisses(placed, scope));
  const extracted = step.onFailure === 'continue' ? scope.possible : scope.known;
  // The response to a gRPC call arrives after its inner steps.
  const isAnsweredLast = step.grpc !== undefined;
  if (!isAnsweredLast) for (const name of results) extracted.add(name);
  checkParallel(stepsAt(step, 'parallel', path), scope, checker);
  const { opener } = scope;
  if (opensScope(step)) scope.opener = step;
  checkSteps(stepsAt(step, 'steps', path), scope, checker);
  scope.opener = opener;
  if (isAnsweredLast) for (const name of results) extracted.add(name);
  if (!isRow(step)) checkRecords(own, [], scope, checker, undefined);
}

/** If a variable may have a value before its extraction, the plan must say what a response without one does to it. */
function unclearMisses({ step, path }: PlacedStep, { known, possible }: Scope): readonly Violation[] {
  return placedItems(step.extract, [...path, 'extract']).flatMap(({ value: extraction, path: own }) => {
    const { type, name, pick, keep, default: fallback } = extraction;
    if (fallback !== undefined && keep !== undefined)
      return atKey([...own, 'keep'], 'has no effect beside "default"; remove one of them');
    if (typeof name !== 'string' || variableNameProblem(name) !== null || !(known.has(name) || possible.has(name)))
      return [];
    if (fallback !== undefined || keep !== undefined || pick === 'all' || type === 'url') return [];
    // With `until`, the extractions run before the assertions.
    if (step.repeat?.until === undefined && step.assertions?.some((each) => demands(each, extraction))) return [];
    const message = `\${${clip(name)}} may already have a value here; for a response without a new one, add "keep: true" to keep that value, or "keep: false" to unset it`;
    return allowingBuild({ path: [...own, 'name'], message });
  });
}

/** Returns whether an assertion fails for every response in which the extraction finds nothing. */
function demands(assertion: AssertionDraft, { jsonPath, header }: NonNullable<StepDraft['extract']>[number]): boolean {
  if (assertion.not === true) return false;
  if (assertion.type === 'jsonPath') return jsonPath != null && (assertion.path ?? assertion.jsonPath) === jsonPath;
  return (
    assertion.type === 'headerExists' && header != null && assertion.header?.toLowerCase() === header.toLowerCase()
  );
}

/** Checks the `record` of a step or of an entry of `onMessage`. It sees the variables in `alsoSet` too. */
function checkRecords(
  parent: Placed<Pick<StepDraft, 'record'>>,
  alsoSet: readonly string[],
  scope: Scope,
  checker: TemplateChecker,
  binding: Binding | undefined,
): void {
  for (const { value, path } of recordsAt(parent)) {
    const result = checker.metricTypeOf(String(path.at(-1)));
    if (result === undefined) continue;
    checkBare(value, path, { ...scope, known: new Set([...scope.known, ...alsoSet]) }, checker, { result, binding });
  }
}

const sharedRow =
  'has "nextRow" for the same set as a step that runs at the same time, and they would replace each other\'s row; use a "forEach" with "parallel", whose rounds have their own rows';

function checkParallel(branches: readonly PlacedStep[], scope: Scope, checker: TemplateChecker): void {
  if (branches.length === 0) return;
  const before = branchOf(scope);
  const taken = new Set<string>();
  const advanced = new Set<string>();
  for (const branch of branches) {
    const inside = branchOf(before);
    checkSteps([branch], inside, checker);
    merge(scope, inside, () => true);
    for (const set of new Set(withInnerSteps([branch]).flatMap(({ step }) => step.nextRow ?? []))) {
      if (advanced.has(set)) checker.violations.push({ path: branch.path, message: sharedRow });
      advanced.add(set);
    }
    const names = settersIn([branch]).map(({ name }) => name);
    const shared = names.find((name) => taken.has(name));
    const message = `sets \${${shared ?? ''}}, as does a step that runs at the same time; choose another name`;
    if (shared !== undefined) checker.violations.push({ path: branch.path, message });
    for (const name of names) taken.add(name);
  }
}

/** Checks an expression without `${}`, unless the schema refuses it. Returns the variables that it tests for being set. */
function checkBare(
  source: string | Absent,
  path: Path,
  scope: Scope,
  checker: TemplateChecker,
  place: Parameters<TemplateChecker['expression']>[3],
): readonly string[] {
  return typeof source === 'string' && source.trim() !== '' ? checker.expression(source, { path }, scope, place) : [];
}
