import type { LenientSyntax } from '../template/literal-text.ts';
import type { Path } from '../problems.ts';
import {
  isRow,
  stepsAt,
  stepsByList,
  type StepListKey,
  withInnerSteps,
  type RawStep,
  isSingleRow,
  kindsIn,
  opensScope,
} from '../raw-steps.ts';
import { at, entriesAt, listAt, textsIn, type PlacedTemplate, type PlacedValue } from '../raw-values.ts';
import { branchOf, merge, type Scope } from './scope.ts';
import type { TemplateChecker } from './step-templates.ts';
import { syntaxes } from '../kinds/syntaxes.ts';
import { bindingIn } from '../kinds/step-syntax.ts';
import type { Binding } from '../kinds/kind.ts';
import { messageEntries, recordsAt } from './metric-rules.ts';

/** A place that gives a variable a value. */
export interface Setter {
  readonly name: string;
  /** Null if the value may have any type. */
  readonly type: 'string' | 'int' | null;
  /** The step that extracts it, as a message names it. */
  readonly row?: string;
}

/** Lists the places where steps set variables. */
export function settersIn(steps: readonly RawStep[]): readonly Setter[] {
  return stepsByList(steps).flatMap(([list, ofList]) => settersInList(ofList, list));
}

function settersInList(steps: readonly RawStep[], list: StepListKey): readonly Setter[] {
  let rows = 0;
  return withInnerSteps(steps).flatMap(({ step }) => {
    const row = `step ${isRow(step) ? ++rows : rows + 1}${list === 'steps' ? '' : ` of "${list}"`}`;
    const extracted = listAt(step, 'extract').flatMap((each): readonly Setter[] => {
      const name = at(each, 'name');
      const isText =
        at(each, 'type') !== 'jsonPath' &&
        at(each, 'type') !== 'xpath' &&
        at(each, 'pick') !== 'all' &&
        (at(each, 'default') ?? '') === '';
      return typeof name === 'string' ? [{ name, type: isText ? 'string' : null, row }] : [];
    });
    const others = [at(step, 'as'), at(at(step, 'forEach'), 'as'), ...entriesAt(step, 'set').map(([name]) => name)];
    return [...extracted, ...others.filter((name) => typeof name === 'string').map((name) => ({ name, type: null }))];
  });
}

/** Checks steps in order, and adds what they set to the scope. */
export function checkSteps(steps: readonly RawStep[], scope: Scope, checker: TemplateChecker): void {
  for (const raw of steps) {
    const condition = at(raw.step, 'if');
    if (condition === undefined) {
      checkLoop(raw, scope, checker);
      continue;
    }
    const [taken, other] = [branchOf(scope), branchOf(scope)];
    const tested = checkBare(condition, [...raw.path, 'if'], scope, checker, { result: 'bool' });
    // After `if: '!has(vars.x)'`, the variable is set in the `else` branch.
    const isNegated = typeof condition === 'string' && /^\s*!/.test(condition);
    for (const name of tested) (isNegated ? other : taken).known.add(name);
    checkLoop(raw, taken, checker);
    checkSteps(stepsAt(raw.step, 'else', raw.path), other, checker);
    merge(scope, taken, (name) => other.known.has(name));
    merge(scope, other, (name) => taken.known.has(name));
  }
}

function checkLoop(raw: RawStep, scope: Scope, checker: TemplateChecker): void {
  const { step, path } = raw;
  const forEach = at(step, 'forEach');
  const element = at(forEach, 'as');
  const inside = forEach === undefined ? scope : branchOf(scope);
  checkBare(at(forEach, 'in'), [...path, 'forEach', 'in'], scope, checker, { result: 'list' });
  if (typeof element === 'string') inside.known.add(element);
  checkAction(raw, inside, checker);
  checkUntil(raw, inside, checker);
  // A single row pauses in each round, and a block after its last round.
  const checkPause = (where: Scope): void => checker.pause(at(step, 'thinkTime'), [...path, 'thinkTime'], where);
  if (isSingleRow(step)) checkPause(inside);
  if (typeof element === 'string') inside.known.delete(element);
  // The list may be empty, so no variable that the loop sets is certain to be set.
  if (inside !== scope) merge(scope, inside, () => false);
  if (!isSingleRow(step)) checkPause(scope);
}

/** The condition of a repeated step sees the response and what the step extracts from it, even if the step may fail. */
function checkUntil({ step, path }: RawStep, scope: Scope, checker: TemplateChecker): void {
  const until = at(at(step, 'repeat'), 'until');
  if (until === undefined) return;
  const afterRound = branchOf(scope);
  for (const name of extractedBy(step)) afterRound.known.add(name);
  checkBare(until, [...path, 'repeat', 'until'], afterRound, checker, {
    result: 'bool',
    binding: isSingleRow(step) ? 'response' : undefined,
  });
}

const extractedBy = (step: unknown): readonly string[] =>
  [...listAt(step, 'extract').map((each) => at(each, 'name')), at(step, 'as')].filter(
    (name) => typeof name === 'string',
  );

function checkAction(raw: RawStep, scope: Scope, checker: TemplateChecker): void {
  const { step, path } = raw;
  for (const [name, value] of entriesAt(step, 'set')) {
    for (const template of textsIn(value, [...path, 'set', name], true)) checker.template(template, scope);
    scope.known.add(name);
  }
  for (const template of textsIn(at(step, 'with'), [...path, 'with'], true)) checker.template(template, scope);
  for (const template of templatesOf(raw)) checker.template(template, scope);
  const isReceive = at(step, 'receive') !== undefined;
  const incoming = bindingIn(isReceive ? scope.opener : step);
  for (const condition of kindsIn(step).flatMap((kind) => syntaxes[kind].conditions(raw)))
    checkBare(condition.value, condition.path, scope, checker, { result: 'bool', binding: incoming });
  const binding = isReceive ? incoming : 'response';
  listAt(step, 'assertions').forEach((each, index) =>
    checkBare(at(each, 'expect'), [...path, 'assertions', index, 'expect'], scope, checker, {
      result: 'bool',
      binding,
    }),
  );
  for (const entry of messageEntries(raw)) {
    const place = { result: 'bool', binding: incoming } as const;
    const tested = checkBare(at(entry.value, 'when'), [...entry.path, 'when'], scope, checker, place);
    checkRecords(entry, tested, scope, checker, incoming);
  }
  const own = { value: step, path };
  if (isRow(step)) checkRecords(own, extractedBy(step), scope, checker, at(step, 'send') ? undefined : binding);
  const extracted = at(step, 'onFailure') === 'continue' ? scope.possible : scope.known;
  // The response to a gRPC call arrives after its inner steps.
  const isAnsweredLast = at(step, 'grpc') !== undefined;
  if (!isAnsweredLast) for (const name of extractedBy(step)) extracted.add(name);
  checkParallel(stepsAt(step, 'parallel', path), scope, checker);
  const { opener } = scope;
  if (opensScope(step)) scope.opener = step;
  checkSteps(stepsAt(step, 'steps', path), scope, checker);
  scope.opener = opener;
  if (isAnsweredLast) for (const name of extractedBy(step)) extracted.add(name);
  if (!isRow(step)) checkRecords(own, [], scope, checker, undefined);
}

/** Checks the `record` of a step or of an entry of `onMessage`. It sees the variables in `alsoSet` too. */
function checkRecords(
  parent: PlacedValue,
  alsoSet: readonly string[],
  scope: Scope,
  checker: TemplateChecker,
  binding: Binding | undefined,
): void {
  for (const { value, path } of recordsAt(parent)) {
    const result = checker.metricTypeOf(path.at(-1));
    if (result === undefined) continue;
    const source = typeof value === 'number' || typeof value === 'boolean' ? String(value) : value;
    checkBare(source, path, { ...scope, known: new Set([...scope.known, ...alsoSet]) }, checker, { result, binding });
  }
}

function checkParallel(branches: readonly RawStep[], scope: Scope, checker: TemplateChecker): void {
  if (branches.length === 0) return;
  const before = branchOf(scope);
  const taken = new Set<string>();
  for (const branch of branches) {
    const inside = branchOf(before);
    checkSteps([branch], inside, checker);
    merge(scope, inside, () => true);
    const names = settersIn([branch]).map(({ name }) => name);
    const shared = names.find((name) => taken.has(name));
    const message = `sets \${${shared ?? ''}}, as does a step that runs at the same time; choose another name`;
    if (shared !== undefined) checker.findings.push({ path: branch.path, message });
    for (const name of names) taken.add(name);
  }
}

/** Checks an expression without `${}`, unless the schema refuses it. Returns the variables that it tests for being set. */
function checkBare(
  source: unknown,
  path: Path,
  scope: Scope,
  checker: TemplateChecker,
  place: Parameters<TemplateChecker['expression']>[3],
): readonly string[] {
  return typeof source === 'string' && source.trim() !== '' ? checker.expression(source, { path }, scope, place) : [];
}

/**
 * The syntax of each lenient field (template/literal-text.ts), keyed by the type of the extraction or assertion and the
 * field's key.
 */
const lenientFields = new Map<string, LenientSyntax>([
  ['jsonPath.jsonPath', 'jsonPath'],
  ['jsonPath.path', 'jsonPath'],
  ['bodyContains.text', 'text'],
  ['bodyMatches.regex', 'regex'],
]);

/** Lists the fields of a step that can contain variables. */
function templatesOf({ step, path }: RawStep): readonly PlacedTemplate[] {
  const ofResponse = ['extract', 'assertions'].flatMap((list) =>
    listAt(step, list).flatMap((item, index) =>
      ['jsonPath', 'regex', 'css', 'xpath', 'path', 'expected', 'text', 'default'].flatMap((key) =>
        textsIn(at(item, key), [...path, list, index, key], key === 'default').map((each) => {
          const type = at(item, 'type');
          const lenient = lenientFields.get(`${typeof type === 'string' ? type : ''}.${key}`);
          return { ...each, isRegex: key === 'regex', ...(lenient !== undefined && { lenient }) };
        }),
      ),
    ),
  );
  return [...kindsIn(step).flatMap((kind) => syntaxes[kind].templates(at(step, kind), [...path, kind])), ...ofResponse];
}
