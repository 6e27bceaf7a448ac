import { expect, it } from 'vitest';
import { requestOf } from '../../../../node/src/load/plan/steps.ts';
import { maskPlan } from '../../../../node/src/load/secrets/mask-plan.ts';
import { maskRequest } from '../../../../node/src/load/secrets/mask-request.ts';
import { RunSecrets } from '../../../../node/src/load/secrets/run-secrets.ts';
import { planOf } from '../plan/a-plan.ts';

it.each([
  ['/items/${user}?page=2&by=${iteration}', '/items/${user}?page=***&by=${iteration}'],
  ['/hooks/aB3dE5fG7hJ9kL1mN3pQ5r', '/hooks/***'],
  ['/keys/hunter2222', '/keys/***'],
])('an example spells the path %s as the shared plan does', (path, shown) => {
  const text = `version: '1.0'
config: { baseUrl: 'http://shop.example', duration: 1s }
load: { model: concurrent }
scenarios: [{ name: a, steps: [{ request: { method: PUT, path: '${path}', headers: { X-Api-Key: hunter2222 } } }] }]`;
  const plan = planOf(text);
  expect(maskRequest(requestOf(plan.scenarios[0]!.steps[0]!)!, new RunSecrets(plan).mask)).toBe(`PUT ${shown}`);
  expect(maskPlan(text)).toContain(`'${shown}'`);
});
