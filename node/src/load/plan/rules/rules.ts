import { sumBy } from '../../../lib/sum.ts';
import { clip } from '../../../lib/text/clip.ts';
import { authHeaderOf, signedAudienceProblem } from '../auth.ts';
import { contradictions, isReversed } from './contradictions.ts';
import type { PlanTables } from '../files/read-tables.ts';
import { regexProblem } from '../../syntax/values/regex.ts';
import { fieldOf, type Violation, type Path, didYouMean, atKey, missing, allowingBuild } from '../problems.ts';
import { planLimits } from '../limits.ts';
import {
  allSteps,
  isRow,
  sequencesIn,
  reportedNames,
  stepsByList,
  withInnerSteps,
  type PlacedStep,
  refuseKey,
} from '../draft/steps.ts';
import { writtenFields } from '../draft/written-fields.ts';
import { headerViolations } from '../kinds/request/rules.ts';
import { variableNameProblem } from '../schema/response.ts';
import { keyViolations, mostSteps } from './step-keys.ts';
import { dataViolations } from './data-rules.ts';
import { customHeaders, type PlanVariables } from './plan-variables.ts';
import { ownMetricViolations } from './metric-rules.ts';
import { type Absent, type PlanDraft, type ScenarioDraft, type DraftedDocument, notAMapping } from '../draft/draft.ts';
import { loadViolations } from './load-rules.ts';
import { originViolations } from './origin-rules.ts';
import { spellingViolations } from './spelling-rules.ts';
import { splitViolations } from './split-rules.ts';
import { thresholdViolations } from './threshold-rules.ts';
import { textsIn } from '../raw-values.ts';

/**
 * Checks the rules that involve several fields. It finds repeated names, mutually exclusive keys, and variables that no
 * step sets. It reads the draft, so it also finds them in a plan that does not fit the schema.
 */
export function ruleViolations(
  document: DraftedDocument,
  data: PlanTables,
  variables: PlanVariables,
): readonly Violation[] {
  const plan = document.draft;
  const { config } = plan;
  const scenarios = plan.scenarios ?? [];
  const steps = allSteps(plan);
  const generalHeaders = generalHeaderNames(config);
  const auths = [config, ...scenarios].flatMap((each) => (each?.auth === undefined ? [] : [each.auth]));
  const addedHeaders = [...generalHeaders, ...new Set(auths.map((auth) => authHeaderOf(auth).toLowerCase()))];
  return [
    ...duplicateNames(scenarios, ['scenarios']),
    ...regexViolations(steps),
    ...sequencesIn(plan).flatMap((each) => [
      ...stepsByList(each).flatMap(([, list]) => listViolations(list, addedHeaders)),
      ...duplicates(reportedNames(each)),
      ...sessionViolations(withInnerSteps(each)),
    ]),
    ...steps.flatMap(stepViolations),
    ...headerViolations(Array.isArray(config?.customHeaders) ? [] : customHeaders(config), ['config', 'customHeaders']),
    ...authViolations(config?.auth, ['config'], generalHeaders),
    ...scenarios.flatMap(({ auth }, index) => authViolations(auth, ['scenarios', index], generalHeaders)),
    ...originViolations(plan).map(allowingBuild),
    ...constantViolations(plan),
    ...ownMetricViolations(plan),
    ...dataViolations(plan, data, variables),
    ...variables.violations,
    ...spellingViolations(document, data, variables.expressions).map(allowingBuild),
    ...countViolations(plan),
    ...loadViolations(document),
    ...splitViolations(plan),
    ...thresholdViolations(plan),
  ];
}

function countViolations(plan: PlanDraft): readonly Violation[] {
  const count = sumBy(sequencesIn(plan), (sequence) => reportedNames(sequence).length);
  if (count <= planLimits.stepsInAll) return [];
  const message = `the plan has ${count} steps in all; reduce them to ${planLimits.stepsInAll} or fewer`;
  return [atKey(['scenarios'], message)];
}

/** Checks an outermost list of steps as a whole. */
function listViolations(steps: readonly PlacedStep[], generalHeaders: readonly string[]): readonly Violation[] {
  const path = steps[0]?.path.slice(0, -1);
  if (path === undefined) return [];
  const ofKeys = keyViolations(steps, generalHeaders);
  const violations = [...ofKeys, ...sinceViolations(steps)];
  const rows = withInnerSteps(steps).filter(({ step }) => isRow(step));
  const add = (message: string): number => violations.push(atKey(path, message));
  const list = path.at(-1);
  if (list === 'onStart' || list === 'onStop')
    for (const row of rows)
      violations.push(
        ...refuseKey(row, 'cache', `has no effect in "${list}", which runs once for each user; remove it`),
      );
  if (list === 'steps') {
    if (rows.length === 0 && ofKeys.length === 0 && steps.every(({ step }) => step !== notAMapping))
      add('these steps send nothing; add a step with "request"');
    if (rows.length > 0 && rows.every(({ step }) => step.cache !== undefined))
      add('these steps all have a cache, so a user would send nothing after its first iteration; remove one "cache"');
  }
  if (mostSteps(steps.map(({ step }) => step)) > planLimits.stepsPerIteration)
    add(
      `may take more than ${planLimits.stepsPerIteration} steps in one iteration; reduce "max" or "times" of their loops`,
    );
  return violations;
}

function sessionViolations(steps: readonly PlacedStep[]): readonly Violation[] {
  return steps
    .filter(({ step }) => step.cache?.session != null)
    .slice(1)
    .map(({ path }) =>
      atKey([...path, 'cache', 'session'], 'a scenario has only one session; name it only in the step that logs in'),
    );
}

/** Checks that the `since` of each `receive` names an earlier step. */
function sinceViolations(steps: readonly PlacedStep[]): readonly Violation[] {
  const rows = reportedNames(steps).filter(({ isGroup, kind }) => !isGroup && kind !== 'resources');
  return rows.flatMap(({ step, path }, row): readonly Violation[] => {
    const since = step.receive?.since;
    if (since == null) return [];
    const earlier = rows.slice(0, row).map(({ name }) => name);
    if (earlier.includes(since)) return [];
    const hint = didYouMean(since, earlier) ?? 'write the name of a request or a "send" before this step';
    return [{ path: [...path, 'receive', 'since'], message: `no earlier step is named "${clip(since)}"; ${hint}` }];
  });
}

function stepViolations({ step, path }: PlacedStep): readonly Violation[] {
  const reversed = { path: [...path, 'thinkTime', 'min'], message: 'is longer than max; swap them' };
  return [
    ...(isReversed(step.thinkTime) ? [reversed] : []),
    ...contradictions(step, path),
    ...duplicateNames(step.extract ?? [], [...path, 'extract']),
  ];
}

/** `path` leads to `config` or a scenario. */
function authViolations(
  auth: ScenarioDraft['auth'],
  path: Path,
  generalHeaders: readonly string[],
): readonly Violation[] {
  if (auth === undefined) return [];
  const header = authHeaderOf(auth);
  if (generalHeaders.includes(header.toLowerCase())) {
    const other = auth?.type === 'google' && header === 'Authorization' ? ', or give "auth" another "header"' : '';
    return [atKey([...path, 'auth'], `cannot be combined with ${header} in customHeaders; remove one of them${other}`)];
  }
  if (auth?.type === 'google' && auth.selfSigned === true && typeof auth.audience === 'string') {
    // The node checks an audience with variables once it knows their values.
    const problem = auth.audience.includes('${') ? null : signedAudienceProblem(auth.audience);
    return problem === null ? [] : [atKey([...path, 'auth', 'audience'], problem)];
  }
  if (auth?.type !== 'oauth2') return [];
  const violations = Object.keys(auth.form ?? {}).flatMap((name): Violation[] => {
    const message = tokenFieldProblem(name);
    return message === null ? [] : [atKey([...path, 'auth', 'form', name], message)];
  });
  const lacking = (['user', 'password'] as const).filter((key) => auth[key] === undefined);
  if (lacking.length === 1)
    violations.push(missing([...path, 'auth', lacking[0]!], 'write both "user" and "password", or neither'));
  return violations;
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

function constantViolations(plan: PlanDraft): readonly Violation[] {
  return Object.entries(plan.variables ?? {}).flatMap(([name, value]): readonly Violation[] => {
    const path = ['variables', name];
    const problem = variableNameProblem(name);
    if (problem !== null) return [atKey(path, problem)];
    const looksComputed = textsIn(value, path).some(({ text }) => /\$\{(?:env|secret)\./.test(text));
    return looksComputed
      ? [{ path, message: 'is not a template; use the secret where it is needed, or in a step with "set"' }]
      : [];
  });
}

function generalHeaderNames(config: PlanDraft['config']): readonly string[] {
  const names = customHeaders(config).map(([name]) => name.toLowerCase());
  return config?.traceparent === true ? [...names, 'traceparent'] : names;
}

/**
 * Compiles each distinct expression once, up to a limit, because compiling is the most expensive part of the
 * validation.
 */
function regexViolations(steps: readonly PlacedStep[]): Violation[] {
  const problems = new Map<string, string | null>();
  const regexes = steps.flatMap((each) => writtenFields(each, 'regex'));
  return regexes.flatMap(({ path, text }): Violation[] => {
    if (!problems.has(text)) {
      if (problems.size > planLimits.regexes) return [];
      problems.set(text, problems.size === planLimits.regexes ? tooManyRegexes : regexProblem(text));
    }
    const message = problems.get(text) ?? null;
    return message === null ? [] : [{ path, message }];
  });
}

const tooManyRegexes = `the plan has more than ${planLimits.regexes} different regular expressions; remove some`;

const duplicateNames = (items: readonly Pick<ScenarioDraft, 'name'>[], path: Path): readonly Violation[] =>
  duplicates(items.map((item, index) => ({ name: item.name, path: [...path, index] })));

function duplicates(items: readonly { readonly name: string | Absent; readonly path: Path }[]): readonly Violation[] {
  const first = new Map<string, Path>();
  return items.flatMap(({ name, path }): Violation[] => {
    if (typeof name !== 'string') return [];
    const earlier = first.get(name);
    first.set(name, earlier ?? path);
    if (earlier === undefined) return [];
    const isSameList = fieldOf(earlier.slice(0, -1)) === fieldOf(path.slice(0, -1));
    const other = isSameList ? `item ${Number(earlier.at(-1)) + 1} in this list` : fieldOf(earlier);
    const message = `"${clip(name)}" is already the name of ${other}; choose another name`;
    return [{ path: [...path, 'name'], mentions: earlier, message }];
  });
}
