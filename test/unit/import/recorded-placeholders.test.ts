import { expect, it } from 'vitest';
import { runAgainst } from '../load/generator/simulated-site.ts';
import { planOf, refusalsOf } from '../load/plan/a-plan.ts';
import { imported } from './imported.ts';

it.each([
  ['/u/:uuid', ''],
  ['/mail', `-H 'X-Template: Hi {{name}}'`],
  ['/mail', `--json '{"subject":"{{uuid}}","group":{"_id":"$timestamp"},"text":"\${a} #{iteration}."}'`],
  ['/mail', `-H 'Content-Type: text/plain' --data-raw '$timestamp {{uuid}}{{uuid}} \${b}'`],
])('sends %s %s as it was recorded', async (path, options) => {
  const { plan } = await imported(`curl https://shop.example${path} ${options}`);
  expect(refusalsOf(plan)).toEqual([]);
  const requests: string[] = [];
  runAgainst({ responseMs: (_, request) => requests.push(request) * 1_000 }, planOf(plan));
  for (const text of [path, /'([^']*)'$/.exec(options)?.[1] ?? '']) expect(requests[0]).toContain(text);
});
