import { expect, it } from 'vitest';
import { compareRuns } from '../../../../node/src/load/judge/compare/compare.ts';
import { loadWords, stepWords } from '../../../../node/src/load/figures/names.ts';
import { parsePlan } from '../../../../node/src/load/plan/parse.ts';
import { renderReport } from '../../../../node/src/report/text/render-report.ts';
import { runAgainst } from '../generator/simulated-site.ts';

it('names the scenario only of an ambiguous step, and none of the shared load', () => {
  const scenarios = [
    { name: 'guest', steps: [{ name: 'pay' }] },
    { name: 'member', steps: [{ name: 'login' }, { name: 'pay' }] },
  ];
  expect(stepWords({ scenario: 'member', name: 'login' }, { scenarios })).toBe('step "login"');
  expect(stepWords({ scenario: 'guest', name: 'pay' }, { scenarios })).toBe('step "pay" in scenario "guest"');
  expect([['export'], ['a', 'b']].map(loadWords)).toEqual(['load "export"', 'the shared load']);
});

it('shortens names in sentences, but not where programs read them', () => {
  const scenario = (name: string): string =>
    `name: ${name}, steps: [{ name: ${name}, request: { method: GET, path: / } }]`;
  const parsed = parsePlan(`version: "1.0"
config: { baseUrl: "https://127.0.0.1", duration: 5s }
load: { model: rps, target: 20, maxInFlight: 2 }
scenarios: [{ ${scenario('product')} }, { ${scenario('list')} }, { ${scenario('export')}, load: { model: rps, target: 1 } }]`);
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.problems));
  const report = runAgainst({ responseMs: () => 500, answer: () => ({ status: 500 }) }, parsed.plan).report();
  const text = renderReport(report, { color: false, width: 200, verbose: true });
  expect(text).toContain('the shared load: ');
  expect(text).not.toMatch(/product \/ product|"product, list"/);
  expect(report.findings!.map(({ subject }) => subject)).toContain('load:product, list');
  expect(compareRuns(report, report).steps.map(({ title }) => title)).toContain('product / product');
});
