import { expect, it } from 'vitest';
import { changed, inStep, minimal, planOf, problemsOf } from '../../plan/a-plan.ts';
import { runAgainst } from '../simulated-site.ts';
import { get, runFlow } from './flow/run-flow.ts';

it('is a number in expressions, and reaches general headers, parallel rounds and onStop', () => {
  const run = runFlow(
    {
      steps: [get('/${scenarioIteration * 10 + n}', { forEach: { in: '[1, 2]', as: 'n', parallel: 2 } })],
      onStop: [get('/out/${scenarioIteration}')],
    },
    undefined,
    { config: { duration: '2s', customHeaders: { Cookie: 'n=${scenarioIteration}' } } },
  );
  expect(run.paths.toSorted()).toEqual(['/1', '/11', '/12', '/2', '/out/1']);
  expect(run.cookies).toEqual(['n=0', 'n=0', 'n=1', 'n=1', 'n=1']);
});

it('reaches a general header even if nothing else reads it', () => {
  const config = { customHeaders: { Cookie: 'n=${scenarioIteration}' } };
  expect(runFlow({ steps: [get('/')] }, undefined, { config }).cookies).toEqual(['n=0']);
});

it.each(['scenarioIteration', 'newUuid'])('a plan cannot give the name %s to a variable or a set', (name) => {
  const plans = [
    `${minimal}variables: { ${name}: 1 }`,
    `${minimal}data: { ${name}: { rows: [{ id: 1 }] } }`,
    `${minimal}      - set: { ${name}: 1 }`,
    inStep(`extract: [{ type: header, name: ${name}, header: a }]`),
  ];
  expect(plans.map(problemsOf)).toEqual(plans.map((): unknown => [expect.stringContaining('choose another name')]));
});

it('a column hides it, like any built-in variable', () => {
  const text = changed('path: /', 'path: "/${scenarioIteration}"');
  const plan = planOf(`${text}    dataFile: { rows: [{ scenarioIteration: own }] }\n`);
  const paths: string[] = [];
  runAgainst(
    { responseMs: (_, request) => paths.push(request.split(' ')[1]!) },
    { ...plan, durationMs: 1_000, load: { model: 'rps', ratePerSecond: 1 } },
  );
  expect(paths).toEqual(['/own']);
});
