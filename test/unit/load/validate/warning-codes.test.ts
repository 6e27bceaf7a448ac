import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import type { Plan } from '../../../../node/src/load/plan/plan.ts';
import { warningCodes } from '../../../../node/src/load/plan/warning-codes.ts';
import { findingsOf } from '../../../../node/src/load/result/findings.ts';
import { fromStoredPlan, planShape, toStoredPlan } from '../../../../node/src/load/plan/stored.ts';
import { planWarnings } from '../../../../node/src/load/validate/warnings/plan-warnings.ts';
import { runAgainst } from '../generator/simulated-site.ts';
import { planOf } from '../plan/a-plan.ts';

const plan = planOf(`config: { baseUrl: 'http://127.0.0.1', duration: 1s }
load: { model: rps, target: 4 }
scenarios:
  - { name: a, steps: [&ask { name: ask, request: { method: POST, path: /, body: '[1]' }, thinkTime: 40s }] }
  - { name: b, steps: [*ask] }`);
const warnings = planWarnings(plan);
const facts = [
  { code: 'graceful_stop_too_short', subject: 'scenario:a', figures: { thinkMs: 40_000, allowedMs: 30_000 } },
  { code: 'graceful_stop_too_short', subject: 'scenario:b' },
  { code: 'missing_content_type', subject: 'step:*/ask' },
];
const reportOf = (given: Plan) => runAgainst({ responseMs: () => 1 }, given).report();

it('the manual lists every code', () => {
  const [, tables = ''] = readFileSync('docs/reference/warnings.md', 'utf8').split('\n## Codes\n');
  expect(tables.match(/(?<=^\| `)\w+/gm)).toEqual(warningCodes);
});

it('states each fact once, whatever its words', () => {
  const reworded = { ...plan, warnings: warnings.map((each) => ({ ...each, text: 'alike' })) };
  expect(planWarnings(reworded)).toMatchObject(facts);
  const report = reportOf(reworded);
  expect(findingsOf(report, 'warning')).toMatchObject(facts);
  expect(report.warnings).toEqual(['alike', 'alike', 'alike']);
});

it.each([
  ['with their codes', {}, facts.map(({ code }) => code)],
  [
    'with a code that tutti no longer gives',
    { warningCodes: facts.map(({ subject }) => ({ code: 'variable_stays_text', subject, figures: {} })) },
    facts.map(() => 'variable_stays_text'),
  ],
  ['as text, as up to 0.6.0', { warningCodes: undefined }, facts.map(() => 'unclassified')],
])('warnings that were stored %s reach the result, also after a snapshot', (_, lacking, codes) => {
  const inLog = planShape.parse(JSON.parse(JSON.stringify({ ...toStoredPlan({ ...plan, warnings }), ...lacking })));
  const stored = planShape.parse(toStoredPlan(fromStoredPlan(inLog)));
  expect(stored.warnings).toEqual(warnings.map(({ text }) => text));
  expect(findingsOf(reportOf(fromStoredPlan(stored)), 'warning').map(({ code }) => code)).toEqual(codes);
});

it.each([
  [
    'an iteration of "a" has 8s of think time, so a run of 2s is too short to reach a steady load; set',
    'load_too_short',
    'scenario:a',
  ],
])('recognizes the stored text of version 0.6: %s', (text, code, subject) => {
  expect(fromStoredPlan({ ...toStoredPlan(plan), warnings: [text] }).warnings).toMatchObject([{ code, subject, text }]);
});
