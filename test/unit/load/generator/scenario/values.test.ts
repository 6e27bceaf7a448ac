import { expect, it } from 'vitest';
import { FieldValues } from '../../../../../node/src/load/generator/scenario/values/field-values.ts';
import { TrafficMask } from '../../../../../node/src/load/secrets/traffic-mask.ts';
import { minimal, problemsOf } from '../../plan/a-plan.ts';
import { someVariables } from './a-response.ts';
import { get, runFlow } from './flow/run-flow.ts';

// test/apps/values.long.test.ts sends the whole table of values to a real server.

const posting = (keys: string): string =>
  `${minimal}      - request: {method: POST, path: /, ${keys}}\nvariables: {on: True, off: False}\n`;
const answer = (): { body: string } => ({
  body: '{"ids": [4, 5], "next": null, "all": [{"on": true, "name": "true"}]}',
});
const extracting = get('/', {
  extract: ['ids', 'next', 'all'].map((name) => ({ type: 'jsonPath', name, jsonPath: `$.${name}` })),
});
const sending = (keys: object): object => ({ name: 'send', request: { method: 'POST', path: '/', ...keys } });

it('"each" repeats a name, and sends nothing if its value is no list', () => {
  const steps = ['${ids}', '${[]}', '${toJson(ids)}'].map((each) => ({
    ...sending({ queryParams: { id: { each } } }),
    name: undefined,
  }));
  const run = runFlow({ steps: [extracting, ...steps] }, answer);
  expect(run.paths).toEqual(['/', '/?id=4&id=5', '/']);
  expect(JSON.stringify(run.report())).toContain('the value of ${toJson(ids)} is not a list');
});

it.each<[object, string[]]>([
  [{ queryParams: { a: '${user}', id: '${ids}' } }, ['would send the list ${ids}']],
  [{ multipart: [{ name: 'id', value: '${ids + ids}' }] }, ['the list ${ids + ids}']],
  [{ form: { id: '${ids}' } }, ['the list ${ids}']],
  [{ path: '/${next == null ? "" : next}/${ids.join(",")}', json: ['${ids}', '${next}'] }, []],
  [{ form: { a: { each: '${ids}' }, b: '${toJson(ids)}', c: '{"next": ${next}}' } }, []],
])('a list that would be sent as text fails its step: %j', (keys, expected) => {
  const { paths, steps } = runFlow({ steps: [extracting, sending(keys)] }, answer);
  expect(paths).toHaveLength(2 - expected.length);
  expect([...steps.errorReasons.values()]).toEqual(expected.map((part): unknown => expect.stringContaining(part)));
});

it.each([
  [{}, 1],
  [{ ids: null }, 1],
  [{ ids: 'none', NEXT: 'none' }, 0],
])('so does one in a general header, if the step sends that: %j', (headers, count) => {
  const steps = [extracting, sending({ headers, json: ['${ids}', '${next}'] })];
  const config = { customHeaders: { Ids: '${ids}', Next: '${all}' } };
  expect(runFlow({ steps }, answer, { config }).steps.failed).toBe(count);
});

it('the elements of a secret list are secrets', () => {
  const variables = someVariables({});
  const keys = [1.2345, 'a"word', ...Array.from({ length: 120 }, (_, at) => `word${at}`)];
  variables.assign('keys', { text: JSON.stringify(keys), isJson: true, isSecret: true });
  new FieldValues({ name: 'key', value: '${keys}', each: true }).render(variables);
  const mask = new TrafficMask();
  for (const secret of variables.secrets()) mask.learn(secret);
  expect(mask.text(keys.join(' '))).toMatch(/^[* ]+$/);
});

it('"each" refuses a list that would block the generator', { tags: 'long' }, () => {
  const variables = someVariables({});
  variables.set('ids', `[${'null,'.repeat(100_000)}1]`, true);
  expect(new FieldValues({ name: 'id', value: '${ids}', each: true }).render(variables)).toBeNull();
  expect(variables.problem).toContain('more than 100000 elements');
});

it.each([
  [`form: {a: [${'1,'.repeat(101)}]}`, 'has more than 100 elements'],
  ['queryParams: {a: {each: ids}}', 'must be a single ${...}'],
  ["queryParams: {a: {each: '${ids}'}}", 'ids'],
  ["multipart: [{name: a, each: '${ids}'}]", 'ids'],
  ["multipart: [{name: a, value: b, each: '${on}'}]", 'has both a value and "each"'],
  ['form: {a: {b: c}}', 'a list of these, or { each: ... }, found a mapping'],
])('explains a wrong field (%#)', (keys, problem) => {
  expect(problemsOf(posting(keys))).toEqual([expect.stringContaining(problem)]);
});

it.each([
  ['$.all[0].on', 'True', 0],
  ['$.all[0].on', 'False', 1],
  ['$.all[0].name', 'True', 1],
  ['$.all[?@.on == ${on}].name', 'true', 0],
])('an assertion that %s is %s fails %i times', (path, expected, failures) => {
  const steps = [{ set: { on: 'TRUE' } }, get('/', { assertions: [{ type: 'jsonPath', path, expected }] })];
  expect(runFlow({ steps }, answer).report().totals.failedRequests).toBe(failures);
});
