import { effectKeys } from '../effects.ts';
import { planLimits } from '../limits.ts';
import { type Violation, atKey, missing } from '../problems.ts';
import { syntaxes } from '../kinds/syntaxes.ts';
import type { OpenScope } from '../kinds/step-syntax.ts';
import {
  isRow,
  kindsIn,
  opensScope,
  stepsAt,
  type PlacedStep,
  innerListKeys,
  refuseKey,
  type KeyInStep,
} from '../draft/steps.ts';
import { variableNameProblem } from '../schema/response.ts';
import { unmeasuredViolations } from '../kinds/call/parse-call.ts';
import { type StepDraft, type StepKey, notAMapping, keysIn } from '../draft/draft.ts';
import { sumBy } from '../../../lib/sum.ts';

/** Each thing that a step can do, with the keys that go with it. */
const keysOfAction: Readonly<Partial<Record<StepKey, readonly StepKey[]>>> = {
  ...Object.fromEntries(Object.entries(syntaxes).map(([kind, { otherKeys }]) => [kind, otherKeys])),
  ...Object.fromEntries(effectKeys.filter((key) => key !== 'record').map((key) => [key, []])),
  parallel: [],
  steps: [],
};
const actions = Object.keys(keysOfAction) as StepKey[];
const dependentKeys = [...new Set(Object.values(keysOfAction).flat())].filter((key) => key !== 'steps');

/**
 * Finds keys of steps that do not go together or do not belong where they are, and steps that are nested too deeply.
 * `generalHeaders` are the names of the headers that `config` adds to each request, in lower case.
 */
export function keyViolations(
  steps: readonly PlacedStep[],
  generalHeaders: readonly string[],
  depth = 1,
  outer: OpenScope | null = null,
): readonly Violation[] {
  return steps.flatMap((placed) => {
    const { step, path } = placed;
    if (step === notAMapping) return [];
    const isParallelLoop = (step.forEach?.parallel ?? 1) !== 1;
    const scope = isParallelLoop ? outer && { ...outer, isBranch: true } : outer;
    const inner = innerListKeys.flatMap((key): readonly Violation[] => {
      if (step[key] === undefined) return [];
      if (depth === planLimits.flowDepth) return refuseKey(placed, key, nestedTooDeeply);
      const opened = key === 'steps' && opensScope(step) ? { opener: step, isBranch: false } : scope;
      const innerScope = key === 'parallel' ? scope && { ...scope, isBranch: true } : opened;
      return keyViolations(stepsAt(step, key, path), generalHeaders, depth + 1, key === 'else' ? outer : innerScope);
    });
    return [
      ...actionViolations(placed),
      ...kindsIn(step).flatMap((kind) => syntaxes[kind].violations(placed, scope, generalHeaders)),
      ...controlViolations(placed),
      ...statusViolations(placed),
      ...assertedPathViolations(placed),
      ...inner,
    ];
  });
}

const nestedTooDeeply = `steps are nested more than ${planLimits.flowDepth} levels deep; join conditions with &&, or split the scenario`;

const anyOf = (keys: readonly string[]): string => `"${keys.join('", "')}"`.replace(/, (?=[^,]*$)/, ' or ');

function actionViolations({ step, path }: PlacedStep): readonly Violation[] {
  // `record` goes with every action, and is the action of a step that has no other.
  const [action = keysIn(step, ['record'])[0], ...others] = keysIn(step, actions);
  if (action === undefined) {
    if (step.thinkTime !== undefined && Object.keys(step).length === 1) return [];
    return step.if !== undefined || step.forEach !== undefined
      ? [missing([...path, 'steps'], 'add "steps" or "request"')]
      : [missing([...path, 'request'], 'add "request", for example { path: /items }')];
  }
  const violations: Violation[] = [];
  const refuse = (key: KeyInStep, message: string): number =>
    violations.push(...refuseKey({ step, path }, key, message));
  const isForeign = (key: StepKey): boolean => keysOfAction[action]?.includes(key) !== true;
  for (const key of others.filter(isForeign))
    refuse(key, `cannot be combined with ${action}; give each a step of its own`);
  for (const key of keysIn(step, dependentKeys).filter(isForeign)) {
    const fitting = actions.filter((each) => keysOfAction[each]!.includes(key));
    refuse(key, `has no effect beside "${action}"; move it to a step with ${anyOf(fitting)}`);
  }
  if (action === 'call' && !isRow(step)) violations.push(...unmeasuredViolations({ step, path }));
  if (!effectKeys.some((key) => key === action)) return violations;
  refuse('name', `has no effect beside "${action}", which reports do not show; remove it`);
  for (const name of Object.keys(step.set ?? {})) {
    const problem = variableNameProblem(name);
    if (problem !== null) refuse(['set', name], problem);
  }
  return violations;
}

function controlViolations({ step, path }: PlacedStep): readonly Violation[] {
  const { repeat, forEach } = step;
  const violations: Violation[] = [];
  const refuse = (key: KeyInStep, message: string): number =>
    violations.push(...refuseKey({ step, path }, key, message));
  if (step.if === undefined) refuse('else', 'needs an "if" in the same step; remove the "-" before it');
  if (repeat !== undefined || forEach !== undefined)
    refuse('cache', 'would answer all rounds of the loop but the first; remove it');
  if (repeat == null) return violations;
  if (forEach !== undefined)
    refuse('repeat', 'cannot be combined with forEach; put one loop into the "steps" of the other');
  const [until, max, times] = [repeat.until, repeat.max, repeat.times].map((value) => value !== undefined);
  if (times && (until || max))
    refuse(['repeat', 'times'], 'cannot be combined with until or max; write either "times", or "until" and "max"');
  else if (!times && !until)
    violations.push(missing([...path, 'repeat', 'until'], 'add "until" and "max", or "times"'));
  else if (until && !max)
    violations.push(missing([...path, 'repeat', 'max'], 'add "max", the number of rounds after which the step fails'));
  return violations;
}

/** Finds expected statuses that the protocol of the step does not have. */
function statusViolations({ step, path }: PlacedStep): readonly Violation[] {
  const [kind = 'request'] = kindsIn(step);
  return (step.assertions ?? []).flatMap(({ type, expected, logged }, index): readonly Violation[] => {
    if (logged !== undefined && kind !== 'request')
      return [atKey([...path, 'assertions', index, 'logged'], 'works only in a step with "request"; remove it')];
    const message = type === 'statusCode' && expected != null ? syntaxes[kind].statusProblem(expected) : null;
    return message === null ? [] : [{ path: [...path, 'assertions', index, 'expected'], message }];
  });
}

/** Checks that each assertion on a JSONPath or an XPath has exactly one of the two keys for it. */
function assertedPathViolations({ step, path }: PlacedStep): readonly Violation[] {
  return (step.assertions ?? []).flatMap((assertion, index): readonly Violation[] => {
    const { type } = assertion;
    if (type !== 'jsonPath' && type !== 'xpath') return [];
    const place = [...path, 'assertions', index];
    const { length } = keysIn(assertion, [type, 'path']);
    const example = type === 'xpath' ? '//Order/@id' : '$.id';
    if (length === 0) return [missing([...place, type], `add "${type}", for example ${example}`)];
    return length === 1 ? [] : [atKey([...place, 'path'], `is another name for ${type}; remove one of them`)];
  });
}

/** Returns how many steps an iteration takes if all its loops run to their end. */
export function mostSteps(steps: StepDraft['steps']): number {
  return sumBy(steps ?? [], ({ repeat, forEach, ...step }) => {
    const rounds = repeat?.times ?? repeat?.max ?? (forEach ? (forEach.max ?? planLimits.defaultElements) : 1);
    const once = Math.max(1, mostSteps(step.steps) + mostSteps(step.parallel));
    return Math.max(Math.min(rounds, planLimits.rounds) * once, mostSteps(step.else));
  });
}
