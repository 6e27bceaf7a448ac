import { expect, it } from 'vitest';
import { applyOverrides } from '../../../../node/src/load/edit/apply-overrides.ts';
import { runningText } from '../../../../node/src/load/plan/parse.ts';
import { selectScenarios } from '../../../../node/src/load/plan/select/select-scenarios.ts';
import { planOf, refusalsOf } from './a-plan.ts';

/** Each general key matters only to the scenario "other", which has the weight `weight`. */
const textOf = (weight: number, profile: string): string => `
variables: { tenant: main }
${profile}
config:
  baseUrl: http://shop.example
  duration: 10s
  resolveTargetAddr: api.example:127.0.0.1:80
  customHeaders: { X-Tag: '\${tag}', X-Fixed: a }
load: { model: concurrent }
scenarios:
  - name: kept
    dataFile: { rows: [{ tenant: a }] }
    steps: [{ request: { path: '/\${tenant}' }, extract: [{ type: header, name: tag, header: ETag }] }]
  - name: other
    weight: ${weight}
    steps:
      - { request: { path: 'http://api.example/\${tenant}/${profile && '${page}'}' }, extract: [{ type: header, name: tag, header: ETag }] }
      - request: { path: '/${profile && '${page}'}' }
`;
const profiles = ['', 'profile: one\nprofiles: { one: { page: 1, tenant: b }, two: { tenant: c } }'];

it.each(profiles)('a choice of scenarios is not refused for the keys of the others: %j', (profile) => {
  const text = textOf(1, profile);
  const selected = selectScenarios(text, planOf(text), ['kept'], true);
  expect([refusalsOf(text), refusalsOf(selected)]).toEqual([[], []]);
  expect(planOf(selected)).toMatchObject({ resolve: null, headers: [{ name: 'X-Fixed' }] });
});

it.each(profiles)('neither is a plan whose other scenarios are turned off: %j', (profile) => {
  const text = textOf(0, profile);
  expect([refusalsOf(text), refusalsOf(runningText(text))]).toEqual([[], []]);
});

it('a plan without those scenarios is refused for each of the keys', () => {
  expect(refusalsOf(textOf(1, '').split('  - name: other')[0]!)).toEqual([
    expect.stringContaining('hides the variable tenant'),
    expect.stringContaining('resolveTargetAddr'),
    expect.stringContaining('no step sends X-Tag'),
  ]);
});

it.each([
  ['http://staging.example', null],
  ['https://shop.example:8443', 'shop.example'],
])('--base-url %s keeps the address of a server only for its host', (baseUrl, host) => {
  const plan = `config: { baseUrl: 'http://shop.example', duration: 1s, resolveTargetAddr: 'shop.example:127.0.0.1:80' }
load: { model: concurrent }
scenarios: [{ name: a, steps: [{ request: { path: / } }] }]`;
  const { text } = applyOverrides(plan, { baseUrl });
  expect([refusalsOf(text), planOf(text).resolve?.host ?? null]).toEqual([[], host]);
});
