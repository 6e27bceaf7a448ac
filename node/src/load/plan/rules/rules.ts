import { sumBy } from '../../../lib/sum.ts';
import { clip } from '../../../lib/text/clip.ts';
import { parseDurationMs } from '../../../lib/text/units.ts';
import { contradictions } from './contradictions.ts';
import type { PlanTables } from '../files/read-tables.ts';
import { regexProblem } from '../values/regex.ts';
import { withoutStrayOpenings } from '../template/literal-text.ts';
import { fieldOf, type Finding, type Path } from '../problems.ts';
import { planLimits } from '../limits.ts';
import {
  allRawSteps,
  atKey,
  isRow,
  rawSequences,
  reportedNames,
  stepsByList,
  withInnerSteps,
  type RawStep,
} from '../raw-steps.ts';
import { at, entriesAt, listAt } from '../raw-values.ts';
import { headerFindings } from '../kinds/request/rules.ts';
import { variableNameProblem } from '../schema/response.ts';
import { keyFindings, mostSteps } from './step-keys.ts';
import { dataFindings } from './data-rules.ts';
import { customHeaders, followVariables } from './plan-variables.ts';
import { nearest } from '../../../lib/text/nearest.ts';
import { ownMetricFindings } from './metric-rules.ts';

/**
 * Checks the rules that involve several fields. It finds repeated names, mutually exclusive keys, and variables that no
 * step sets. It works on the raw document, even if that does not fit the schema, so that all problems are reported at
 * once.
 */
export function ruleFindings(root: unknown, data: PlanTables): readonly Finding[] {
  const config = at(root, 'config');
  const scenarios = listAt(root, 'scenarios');
  const steps = allRawSteps(root);
  const generalHeaders = generalHeaderNames(config);
  const hasAuth = [config, ...scenarios].some((each) => at(each, 'auth') !== undefined);
  const addedHeaders = hasAuth ? [...generalHeaders, 'authorization'] : generalHeaders;
  const variables = followVariables(root, data);
  const findings = [
    ...duplicateNames(scenarios, ['scenarios']),
    ...regexFindings(steps),
    ...rawSequences(root).flatMap((each) => [
      ...stepsByList(each).flatMap(([, list]) => listFindings(list, addedHeaders)),
      ...duplicateStepNames(each),
    ]),
    ...steps.flatMap(stepFindings),
    ...headerFindings(entriesAt(config, 'customHeaders'), ['config', 'customHeaders']),
    ...authFindings(config, ['config'], generalHeaders),
    ...scenarios.flatMap((scenario, index) => authFindings(scenario, ['scenarios', index], generalHeaders)),
    ...constantFindings(root),
    ...ownMetricFindings(root),
    ...dataFindings(root, data, variables),
    ...variables.findings,
  ];
  const count = sumBy(rawSequences(root), (sequence) => reportedNames(sequence).length);
  if (count <= planLimits.stepsInAll) return findings;
  const message = `the plan has ${count} steps in all; reduce them to ${planLimits.stepsInAll} or fewer`;
  return [...findings, { path: ['scenarios'], at: 'key', message }];
}

/** Checks an outermost list of steps as a whole. */
function listFindings(steps: readonly RawStep[], generalHeaders: readonly string[]): readonly Finding[] {
  const path = steps[0]?.path.slice(0, -1);
  if (path === undefined) return [];
  const ofKeys = keyFindings(steps, generalHeaders);
  const findings = [...ofKeys, ...sinceFindings(steps)];
  const rows = withInnerSteps(steps).filter(({ step }) => isRow(step));
  const add = (message: string): number => findings.push({ path, at: 'key', message });
  const list = path.at(-1);
  if (list === 'onStart' || list === 'onStop')
    for (const row of rows.filter(({ step }) => at(step, 'cache') !== undefined))
      findings.push(atKey(row, 'cache', `has no effect in "${list}", which runs once for each user; remove it`));
  if (list === 'steps') {
    if (
      rows.length === 0 &&
      ofKeys.length === 0 &&
      steps.every(({ step }) => typeof step === 'object' && step !== null)
    )
      add('send nothing; add a step with "request"');
    if (rows.length > 0 && rows.every(({ step }) => at(step, 'cache') !== undefined))
      add('all have a cache, so a user would send nothing after its first iteration; remove one "cache"');
  }
  if (mostSteps(steps) > planLimits.stepsPerIteration)
    add(
      `may take more than ${planLimits.stepsPerIteration} steps in one iteration; reduce "max" or "times" of their loops`,
    );
  return findings;
}

/** Checks that the `since` of each `receive` names an earlier step. */
function sinceFindings(steps: readonly RawStep[]): readonly Finding[] {
  const rows = reportedNames(steps).filter(({ isGroup }) => !isGroup);
  return rows.flatMap(({ step, path }, row): readonly Finding[] => {
    const since = at(at(step, 'receive'), 'since');
    const earlier = typeof since === 'string' ? rows.slice(0, row).map(({ name }) => String(name)) : [];
    if (typeof since !== 'string' || earlier.includes(since)) return [];
    const near = nearest(since, earlier);
    const hint =
      near === null ? 'write the name of a request or a "send" before this step' : `did you mean "${clip(near)}"?`;
    return [{ path: [...path, 'receive', 'since'], message: `no earlier step is named "${clip(since)}"; ${hint}` }];
  });
}

function stepFindings({ step, path }: RawStep): readonly Finding[] {
  return [
    ...thinkTimeFindings(at(step, 'thinkTime'), [...path, 'thinkTime']),
    ...contradictions(step, path),
    ...duplicateNames(listAt(step, 'extract'), [...path, 'extract']),
  ];
}

/** `parent` is `config` or a scenario. */
function authFindings(parent: unknown, path: Path, generalHeaders: readonly string[]): readonly Finding[] {
  const auth = at(parent, 'auth');
  if (auth === undefined) return [];
  if (generalHeaders.includes('authorization'))
    return [
      {
        path: [...path, 'auth'],
        at: 'key',
        message: 'cannot be combined with Authorization in customHeaders; remove one of them',
      },
    ];
  if (at(auth, 'type') !== 'oauth2') return [];
  const findings = entriesAt(auth, 'form').flatMap(([name]): Finding[] => {
    const message = tokenFieldProblem(name);
    return message === null ? [] : [{ path: [...path, 'auth', 'form', name], at: 'key', message }];
  });
  const lacking = ['user', 'password'].filter((key) => at(auth, key) === undefined);
  if (lacking.length === 1)
    findings.push({
      path: [...path, 'auth', lacking[0]!],
      at: 'parent',
      message: 'is missing; write both "user" and "password", or neither',
    });
  return findings;
}

/** The fields of a request for a token that come from other keys of `auth`. */
const keysOfTokenFields = new Map([
  ['client_id', 'clientId'],
  ['client_secret', 'clientSecret'],
  ['scope', 'scope'],
  ['username', 'user'],
  ['password', 'password'],
]);

function tokenFieldProblem(name: string): string | null {
  if (name === 'grant_type')
    return 'tutti sets this field itself, to password with "user" and otherwise to client_credentials; for another grant, write the login as a step';
  const key = keysOfTokenFields.get(name);
  if (key !== undefined) return `tutti sets this field itself; write "${key}" beside "form"`;
  return name.includes('${') ? 'the name of a field is not a template; use variables only in its value' : null;
}

function constantFindings(root: unknown): readonly Finding[] {
  return entriesAt(root, 'variables').flatMap(([name, value]): readonly Finding[] => {
    const path = ['variables', name];
    const problem = variableNameProblem(name);
    if (problem !== null) return [{ path, at: 'key', message: problem }];
    const looksComputed = typeof value === 'string' && /\$\{(?:env|secret)\./.test(value);
    return looksComputed
      ? [{ path, message: 'is not a template; use the secret where it is needed, or in a step with "set"' }]
      : [];
  });
}

function generalHeaderNames(config: unknown): readonly string[] {
  const names = customHeaders(config).map(([name]) => name.toLowerCase());
  return at(config, 'traceparent') === true ? [...names, 'traceparent'] : names;
}

function thinkTimeFindings(thinkTime: unknown, path: Path): Finding[] {
  const min = durationAt(thinkTime, 'min');
  const max = durationAt(thinkTime, 'max');
  if (min === null || max === null || min <= max) return [];
  return [{ path: [...path, 'min'], message: 'is longer than max; swap them' }];
}

/**
 * Compiles each distinct expression once, up to a limit, because compiling is the most expensive part of the
 * validation.
 */
function regexFindings(steps: readonly RawStep[]): Finding[] {
  const problems = new Map<string, string | null>();
  return steps.flatMap(placedRegexes).flatMap(({ path, text }): Finding[] => {
    if (!problems.has(text)) {
      if (problems.size > planLimits.regexes) return [];
      problems.set(text, problems.size === planLimits.regexes ? tooManyRegexes : regexProblem(text));
    }
    const message = problems.get(text) ?? null;
    return message === null ? [] : [{ path, message }];
  });
}

const tooManyRegexes = `the plan has more than ${planLimits.regexes} different regular expressions; remove some`;

function placedRegexes({ step, path }: RawStep): readonly { readonly path: Path; readonly text: string }[] {
  return ['extract', 'assertions'].flatMap((list) =>
    listAt(step, list).flatMap((item, place) => {
      const type = at(item, 'type');
      const text = type === 'bodyMatches' || type === 'regex' ? at(item, 'regex') : undefined;
      if (typeof text !== 'string') return [];
      return [{ path: [...path, list, place, 'regex'], text: type === 'regex' ? text : withoutStrayOpenings(text) }];
    }),
  );
}

const duplicateNames = (items: readonly unknown[], path: Path): readonly Finding[] =>
  duplicates(items.map((item, index) => ({ name: at(item, 'name'), path: [...path, index] })));

const duplicateStepNames = (steps: readonly RawStep[]): readonly Finding[] => duplicates(reportedNames(steps));

function duplicates(items: readonly { readonly name: unknown; readonly path: Path }[]): readonly Finding[] {
  const first = new Map<string, Path>();
  return items.flatMap(({ name, path }): Finding[] => {
    if (typeof name !== 'string') return [];
    const earlier = first.get(name);
    first.set(name, earlier ?? path);
    if (earlier === undefined) return [];
    const isSameList = fieldOf(earlier.slice(0, -1)) === fieldOf(path.slice(0, -1));
    const other = isSameList ? `item ${Number(earlier.at(-1)) + 1} in this list` : fieldOf(earlier);
    return [
      {
        path: [...path, 'name'],
        mentions: earlier,
        message: `"${clip(name)}" is already the name of ${other}; choose another name`,
      },
    ];
  });
}

export function durationAt(value: unknown, key: string): number | null {
  const written = at(value, key);
  if (typeof written !== 'number' && typeof written !== 'string') return null;
  const parsed = parseDurationMs(written);
  return parsed.ok ? parsed.value : null;
}
