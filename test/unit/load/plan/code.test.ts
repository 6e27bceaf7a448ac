import { expect, it } from 'vitest';
import { checkPlanHere } from '../../../../node/src/load/validate/check-plan.ts';
import { collectPlanFiles } from '../../../../node/src/load/validate/collect-files.ts';
import { filesNamedIn } from '../../../../node/src/load/plan/files/named-files.ts';
import { withoutData } from '../../../../node/src/load/plan/found-rows.ts';
import { planShape } from '../../../../node/src/load/plan/shape/plan-shape.ts';
import type { Plan } from '../../../../node/src/load/plan/plan.ts';
import { secretsIn } from '../../../../node/src/load/plan/secrets.ts';
import { fromStoredPlan, toStoredPlan } from '../../../../node/src/load/plan/shape/stored-plan.ts';

/** Collects the files as commands and plan sources do, and checks the plan. */
async function check(step: string, disk: Readonly<Record<string, string>>, code = 'code: index.ts'): Promise<Plan> {
  const text = `version: "1.0"
config: { baseUrl: "http://127.0.0.1:9", duration: 1s }
load: { model: rps, target: 5 }
${code}
scenarios: [{ name: s, steps: [${step}, { request: { method: GET, path: / } }] }]`;
  const files = await collectPlanFiles((known) => filesNamedIn(text, known), {
    read: (path) => Promise.resolve(path in disk ? Buffer.from(disk[path]!) : null),
    summarize: () => Promise.resolve(null),
  });
  return checkPlanHere(text, 'plan.yaml', files);
}

const sign = 'export function sign(): void {}';

it('takes along the imported files, runs none of them, and survives the log', async () => {
  const plan = await check(
    '{ call: sign, with: { k: "${secret.a}" }, as: x }, { include: more.yaml, with: { y: "${x}" } }',
    {
      'index.ts': `import type { Context } from 'tutti/code'; import { Order } from './types';
      export * from './lib'; throw new Error('ran'); export const { find } = await import('./late.js') as Order;`,
      'lib/index.js': `import 'fs'; import '../index.ts'; import rates from '../rates.json'; export const sign = () => rates;`,
      'late.ts': 'export enum Kind { a }',
      'rates.json': '[1]',
      'more.yaml': '- { call: find, with: { y: "${y}", k: "${secret.b}" }, measured: true }',
    },
  );
  expect(plan.code?.modules.map(({ path }) => path)).toEqual(['index.ts', 'late.ts', 'lib/index.js', 'rates.json']);
  expect(plan.scenarios[0]!.steps.map(({ kind }) => kind)).toEqual(['call', 'request']);
  expect(secretsIn(plan).toSorted()).toEqual(['secret.a', 'secret.b']);
  expect(fromStoredPlan(planShape.parse(toStoredPlan(plan)))).toEqual(plan);
  expect(withoutData(plan).code).toBeUndefined();
});

it.each([
  [`${sign}\nconst a: = 1;`, 'index.ts:2:10 code: syntax error'],
  [
    `${sign}\ninterface A {\n}\nlet a;\nlet a;`,
    "index.ts:5:5 code: syntax error: Identifier 'a' has already been declared",
  ],
  [`${sign}\nimport './broken.js';`, 'broken.js:2:1 code: syntax error'],
  [`${sign}\nimport './broken.json';`, 'broken.json:2:1 code: the file is not valid JSON'],
  [`${sign}\nimport './gone';`, 'index.ts:2:8 code: there is no such file'],
  [`${sign}\nimport pg from 'pg'; pg;`, 'bundle it with `npx esbuild index.ts --bundle'],
  [`export { sign } from './empty.ts';`, 'index.ts:1:22 code: empty.ts does not export "sign"'],
  [
    'export function sing() {}',
    'plan.yaml:5:40 scenarios[0].steps[0].call: index.ts does not export "sign"; did you mean "sing"?',
  ],
  ['module.exports = { sign() {} };', 'write "export" instead of "module.exports"'],
])('finds the problem in %j', async (source, problem) => {
  const disk = { 'index.ts': source, 'broken.js': '(\n}', 'broken.json': '{"a":1,\n}', 'empty.ts': '' };
  await expect(check('{ call: sign }', disk)).rejects.toThrow(problem);
});

it.each([
  ['{ call: sign }', 'add a line such as "code: helpers.ts"', ''],
  ['{ call: sign }', 'ends in .ts, .mts, .js or .mjs', 'code: sign.py'],
  ['{ call: sign, name: a }', 'add "measured: true"'],
  ['{ call: sign, with: { a: "${x}" }, as: x }', 'with.a: no earlier step'],
  ['{ call: sign, request: { method: GET, path: / } }', 'cannot be combined with request'],
  ['{ set: { a: 1 }, as: x }', 'move it to a step with "call"'],
  ['{ call: sign, measured: true, assertions: [{ type: statusCode, expected: 200 }] }', 'has no status'],
])('refuses %s: %s', async (step, problem, code?: string) => {
  await expect(check(step, { 'index.ts': sign }, code)).rejects.toThrow(problem);
});
