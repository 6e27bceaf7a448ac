import { expect, it } from 'vitest';
import { loadPlanOrUrl, planForUrl } from '../../../../node/src/cli/plan/plan-file.ts';
import type { PlanOverrides } from '../../../../node/src/load/edit/load-overrides.ts';
import { withFileName } from '../../../../node/src/load/plan/file-name.ts';
import { minimal, planOf } from '../../load/plan/a-plan.ts';

const stepFor = (url: string): object => planOf(planForUrl(url, {})).scenarios[0]!.steps[0]!;

it.each([
  ['http://shop.example', '/', 'GET /'],
  ['HTTP://shop.example/a/b?token=x&y=ä#top', '/a/b?token=x&y=ä', 'GET /a/b'],
  ['http://shop.example?q=1', '?q=1', 'GET /'],
  [`http://shop.example/${'x'.repeat(300)}`, `/${'x'.repeat(300)}`, `GET /${'x'.repeat(192)}...`],
])('the plan for %s requests it, and shows no query in its names', (url, path, name) => {
  expect(stepFor(url)).toMatchObject({ method: 'GET', path, name });
});

it.each([
  [{}, { durationMs: 10_000, workers: null, load: { model: 'rps', ratePerSecond: 10 } }],
  [
    { rate: 2.5, duration: '1m30s' },
    { durationMs: 90_000, load: { model: 'rps', ratePerSecond: 2.5 } },
  ],
  [
    { users: 7, duration: 5 },
    { durationMs: 5_000, workers: 7, load: { model: 'concurrent' } },
  ],
] as [PlanOverrides, object][])('the options %j set the load', (options, expected) => {
  expect(planOf(planForUrl('https://shop.example/', options))).toMatchObject(expected);
});

it('the plan is named after the URL', () => {
  expect(planOf(planForUrl('http://shop.example/a?token=x', {})).metadata.name).toBe('http://shop.example/a');
});

it.each([
  ['/hooks/aB3dE5fG7hJ9kL1mN3pQ5rS7/send', '/hooks/***/send'],
  ['/cart;jsessionid=abc', '/cart;jsessionid=***'],
])('the plan requests %s, and its names say %s', (path, shown) => {
  const { metadata, scenarios } = planOf(planForUrl(`http://shop.example${path}`, {}));
  expect(metadata.name).toBe(`http://shop.example${shown}`);
  expect(scenarios[0]!.steps[0]).toMatchObject({ path, name: `GET ${shown}` });
});

it('a URL that no client could request is refused without a password', () => {
  expect(() => planForUrl('http://me:secret@shop.example', {})).toThrow(/^URL: contains a user name or password; send/);
});

it('--base-url is refused with a URL', async () => {
  const loading = loadPlanOrUrl('http://shop.example/', { baseUrl: 'http://other.example' });
  await expect(loading).rejects.toThrow('--base-url is only for a plan file');
});

it.each(['127.0.0.1:8080/health', 'localhost', 'localhost:8080', 'shop.example/items?q=1'])(
  '%s is refused as a URL without its scheme',
  async (url) => {
    await expect(loadPlanOrUrl(url, { rate: 5 })).rejects.toThrow(
      `${url}: there is no such file; a URL begins with http:// or https://`,
    );
  },
);

it.each(['plan.yaml', 'plans/a.yaml', '../plan.yaml'])('%s is the name of a file', async (name) => {
  await expect(loadPlanOrUrl(name, {})).rejects.toThrow(`${name}: cannot be read: there is no such file`);
});

it.each([
  ['', '/home/me/plans/journey.yaml', 'journey.yaml'],
  ['', 'C:\\plans\\journey.JSON', 'journey.JSON'],
  ['', '/dev/fd/63', undefined],
  ['metadata: { name: shop }', 'journey.yaml', undefined],
])('a plan with "%s" from %s notes the file name %s', (metadata, path, fileName) => {
  expect(withFileName(planOf(minimal + metadata), path).fileName).toBe(fileName);
});
