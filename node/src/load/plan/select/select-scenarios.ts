import { type Alias, isAlias, isCollection, type Node, parseDocument, Scalar, visit } from 'yaml';
import { TuttiError } from '../../../lib/errors.ts';
import { visibleText } from '../../../lib/escape/terminal.ts';
import { sequencesOf, variablesKnownIn } from '../flow.ts';
import { isMeasured, mayRecord, choosesScenario } from '../metrics.ts';
import { requestOf } from '../kinds/kinds.ts';
import { areAllElsewhere } from '../origins.ts';
import type { Plan } from '../plan.ts';
import type { Path } from '../problems.ts';
import { at, listAt, textsIn, entriesAt } from '../raw-values.ts';
import { schedulesOf } from '../schedules.ts';
import { scanTemplate, variablesOf } from '../../syntax/template.ts';
import { type BaselineThreshold, streamMetrics, type Threshold } from '../thresholds.ts';
import { type Edit, editable, editAt, edited } from '../yaml/edit.ts';
import { choosesStep } from '../step-classes.ts';
import { newPredecessors, type Replacement, withPossibleTimes } from './skipped-loads.ts';
import { idleKeys } from './idle-keys.ts';

/**
 * Returns the text of a valid plan with only the named scenarios, and without all that only the others use. Throws
 * SETTINGS_INVALID for a name that the plan does not have. Time windows count only if the run `keepsTimes`, that
 * is, without `--duration`.
 */
export function selectScenarios(original: string, plan: Plan, names: readonly string[], keepsTimes: boolean): string {
  const unknown = names.find((name) => !plan.scenarios.some((each) => each.name === name));
  if (unknown !== undefined) {
    const known = plan.scenarios.map(({ name }) => `"${name}"`).join(', ');
    const message = plan.turnedOff?.includes(unknown)
      ? `--scenario: "${unknown}" is turned off, because its weight or its load is 0; raise it, or choose another profile`
      : `--scenario: the plan has no scenario "${unknown}"; choose one of ${known}`;
    throw new TuttiError('SETTINGS_INVALID', visibleText(message));
  }
  const isKept = (scenario: number): boolean => names.includes(plan.scenarios[scenario]!.name);
  const others = [...plan.scenarios.keys()].filter((index) => !isKept(index));
  if (others.length === 0 && !hasIdleRegions(plan)) return original;
  const { text, document } = editable(original)!;
  const rest = { ...plan, scenarios: plan.scenarios.filter((_, index) => isKept(index)) };
  const isShared = listAt(document.value, 'scenarios').some(
    (each, index) => isKept(index) && at(each, 'load') === undefined,
  );
  const lostSets = (plan.sets ?? []).filter((_, set) => !sequencesOf(rest).some(({ sets }) => sets?.includes(set)));
  const needsOthers = needsOthersCheck(
    plan,
    rest,
    lostSets.map(({ name }) => name),
  );
  const lostMetrics = (plan.metrics ?? []).filter(
    ({ name }) => !sequencesOf(rest).some((each) => mayRecord(plan, name, each)),
  );
  const addresses = sequencesOf(rest).flatMap(({ steps }) => steps.flatMap((step) => requestOf(step)?.path ?? []));
  const idle = idleKeys(rest).map(({ keys }) => keys!);
  const isIdle = (key: string, name: string): boolean => idle.some((path) => path[1] === key && path[2] === name);
  const lostSplits = (plan.splits ?? [])
    .filter(({ name, value }) => needsOthers(value) || isIdle('splitBy', name))
    .map(({ name }) => name);
  const selected = without(
    text,
    [
      // A run needs something to measure.
      ...(rest.scenarios.some(isMeasured) ? [] : plan.scenarios.map((_, index) => ['scenarios', index, 'measured'])),
      ...lostMetrics.map(({ name }) => ['metrics', name]),
      ...others.map((index) => ['scenarios', index]),
      ...(isShared ? [] : [['load'], ['config', 'workers']]),
      ...lostSets.map(({ name }) => ['data', name]),
      ...(needsOthers(plan.auth) || areAllElsewhere(plan, addresses) ? [['config', 'auth']] : []),
      ...lostSplits.map((name) => ['config', 'splitBy', name]),
      ...idleThresholds(plan, isKept, keepsTimes, lostSplits),
      ...idle,
    ],
    newPredecessors(document.value, plan, isKept),
  );
  const headers = plan.headers
    .filter(({ name, value }) => !needsOthers(value) && !isIdle('customHeaders', name))
    .map(({ name, value }) => [name, value] as const);
  const hidden = idle.filter(([key]) => key === 'variables').map(([, name]) => name!);
  const lean = withOwnCookies(withoutIdleProfileValues(selected, hidden), rest);
  if (headers.length === plan.headers.length) return lean;
  const edit = editAt(lean, ['config', 'customHeaders'], JSON.stringify(Object.fromEntries(headers)));
  return edited(lean, edit as Edit);
}

/** The login of a setup may have served only the lost scenarios, so this says that the others have cookies of their own. */
function withOwnCookies(text: string, { setup, scenarios }: Plan): string {
  const first = scenarios.findIndex(({ cookies }) => cookies === undefined);
  if (setup === undefined || first === -1) return text;
  const edit = editAt(text, ['scenarios', first, 'config', 'cookies'], 'perUser');
  return edit === 'notMapping' ? text : edited(text, edit!);
}

/**
 * A profile may set a variable that only a lost scenario used, which would look like a typo. So this declares the variables
 * of the chosen profile, and removes the undeclared ones of the others. It also removes the `hidden` ones.
 */
function withoutIdleProfileValues(text: string, hidden: Path): string {
  const root = editable(text)!.document.value;
  const values = entriesAt(root, 'profiles').flatMap(([profile]) =>
    entriesAt(at(root, 'profiles'), profile)
      .filter(([name]) => at(at(root, 'variables'), name) === undefined)
      .map(([name]) => ({ name, profile, isKept: profile === at(root, 'profile') && !hidden.includes(name) })),
  );
  const lost = values.filter(({ isKept }) => !isKept).map(({ profile, name }) => ['profiles', profile, name]);
  return values
    .filter(({ isKept }) => isKept)
    .reduce(
      (each, { name }) => edited(each, editAt(each, ['variables', name], '""') as Edit),
      lost.length === 0 ? text : without(text, lost, []),
    );
}

/** Returns whether any load gives a region the weight 0. */
export const hasIdleRegions = (plan: Plan): boolean =>
  schedulesOf(plan).some(({ load }) => load.regions?.some(({ weight }) => weight === 0));

/** Returns a test for a general header, `auth` or a split that needs a variable which the `rest` lacks. */
function needsOthersCheck(plan: Plan, rest: Plan, lostSets: readonly string[]): (templates: unknown) => boolean {
  const variablesIn = (each: Plan): ReadonlySet<string> =>
    new Set(sequencesOf(each).flatMap((steps) => variablesKnownIn(each, steps)));
  const [before, after] = [variablesIn(plan), variablesIn(rest)];
  return (templates) =>
    textsIn(templates, [])
      .flatMap(({ text }) => variablesOf(scanTemplate(text).parts))
      .some((name) => lostSets.includes(name) || (before.has(name) && !after.has(name)));
}

const mayRunIn = (plan: Plan, region: string): boolean =>
  schedulesOf(plan).some(({ load }) => load.regions?.some(({ name }) => name === region) ?? true);

/** Lists the thresholds that would have nothing to judge, and the ends of time windows that the run no longer reaches. */
function idleThresholds(
  plan: Plan,
  isKept: (scenario: number) => boolean,
  keepsTimes: boolean,
  lostSplits: readonly string[],
): readonly Path[] {
  const written: (Threshold | BaselineThreshold)[] = [...(plan.thresholds ?? [])];
  for (const each of plan.baselineThresholds ?? []) written.splice(each.position, 0, each);
  const schedules = schedulesOf(plan)
    .filter(({ scenarios }) => scenarios.some(isKept))
    .map((each) => (keepsTimes ? withPossibleTimes(plan, each, isKept) : { ...each, startMs: 0, endMs: Infinity }));
  const runEndMs = Math.max(...schedules.map(({ endMs }) => endMs));
  return written.flatMap((threshold, position) => {
    const { metric, region, fromMs = 0, toMs } = threshold;
    const isDeclared = plan.metrics?.some(({ name }) => name === metric) === true;
    const isOfStreams = streamMetrics.some((each) => each === metric);
    // A threshold for a misspelled region stays, so that the mistake is noticed.
    const isOfRegion = region !== undefined && region !== 'local' && mayRunIn(plan, region);
    const hasSubject = schedules
      .filter(({ startMs, endMs }) => fromMs < endMs && (toMs ?? Infinity) > startMs)
      .filter(
        ({ load }) => !isOfRegion || (load.regions?.some(({ name, weight }) => name === region && weight > 0) ?? true),
      )
      .flatMap(({ scenarios }) => scenarios.filter(isKept).map((index) => plan.scenarios[index]!))
      .filter((each) => choosesScenario(threshold, each) && (!isDeclared || mayRecord(plan, metric, each)))
      .flatMap(({ steps, groups = [] }) => [...steps, ...groups])
      .some((row) => choosesStep(threshold, row) && !(isOfStreams && row.kind === 'request' && !row.stream));
    if (!hasSubject || lostSplits.includes(threshold.split ?? '')) return [['thresholds', position]];
    return (toMs ?? 0) > runEndMs ? [['thresholds', position, 'to']] : [];
  });
}

/** Replaces and removes values in a YAML text. The paths into one list must be in ascending order. */
function without(text: string, paths: readonly Path[], replaced: readonly Replacement[]): string {
  // With this schema every value is a string, so numbers stay as they were written.
  const document = parseDocument(text, { schema: 'failsafe', logLevel: 'silent' });
  const anchors = new Map<string, Node>();
  const targets = new Map<Alias, Node>();
  visit(document, {
    Node(_key, node) {
      if (isAlias(node)) targets.set(node, anchors.get(node.source)!);
      else if (node.anchor !== undefined) anchors.set(node.anchor, node);
      // Within brackets, a value such as ${id} would get quotes, which change its type in JSON.
      if (isCollection(node)) node.flow = false;
    },
  });
  const inside = (node: unknown, key: string | number): unknown => {
    const child: unknown = isCollection(node) ? node.get(key, true) : null;
    return isAlias(child) ? targets.get(child) : child;
  };
  for (const { path, value } of [...replaced, ...paths.toReversed().map((each): Replacement => ({ path: each }))]) {
    const parent = path.slice(0, -1).reduce(inside, document.contents);
    if (!isCollection(parent)) continue;
    if (value === undefined) parent.delete(path.at(-1));
    // Without quotes, a name such as 2024 would become a number.
    else parent.set(path.at(-1), Object.assign(new Scalar(value), { type: Scalar.QUOTE_DOUBLE }));
  }
  anchors.clear();
  // A value whose anchor was removed moves to its first alias.
  visit(document, {
    Node(_key, node) {
      if (isAlias(node)) return anchors.get(node.source) === targets.get(node) ? undefined : targets.get(node);
      if (node.anchor !== undefined) anchors.set(node.anchor, node);
      return undefined;
    },
  });
  return document.toString({ lineWidth: 0 });
}
