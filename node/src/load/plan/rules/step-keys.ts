import { planLimits } from '../limits.ts';
import type { Finding } from '../problems.ts';
import { syntaxes } from '../kinds/syntaxes.ts';
import type { OpenScope } from '../kinds/step-syntax.ts';
import { atKey, isRow, kindsIn, opensScope, stepsAt, type RawStep } from '../raw-steps.ts';
import { at, entriesAt, listAt } from '../raw-values.ts';
import { variableNameProblem } from '../schema/response.ts';
import { parseExpectedStatus } from '../values/statuses.ts';
import { unmeasuredFindings } from '../kinds/call/parse-call.ts';

/** Each thing that a step can do, with the keys that go with it. */
const keysOfAction: Readonly<Record<string, readonly string[]>> = {
  ...Object.fromEntries(Object.entries(syntaxes).map(([kind, { otherKeys }]) => [kind, otherKeys])),
  set: [],
  parallel: [],
  steps: [],
};
const actions = Object.keys(keysOfAction);
const dependentKeys = [...new Set(Object.values(keysOfAction).flat())].filter((key) => key !== 'steps');

/**
 * Finds keys of steps that do not go together or do not belong where they are, and steps that are nested too deeply.
 * `generalHeaders` are the names of the headers that `config` adds to each request, in lower case.
 */
export function keyFindings(
  steps: readonly RawStep[],
  generalHeaders: readonly string[],
  depth = 1,
  outer: OpenScope | null = null,
): readonly Finding[] {
  return steps.flatMap((raw) => {
    const { step, path } = raw;
    if (typeof step !== 'object' || step === null || Array.isArray(step)) return [];
    const isParallelLoop = (at(at(step, 'forEach'), 'parallel') ?? 1) !== 1;
    const scope = isParallelLoop ? outer && { ...outer, isBranch: true } : outer;
    const inner = ['parallel', 'steps', 'else'].flatMap((key): readonly Finding[] => {
      if (at(step, key) === undefined) return [];
      if (depth === planLimits.flowDepth) return [atKey(raw, key, nestedTooDeeply)];
      const opened = key === 'steps' && opensScope(step) ? { opener: step, isBranch: false } : scope;
      const innerScope = key === 'parallel' ? scope && { ...scope, isBranch: true } : opened;
      return keyFindings(stepsAt(step, key, path), generalHeaders, depth + 1, key === 'else' ? outer : innerScope);
    });
    return [
      ...actionFindings(raw),
      ...kindsIn(step).flatMap((kind) => syntaxes[kind].findings(raw, scope, generalHeaders)),
      ...controlFindings(raw),
      ...statusFindings(raw),
      ...inner,
    ];
  });
}

const nestedTooDeeply = `steps are nested more than ${planLimits.flowDepth} levels deep; join conditions with &&, or split the scenario`;

const anyOf = (keys: readonly string[]): string => `"${keys.join('", "')}"`.replace(/, (?=[^,]*$)/, ' or ');

const missing = ({ path }: RawStep, keys: string | readonly string[], message: string): Finding => ({
  path: [...path, keys].flat(),
  at: 'parent',
  message: `is missing; ${message}`,
});

function actionFindings(raw: RawStep): readonly Finding[] {
  const has = (key: string): boolean => at(raw.step, key) !== undefined;
  // `record` goes with every action, and is the action of a step that has no other.
  const [action = has('record') ? 'record' : undefined, ...others] = actions.filter(has);
  if (action === undefined) {
    if (has('thinkTime') && Object.keys(raw.step as object).length === 1) return [];
    const isBlock = has('if') || has('forEach');
    return [
      isBlock
        ? missing(raw, 'steps', 'add "steps" or "request"')
        : missing(raw, 'request', 'add "request", a mapping with method and path'),
    ];
  }
  const allowed = keysOfAction[action] ?? [];
  const findings = [
    ...others
      .filter((key) => !allowed.includes(key))
      .map((key) => atKey(raw, key, `cannot be combined with ${action}; give each a step of its own`)),
    ...dependentKeys
      .filter((key) => has(key) && !allowed.includes(key))
      .map((key) => {
        const fitting = actions.filter((each) => keysOfAction[each]!.includes(key));
        return atKey(raw, key, `has no effect beside "${action}"; move it to a step with ${anyOf(fitting)}`);
      }),
  ];
  if (action === 'call' && !isRow(raw.step)) findings.push(...unmeasuredFindings(raw));
  if (action !== 'set' && action !== 'record') return findings;
  if (has('name'))
    findings.push(atKey(raw, 'name', `has no effect beside "${action}", which reports do not show; remove it`));
  for (const [name] of entriesAt(raw.step, 'set')) {
    const problem = variableNameProblem(name);
    if (problem !== null) findings.push(atKey(raw, ['set', name], problem));
  }
  return findings;
}

function controlFindings(raw: RawStep): readonly Finding[] {
  const has = (key: string): boolean => at(raw.step, key) !== undefined;
  const findings: Finding[] = [];
  if (has('else') && !has('if'))
    findings.push(atKey(raw, 'else', 'needs an "if" in the same step; remove the "-" before it'));
  if (has('cache') && (has('repeat') || has('forEach')))
    findings.push(atKey(raw, 'cache', 'would answer all rounds of the loop but the first; remove it'));
  const repeat = at(raw.step, 'repeat');
  if (typeof repeat !== 'object' || repeat === null) return findings;
  if (has('forEach'))
    findings.push(atKey(raw, 'repeat', 'cannot be combined with forEach; put one loop into the "steps" of the other'));
  const [until, max, times] = ['until', 'max', 'times'].map((key) => at(repeat, key) !== undefined);
  if (times && (until || max))
    findings.push(
      atKey(
        raw,
        ['repeat', 'times'],
        'cannot be combined with until or max; write either "times", or "until" and "max"',
      ),
    );
  else if (!times && !until) findings.push(missing(raw, ['repeat', 'until'], 'add "until" and "max", or "times"'));
  else if (until && !max)
    findings.push(missing(raw, ['repeat', 'max'], 'add "max", the number of rounds after which the step fails'));
  return findings;
}

/** Finds expected statuses that the protocol of the step does not have. */
function statusFindings({ step, path }: RawStep): readonly Finding[] {
  const [kind = 'request'] = kindsIn(step);
  return listAt(step, 'assertions').flatMap((assertion, index): readonly Finding[] => {
    const expected = at(assertion, 'type') === 'statusCode' ? parseExpectedStatus(at(assertion, 'expected')) : null;
    const message = expected?.ok === true ? syntaxes[kind].statusProblem(expected.value) : null;
    return message === null ? [] : [{ path: [...path, 'assertions', index, 'expected'], message }];
  });
}

/** Returns how many steps an iteration takes if all its loops run to their end. */
export function mostSteps(steps: readonly RawStep[]): number {
  return steps.reduce((sum, { step, path }) => {
    const [repeat, forEach] = [at(step, 'repeat'), at(step, 'forEach')];
    const rounds =
      at(repeat, 'times') ??
      at(repeat, 'max') ??
      (forEach === undefined ? 1 : (at(forEach, 'max') ?? planLimits.defaultElements));
    const inner = (key: string): number => mostSteps(stepsAt(step, key, path));
    const once = Math.max(1, inner('steps') + inner('parallel'));
    return (
      sum + Math.max(typeof rounds === 'number' ? Math.min(rounds, planLimits.rounds) * once : once, inner('else'))
    );
  }, 0);
}
