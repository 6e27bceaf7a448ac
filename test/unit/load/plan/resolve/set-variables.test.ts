import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { withStackVariables } from '../../../../../node/src/load/editing.ts';

const stack = { site: 'https://a.example/#: "x"', rate: '5', debug: 'true', tags: '[a, b]' };
const { site } = stack;

it.each<[string, object, string[]]>([
  ['variables: { site: b, other: 1 }', { variables: { site, other: 1 } }, ['site']],
  ['variables:\r\n  rate: 1 # low\r\n  debug: False\r\n', { variables: { rate: 5, debug: true } }, ['rate', 'debug']],
  ['variables:\n  tags:\n    - c\n', { variables: { tags: ['a', 'b'] } }, ['tags']],
  ['{"scenarios": [], "variables": {"site": "b"}}', { variables: { site } }, ['site']],
  [
    'profile: p\nprofiles: { p: { site: b }, q: { site: c } }',
    { profile: 'p', profiles: { p: { site }, q: { site: 'c' } } },
    ['site'],
  ],
  ['config: { baseUrl: "${site}" }', { config: { baseUrl: '${site}' }, variables: { site } }, ['site']],
])('sets the variables of %j', (text, plan, differing) => {
  const set = withStackVariables(text.startsWith('{') ? text : `scenarios: []\n${text}`, stack);
  expect({ ...set, text: parse(set.text) as unknown }).toEqual({
    text: { scenarios: [], ...plan },
    differing,
    declared: text.startsWith('config') ? [] : differing,
    problems: [],
  });
});

it.each([
  'scenarios: []\nvariables: { rate: 5.0, debug: True, tags: ["a","b"] }',
  'scenarios: [{ name: site, steps: [{ request: { path: "/rate/${env.site}/${website}" } }] }]',
  'variables: { site: [',
  '',
])('leaves %j as it is', (text) => {
  expect(withStackVariables(text, stack)).toEqual({ text, differing: [], declared: [], problems: [] });
});

it('says why a value does not fit', () => {
  expect(withStackVariables('scenarios: []\nvariables: { site: [a] }', stack).problems).toEqual([
    expect.stringMatching(/^tutti:variables.site: .* is a list/),
  ]);
});
