import type { Mapping, Pause, Step } from '../plan.ts';
import type { Dice } from './dice.ts';
import { assertion, behaviour, extraction, request, variableMethod } from './requests.ts';
import { constant, kinds, Values, withParts, type Kind, type Variable } from './values.ts';

/** What a step can use at its place. Steps add their variables to it. */
export interface Scope {
  readonly dice: Dice;
  readonly variables: Variable[];
  /** Only requests read these, because the model learns a row from the first request that sends it. */
  readonly columns: readonly Variable[];
  /** The sets that `nextRow` may name. */
  readonly sets: readonly string[];
  readonly depth: number;
  /** Steps that run at the same time change no cookies, so that their order does not matter. */
  readonly isParallel?: boolean;
  readonly isHook?: boolean;
  readonly mayCache?: boolean;
}

const inner = (scope: Scope, ...more: Variable[]): Scope => ({
  ...scope,
  variables: [...scope.variables, ...more],
  depth: scope.depth + 1,
});
const valuesOf = ({ dice, variables }: Scope): Values => new Values(dice, variables);
const certainValuesOf = ({ dice, variables }: Scope): Values =>
  new Values(
    dice,
    variables.filter(({ mayBeUnset }) => !mayBeUnset),
  );

/** Returns a new variable, or one of the same kind that gets another value. */
function declare(scope: Scope, kind: Kind, mayBeUnset = false): string {
  const known = scope.variables.filter((each) => each.isWritable && each.kind === kind);
  if (known.length > 0 && scope.dice.chance(0.4)) return scope.dice.pick(known).name;
  const name = scope.dice.name('v');
  scope.variables.push(...withParts({ name, kind, mayBeUnset, isWritable: true }));
  return name;
}

function pause(scope: Scope): Pause {
  return scope.dice.pick([
    '100ms',
    '0.4s',
    { min: '100ms', max: '300ms' },
    `\${${certainValuesOf(scope).condition()} ? 100 : 250}ms`,
  ]);
}

/** Returns a request that is always sent. It also sends the id of each of these rows. */
export function probe(scope: Scope, prefixes: readonly string[] = [], extraWords: readonly string[] = []): Step {
  const step = requestStep(scope, true, extraWords);
  const ids = prefixes.map((prefix) => `\${${prefix}id}`).join();
  if (extraWords.includes('login')) step.request!.queryParams = { user: 'ann' };
  if (ids !== '') step.request!.queryParams = { ...step.request!.queryParams, ids };
  return step;
}

function requestStep(scope: Scope, isCertain = false, extraWords: readonly string[] = []): Step {
  const { dice } = scope;
  const name = dice.name('s');
  const words = [...extraWords, ...behaviour(dice, !scope.isParallel && extraWords.length === 0)];
  const readable = [...scope.columns, ...scope.variables].filter(({ mayBeUnset }) => !(isCertain && mayBeUnset));
  const step: Step = { name, request: request(dice, new Values(dice, readable), [name, ...words].join('-')) };
  const values = certainValuesOf(scope);
  const ofMethod = dice.apart(name);
  if (!isCertain && dice.has('methods') && ofMethod.chance(0.15))
    step.request!.method = variableMethod(ofMethod, certainValuesOf({ ...scope, dice: ofMethod }));
  if (dice.uses('assertions', scope.isHook ? 0.05 : 0.25)) step.assertions = [assertion(dice, values)];
  if (dice.uses('continue', 0.4)) step.onFailure = 'continue';
  if (dice.uses('redirects', 0.1)) step.followRedirects = false;
  if (dice.uses('silent', 0.2)) step.timeout = '900ms';
  if (dice.uses('repeat', 0.15)) {
    const until = dice.pick(['response.status == 200', 'response.json.done', 'response.json.count > 1']);
    step.repeat = {
      ...(dice.chance(0.5) ? { times: dice.whole(1, 3) } : { until, max: 3 }),
      ...(dice.chance(0.5) && { every: '150ms' }),
    };
  }
  if (dice.chance(0.5)) {
    const { kind, mayBeUnset, ...query } = extraction(dice, values, words);
    const earlier = scope.variables.map((each) => each.name);
    const variable = declare(step.onFailure ? inner(scope) : scope, kind, mayBeUnset);
    const mayMiss = query.default === undefined && query.pick !== 'all';
    // Later steps may rely on the earlier value, so only an extraction that never misses gives it up.
    const ofKeep = dice.apart(`${name} keep`);
    const keep = earlier.includes(variable) ? mayBeUnset === true : ofKeep.pick([undefined, undefined, true, false]);
    const isWritten = mayMiss && keep !== undefined && (mayBeUnset === true || earlier.includes(variable));
    step.extract = [{ ...query, name: variable, ...(isWritten && { keep }) }];
  }
  const isAtHome =
    !words.includes('away') &&
    !words.some((word) => word.startsWith('30') && (step.followRedirects ?? step.assertions) !== undefined);
  if (words.includes('page') && isAtHome && !scope.isParallel && !step.repeat && dice.uses('resources'))
    step.request!.resources = true;
  if (dice.uses('thinkTime', 0.2)) step.thinkTime = pause(scope);
  return step;
}

/** Returns a cached step that is no login, and sets no cookie. */
export function cachedStep(scope: Scope, ttl: string): Step {
  const own = inParallel(scope);
  const { repeat: _repeat, ...step } = probe(own, [], ['once']);
  scope.variables.push(...own.variables.slice(scope.variables.length));
  return { ...step, cache: { ttl } };
}

function value(scope: Scope): [Mapping[string], Kind] {
  const { dice } = scope;
  const { name, kind } = valuesOf(scope).expression();
  const other = dice.pick(kinds(dice));
  const copy: [string, Kind] = [`\${${name}}`, /^(?:user|iteration|scenarioIteration)$/.test(name) ? 'digits' : kind];
  return dice.pick([copy, copy, [constant(dice, other), other], [`is ${valuesOf(scope).template()}`, 'text']]);
}

export function setStep(scope: Scope): Step {
  const set: Mapping = {};
  scope.dice.several(1, 2, () => {
    const [written, kind] = value(scope);
    set[declare(scope, kind)] ??= written;
  });
  return { set };
}

function include(scope: Scope): Step {
  const [[written, kind], name] = [value(scope), scope.dice.name('w')];
  const included = inner(scope, ...withParts({ name, kind }));
  const known = included.variables.length;
  const list = block(included);
  const step = {
    include: list,
    ...(new RegExp(`${name}\\b`).test(JSON.stringify(list)) && { with: { [name]: written } }),
  };
  scope.variables.push(...included.variables.slice(known));
  return step;
}

const block = (scope: Scope): Step[] => [...steps(scope, 0, 1), requestStep(scope), ...steps(scope, 0, 1)];
const body = (scope: Scope): Step => (scope.dice.uses('include', 0.2) ? include(scope) : { steps: block(scope) });

function forEach(scope: Scope): Step {
  const { dice } = scope;
  const as = dice.name('e');
  const limit = dice.chance(0.2) && { max: 2 };
  if (!dice.uses('parallel', 0.5)) {
    const round = inner(scope, { name: as, kind: 'any' });
    const { repeat: _repeat, ...step } = dice.chance(0.3) ? requestStep(round) : body(round);
    return { forEach: { in: valuesOf(scope).list(), as, ...limit }, ...step };
  }
  const round = { ...inParallel(scope, { name: as, kind: 'whole' }), sets: scope.sets };
  return {
    forEach: { in: '[1,2,3]', as, parallel: dice.whole(2, 3), ...limit },
    steps: [probe(round), ...steps(round, 0, 2)],
  };
}

function inParallel(scope: Scope, ...more: Variable[]): Scope {
  const variables = scope.variables.map((each) => ({ ...each, isWritable: false }));
  return inner({ ...scope, variables, sets: [], isParallel: true }, ...more);
}

function parallel(scope: Scope): Step {
  const { dice } = scope;
  const branches = dice.several(2, 3, () => inParallel(scope));
  const step = {
    name: dice.name('g'),
    parallel: branches.map((each) =>
      dice.chance(0.6) ? requestStep(each) : { name: dice.name('g'), steps: block(each) },
    ),
  };
  scope.variables.push(...branches.flatMap(({ variables }) => variables.slice(scope.variables.length)));
  return step;
}

export const steps = (scope: Scope, min: number, max: number): Step[] =>
  scope.dice.several(min, max, () => anyStep(scope)).flat();

function anyStep(scope: Scope): Step | Step[] {
  const { dice, depth } = scope;
  const nests = (feature: string): boolean => depth < 2 && dice.uses(feature, 0.15);
  const deeper = { ...scope, depth: depth + 1 };
  if (scope.sets.length > 0 && dice.uses('nextRow', 0.25)) {
    const set = dice.pick(scope.sets);
    return [{ nextRow: set }, probe(scope, [`${set}.`])];
  }
  if (nests('if')) {
    const branch = dice.chance(0.3)
      ? dice.pick([requestStep, setStep])(inner(scope))
      : { ...body(inner(scope)), ...(dice.chance(0.5) && { else: block(inner(scope)) }) };
    return { if: valuesOf(scope).condition(), ...branch };
  }
  if (nests('forEach')) return forEach(scope);
  if (nests('parallel')) return parallel(scope);
  if (nests('include')) return include(scope);
  if (nests('groups')) return { name: dice.name('g'), steps: block(deeper) };
  if (nests('repeat'))
    return {
      ...body(deeper),
      repeat: dice.chance(0.7) ? { times: 2 } : { until: certainValuesOf(scope).condition(), max: 2, every: '100ms' },
    };
  if (!scope.isParallel && dice.uses('clearCookies', 0.1)) return { clearCookies: true };
  if (scope.mayCache && !scope.isParallel && dice.uses('cache', 0.06)) return cachedStep(scope, '60m');
  if (!scope.isHook && dice.uses('record', 0.1)) return { record: { total: certainValuesOf(scope).whole() } };
  if (dice.uses('thinkTime', 0.1)) return { thinkTime: pause(scope) };
  return dice.chance(0.3) ? setStep(scope) : requestStep(scope);
}
