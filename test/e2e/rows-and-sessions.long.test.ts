import { once } from 'node:events';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { TestAuthority } from '../integration/consensus/transport/support/certificates.ts';
import { TestCluster } from './support/cluster.ts';

const upTo = (count: number): number[] => [...Array(count).keys()];
const post = (path: string, more: object = {}) => ({ request: { method: 'POST', path }, ...more });
const cache = { ttl: '1h' };

/** Each login opens a session, which remembers its store and refuses orders for another one. */
async function startShop() {
  const seen: string[][] = [];
  const stores = new Map<string, string>();
  const { cert, key } = new TestAuthority().keysOf('shop');
  const server = createServer({ cert, key }, (request, response) => {
    const [, action = '', value = '', token = ''] = request.url!.split('/');
    if (action === 'store') stores.set(token, value);
    const isWrong = action === 'order' && stores.get(token) !== value;
    const body = JSON.stringify({ token: seen.push([isWrong ? 'wrong' : action, value]) });
    setTimeout(() => response.writeHead(isWrong ? 409 : 200).end(body), 20);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const valuesOf = (action: string): number[] =>
    seen.flatMap(([each, value]) => (each === action ? Number(value) : [])).sort((one, other) => one - other);
  return { baseUrl: `https://127.0.0.1:${(server.address() as AddressInfo).port}`, seen, valuesOf };
}

const shopper = (name: string, login: object = {}) => ({
  name,
  steps: [
    post('/login', {
      cache: { ...cache, ...login },
      extract: [{ type: 'jsonPath', name: 'id', jsonPath: '$.token' }],
    }),
    post(`/store/${name}/\${id}`, { cache }),
    post(`/order/${name}/\${id}`),
  ],
});
const load = { model: 'concurrent', users: 6, iterationsPerUser: 10 };
const member = { name: 'member', load, onStart: [post('/enter/${account.id}')], steps: [post('/item/${item.id}')] };
// With this pacing, each number is dealt on demand, so that even a stalled machine leaves none over.
const counter = {
  name: 'counter',
  load: { model: 'concurrent', users: 9, pacing: '2s', duration: '5s' },
  steps: [post('/count/${scenarioIteration}')],
};

it('spreads rows, keeps prepared sessions apart and counts iterations across nodes', async () => {
  const { baseUrl, seen, valuesOf } = await startShop();
  const cluster = await TestCluster.start(3);
  onTestFinished(() => cluster.stop());
  const plan = {
    version: '1.0',
    config: { baseUrl, skipTlsVerify: true },
    load,
    data: { account: { rows: upTo(10).map((id) => ({ id })) }, item: { rows: upTo(30).map((id) => ({ id })) } },
    scenarios: [shopper('north'), shopper('south'), member, counter, shopper('west', { session: 'west' })],
  };
  await cluster.submit(JSON.stringify(plan), 'shop');
  await cluster.runReaches('finished');
  expect((await cluster.report()).totals).toMatchObject({ requests: seen.length, failedRequests: 0 });
  expect(valuesOf('item')).toEqual(upTo(30).flatMap((id) => [id, id]));
  expect([valuesOf('enter'), valuesOf('login').length, valuesOf('order').length]).toEqual([upTo(6), 18, 60]);
  expect(valuesOf('count')).toEqual(upTo(Math.max(1, valuesOf('count').length)));
});
