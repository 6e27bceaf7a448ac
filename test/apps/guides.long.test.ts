import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, expect, it, onTestFinished } from 'vitest';
import { listener, type ShopRequest } from '../../examples/shop/http.ts';
import { createShop } from '../../examples/shop/shop.ts';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { askPrometheus, figuresOf, samplesOfRun } from '../e2e/support/prometheus.ts';
import { blocksOf, follow, readGuide, scriptOf, withPorts } from '../e2e/support/reader.ts';
import { availableOrSkip } from '../support/available.ts';
import { findDebianProgram } from '../support/find-program.ts';
import { buildTimeoutMs } from '../support/go-build.ts';
import { freePorts } from '../support/ports.ts';
import { lendBook, startDjango } from './support/django.ts';
import { finishTask, startTasks } from './support/sso.ts';
import { account, Sandbox } from './support/application.ts';
import { record } from './support/describe-import.ts';
import { copyWithPackages } from './support/install.ts';
import { servePrometheus } from './support/prometheus.ts';
import { tuttiPath } from '../support/tutti-path.ts';

// Follows two guides and each recipe as the pages have them, and judges them by what the target saw.

type Ports = Readonly<Record<string, number>>;

const apiKey = 'key-of-the-reader';
const recipes = new Map(
  readGuide('recipes.md')
    .split(/^## /m)
    .slice(1)
    .map((section) => [section.slice(0, section.indexOf('\n')), section]),
);

async function sandboxForTest(): Promise<Sandbox> {
  const sandbox = new Sandbox((await freePorts(1))[0]!);
  onTestFinished(() => sandbox.remove());
  return sandbox;
}

async function shopForTest(): Promise<{ readonly ports: Ports; readonly requests: readonly ShopRequest[] }> {
  const requests: ShopRequest[] = [];
  const answer = createShop(Math.random);
  const server = createServer(
    listener((request) => {
      requests.push(request);
      return answer(request);
    }),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return { ports: { 18080: (server.address() as AddressInfo).port }, requests };
}

const resultIn = (sandbox: Sandbox): unknown => JSON.parse(readFileSync(sandbox.path('result.json'), 'utf8'));

/** Answers the question of a replay, and ends a run after a few iterations. */
const hurried = (script: string): string =>
  script
    .replace(' --replay', ' --replay --yes')
    .replace('--duration 3m', '--duration 2s')
    .replace('duration: 1m', 'duration: 5m')
    .replace('model: rps', 'model: rps, iterations: 6')
    .replace('users: 2', 'users: 2, iterationsPerUser: 3');

/** Expects that no iteration failed, and returns their number, since a busy machine may drop some. */
function iterationsIn(printed: string): number {
  const line = /^iterations +([1-9]\d*), 0 failed/m;
  expect(printed).toMatch(line);
  return Number(line.exec(printed)![1]);
}

/** Gives the reader its secrets, and follows a recipe. If the recipe has no commands, the reader runs its plan. */
function cook(recipe: string, sandbox: Sandbox, ports: Ports): Promise<string> {
  mkdirSync(sandbox.path('secrets'));
  writeFileSync(sandbox.path('secrets/password'), account.password);
  writeFileSync(sandbox.path('secrets/api-key'), apiKey);
  const blocks = blocksOf(recipe);
  const run = blocks.some(({ isRun }) => isRun) ? '' : `tutti run ${blocks.at(-1)!.file!}\n`;
  return follow(hurried(scriptOf(recipe, ports)) + run, sandbox.folder, { PLAN_SECRETS_DIR: 'secrets' });
}

it('first-test.md lends a book for each visitor', { timeout: buildTimeoutMs }, async (context) => {
  const sandbox = await sandboxForTest();
  const guide = readGuide('first-test.md');
  expect(guide).toContain('\ntutti example django\n');
  expect(guide).toContain('--save-har=visit.har http://127.0.0.1:8000/admin/\n');
  const count = await availableOrSkip(context, async () => {
    const started = await startDjango(sandbox);
    await record(lendBook, sandbox.url, sandbox.path('visit.har'), 'minimal');
    return started;
  });

  const printed = await follow(hurried(scriptOf(guide, {})), sandbox.folder);
  expect(printed).toContain(/"(8 of 8 .*)"/.exec(guide)![1]);
  expect(printed).toMatch(/^thresholds\n.*responseTime p95 </m);
  // The recording and `tutti try` are a visit each, and so is each attempt of the replay. The last has two users.
  const visits = 3 + printed.match(/^Attempt \d/gm)!.length + iterationsIn(printed);
  expect(count()).toEqual({ books: visits, lent: visits, changes: visits });
  expect(readFileSync(sandbox.path('report.html'), 'utf8')).toContain('log out');
});

/** Before `monitoring`, the manual recommended this plan, which polls Prometheus during the load. */
const pollingPlan = `config: { baseUrl: 'http://127.0.0.1:18080', duration: 2s }
load: { model: rps, target: 10 }
metrics:
  memoryMb: { type: gauge }
scenarios:
  - { name: browse, steps: [{ request: { path: /products } }] }
  - name: watch
    measured: false
    load: { model: concurrent, users: 1, pacing: 1s }
    steps:
      - request:
          path: http://127.0.0.1:9090/api/v1/query
          queryParams: { query: 'max(process_resident_memory_bytes{job="shop"}) / 1e6' }
        record: { memoryMb: 'response.json.data.result[0].value[1]' }
thresholds:
  - { metric: failedRequests, expect: share < 1% }
  - { metric: memoryMb, expect: max < 500 }
`;

it("target-metrics.md reports the shop's metrics, and a plan that polls them still works", async (context) => {
  const program = await availableOrSkip(context, () => findDebianProgram('prometheus', 'prometheus'));
  const [shop, prometheus, reader] = [await sandboxForTest(), await sandboxForTest(), await sandboxForTest()];
  const [ports, address] = [{ 18080: shop.port, 9090: prometheus.port }, `127.0.0.1:${prometheus.port}`];
  const guide = readGuide('target-metrics.md');
  shop.serve('shop', [tuttiPath, 'example', 'shop', `--port=${shop.port}`]);
  const config = blocksOf(guide).find(({ file }) => file === 'prometheus.yml')!;
  servePrometheus(program, prometheus, withPorts(config.text, ports));
  await prometheus.until('the first scrape', async () => (await askPrometheus(address, 'up', ''))[0] === 1);

  const script = scriptOf(guide, ports)
    .replace('duration: 1m', 'duration: 5s')
    .replace('--out', '--out result.json --out');
  const printed = await follow(script, reader.folder);
  expect(printed).toMatch(/passed .* cpu max < 80% \(0\.8\)\n +passed .* memory max < 500MB \(500,000,000\)/);
  expect(printed).toMatch(/cloudRun\.instances: .*state="active"[^]*cloudSql\.cpu: .*my-project:orders/);
  const report = resultIn(reader) as RunReport;
  const bytes = await samplesOfRun(address, 'process_resident_memory_bytes', report);
  expect(report.metrics![1]).toMatchObject(figuresOf(bytes.map(({ value }) => value)));
  expect(readFileSync(reader.path('report.html'), 'utf8')).toMatch(/<svg [^>]*aria-label="inFlight"/);
  // `tutti try` has sent one more request, and the scrapes are not counted.
  expect(await (await fetch(`${shop.url}/metrics`)).text()).toMatch(
    new RegExp(`^shop_requests_total ${report.totals.requests + 1}$[^]*^shop_requests_in_flight 0$`, 'm'),
  );

  writeFileSync(reader.path('watch.yaml'), withPorts(pollingPlan, ports));
  const polled = await follow('tutti run watch.yaml --out result.json\n', reader.folder);
  expect(polled).toMatch(/passed +[1-9][\d.]* +memoryMb max < 500/);
  expect(resultIn(reader)).toMatchObject({ totals: { requests: (await shop.countsAt('/stats'))['GET /products'] } });
});

describe('recipes.md', { timeout: buildTimeoutMs }, () => {
  const untested = new Set(recipes.keys());
  function recipe(title: string): string {
    untested.delete(title);
    return title;
  }

  // Each stage lasts two seconds here, so a ramp from 0 to 50 has 50 iterations, and staying there has 100.
  const shapes = recipe('Smoke, ramp-up, spike and soak tests');
  it.for([
    ['smoke', 2],
    ['ramp-up', 50 + 100],
    ['spike', 20 + 200 + 20],
    ['soak', 30 + 60],
  ] as const)(`${shapes}: %s`, async ([profile, planned]) => {
    const { ports, requests } = await shopForTest();
    const sandbox = await sandboxForTest();
    const script = `${scriptOf(recipes.get(shapes)!, ports)}
      sed -E 's/duration: [0-9]+[mh]/duration: 2s/g' shapes.yaml > short.yaml
      tutti run short.yaml --profile ${profile} --out result.json\n`;
    expect(iterationsIn(await follow(script, sandbox.folder))).toBe(requests.length);
    expect(resultIn(sandbox)).toMatchObject({ books: { planned } });
  });

  it(recipe('A login with a form'), async (context) => {
    const sandbox = await sandboxForTest();
    await availableOrSkip(context, () => startDjango(sandbox));
    expect(iterationsIn(await cook(recipes.get(context.task.name)!, sandbox, { 8000: sandbox.port }))).toBe(6);
    const sessions = sandbox.countRows('library.db', { sessions: 'SELECT session_key FROM django_session' });
    expect(sessions).toEqual({ sessions: 2 });

    const guess = 'printf %s Wrong-guess-5 > secrets/password; tutti try login.yaml || echo refused\n';
    expect(await follow(guess, sandbox.folder, { PLAN_SECRETS_DIR: 'secrets' })).toMatch(/Log out[^]*refused\n$/);
  });

  it(recipe('Single sign-on'), async (context) => {
    const sandbox = await sandboxForTest();
    // For the import, localhost is another site than 127.0.0.1.
    const count = await availableOrSkip(context, async () => {
      const started = await startTasks(sandbox, 'localhost');
      await record(finishTask, sandbox.url, sandbox.path('visit.har'), 'minimal');
      return started;
    });
    const printed = await cook(recipes.get(context.task.name)!.replace('login.example.com', 'localhost'), sandbox, {});
    // The recording is a visit, and the last attempt has two users.
    const visits = 2 + printed.match(/^Attempt \d/gm)!.length + iterationsIn(printed);
    expect(await count()).toEqual({
      tasks: visits,
      finished: visits,
      states: visits,
      nonces: visits,
      challenges: visits,
    });
  });

  it(recipe('Test data from the target'), async ({ task }) => {
    const { ports, requests } = await shopForTest();
    const iterations = iterationsIn(await cook(recipes.get(task.name)!, await sandboxForTest(), ports));
    const products = requests.map(({ id }) => id).filter((id) => id !== '');
    expect(products).toHaveLength(3 * iterations);
    expect(new Set(products).size).toBe(10);
  });

  it(recipe('GraphQL'), async ({ task }) => {
    const { ports, requests } = await shopForTest();
    const sandbox = await sandboxForTest();
    const iterations = iterationsIn(await cook(recipes.get(task.name)!, sandbox, ports));
    expect(requests).toHaveLength(iterations);
    for (const { text } of requests)
      expect(text).toMatch(/^{"query":"query \(\$id: ID!\).*"variables":{"id":"p-\d"}}$/);

    const misspelt = 'sed s/product/produce/ graphql.yaml > wrong.yaml; tutti try wrong.yaml || echo refused\n';
    expect(await follow(misspelt, sandbox.folder)).toMatch(/there is no field[^]*refused\n$/);
  });

  it(recipe('Socket.IO'), async (context) => {
    const sandbox = await sandboxForTest();
    const [port] = (await freePorts(1)) as [number];
    await availableOrSkip(context, () => copyWithPackages('websockets', sandbox.path('site')));
    const server = [process.execPath, sandbox.path('site/socket-io.mjs')];
    sandbox.serve('socket-io', server, { PORT: String(port), COUNTS_PORT: String(sandbox.port) });
    await sandbox.untilServing('/counts');
    const orders = iterationsIn(await cook(recipes.get(context.task.name)!, sandbox, { 3000: port }));
    expect(await sandbox.countsAt('/counts')).toMatchObject({
      'received connect': orders,
      'received event': orders,
      'sent ack': orders,
      'closed with 1000': orders,
    });
  });

  it(recipe('A language model'), async ({ task }) => {
    const { ports, requests } = await shopForTest();
    const printed = await cook(recipes.get(task.name)!, await sandboxForTest(), ports);
    expect(new Set(requests.map(({ text }) => text)).size).toBe(iterationsIn(printed));
    expect(new Set(requests.map(({ headers }) => headers.authorization))).toEqual(new Set([`Bearer ${apiKey}`]));
    expect(printed).toMatch(/passed .* firstEvent p95 .*\n +passed .* eventGap p99/);
  });

  it(recipe('Results in Grafana'), async (context) => {
    const prometheus = await availableOrSkip(context, () => findDebianProgram('prometheus', 'prometheus'));
    const shop = await shopForTest();
    const sandbox = await sandboxForTest();
    const ports = { ...shop.ports, 9464: (await freePorts(1))[0]! };
    const [config, command] = blocksOf(recipes.get(context.task.name)!).map(({ text }) => withPorts(text, ports));
    servePrometheus(prometheus, sandbox, config!.replace('interval: 5s', 'interval: 1s'));
    sandbox.serve('tutti', `node/bin/${command!.trim()}`.split(' '), { GENERATORS: '1' });

    const ask = async (expr: string): Promise<number> => {
      const query = expr.replaceAll('$run', '.*').replaceAll('$__rate_interval', '1m');
      const response = await fetch(`${sandbox.url}/api/v1/query?${new URLSearchParams({ query }).toString()}`);
      const { data } = (await response.json()) as { data: { result: { value: [number, string] }[] } };
      return Number(data.result[0]?.value[1]);
    };
    const { panels } = JSON.parse(readFileSync('examples/deploy/grafana/dashboards/tutti.json', 'utf8')) as {
      readonly panels: readonly { readonly title: string; readonly targets: readonly { readonly expr: string }[] }[];
    };
    for (const title of ['Requests by step', 'Response time, from the planned start', 'Reachable nodes']) {
      const { expr } = panels.find((panel) => panel.title === title)!.targets[0]!;
      await sandbox.until(`the panel "${title}"`, async () => (await ask(expr)) > 0);
    }
    expect(await ask('sum(tutti_requests_total)')).toBeLessThanOrEqual(shop.requests.length);
  });

  it('has no recipe without a test', () => {
    // code-recipes.soak.test.ts runs the plans of this section.
    expect([...untested]).toEqual(['With code']);
  });
});
