import { readdirSync, readFileSync } from 'node:fs';
import { beforeAll, describe, expect, it } from 'vitest';
import type { ShopRequest } from '../../../examples/shop/http.ts';
import { planWarnings } from '../../../node/src/load/validate/warnings/plan-warnings.ts';
import { loadPlan } from '../../../node/src/cli/plan/plan-file.ts';
import { valueAt } from '../../../node/src/load/schedule/curve.ts';
import { example, planOf } from '../../unit/load/plan/a-plan.ts';
import { arrived, runAgainstShop, succeeded, type Outcome } from './run-against-shop.ts';

let outcome: Outcome;
const runExample =
  (...[name, closed]: Parameters<typeof runAgainstShop>) =>
  async (): Promise<void> => {
    outcome = await runAgainstShop(`examples/${name}`, closed);
  };
const to = (line: string): readonly ShopRequest[] =>
  outcome.requests.filter(({ method, url }) => line === `${method} ${url.pathname}`);

/** Checks that no iteration failed, and that each user sent the first step of the scenario only once. */
function expectOneLoginEach(scenario: string, users: number): void {
  expect(Object.values(succeeded(outcome)).join()).not.toContain('failed');
  const { steps } = outcome.scenarios.get(scenario)!;
  expect(steps[0]!.requests).toBeLessThanOrEqual(users);
  expect(steps[1]!.requests).toBeGreaterThan(users);
}

it('checkout.yaml lets some visitors buy', async () => {
  await runExample('checkout.yaml')();
  expect(succeeded(outcome)).toEqual({ browse: 70, buy: 30 });
  expect(to('POST /checkout')).toHaveLength(30);
});

it('one-endpoint.yaml lists products', async () => {
  await runExample('one-endpoint.yaml')();
  expect(succeeded(outcome)).toEqual({ products: 100 });
  expect(arrived(outcome)).toEqual(['GET /products?limit=20']);
});

it('echo.yaml sends a value from a response, JSON and a form, with its own User-Agent', async () => {
  await runExample('echo.yaml')();
  expect(succeeded(outcome)).toEqual({ headers: 40, json: 30, form: 20, 'slow page': 10 });
  expect(arrived(outcome)).toEqual(['GET /echo', 'GET /echo?agent=load-test', 'GET /search?q=product', 'POST /echo']);
  expect(new Set(outcome.requests.map(({ headers }) => headers['user-agent']))).toEqual(new Set(['load-test']));
  const bodies = to('POST /echo').map(({ text }) => text.replace(/\d+\}/, 'N}'));
  expect(new Set(bodies)).toEqual(new Set(['{"title":"A lamp & a shade","iteration":N}', 'title=A+lamp+%26+a+shade']));
});

it('chat.yaml reads each answer to its last event', async () => {
  await runExample('chat.yaml')();
  expect(succeeded(outcome)).toEqual({ ask: 100 });
  expect(outcome.scenarios.get('ask')!.steps[0]!.assertionsPassed).toBe(200);
});

describe('sale.yaml', () => {
  beforeAll(runExample('sale.yaml'));

  it('lets most visitors look around, and few of them buy', () => {
    expect(succeeded(outcome)).toEqual({ browse: 60, 'fill cart': 25, buy: 15 });
    expect(arrived(outcome)).toEqual([
      'GET /products',
      'GET /products/p-1',
      'GET /products?limit=3',
      'GET /search?q=product',
      'POST /cart',
      'POST /checkout',
      'POST /login',
    ]);
  });

  it('logs in each visitor by another name, and puts the chosen product into the cart', () => {
    expect(new Set(to('POST /login').map(({ fields }) => fields.user)).size).toBe(40);
    expect(new Set(to('POST /cart').map(({ headers }) => headers.authorization)).size).toBe(40);
    expect(new Set(to('POST /cart').map(({ fields }) => fields.productId))).toEqual(new Set(['p-3', 'p-7']));
  });
});

describe('tokens.yaml', () => {
  it('logs in each user of the app once, and sends the token with the requests after it', async () => {
    await runExample('tokens.yaml', { users: 4, requests: 100 })();
    expectOneLoginEach('app', 4);
    for (const { headers } of [...to('GET /profile'), ...to('PUT /profile')])
      expect(headers.authorization).toMatch(/^Bearer [\w-]+\.[\w-]+\.[\w-]+$/);
    for (const line of ['POST /login', 'GET /prices'])
      expect(to(line).filter(({ headers }) => headers.authorization !== undefined)).toEqual([]);
  });

  it('sends the key of partners and renews tokens', async () => {
    await runExample('tokens.yaml')();
    expect(succeeded(outcome)).toEqual({ app: 60, partner: 30, renewal: 10 });
    expect(to('GET /prices').every(({ headers }) => headers['x-api-key'] !== undefined)).toBe(true);
    expect(new Set(to('POST /refresh').map(({ fields }) => fields.refreshToken)).size).toBe(10);
  });
});

it('graphql.yaml sends queries, and variables with their types', async () => {
  await runExample('graphql.yaml')();
  expect(succeeded(outcome)).toEqual({ list: 40, details: 25, review: 25, search: 10 });
  const variables = to('POST /graphql').map(({ fields }) => JSON.stringify(fields.variables ?? null));
  expect(new Set(variables)).toEqual(
    new Set(['{"first":20}', 'null', '{"id":"p-1"}', '{"id":"p-3","stars":4}', '{"text":"product 1"}']),
  );
  expect(String(to('POST /graphql').find(({ text }) => text.includes('reviews'))?.fields.query)).toMatch(
    /^query \(\$id: ID!\) \{\n/,
  );
});

it('uploads.yaml sends megabytes and files', async () => {
  await runExample('uploads.yaml', { users: 4, requests: 30 })();
  expectOneLoginEach('documents', 4);
  const [large, forms] = [false, true].map((isForm) =>
    to('POST /uploads').filter(({ headers }) => headers['content-type']!.startsWith('multipart/') === isForm),
  );
  expect(new Set(large!.map(({ text }) => text.length))).toEqual(new Set([1024 * 1024]));
  expect(new Set(large!.map(({ text }) => text)).size).toBe(large!.length);
  const priceList = readFileSync('examples/data/products.json', 'utf8');
  for (const { text, headers } of forms!) {
    expect(text).toContain(`filename="products.json"\r\nContent-Type: application/json\r\n\r\n${priceList}\r\n`);
    expect(headers.authorization).toMatch(/^Bearer \S+$/);
  }
});

it('services.yaml calls four services', async () => {
  await runExample('services.yaml')();
  expect(succeeded(outcome)).toEqual({ users: 25, products: 30, orders: 30, stock: 15 });
  expect(arrived(outcome)).toEqual([
    'GET /orders/ID',
    'GET /products',
    'GET /products/p-5',
    'GET /profile',
    'GET /stock/p-5',
    'POST /login',
    'POST /orders',
    'PUT /orders/ID',
    'PUT /stock/p-5',
  ]);
  expect(new Set(to('POST /orders').map(({ headers }) => headers['x-request-id'])).size).toBe(30);
});

it('spike.yaml reads one product most of the time', async () => {
  await runExample('spike.yaml')();
  expect(succeeded(outcome)).toEqual({ read: 80, order: 15, health: 5 });
  expect(arrived(outcome)).toEqual(['GET /health', 'GET /products/p-1', 'POST /orders']);
});

it('stress.yaml reads, writes and deletes', async () => {
  await runExample('stress.yaml')();
  expect(succeeded(outcome)).toEqual({ read: 70, write: 20, delete: 10 });
  const lines = ['DELETE /orders/ID', 'GET /products', 'GET /products/p-9', 'POST /orders', 'PUT /orders/ID'];
  expect(arrived(outcome)).toEqual(lines);
});

it('accounts.yaml logs in accounts of the CSV file, and searches for each product of the JSON file', async () => {
  await runExample('accounts.yaml')();
  expect(succeeded(outcome)).toEqual({ member: 50, visitor: 50 });
  const users = readFileSync('examples/data/users.csv', 'utf8');
  for (const { fields } of to('POST /login'))
    expect(users).toMatch(new RegExp(`^${String(fields.user)},"?${String(fields.password)}`, 'm'));
  expect(new Set(to('POST /login').map(({ fields }) => fields.user)).size).toBeGreaterThan(5);
  const searches = new Set(to('GET /search').map(({ url }) => url.searchParams.get('q')));
  expect([...searches].sort()).toEqual([12, 25, 3, 31, 48, 7].map((number) => `Product ${number}`));
});

it('export.yaml polls each job until it is done, and opens up to three products', async () => {
  await runExample('export.yaml')();
  const { export: jobs, browse } = succeeded(outcome);
  expect(Number(jobs) + Number(browse)).toBe(100);
  expect(outcome.scenarios.get('export')!.steps.map(({ requests }) => requests / Number(jobs))).toEqual([1, 3, 1]);
  expect(arrived(outcome).filter((line) => /stock|search/.test(line))).toEqual([
    'GET /search?q=product',
    ...[1, 2, 3].map((number) => `GET /stock/p-${number}`),
  ]);
});

it('oauth.yaml fetches one token for the service, and one for each account', async () => {
  await runExample('oauth.yaml')();
  expect(Object.values(succeeded(outcome)).join()).not.toContain('failed');
  const users = to('POST /oauth/token').map(({ fields }) => fields.username);
  expect(users).toContain(undefined);
  expect(users).toContain('ada@example.com');
  expect(new Set(users).size).toBe(users.length);
});

it.each(readdirSync('examples').filter((name) => name.endsWith('.yaml')))(
  'tutti validate has nothing to say against %s',
  async (name) => {
    const { plan } = await loadPlan(`examples/${name}`);
    expect(planWarnings(plan)).toEqual([]);
  },
);

/** The rates or users that the texts of the plans promise, by minute. */
it.each([
  ['one-endpoint.yaml', { 0: 100 }],
  ['sale.yaml', { 0: 10, 5: 10, 7: 200, 37: 200, 42: 10 }],
  ['services.yaml', { 0: 20, 5: 150, 10: 150, 15: 20, 29: 20 }],
  ['spike.yaml', { 0: 30, 5: 30, 6: 300, 10: 300, 11: 30 }],
  ['stress.yaml', { 0: 0, 15: 1000 }],
])('%s changes its load as it says', (name, expected) => {
  const { load } = planOf(example(name));
  const loadAt = (minute: number): number | null =>
    load.curve !== undefined ? valueAt(load.curve, minute * 60_000) : load.model === 'rps' ? load.ratePerSecond : null;
  const planned = Object.keys(expected).map((minute) => [minute, loadAt(Number(minute))]);
  expect(Object.fromEntries(planned)).toEqual(expected);
});
