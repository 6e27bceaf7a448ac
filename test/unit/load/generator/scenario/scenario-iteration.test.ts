import { expect, it } from 'vitest';
import { changed, planOf } from '../../plan/a-plan.ts';
import { runAgainst } from '../simulated-site.ts';
import { get, runFlow } from './flow/run-flow.ts';
import { textsOf } from '../../../../support/sent-warnings.ts';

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

it('stays text, as in 0.5.0, if the plan has it only where unknown names are text', () => {
  const config = { customHeaders: { Cookie: 'n=${scenarioIteration}' } };
  expect(runFlow({ steps: [get('/')] }, undefined, { config }).cookies).toEqual(['n=${scenarioIteration}']);
  const plan = planOf(changed('config:', 'config:\n  customHeaders: { X-N: "${string(scenarioIteration)}" }'));
  expect(textsOf(plan.warnings)).toEqual([expect.stringContaining('unless the plan also uses it elsewhere')]);
});

it('does not stand in for a variable of that name that a later step sets', () => {
  const steps = [
    get('/${has(vars.scenarioIteration)}'),
    { set: { scenarioIteration: 'own' } },
    get('/${scenarioIteration}'),
  ];
  const run = runFlow({ steps }, undefined, { config: { customHeaders: { Cookie: 'n=${scenarioIteration}' } } });
  expect(run).toMatchObject({ paths: ['/false', '/own'], cookies: ['', 'n=own'] });
});

it.each([
  ['', 'scenarioIteration + 1', '/1'],
  ['variables: { scenarioIteration: own }', "scenarioIteration + 's'", '/owns'],
  ['data: { scenarioIteration: { rows: [{ id: own }] } }', 'scenarioIteration.id', '/own'],
  ['    dataFile: { rows: [{ scenarioIteration: own }] }', 'scenarioIteration', '/own'],
])('is built in only if the plan does not define it: %s', (own, expression, path) => {
  const plan = planOf(`${changed('path: /', `path: "/\${${expression}}"`)}${own}\n`);
  const paths: string[] = [];
  runAgainst(
    { responseMs: (_, request) => paths.push(request.split(' ')[1]!) },
    { ...plan, durationMs: 1_000, load: { model: 'rps', ratePerSecond: 1 } },
  );
  expect(paths).toEqual([path]);
});
