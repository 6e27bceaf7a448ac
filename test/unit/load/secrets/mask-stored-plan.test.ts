import { readdirSync } from 'node:fs';
import { expect, it } from 'vitest';
import { loadPlanSilently } from '../../../../node/src/cli/plan/plan-file.ts';
import { planShape } from '../../../../node/src/load/plan/shape/plan-shape.ts';
import { toStoredPlan } from '../../../../node/src/load/plan/stored.ts';
import { maskStoredPlan } from '../../../../node/src/load/secrets/mask-stored-plan.ts';
import { planOf } from '../plan/a-plan.ts';

it('keeps the shape, the load and the thresholds of every example', { tags: 'long' }, async () => {
  const withoutTexts = (plan: object): string =>
    JSON.stringify(plan, (_, value: unknown) => (typeof value === 'string' ? '' : value));
  for (const file of readdirSync('examples').filter((name) => name.endsWith('.yaml'))) {
    const plan = toStoredPlan((await loadPlanSilently(`examples/${file}`)).plan);
    const masked = maskStoredPlan(plan);
    expect(planShape.safeParse(masked).error, file).toBeUndefined();
    expect(withoutTexts(masked), file).toBe(withoutTexts(plan));
    expect([masked.load, masked.thresholds], file).toEqual([plan.load, plan.thresholds]);
  }
});

it("keeps variables and tutti's own words, and hides the values of messages, flows and queries", () => {
  const plan = planOf(`version: '1.0'
config: { baseUrl: 'https://shop.example', duration: 1s, auth: { type: basic, user: hunter2, password: basic } }
load: { model: concurrent }
monitoring: { prometheus: 'http://prometheus', headers: { X-Scope-OrgID: hunter2 } }
metrics: { up: { query: 'up{token=~"hunter2"}' } }
scenarios:
  - name: visit
    steps:
      - set: { a: hunter2 }
      - if: 'base64(a) == "hunter2"'
        steps: [{ request: { path: /items, headers: { Authorization: 'Bearer \${secret.key}' } } }]
      - websocket: { path: /, subprotocols: [hunter2] }
        steps: [{ send: { text: hunter2 } }]
`);
  const masked = maskStoredPlan(toStoredPlan(plan));
  expect(JSON.stringify(masked)).not.toContain('hunter2');
  expect(masked.auth).toEqual({ type: 'basic', user: '***', password: '***' });
  expect(masked.scenarios[0]!.steps[0]).toMatchObject({
    path: '/items',
    headers: [{ name: 'Authorization', value: 'Bearer ${secret.key}' }],
  });
});
