import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { identityOf, withoutTops } from '../../../../node/src/load/plan/plan-files.ts';
import { summarizeFile } from '../../../../node/src/load/validate/summarize-file.ts';
import { compileSet } from '../../../../node/src/load/generator/scenario/values/expressions.ts';
import { planWarnings } from '../../../../node/src/load/validate/warnings/plan-warnings.ts';
import { parsePlan } from '../../../../node/src/load/plan/parse.ts';
import { someVariables } from '../generator/scenario/a-response.ts';
import { parseAndWarn } from '../../../../node/src/load/validate/check-plan.ts';
import { minimal, planOf, refusalsOf } from '../plan/a-plan.ts';
import { textsOf } from '../../../support/sent-warnings.ts';
import { mistakes, textOf } from './mistaken-plans.ts';

it.for(mistakes)('refuses only the mistake, and quotes no value: %s', ([message, plan, ...remedies]) => {
  const refusals = refusalsOf(textOf(plan));
  expect([...new Set(refusals)]).toEqual([expect.stringContaining(message)]);
  expect(refusals[0]).not.toContain('hunter2');
  for (const remedy of remedies) expect(refusalsOf(textOf({ ...plan, ...remedy })), JSON.stringify(remedy)).toEqual([]);
});

it.for(mistakes)('points at the mistake, not at the top of the plan: %s', ([, plan]) => {
  const result = parseAndWarn(textOf(plan));
  expect(result.ok || result.problems.filter(({ line, field }) => line === 1 || field === '')).toEqual([]);
});

it('lists mistakes of all kinds at once, each at its line, also in an included file and beside a scenario that is off', () => {
  const plan = `variables: { product: lamp, api: { version: 1.10 } }
config:
  baseUrl: http://shop.example
  duration: 1h
  customHeaders: { Authorization: 'Bearer \${TOKEN}' }
load: { model: rps, target: 1 }
scenarios:
  - { name: off, weight: 0, steps: [{ request: { path: / } }] }
  - name: visit
    steps:
      - request: { path: '/v\${api.version}' }
        thinkTime: 300
      - include: search.yaml
      - request: { path: / }
        if: product == true
`;
  const search = "- request: { path: / }\n- request:\n    path: '/search?q={{product}}'\n";
  const result = parseAndWarn(plan, { 'search.yaml': Buffer.from(search).toString('base64') });
  const places = result.ok ? [] : result.problems.map((each) => each.included ?? each);
  expect(places.map(({ line, column }) => `${line}:${column}`)).toEqual(['1:36', '5:43', '12:20', '3:22', '15:13']);
});

it.each([
  ["'${timestamp}'", 't0', false],
  ['${timestamp}', 't0', true],
  ["'${int(timestamp)}'", 't0', true],
  ["{order: {at: ['${timestamp}']}}", 't0.order.at[0]', false],
  ["{order: {at: ['${timestamp}']}}", 'int(t0.order.at[0])', true],
  ["{at: '${int(timestamp)}', by: '${user}'}", 't0.at + t0.by.size()', true],
  ["\n            by: ${user}\n            at: '${timestamp}'", 'vars.t0.at', false],
])('refuses t0: %s exactly if subtracting %s fails', (value, operand, isNumber) => {
  const text = `${minimal}      - set:\n          t0: ${value}\n          took: '\${timestamp - ${operand}}'\n`;
  const plan = planOf(text);
  const values = plan.scenarios[0]!.flow!.flatMap((node) => (node.type === 'set' ? node.values : []));
  expect(compileSet(values)(someVariables({}))).toBe(isNumber);
  expect(refusalsOf(text)).toHaveLength(isNumber ? 0 : 1);
});

it.each([
  ['TRUE False', '${a}', ['have capitals']],
  ['01234 12345', '${a}', ['as text in some rows']],
  ['01234 12345', "'${a}'", []],
  ['1 2.5 null', '${a}', []],
  ['True Smith', '${a}', []],
])('checks the CSV values %s in JSON as %s, also in a large file', (values, template, expected) => {
  const data = `    dataFile: {content: "a\\n${values.replaceAll(' ', '\\n')}"}`;
  const text = `${minimal}      - set:\n          b: ${template}\n`;
  const refusals = expected.map((part): unknown => expect.stringContaining(part));
  expect(refusalsOf(`${text}${data}\n`)).toEqual(refusals);

  const folder = mkdtempSync(join(tmpdir(), 'tutti-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'large.csv'), `a\n${`${values.replaceAll(' ', '\n')}\n`.repeat(1_000)}`);
  const large = summarizeFile(join(folder, 'large.csv'), [{ format: 'csv', encoding: null }]);
  expect(refusalsOf(`${text}    dataFile: {path: large.csv}\n`, { 'large.csv': large })).toEqual(refusals);
  expect(identityOf(large)).toBe(JSON.stringify(withoutTops(large)));
  expect(identityOf(large)).not.toContain('isJson');
});

it('has nothing to say against the plans of the manual', () => {
  const pages = ['docs/guides', 'docs/reference'].flatMap((folder) =>
    readdirSync(folder).map((name) => `${folder}/${name}`),
  );
  const plans = ['README.md', ...pages]
    .flatMap((page) => readFileSync(page, 'utf8').match(/(?<=```yaml.*\n)[^`]+/g) ?? [])
    .map((block) => (block.startsWith('- ') ? minimal + block.replaceAll(/^/gm, '      ') : block))
    .filter((text) => parsePlan(text).ok);
  expect(plans.length).toBeGreaterThan(10);
  expect(plans.flatMap((text) => refusalsOf(text))).toEqual([]);
  expect(
    plans.flatMap((text) => textsOf(planWarnings(planOf(text)))).filter((text) => !/baseline|a run of 10s/.test(text)),
  ).toEqual([]);
});
