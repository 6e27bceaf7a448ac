import { renumbersUsers } from '../model/rows.ts';
import {
  dataOf,
  mapValues,
  mentions,
  Plain,
  type Auth,
  type DataSet,
  type Plan,
  type Scenario,
  type Step,
} from '../plan.ts';
import { addArrivals } from './arrivals.ts';
import { Dice } from './dice.ts';
import { addEnding, addLoads } from './loads.ts';
import { cachedStep, probe, setStep, steps, type Scope } from './steps.ts';
import { constant, kinds, Values, withParts, type Kind, type Variable } from './values.ts';

/** Returns a valid plan, without the features that `excluded` names. */
export function generatePlan(seed: number, excluded: readonly string[] = []): Plan {
  const dice = new Dice(seed, excluded);
  const plan: Plan = {
    ...(!dice.uses('defaults') && { version: '1.0' }),
    config: { gracefulStop: '3m' },
    scenarios: [],
  };
  const scope: Scope = { dice, variables: addVariables(dice, plan), columns: [], sets: [], depth: 0 };
  const { config } = plan;
  const values = new Values(dice, scope.variables);
  if (dice.uses('silent')) config.timeout = '2s';
  if (dice.uses('cookies', 0.3)) config.cookies = 'perIteration';
  if (dice.uses('connections', 0.5)) config.connections = dice.pick(['perUser', 'perIteration', 'perRequest']);
  if (dice.uses('headers')) config.customHeaders = { 'X-Team': values.inText(values.reference()) };
  if (dice.uses('auth', 0.5)) config.auth = auth(dice, values);
  if (dice.has('redirects') && dice.apart('origins').chance(0.4)) config.credentialOrigins = true;
  if (dice.uses('numbers', 0.5)) plan.hasNumbersInVariables = true;
  if (dice.chance(0.7))
    plan.data = Object.fromEntries(dice.several(1, 2, (at) => [['account', 'product'][at]!, dataSet(dice, true)]));

  const hook = { ...scope, isHook: true, depth: 1 };
  const setup = dice.uses('setup', 0.5) ? [probe(hook), ...steps(hook, 0, 2)] : [];
  for (const [name, { source }] of Object.entries(plan.data ?? {}))
    if (source === 'setup')
      setup.push({
        request: { path: `/rows-${name}` },
        extract: [{ type: 'jsonPath', name: `${name}Rows`, jsonPath: '$.rows[*]', pick: 'all' }],
      });
  if (setup.length > 0) plan.setup = setup;
  plan.scenarios = dice.several(1, dice.uses('scenarios') ? 4 : 2, (at) => scenario(plan, 'ABCD'[at]!, scope));
  if (dice.uses('teardown', 0.5)) plan.teardown = [probe(hook), ...steps(hook, 0, 1)];
  if (mentions(plan.scenarios, '"name":"ticket"') && dice.chance(0.5))
    config.customHeaders = { ...config.customHeaders, 'X-Session': '${ticket}' };
  if (plan.scenarios.every((each) => mentions(each, '"name":"ticket"')))
    config.auth ??= { type: 'bearer', token: '${ticket}' };
  addLoads(dice, plan);
  addEnding(dice, plan);
  addArrivals(dice, plan);
  // The model must recognize each user, by its number or else by its cookies.
  for (const each of plan.scenarios)
    if (
      renumbersUsers(plan, each) &&
      (each.dataFile || each.steps[0]!.name !== 'login' || /forgets|resources|once/.test(JSON.stringify(each)))
    )
      each.onStart = [{ set: { started: true } }];
  return plan;
}

function addVariables(dice: Dice, plan: Plan): Variable[] {
  const variables = dice.several(1, 5, () => ({
    name: dice.name('v'),
    kind: dice.pick(kinds(dice)),
    isWritable: true,
  }));
  const draw = (from: readonly Variable[]) =>
    Object.fromEntries(from.map(({ name, kind }) => [name, constant(dice, kind)]));
  const some = () => variables.filter(() => dice.chance(0.5));
  plan.variables = draw(variables);
  if (dice.uses('profiles', 0.6))
    Object.assign(plan, { profiles: { smoke: draw(some()), peak: draw(some()) }, profile: 'peak' });
  if (dice.uses('overrides', 0.6))
    plan.overrides = mapValues(draw(some().filter(({ kind }) => kind !== 'list' && kind !== 'map')), (each) =>
      each instanceof Plain ? each.text : (each as string),
    );
  const ofMachine: Variable[] = [
    { name: 'env.TEAM', kind: 'word' },
    { name: 'secret.key', kind: 'text' },
  ];
  return [...(dice.uses('secrets', 0.5) ? ofMachine : []), ...variables.flatMap(withParts)];
}

const auth = (dice: Dice, values: Values, owner = 'all'): Auth =>
  dice.chance(0.5)
    ? { type: 'bearer', token: owner + values.reference('word', 'boolean', 'decimal', 'digits') }
    : { type: 'basic', user: owner + values.reference('word', 'boolean'), password: values.inText(values.reference()) };

const columnKinds: Record<string, Kind> = { on: 'boolean', n: 'whole', price: 'decimal', note: 'text', code: 'any' };

function dataSet(dice: Dice, isNamed: boolean): DataSet {
  const source = dice.pick<DataSet['source']>(
    dice.uses('newSources', 0.5)
      ? ['headless', isNamed ? 'setup' : 'rows']
      : ['rows', 'rows', 'csv', 'content', 'json'],
  );
  const columns = Object.entries(columnKinds).filter(() => dice.chance(0.5));
  const cell = (kind: Kind): string | Plain => {
    const drawn = constant(dice, kind) as string | Plain;
    const isJson = typeof drawn === 'string' || !/^[TFy+.]|^0[\dx]/.test(drawn.text);
    return isJson || (source !== 'json' && source !== 'setup') ? drawn : cell(kind);
  };
  const length = dice.pick([1, 2, 3, 4, 5, 6, 8, 12, 24]);
  return {
    source,
    rows: Array.from({ length }, (_row, at) => ({
      id: `r${at}`,
      ...Object.fromEntries(columns.map(([name, kind]) => [name, cell(kind)])),
    })),
    ...(dice.chance(0.6) && { strategy: dice.pick(['sequential', 'cycle', 'random', 'unique', 'unique'] as const) }),
    ...(isNamed && dice.chance(0.35) && { per: 'user' }),
  };
}

function columnsOf([prefix, { source, rows }]: readonly [string, DataSet]): Variable[] {
  const asText: Record<string, Kind> = { n: 'digits', note: 'text', code: 'text' };
  const kindOf = ['rows', 'json', 'setup'].includes(source) ? columnKinds : asText;
  return Object.keys(rows[0]!).map((column) => ({ name: prefix + column, kind: kindOf[column] ?? 'word' }));
}

/** Each list of steps begins with a request, so that the target sees every iteration, and sees when it starts. */
function scenario(plan: Plan, name: string, outer: Scope): Scenario {
  const { dice } = outer;
  const drawn: Scenario = { name, steps: [] };
  if (dice.uses('dataFile', 0.3)) drawn.dataFile = dataSet(dice, false);
  if (name !== 'A' && dice.uses('unmeasured', 0.2)) drawn.measured = false;
  if (dice.uses('retries', 0.6))
    drawn.config = {
      retryCount: dice.whole(1, 2),
      retryDelay: '200ms',
      ...(dice.uses('silent', 0.5) && { timeout: '1500ms' }),
    };
  if (dice.uses('cookies', 0.3))
    drawn.config = { ...drawn.config, cookies: dice.pick(['perUser', 'perIteration'] as const) };
  const data = [...dataOf(plan, drawn)].filter(() => dice.chance(0.8));
  const kept = data.filter(([, set]) => set.per === 'user');
  const numbers = ['user', 'iteration', ...(dice.uses('scenarioIteration', 0.6) ? ['scenarioIteration'] : [])];
  const variables = [...numbers.map((each): Variable => ({ name: each, kind: 'whole' })), ...outer.variables];
  const scope = { ...outer, variables, columns: data.flatMap(columnsOf) };
  const certain = outer.variables.filter(({ mayBeUnset }) => !mayBeUnset);
  if (dice.uses('auth', 0.3)) drawn.auth = auth(dice, new Values(dice, [...certain, ...kept.flatMap(columnsOf)]), name);
  const prefixesOf = (sets: typeof data) => sets.map(([prefix]) => prefix);

  if (dice.uses('onStart', 0.6))
    drawn.onStart =
      !dice.uses('cache') && dice.chance(0.3)
        ? [setStep(scope)]
        : [probe(scope, prefixesOf(data.slice(0, 1)), ['login', 'sid']), ...steps({ ...scope, depth: 1 }, 0, 1)];
  const afterStart = (columns: readonly Variable[]): Step[] => {
    const own = { ...scope, variables: [...variables], columns, depth: 1 };
    return [probe(own), ...steps(own, 0, 1)];
  };
  const read = drawn.onStart && dice.chance(0.4) ? data.slice(1) : data;
  if (dice.uses('finally', 0.5)) drawn.finally = afterStart(read.flatMap(columnsOf));
  if (dice.uses('onStop', 0.6)) drawn.onStop = afterStart(kept.flatMap(columnsOf));

  const sets = read.filter(([prefix, set]) => prefix !== 'file_' && !set.per).map(([prefix]) => prefix.slice(0, -1));
  const shown = read.filter(() => dice.chance(0.7));
  const main = { ...scope, columns: (dice.chance(0.5) ? read : shown).flatMap(columnsOf), sets, mayCache: true };
  if (dice.uses('cache', 0.7)) drawn.steps.push(...cachedSteps(main, prefixesOf(kept)));
  drawn.steps.push(probe(main, prefixesOf(shown), dice.uses('logins', 0.2) ? ['login', 'sid'] : []));
  variables.push(...shown.flatMap(columnsOf));
  drawn.steps.push(...steps(main, 0, 4));
  // A value that no request sends is not checked.
  const results = variables.filter(({ isWritable, mayBeUnset }) => isWritable && !mayBeUnset).slice(-4);
  const json = Object.fromEntries(results.map((each) => [each.name, `\${${each.name}}`]));
  if (dice.chance(0.5))
    drawn.steps.push({ name: `end${name}`, request: { method: 'POST', path: `/end${name}`, json } });
  return drawn;
}

/** The requests that several scenarios share never fail, so a later request always shows the scenario. */
function cachedSteps(scope: Scope, kept: readonly string[]): Step[] {
  const { dice } = scope;
  const cache = { ttl: dice.uses('expiry') ? '700ms' : '60m' };
  if (dice.chance(0.25)) {
    const { thinkTime: _thinkTime, ...step } = cachedStep(scope, cache.ttl);
    return [step];
  }
  const form = {
    user: dice.pick(['ann', 'ann', 'bob', ...kept.map((prefix) => `${prefix[0]!}\${${prefix}id}`)]),
    password: 'secret',
  };
  const login: Step = {
    name: 'login',
    request: { method: 'POST', path: '/login-sid', form },
    cache: { ...cache, ...(dice.uses('namedSessions', 0.4) && { session: dice.pick(['one', 'two']) }) },
  };
  if (dice.chance(0.4)) {
    login.extract = [{ type: 'jsonPath', name: 'ticket', jsonPath: '$.token' }];
    scope.variables.push({ name: 'ticket', kind: 'word' });
  }
  const name = dice.pick(['berlin', 'paris']);
  return dice.chance(0.5) ? [login] : [login, { name, request: { method: 'PUT', path: `/${name}-cart` }, cache }];
}
