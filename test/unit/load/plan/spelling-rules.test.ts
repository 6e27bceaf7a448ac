import { expect, it } from 'vitest';
import { parsePlan } from '../../../../node/src/load/plan/parse.ts';
import { runAgainst } from '../generator/simulated-site.ts';
import { planOf } from './a-plan.ts';

const guarded = (condition: string): string => `{ if: '${condition}', request: { method: DELETE, path: / } }`;
const sending = (expression: string): string => `{ request: { path: '/\${${expression}}' } }`;
const files = { 'delete.yaml': btoa(`- ${guarded('safe != "TRUE"')}`) };
const planWith = (value: string, steps: string, target = '1'): string => `
variables: { v: ${value}, other: a }
config: { baseUrl: 'http://127.0.0.1:8080', duration: 1s }
load: { model: rps, target: ${target} }
data: { account: { rows: [{ zip: 10115 }, { zip: 01234 }] } }
scenarios: [{ name: clean, dataFile: { rows: [{ locked: True }] }, steps: [${steps}] }]`;

function problemsOf(text: string): readonly string[] {
  const result = parsePlan(text, files);
  return result.ok ? [] : result.problems.map(({ field, message }) => `${field}: ${message}`);
}

function requestsOf(text: string): readonly string[] {
  const requests: string[] = [];
  runAgainst({ responseMs: (_, request) => requests.push(request.split(' ', 2).join(' ')) }, planOf(text, files));
  return requests;
}

it('the refusal shows both spellings, and each does what it says', () => {
  const steps = `${guarded('v != "True"')}, ${sending('v')}`;
  expect(problemsOf(planWith('True', steps))).toEqual([
    "variables.v: an expression may use this value as text, but True is a boolean; write true, or 'True' in quotes for text",
  ]);
  expect(requestsOf(planWith("'True'", steps))).toEqual(['GET /True']);
  expect(requestsOf(planWith('true', steps))).toEqual(['DELETE /', 'GET /true']);
});

it.each([
  ['TRUE', guarded('other != v')],
  ['TRUE', guarded('v && vars.v in ["TRUE"]')],
  ['TRUE', guarded('"TRUE" in [v]')],
  ['TRUE', guarded('[v].exists(each, each == other)')],
  ['TRUE', guarded('v.startsWith("T")')],
  ['TRUE', "{ include: delete.yaml, with: { safe: '${v}' } }"],
  ['TRUE', `{ set: { a: '\${v}' } }, { set: { b: '\${a}' } }, ${guarded('b != "TRUE"')}`],
  [
    'TRUE',
    `{ request: { path: / }, extract: [{ type: css, name: a, css: b, default: '\${v}' }] }, ${guarded('a != "TRUE"')}`,
  ],
  ['TRUE', "{ forEach: { in: '[v]', as: a }, request: { path: '/${a}' } }"],
  ['TRUE', sending('user > 0 ? v : "x"')],
  ['TRUE', sending('{"TRUE": 1}[v]')],
  ['.5', sending('hmacSha256(other, v)')],
  ['.5', sending('other + v')],
  ['.5', guarded('v < "1"')],
])('refuses the variable "%s" with the steps %s', (value, steps) => {
  expect(problemsOf(planWith(value, steps))).toEqual([
    expect.stringMatching(/^variables\.v: an expression may use this value as text, but .*; write /),
  ]);
});

it.each([
  ['True', sending('v'), 'GET /True'],
  ['.5', `{ set: { a: '\${v}' } }, ${sending('a')}`, 'GET /.5'],
  ['True', guarded('v'), 'DELETE /'],
  ['False', guarded('!v && v != true && v in [false] && has(vars.v)'), 'DELETE /'],
  ['True', sending('v ? toJson([v]).size() : 0'), 'GET /6'],
  ['True', sending('bool(v)'), 'GET /true'],
  ['True', guarded('["a"].exists(v, v == other)'), 'DELETE /'],
  ['.5', sending('v > user ? v * 2.0 + (v + 1) : 0.0'), 'GET /2.5'],
  ['True', sending('toJson([v])'), 'GET /[true]'],
  ['1.10', guarded('v != other'), 'DELETE /'],
  ['1', guarded('account.zip == "01234" || account.zip != "1234"'), 'DELETE /'],
  ['007', guarded('v == "007"'), 'DELETE /'],
  ['1', guarded('locked && account.zip != 1 && string(account.zip) != other'), 'DELETE /'],
])('accepts the variable "%s" with the steps %s', (value, steps, request) => {
  expect(requestsOf(planWith(value, steps))).toEqual([request]);
});

it.each([
  [`{ set: { a: '\${locked}' } }, ${guarded('a != other')}`, /^scenarios\[0\]\.dataFile\.rows\[0\]: .* write true/],
])('refuses a row that %s may compare with text', (steps, problem) => {
  expect(problemsOf(planWith('1', steps))).toEqual([expect.stringMatching(problem)]);
});

it('the rule also holds for the fields that are fixed before the run', () => {
  expect(problemsOf(planWith('True', sending('v'), `'\${v == "True" ? 1 : 100}'`))).toEqual([
    expect.stringMatching(/^load\.target: the expression may use v as text, but True is a boolean; write true/),
  ]);
  expect(planOf(planWith('.5', sending('v'), `'\${other == "a" ? v : 2}'`)).load).toMatchObject({ ratePerSecond: 0.5 });
});
