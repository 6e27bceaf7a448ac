import { describe, expect, it } from 'vitest';
import { fromStoredPlan, toStoredPlan } from '../../../../../../node/src/load/plan/shape/stored-plan.ts';
import { parsePlan } from '../../../../../../node/src/load/plan/parse.ts';
import { planOf } from '../../../plan/a-plan.ts';
import { get, runFlow } from './run-flow.ts';

const page = (more: object = {}, resources: unknown = true): object => ({
  name: 'Home',
  request: { method: 'GET', path: '/', resources },
  ...more,
});
const images = (count: number): string => Array.from({ length: count }, (_, at) => `<img src=${at}.png>`).join('');
const site =
  (body: string, resource: object = {}) =>
  (path: string): object =>
    path === '/' ? { body } : resource;
const oneUser = { load: { model: 'concurrent', users: 1 }, config: { duration: '3s' } };

it('fetches six resources at a time, before the think time and within the time of a group', () => {
  const steps = [{ name: 'Whole', steps: [page({ thinkTime: '1s' })] }, get('/next')];
  const run = runFlow({ steps }, site(images(8)));
  expect(run.timesMs).toEqual([0, 100, 100, 100, 100, 100, 100, 200, 200, 1300]);
  const { steps: rows, groups } = run.report().scenarios[0]!;
  expect(rows.map(({ name, requests }) => `${name}: ${requests}`)).toEqual([
    'Home: 1',
    'Home (resources): 8',
    'Step 2: 1',
  ]);
  expect(groups).toMatchObject([{ firstStep: 0, lastStep: 1, duration: { max: expect.closeTo(300, -1) as number } }]);
});

it('fetches them in each round, but not for a page that has failed', () => {
  expect(runFlow({ steps: [page({ repeat: { times: 2 } })] }, site(images(1))).paths.join()).toBe('/,/0.png,/,/0.png');
  const assertions = [{ type: 'bodyContains', text: 'Welcome' }];
  expect(runFlow({ steps: [page({ assertions })] }, site(images(1))).paths).toEqual(['/']);
});

it('finds them in a page that only the tree can read', () => {
  const body = '<template><img src=no></template><picture><source srcset=a><img src=no></picture><img src=b><script>';
  expect(runFlow({ steps: [page()] }, site(body)).paths).toEqual(['/', '/a', '/b']);
});

it.each([
  [{ status: 404 }, 1, { client_error: 'GET /0.png' }],
  [{ ms: 5_000 }, 1, { timeout_error: 'GET /0.png' }],
  [{ status: 302, headers: ['Location: 0.png'] }, 11, { protocol_error: 'more than 10 redirects for /0.png' }],
  [{ status: 301, headers: ['Location: 0.png'] }, 2, { protocol_error: 'more than 10 redirects for /0.png' }],
])('counts a failed resource only in its own row: %j', (resource, requests, errorReasons) => {
  const { totals, scenarios } = runFlow({ steps: [page({ timeout: '1s' })] }, site(images(1), resource)).report();
  expect(totals).toMatchObject({ requests: 1, failedRequests: 0, iterations: 1, failedIterations: 0 });
  expect(scenarios[0]!.steps[1]).toMatchObject({ requests, failed: 1, errorReasons });
});

describe('the cache', () => {
  const steps = [page({ thinkTime: '1s' })];
  const fetches = (scenario: object, options: object, seconds = 60): number =>
    runFlow(scenario, site(images(1), { headers: [`Cache-Control: max-age=${seconds}`] }), options).paths.filter(
      (path) => path !== '/',
    ).length;

  it('serves a user until the resource expires, also without its cookies', () => {
    expect(fetches({ steps: [{ clearCookies: true }, ...steps] }, oneUser)).toBe(1);
    expect(fetches({ steps }, oneUser, 2)).toBe(2);
  });

  it('is empty for each new user or visitor', () => {
    expect(fetches({ steps }, { ...oneUser, load: { model: 'concurrent', users: 2 } })).toBe(2);
    expect(fetches({ steps }, { config: oneUser.config })).toBe(3);
    expect(fetches({ steps, config: { cookies: 'perIteration' } }, oneUser)).toBe(3);
  });
});

describe('a plan with resources', () => {
  const textOf = (...steps: readonly object[]): string =>
    JSON.stringify({
      version: '1.0',
      config: { baseUrl: 'http://127.0.0.1', duration: '1s' },
      load: { model: 'rps', target: 1 },
      scenarios: [{ name: 's', steps }],
    });

  it('survives the log', () => {
    const plan = planOf(textOf(page({}, { hosts: ['*.example.com', '[::1]:81'] })));
    expect(fromStoredPlan(toStoredPlan(plan))).toEqual(plan);
  });

  it.each([
    [[page({}, { hosts: ['https://cdn.example.com/'] })], 'without a scheme or a path'],
    [[page({}, { hosts: ['*'] })], 'is not a host'],
    [[page({ stream: { format: 'sse' } })], 'reads a stream'],
    [[{ request: { method: 'head', path: '/', resources: true } }], 'HEAD has no body'],
    [[page(), get('/', { name: 'Home (resources)' })], 'Home (resources)'],
  ])('is refused with the cause: %j', (steps, cause) => {
    expect(parsePlan(textOf(...steps))).toMatchObject({
      problems: [{ message: expect.stringContaining(cause) as string }],
    });
  });
});
