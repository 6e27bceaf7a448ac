import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { readFileSync } from 'node:fs';
import type { FastifyInstance } from 'fastify';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { TuttiError } from '../../../../node/src/lib/errors.ts';
import { silentLog } from '../../../../node/src/lib/log.ts';
import type { LiveRun, RunProgress } from '../../../../node/src/load/result/progress.ts';
import { History } from '../../../../node/src/load/history/history.ts';
import type { ApiBackend } from '../../../../node/src/server/api/backend.ts';
import { startHttpServer } from '../../../../node/src/server/api/http/http-server.ts';
import { type ApiServer, startApi } from '../../../../node/src/server/api/server.ts';
import type { LocalRuns } from '../../../../node/src/server/standalone/local-runs.ts';
import { startPageServer } from '../../../../node/src/server/standalone/page-server.ts';
import { eventfulReport } from '../../report/reports.ts';
import { call, yaml } from './api-server.ts';
import { fakeBackend } from './fake-backend.ts';

/** These tests take the routes from the running server, so they also cover any route that is added later. */

const slow = { timeout: 120_000 };
const token = { authorization: 'Bearer right' };
const json = { 'content-type': 'application/json' };
const report = eventfulReport();
const runId = report.run.id;
const history = new History('/nonexistent');
const progress = { runId } as RunProgress;

function backendWithRun(runs: Partial<ApiBackend['runs']> = {}): ApiBackend {
  const backend = fakeBackend({
    runs: {
      report: () => Promise.resolve(report),
      progress: () => Promise.resolve(progress),
      live: () => ({ progress }) as LiveRun,
      ...runs,
    },
    plan: { runId, text: 'a: b' },
    admin() {
      throw new TuttiError('NO_LEADER', 'this node belongs to no cluster yet');
    },
  });
  return { ...backend, localRun: () => ({ runId, state: 'running', acknowledged: true }) };
}

const place = { host: '127.0.0.1', port: 0, ownNames: new Set<string>(), log: silentLog };
const opened: ApiServer[] = [];
afterEach(() => Promise.all(opened.splice(0).map((server) => server.close())));

async function startNode(guardsMonitoring: boolean, backend = backendWithRun()): Promise<ApiServer> {
  opened.push(await startApi({ ...place, backend, guardsMonitoring, history, token: () => 'right' }));
  return opened.at(-1)!;
}

async function startStandalone(): Promise<ApiServer> {
  const backend = backendWithRun();
  const runs = { ...backend.runs, plan: () => backend.localPlan() } as unknown as LocalRuns;
  const page = await startPageServer(runs, history, silentLog);
  opened.push({ address: { host: '127.0.0.1', port: Number(new URL(page.url).port) }, close: () => page.close() });
  return opened.at(-1)!;
}

async function routesOf(start: () => Promise<ApiServer>): Promise<readonly (readonly [string, string])[]> {
  const routes: [string, string][] = [];
  const record = (message: unknown): void =>
    void (message as { fastify: FastifyInstance }).fastify.addHook('onRoute', ({ method, url }) => {
      routes.push([String(method), url.replace('*', 'icon.svg')]);
    });
  subscribe('fastify.initialization', record);
  await start().finally(() => unsubscribe('fastify.initialization', record));
  expect(routes).toContainEqual(['GET', '/result']);
  return routes;
}

it('docs/reference/api.md names every route of a node', slow, async () => {
  const page = readFileSync('docs/reference/api.md', 'utf8');
  // Other pages describe the admin API and the files of the live page, and one row stands for all formats of a report.
  const named = (await routesOf(() => startNode(false)))
    .filter(([method, path]) => method !== 'HEAD' && !/^\/(admin|page)\/|\/result\./.test(path))
    .map(([method, path]) => `\`${method} ${path.replace(':id', 'ID')}\``);
  expect(named.filter((route) => !page.includes(route))).toEqual([]);
});

it('the benchmark of calls has each route of a node and of tutti run --open', slow, async () => {
  const benchmark = readFileSync('test/bench/calls/parts.ts', 'utf8');
  const routes = [...(await routesOf(() => startNode(false))), ...(await routesOf(startStandalone))]
    .filter(([method]) => method !== 'HEAD')
    .map(([method, path]) => `'${method} ${path.replace('icon.svg', '*')}'`);
  expect(routes.filter((route) => !benchmark.includes(route))).toEqual([]);
});

describe('with a token', slow, () => {
  const page = ['/', '/page/icon.svg'];
  const probes = ['/health', '/health/cluster', '/ready'];

  it.each([
    ['a node', () => startNode(false), [...page, ...probes, '/metrics']],
    ['a node with HEALTH_AUTH_ENABLED', () => startNode(true), [...page, ...probes]],
    ['tutti run --open', startStandalone, page],
  ])('%s answers only on its short list of routes without it', async (_, start, open) => {
    const routes = await routesOf(start);
    const answered = new Set<string>();
    for (const [method, path] of routes)
      if ((await call(opened.at(-1)!, method, path)).status !== 401) answered.add(path);
    expect([...answered].sort()).toEqual(open.toSorted());
  });

  it('a route that asks for nothing needs it too', async () => {
    const server = await startHttpServer({ ...place, token: () => 'right' }, 'ADDR', (routes) => {
      routes.get('/new', () => ({}));
    });
    opened.push(server);
    expect((await call(server, 'GET', '/new')).status).toBe(401);
    expect((await call(server, 'GET', '/new', token)).status).toBe(200);
  });

  it('the details of health stay open, and clients without it lock nobody out', async () => {
    const server = await startNode(false);
    expect((await call(server, 'GET', '/health/cluster')).body).toContain('"node_id":"a"');
    const refusals = await Promise.all(Array.from({ length: 20 }, () => call(server, 'GET', '/result')));
    expect(new Set(refusals.map(({ status }) => status))).toEqual(new Set([401]));
    expect((await call(server, 'GET', '/result', token)).status).toBe(200);
  });
});

describe('with HEALTH_AUTH_ENABLED', slow, () => {
  it('health checks learn nothing, the token shows all, and a wrong one is refused', { tags: 'long' }, async () => {
    const server = await startNode(true);
    expect(await call(server, 'GET', '/ready')).toEqual({ status: 200, body: '{"ready":true}' });
    for (const path of ['/health', '/health/cluster']) {
      expect(await call(server, 'GET', path)).toEqual({ status: 200, body: '{"status":"ok","needs_token":true}' });
      expect((await call(server, 'GET', path, token)).body).toContain('"node_id":"a"');
      expect((await call(server, 'GET', path, { authorization: 'Bearer wrong' })).status).toBe(401);
    }
    for (const path of ['/run', '/result', '/live', '/metrics', '/result.csv'])
      expect((await call(server, 'GET', path, token)).status, path).toBe(200);
    // Another spelling of a path is the same route.
    expect((await call(server, 'GET', '/%72esult')).status).toBe(401);
  });
});

describe('a query parameter', slow, () => {
  const forProbes = ['/', '/admin/health', '/admin/metrics', '/health', '/page/icon.svg', '/ready'];

  /** Returns the paths that neither refuse the query nor say that the run is not there. */
  async function ignoring(query: string): Promise<readonly string[]> {
    const server = await startNode(false);
    const paths = new Set<string>();
    for (const [method, path] of await routesOf(() => startNode(false))) {
      if (method === 'HEAD') continue;
      const headers = ['/config', '/validate'].includes(path) ? { ...token, ...yaml } : token;
      const { body } = await call(server, method, `${path}?${query}`, headers);
      if (!/unknown parameter|is not here: this route serves only the current or last run/.test(body)) paths.add(path);
    }
    return [...paths].sort();
  }

  it('that a route does not know is refused, except by those for probes, scrapers and browsers', async () => {
    expect(await ignoring('format=csv')).toEqual([...forProbes, '/metrics'].sort());
  });

  it(
    'that selects nothing is refused where something would change, and ignored in a read',
    { tags: 'long' },
    async () => {
      const paths = await ignoring('dry_run=true');
      expect(paths).toContain('/result');
      expect(paths.filter((path) => ['/config', '/load', '/stop', '/reload'].includes(path))).toEqual([]);
    },
  );

  it('that names another run never gets the answer about this one', { tags: 'long' }, async () => {
    // The next test covers the two routes that pass the name on.
    expect(await ignoring('run_id=other')).toEqual([...forProbes, '/load', '/stop'].sort());
  });

  it('limits a stop or a change of the load as the same field of the body does', async () => {
    const stop = vi.fn<ApiBackend['runs']['stop']>(() => Promise.resolve({ runId }));
    const changeLoad = vi.fn<ApiBackend['runs']['changeLoad']>(() => Promise.resolve());
    const server = await startNode(false, backendWithRun({ stop, changeLoad }));
    const post = async (path: string, body: object): Promise<number> =>
      (await call(server, 'POST', path, { ...token, ...json }, JSON.stringify(body))).status;
    expect((await call(server, 'POST', '/stop?run_id=x&tenant=y', token)).status).toBe(200);
    expect(await post('/load?run_id=x', { rate: 5 })).toBe(200);
    for (const path of ['/stop?run_id=x', '/stop?tenant=', '/stop?tenant=a&tenant=b'])
      expect(await post(path, { run_id: 'z' }), path).toBe(400);
    expect(await post('/load?run_id=x', { run_id: 'z', rate: 5 })).toBe(400);
    expect(stop.mock.calls.map(([request]) => request)).toEqual([{ runId: 'x', tenant: 'y' }]);
    expect(changeLoad.mock.calls.map(([request]) => request)).toEqual([{ runId: 'x', change: { ratePerSecond: 5 } }]);
  });

  it('that names this run, or only gets past a cache, changes nothing', { tags: 'long' }, async () => {
    const server = await startNode(false);
    for (const path of ['/run', '/result', '/live', '/metrics', '/plan', '/result.csv']) {
      const plain = await call(server, 'GET', path, token);
      expect(plain.status).toBe(200);
      for (const query of [`run_id=${runId}`, '_=1700000000', '1700000000', 't=5&pretty', ''])
        expect(await call(server, 'GET', `${path}?${query}`, token), `${path}?${query}`).toEqual(plain);
    }
  });
});

it('refuses a plan that is sent to POST /reload, which would run another', async () => {
  const { status, body } = await call(await startNode(false), 'POST', '/reload', { ...token, ...yaml }, 'a: b');
  expect([status, body]).toEqual([400, expect.stringContaining('use POST /config')]);
});
