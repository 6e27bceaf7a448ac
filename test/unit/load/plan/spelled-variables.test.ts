import { expect, it } from 'vitest';
import { parsePlan } from '../../../../node/src/load/plan/parse.ts';
import { runAgainst } from '../generator/simulated-site.ts';
import { planOf } from './a-plan.ts';

const guarded = (condition: string): string => `{ if: '${condition}', request: { method: DELETE, path: / } }`;
const found = (keys: string): string => `{ request: { path: / }, extract: [{ name: found, ${keys} }] }`;
const files = {
  'delete.yaml': btoa(`- ${guarded('safe != "TRUE"')}`),
  'users.csv': btoa('name,locked\nann,TRUE\n'),
};

// In version 0.5.0, TRUE was text, so each of the guards that expect text kept its request from being sent.
it.each([
  ['text', "{ include: delete.yaml, with: { safe: '${readOnly}' } }"],
  ['text', `{ set: { a: '\${readOnly}' } }, { set: { b: '\${a}' } }, ${guarded('b != "TRUE"')}`],
  ['text', guarded('account.locked != readOnly')],
  ['text', guarded('readOnly != locked')],
  ['text', guarded('env.LOCKED != readOnly')],
  ['text', guarded('size(prefix + readOnly) == 0')],
  ['a boolean', `{ set: { a: '\${readOnly}' } }, { set: { a: '\${a}' } }, ${guarded('!a')}`],
  ['a boolean', `{ set: { a: ['\${readOnly}'] } }, ${guarded('size(a) == 0')}`],
  ['text', `${found('type: css, css: b')}, ${guarded('found != readOnly')}`],
  ['text', `${found('type: jsonPath, jsonPath: $.a')}, ${guarded('size(found + readOnly) == 0')}`],
  ['text', `{ set: { a: 'TRUE' } }, ${guarded('a != readOnly')}`],
  ['a boolean', `${found('type: jsonPath, jsonPath: $.a')}, ${guarded('found != readOnly')}`],
  ['a boolean', `{ set: { a: true } }, ${guarded('a != readOnly')}`],
  ['a boolean', guarded('bool(account.locked) != readOnly')],
])('TRUE is %s with the steps %s', (type, steps) => {
  const text = `
variables: { readOnly: TRUE, prefix: is }
config: { baseUrl: 'http://127.0.0.1:8080', duration: 1s }
load: { model: rps, target: 1 }
data: { account: { path: users.csv } }
scenarios: [{ name: clean, dataFile: { path: users.csv }, steps: [{ request: { path: '/\${account.name}' } }, ${steps}] }]`;
  const result = parsePlan(text, files);
  expect(result.ok ? result.plan.variables![0] : result).toEqual({
    name: 'readOnly',
    text: 'TRUE',
    isJson: type !== 'text',
  });
});

it.each([
  ['TRUE', 'found == own', 'TRUE', true],
  ['TRUE', 'own != found', 'TRUE', false],
  ['TRUE', 'vars.copy == found', 'TRUE', true],
  ['TRUE', 'own in found', ['TRUE'], true],
  ['TRUE', 'own in found', { TRUE: 1 }, true],
  ['.5', 'found == own', '.5', true],
  ['TRUE', 'found == own', true, true],
  ['TRUE', 'found == own', 'true', false],
  ['true', 'found == own', 'true', false],
])('with %s as own, %s for the response %j is %s', (own, condition, a, result) => {
  const plan = planOf(`
variables: { own: ${own} }
config: { baseUrl: 'http://127.0.0.1:8080', duration: 1s }
load: { model: rps, target: 1 }
scenarios: [{ name: clean, steps: [{ set: { copy: '\${own}' } }, ${found('type: jsonPath, jsonPath: $.a')}, ${guarded(condition)}, { request: { method: PUT, path: / } }] }]`);
  const methods: string[] = [];
  runAgainst(
    {
      responseMs: (_, request) => methods.push(request.split(' ')[0]!),
      answer: () => ({ status: 200, body: JSON.stringify({ a }) }),
    },
    plan,
  );
  expect(methods).toEqual(result ? ['GET', 'DELETE', 'PUT'] : ['GET', 'PUT']);
});
