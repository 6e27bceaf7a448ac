import { expect, it } from 'vitest';
import { compileMethod } from '../../../../node/src/load/generator/protocols/request/request-method.ts';
import { compileAccount } from '../../../../node/src/load/generator/scenario/users/account.ts';
import { findLogins } from '../../../../node/src/load/generator/scenario/users/logins.ts';
import { Variables } from '../../../../node/src/load/generator/scenario/values/variables.ts';
import { trafficOf } from '../../../../node/src/load/generator/traffic/plan-traffic.ts';
import { toStoredPlan } from '../../../../node/src/load/plan/shape/stored-plan.ts';
import { parseAndWarn, planOrThrow } from '../../../../node/src/load/validate/check-plan.ts';

const base = {
  config: { baseUrl: 'http://127.0.0.1:1' },
  load: { model: 'concurrent', users: 1, iterations: 10 },
};
const parsed = (keys: object) => planOrThrow(parseAndWarn(JSON.stringify({ ...base, ...keys })));
const textWith = (method: string, keys: object, stepKeys: object = {}) =>
  JSON.stringify({
    ...base,
    ...keys,
    scenarios: [{ name: 'a', steps: [{ request: { method, path: '/a' }, ...stepKeys }] }],
  });
const planWith = (method: string, keys: object = {}, stepKeys: object = {}) =>
  planOrThrow(parseAndWarn(textWith(method, keys, stepKeys)));
const rowsWith = (method: string) => ({ data: { call: { rows: [{ method }], per: 'iteration' } } });
const emptyVariables = () => new Variables({ shared: [], unixMs: () => 0, uuid: () => '' });

it('a method that never changes is stored and checked like a literal', () => {
  const variables = { verb: 'head' };
  expect(toStoredPlan(planWith('${verb}', { variables }))).toEqual(toStoredPlan(planWith('HEAD')));
  const assertions = [{ type: 'bodyContains', text: 'a' }];
  expect(() => planWith('${verb}', { variables }, { assertions })).toThrow('the response to HEAD has no body');
});

it.each(['PSOT', 'CONNECT', '', 'not one'])('a variable with the method "%s" gets the refusal of a literal', (verb) => {
  const problemsOf = (method: string, keys: object) => {
    const result = parseAndWarn(textWith(method, keys));
    return result.ok ? [] : result.problems.map(({ field, message }) => ({ field, message }));
  };
  const ofLiteral = problemsOf(verb, {});
  expect(ofLiteral).toHaveLength(1);
  expect(problemsOf('${verb}', { variables: { verb } })).toEqual(ofLiteral);
  expect(problemsOf('${on ? verb : "GET"}', { variables: { verb, on: true } })).toEqual(ofLiteral);
});

it.each([200, true, '[1]', '${user}'])('a variable with the value %j is refused as a method', (verb) => {
  expect(() => planWith('${verb}', { variables: { verb } })).toThrow(/method: expected GET, .* found/);
});

it.each(['GET', 'PROPFIND'])('the estimate of traffic goes by the method %s of a row', (method) => {
  expect(trafficOf(planWith('${call.method}', rowsWith(method))).total).toEqual(trafficOf(planWith(method)).total);
});

it('a secret gives only a standard method, and no message quotes it', () => {
  const variables = emptyVariables();
  const methodOf = (text: string): string | null => {
    variables.assign('m', { text, isJson: false, isSecret: true });
    return compileMethod('${m}')(variables);
  };
  expect(['put', 'hunter2'].map(methodOf)).toEqual(['PUT', null]);
  expect(variables.problem).toBe('the value of ${m} is a secret, so it must be a standard method such as GET or POST');
});

it.each([
  ['PSOT', false, 'the text "PSOT"; did you mean "POST"?'],
  ['GET ', false, 'the text "GET "; did you mean "GET"?'],
  ['null', false, 'found null; check'],
  ['connect', false, 'CONNECT opens a tunnel'],
  ['PSOT', true, 'is a secret, so it must be a standard method such as GET or POST'],
  // A mask would not recognize a secret that was cut off.
  [`7${'0a'.repeat(40)}`, false, 'is not a method that can be sent; give it one such as GET or POST'],
])('the error for the method "%s" quotes it only if that is safe', (text, isSecret, expected) => {
  const variables = emptyVariables();
  variables.assign('m', { text, isJson: false, ...(isSecret && { isSecret }) });
  expect(compileMethod('${m}')(variables)).toBeNull();
  expect(variables.problem).toContain(expected);
});

it('two scenarios share a login if they send it with the same method', () => {
  const logsIn = (method: string, name: string) => ({
    name,
    steps: [
      { request: { method, path: '/login', form: { user: 'ann' } }, cache: { ttl: '1m' } },
      { request: { path: '/' } },
    ],
  });
  const plan = parsed({ ...rowsWith('POST'), scenarios: [logsIn('POST', 'a'), logsIn('${call.method}', 'b')] });
  const keyOf = (at: number, method: string): string => {
    const [scenario, variables] = [plan.scenarios[at]!, emptyVariables()];
    variables.set('call.method', method);
    return compileAccount(plan, scenario, findLogins(plan).get(scenario)!)(variables).key;
  };
  expect(keyOf(1, 'post')).toBe(keyOf(0, ''));
  expect(keyOf(1, 'PUT')).not.toBe(keyOf(0, ''));
});
