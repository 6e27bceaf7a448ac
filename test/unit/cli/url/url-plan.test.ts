import { expect, it, onTestFinished, vi } from 'vitest';
import { Command } from 'commander';
import { addPlanOptions } from '../../../../node/src/cli/plan/plan-overrides.ts';
import { addRequestOptions } from '../../../../node/src/cli/url/request-options.ts';
import { type GivenPlan, loadPlan, loadPlanOrUrl } from '../../../../node/src/cli/plan/plan-file.ts';
import { init } from '../../../../node/src/cli/url/init.ts';
import { planForUrl } from '../../../../node/src/cli/url/url-plan.ts';
import type { PlanOverrides } from '../../../../node/src/load/edit/load-overrides.ts';
import { withFileName } from '../../../../node/src/load/plan/plan-files.ts';
import type { Plan } from '../../../../node/src/load/plan/plan.ts';
import { minimal, planOf } from '../../load/plan/a-plan.ts';

/** Parses the options that describe a request and its load. */
function optionsOf(args: readonly string[]): object {
  const command = new Command().exitOverride().configureOutput({ writeErr: () => undefined });
  return addRequestOptions(addPlanOptions(command)).parse(args, { from: 'user' }).opts();
}

const planFor = async (url: string, options: PlanOverrides = {}): Promise<Plan> =>
  (await loadPlanOrUrl(url, options)).plan;

it.each([
  ['http://shop.example', '/', 'GET /'],
  ['HTTP://shop.example/a/b?token=x&y=ä#top', '/a/b?token=x&y=ä', 'GET /a/b'],
  ['http://shop.example?q=1', '?q=1', 'GET /'],
  [`http://shop.example/${'x'.repeat(300)}`, `/${'x'.repeat(300)}`, `GET /${'x'.repeat(192)}...`],
])('the plan for %s requests it, and shows no query in its names', async (url, path, name) => {
  expect((await planFor(url)).scenarios[0]!.steps[0]).toMatchObject({ method: 'GET', path, name });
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
  [
    { users: 1, iterations: 500 },
    { durationMs: 24 * 86_400_000, load: { iterations: 500 } },
  ],
] as [PlanOverrides, object][])('the options %j set the load', async (options, expected) => {
  expect(await planFor('https://shop.example/', options)).toMatchObject(expected);
});

it('the plan is named after the URL', async () => {
  expect((await planFor('http://shop.example/a?token=x')).metadata.name).toBe('http://shop.example/a');
});

it.each([
  ['/hooks/aB3dE5fG7hJ9kL1mN3pQ5rS7/send', '/hooks/***/send'],
  ['/cart;jsessionid=abc', '/cart;jsessionid=***'],
])('the plan requests %s, and its names say %s', async (path, shown) => {
  const { metadata, scenarios } = await planFor(`http://shop.example${path}`);
  expect(metadata.name).toBe(`http://shop.example${shown}`);
  expect(scenarios[0]!.steps[0]).toMatchObject({ path, name: `GET ${shown}` });
});

it('a URL that no client could request is refused without a password', async () => {
  await expect(planFor('http://me:secret@shop.example')).rejects.toThrow(
    /^URL: contains a user name or password; send/,
  );
});

it('a command that needs a file says how to get one for a URL', async () => {
  await expect(loadPlan('http://shop.example/')).rejects.toThrow('write one with "tutti init URL"');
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

const load = (...args: readonly string[]): Promise<GivenPlan> => loadPlanOrUrl('http://shop.example', optionsOf(args));

it.each([
  [['-H', 'Authorization: Bearer zebra'], { TARGET_TOKEN: 'zebra' }],
  [['-H', 'X-Api-Key: zebra', '-u', 'ann:zebra:2'], { TARGET_API_KEY: 'zebra', TARGET_PASSWORD: 'zebra:2' }],
  [['-u', 'zebra:X'], { TARGET_API_KEY: 'zebra' }],
  [['-H', `Authorization: Basic ${btoa('zebra:x-oauth-basic')}`], { TARGET_API_KEY: 'zebra' }],
  [['-u', 'zebra0123456789abc:any'], { TARGET_API_KEY: 'zebra0123456789abc', TARGET_PASSWORD: 'any' }],
  [['-u', 'zebra:'], { TARGET_API_KEY: 'zebra' }],
  [['-d', 'a=1&user%5Bpwd%5D=a(b,zebra'], { TARGET_USER_PWD: 'a(b,zebra' }],
  [['-H', 'Content-Type: a/b', '-d', '{"password": "a\\"zebra"}'], { TARGET_PASSWORD: 'a\\"zebra' }],
  [['-H', 'Authorization: Bearer ${env.TARGET_TOKEN}', '-d', 'token=zebra'], { TARGET_TOKEN_: 'zebra' }],
])('the credentials in %j stay out of the plan', async (args, expected) => {
  const { text, credentials } = await load(...args);
  expect(credentials).toEqual(expected);
  expect(text).not.toContain('zebra');
});

it.each([
  [['-H', 'Bearer zebra'], "-H: expected 'Name: value'"],
  [['-H', 'Authorization: zebra\r\nX: 1'], '-H: the value of this header contains a line break'],
  [['-u', 'zebra'], 'for a number of users, use --users'],
  [['-u', 'ann:a${zebra'], '-u: '],
  [['-d', '30s'], 'use --duration'],
  [['-d', '@none.json'], '-d @none.json: cannot be read: there is no such file'],
  [['-d', '@docs/live-page.png'], 'give only --data-binary @FILE'],
  [['-X', 'CONNECT'], '-X: '],
  [['--threshold', 'p95 < fast'], '--threshold: '],
  [['--threshold', 'share < 1%'], "'failedRequests < 1%'"],
  [['--proto', 'a.proto'], 'add --call'],
  [['--call', 'a.B/C', '-X', 'GET'], 'remove the option'],
  [['--call', 'a.B/C', '-d', 'zebra'], 'must be JSON'],
])('%j is refused, without its secret', async (args, expected) => {
  const message = await (async (): Promise<unknown> => load(...args))().catch(String);
  expect(message).toContain(expected);
  expect(message).not.toContain('zebra');
});

it.each([
  [
    ['-d', '{"a": 1}'],
    ['-H', 'Content-Type: application/json'],
  ],
  [['--http2'], ['--http2-prior-knowledge']],
])('%j gets a warning until %j is added', async (args, remedy) => {
  const warningsOf = async (all: readonly string[]): Promise<unknown> =>
    (await planForUrl('http://shop.example', optionsOf(all))).warnings;
  expect(await warningsOf(args)).toEqual([expect.stringContaining(remedy.at(-1)!)]);
  expect(await warningsOf([...args, ...remedy])).toEqual([]);
});

it('a message keeps the digits of a 64-bit id', async () => {
  const options = optionsOf(['--call', 'a.B/C', '-d', '{"id": 9007199254740993, "n": 2}']);
  expect(JSON.stringify(await planForUrl('http://shop.example', options))).toContain('{"id":"9007199254740993","n":2}');
});

it('the options of a request are refused with a plan', async () => {
  await expect(loadPlanOrUrl('examples/minimal.yaml', optionsOf(['-k']))).rejects.toThrow('-k describes the request');
});

it('init says which credential belongs in each variable', async () => {
  const notes = vi.spyOn(console, 'error').mockReturnValue();
  vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  onTestFinished(() => void vi.restoreAllMocks());
  const options = optionsOf(['-u', 'ann:zebra1', '-d', 'password=zebra2', '-H', 'X-Token: zebra3']);
  await init('http://shop.example/?token=zebra4', { ...options, out: '-' });
  expect(
    notes.mock.calls
      .join('\n')
      .match(/from .*\n +export .*/g)
      ?.sort(),
  ).toEqual([
    'from -H X-Token:\n  export TARGET_TOKEN_2=...',
    'from -d:\n  export TARGET_PASSWORD_2=...',
    'from -u:\n  export TARGET_PASSWORD=...',
    'from the URL:\n  export TARGET_TOKEN=...',
  ]);
});

it.each([
  [['-d', 'a=1&password=p%26w'], '', 'a=1&password=${urlEncode(env.TARGET_PASSWORD)}'],
  [['-d', 'password=p&w+1&a=1'], 'p&w+1', 'password=${urlEncode(env.PASS)}&a=1'],
  [['-d', 'password=p%26w'], 'p%26w', 'password=${env.PASS}'],
  [['-d', '{"password": "p"w+1"}'], 'p"w+1', '{"password": ${toJson(env.PASS)}}'],
  [['-d', '<password>p</password>'], '', '<password>${xmlEscape(env.TARGET_PASSWORD)}</password>'],
  [['-d', 'password=p', '-H', 'Content-Type: text/plain'], '', 'password=${env.TARGET_PASSWORD}'],
])('a saved plan encodes the credentials of %j', async (args, value, body) => {
  const saving = { folder: '.', exported: new Map([[value, 'PASS']]) };
  const { document } = await planForUrl('http://shop.example/?token=zebra', optionsOf(args), saving);
  expect(planOf(JSON.stringify(document)).scenarios[0]!.steps[0]).toMatchObject({
    path: '/?token=${urlEncode(env.TARGET_TOKEN)}',
    body,
  });
});

it('init writes no limit on failures, which would replace the default for each step', async () => {
  vi.spyOn(console, 'error').mockReturnValue();
  const write = vi.spyOn(process.stdout, 'write').mockReturnValue(true);
  onTestFinished(() => void vi.restoreAllMocks());
  await init('http://shop.example/', { ...optionsOf([]), out: '-' });
  const text = String(write.mock.calls[0]![0]);
  expect(text).not.toContain('failedRequests');
  expect(planOf(text.replace('# thresholds:', 'thresholds:')).thresholds).toMatchObject([{ metric: 'responseTime' }]);
});
