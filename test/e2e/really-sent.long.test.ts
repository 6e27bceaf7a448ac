import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterEach, expect, it, onTestFinished } from 'vitest';
import { WebSocketServer } from 'ws';
import { serveCatalog } from '../../examples/shop/grpc.ts';
import { deferred } from '../../node/src/lib/async/deferred.ts';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { closeAll, listen } from '../integration/load/generator/a-client.ts';
import { selfSigned } from '../integration/load/generator/self-signed.ts';
import { byDepth } from '../support/depth.ts';
import { buildTimeoutMs } from '../support/go-build.ts';
import { expectCompleted } from './support/completed-run.ts';
import { clusterForTest } from './support/for-test.ts';
import { bucketStore, consulStore, recordsIn } from './support/plan-stores.ts';
import { tutti } from './support/tutti.ts';

afterEach(closeAll);

const rows = (length: number): string => JSON.stringify(Array.from({ length }, (_, id) => ({ id })));
const stepsByName = ({ scenarios }: RunReport): object =>
  Object.fromEntries(scenarios.flatMap(({ steps }) => steps.map((step) => [step.name, step])));

/** Opens a site that answers after 20 ms, and keeps the requests to each path. */
async function openSite(): Promise<{ url: string; to: (path: string) => readonly string[] }> {
  const arrived: { path: string; whole: string }[] = [];
  const bodies: Record<string, () => string> = {
    '/list': () => rows(101),
    '/large': () => 'x'.repeat(11 * 1024 * 1024),
    '/page': () => '<p>x</p>'.repeat(40_001),
  };
  const feedWasRead = deferred<undefined>();
  const server = createServer(selfSigned, (request, response) => {
    const path = request.url!.split('?')[0]!;
    void text(request).then(async (body) => {
      arrived.push({ path, whole: JSON.stringify([request.url, request.headers, body]) });
      if (path === '/login') response.setHeader('set-cookie', `session=${body}`);
      if (path === '/list')
        response.setHeader(
          'server-timing',
          Array.from({ length: 60 }, (_, at) => `t${at};dur=1`),
        );
      if (path === '/orders') response.writeHead(303, { location: '/orders/' });
      if (path === '/after-feed') await feedWasRead.promise;
      setTimeout(() => response.end(bodies[path]?.()), 20);
    });
  });
  // Each message is larger than an inbox, so it pushes out the one before it.
  new WebSocketServer({ server }).on('connection', (socket, { url }) => {
    if (url !== '/feed') return;
    for (let at = 0; at < 3; at++) socket.send('x'.repeat(1024 * 1024));
    socket.on('pong', () => feedWasRead.resolve(undefined)).ping();
  });
  const url = `https://127.0.0.1:${await listen(server)}`;
  return { url, to: (path) => arrived.filter((each) => each.path === path).map(({ whole }) => whole) };
}

it.for(byDepth({ all: ['bucket'], soak: ['bucket', 'Consul'] }))(
  'three nodes count what the target counts although their leader stops, and warn through the %s',
  { timeout: buildTimeoutMs + 300_000 },
  async (kind, context) => {
    const bucket = kind === 'bucket' ? await bucketStore(context) : null;
    const store = bucket ?? (await consulStore(context));
    const [cluster, site] = [await clusterForTest(3), await openSite()];
    for (const { id } of cluster.members) cluster.startNode(id, store.flags, store.environment);
    await cluster.formed();
    // Seven accounts do not divide among the nodes, so each node sends requests that the others send too.
    await store.put(
      'plan.yaml',
      `version: '1.0'
config: { baseUrl: '${site.url}', duration: 5m, skipTlsVerify: true }
load: { model: rps, target: 12 }
data: { account: { rows: ${rows(7)} }, term: { rows: ${rows(110)}, strategy: random }, coupon: { rows: ${rows(8)} } }
scenarios:
  - name: buy
    steps:
      - { name: login, request: { method: POST, path: /login, body: '\${account.id}' } }
      - { name: inbox, request: { method: GET, path: /inbox } }
      - { name: orders, request: { method: POST, path: /orders, json: { size: '\${iteration % 5}' } } }
      - { name: search, request: { method: GET, path: '/search?q=\${term.id}', headers: { Cookie: session=0 } } }
      - if: iteration % 4 == 0
        steps: [{ name: redeem, request: { method: GET, path: '/redeem?c=\${coupon.id}', headers: { Cookie: session=0 } } }]
      - if: account.id > 7
        steps: [{ name: admin, request: { method: GET, path: /admin } }]
      - forEach: { in: '[1, 2, 3]', as: part, max: 1 }
        steps: [{ name: part, request: { method: GET, path: '/part?n=\${part}' } }]
`,
    );
    await cluster.until('the load to begin', () => site.to('/login').length > 12);
    const leader = await cluster.leader();
    await cluster.processes.kill(leader, 'SIGTERM');
    cluster.startNode(leader, store.flags, store.environment);
    // A busy machine drops arrivals, and the warnings need enough of them.
    await cluster.until('enough iterations', () => site.to('/login').length >= 96);
    await cluster.postTo(cluster.members.find(({ id }) => id !== leader)!.id, '/stop', {});
    const hasEnded = async () => (await recordsIn(store)).find(({ state }) => state === 'ended') ?? false;
    const ended = await cluster.until('the record of the end', hasEnded);
    const report = bucket ? (JSON.parse((await bucket.gcs.results())[0]!) as RunReport) : await cluster.report();

    // On a slow machine, the run lasts long enough to draw more than the 100 terms that tutti counts.
    const different = (name: string) => {
      const count = new Set(site.to(`/${name}`)).size;
      return count > 100 ? { count: 100, isLowerBound: true } : { count };
    };
    expect(new Set(report.nodes.map(({ node }) => node)).size).toBe(3);
    expect(
      report.nodes.filter(({ lost }) => lost !== null),
      'nodes with lost measurements',
    ).toEqual([]);
    expect(
      report.data!.map(({ usedRows }) => usedRows),
      JSON.stringify(report.verdict),
    ).toEqual(['login', 'search', 'redeem'].map(different));
    for (const { name, distinctRequests = { count: 0 }, neverRan = false } of report.scenarios[0]!.steps)
      expect([distinctRequests, neverRan], name).toEqual([different(name), site.to(`/${name}`).length === 0]);
    expect(stepsByName(report)).toMatchObject({
      orders: { redirectedToGet: site.to('/orders/').length },
      part: { cutOff: { lists: site.to('/part').length } },
    });
    for (const { warnings = [] } of [report, ended])
      expect(warnings.join('\n')).toMatch(/2 of the 8 rows of the set "coupon"[^]*"admin".* never ran/);
  },
);

it(
  'counts credentials, messages, calls and streamed forms, and what each limit cuts off',
  { timeout: 300_000 },
  async () => {
    const [site, catalog] = [await openSite(), await serveCatalog('127.0.0.1:0')];
    const folder = mkdtempSync(join(tmpdir(), 'tutti-sent-'));
    onTestFinished(() => {
      catalog.server.forceShutdown();
      rmSync(folder, { recursive: true });
    });
    copyFileSync('examples/data/catalog.proto', join(folder, 'catalog.proto'));
    writeFileSync(join(folder, 'code.ts'), 'export const work = () => 1;');
    writeFileSync(join(folder, 'large.bin'), Buffer.alloc(5 * 1024 * 1024, 'x'));
    writeFileSync(
      join(folder, 'plan.yaml'),
      `version: '1.0'
config: { baseUrl: '${site.url}', skipTlsVerify: true, timeout: 2m }
code: code.ts
thresholds: [{ metric: failedRequests, expect: count <= 1 }]
data: { item: { rows: [{ id: p-1 }, { id: p-2 }, { id: p-1 }] } }
scenarios:
  - name: kinds
    load: { model: concurrent, users: 2, iterations: 3 }
    auth: { type: bearer, token: 'token-\${item.id}' }
    steps:
      - { name: authorized, request: { method: GET, path: / } }
      - { name: socket, websocket: { path: / }, steps: [{ name: message, send: { text: '\${item.id}' } }] }
      - { name: call, call: work, measured: true, with: { id: '\${item.id}' } }
      - name: grpc
        grpc: { url: 'http://127.0.0.1:${catalog.port}', proto: catalog.proto, method: shop.Catalog/Get, message: { productId: '\${item.id}' } }
      - name: form
        request: { method: POST, path: /, multipart: [{ name: n, value: '\${iteration}' }, { name: f, file: large.bin }] }
  - name: limits
    load: { model: concurrent, users: 1, iterations: 1 }
    steps:
      - { name: list, request: { method: GET, path: /list }, extract: [{ type: jsonPath, name: ids, jsonPath: '$[*].id', pick: all }] }
      - forEach: { in: ids, as: id, max: 100, parallel: 10 }
        steps: [{ name: element, request: { method: GET, path: '/element?id=\${id}' } }]
      - { name: large, request: { method: GET, path: /large }, assertions: [{ type: bodyContains, text: x }] }
      - { name: page, request: { method: GET, path: /page }, onFailure: continue, extract: [{ type: css, name: last, css: p, pick: last }] }
      - { name: feed, websocket: { path: /feed }, steps: [{ name: meanwhile, request: { method: GET, path: /after-feed } }, { receive: {} }] }
`,
    );
    const options = ['--allow-code', '--generators', '2', '--metrics-addr', 'none', '--json'];
    const report = expectCompleted(await tutti(['run', join(folder, 'plan.yaml'), ...options]));
    expect(report.scenarios[0]!.steps.map(({ distinctRequests }) => distinctRequests)).toEqual(
      [2, 2, 2, 2, 2, 3].map((count) => ({ count })),
    );
    expect(report.scenarios[1]!.steps.map(({ cutOff }) => cutOff)).toEqual([
      { serverTimings: 60 - report.metrics!.length },
      { lists: 1 },
      { bodies: 1 },
      { pages: 1 },
      { messages: 2 },
      undefined,
      undefined,
    ]);
    expect(site.to('/element')).toHaveLength(100);
    expect(report.scenarios[1]!.steps.filter(({ failed }) => failed > 0)).toMatchObject([
      { name: 'page', errorReasons: { assertion_failed: expect.stringContaining('40,000 elements') as string } },
    ]);
  },
);
