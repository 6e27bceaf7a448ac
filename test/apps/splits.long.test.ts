import { randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { expect, it, type TestContext } from 'vitest';
import { headlineOf } from '../../node/src/load/judgement.ts';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { TestCluster } from '../e2e/support/cluster.ts';
import { planFile } from '../e2e/support/plan-file.ts';
import { tutti } from '../e2e/support/tutti.ts';
import { availableOrSkip } from '../support/available.ts';
import { byDepth } from '../support/depth.ts';
import { findDebianProgram } from '../support/find-program.ts';
import { freePorts } from '../support/ports.ts';
import { Sandbox } from './support/application.ts';
import { pythonFor } from './support/install.ts';

// Three instances of Django stand behind HAProxy, and nginx caches one of their routes.

const instances = ['shop-7d9f8b6c5d-x2v4q', 'shop-7d9f8b6c5d-m8k2p', 'shop-5c6b7f9d84-r7w5z'] as const;
const terms = 'lamp desk sofa chair rug bed vase clock shelf table stool mirror pillow kettle plate'.split(' ');

async function startShop(context: TestContext): Promise<Sandbox> {
  const [front, even, canary, ...ports] = await freePorts(6);
  const sandbox = new Sandbox(front!);
  context.onTestFinished(() => sandbox.remove());
  const [python, haproxy, nginx] = await availableOrSkip(context, () =>
    Promise.all([pythonFor('gunicorn'), findDebianProgram('haproxy', 'haproxy'), findDebianProgram('nginx', 'nginx')]),
  );
  const written = (name: string, text: string): string => (
    writeFileSync(sandbox.path(name), `${text}\n`),
    sandbox.path(name)
  );
  const AILMENT = written('ailment', '');
  for (const [at, INSTANCE] of instances.entries()) {
    const options = `-B -m gunicorn --pythonpath=test/apps/instances --threads=32 --bind=127.0.0.1:${ports[at]!} shop`;
    sandbox.serve(`instance-${at}`, [python, ...options.split(' ')], { INSTANCE, AILMENT, HOME: sandbox.folder });
    await sandbox.until(INSTANCE, () => fetch(`http://127.0.0.1:${ports[at]!}/search`));
  }
  const balancer = (name: string, port: number, weights: readonly number[]): string => `listen ${name}
    bind 127.0.0.1:${port}
    balance random(1)
    ${instances.map((each, at) => `server ${each} 127.0.0.1:${ports[at]!} weight ${weights[at]!}`).join('\n')}`;
  const config = `defaults
      mode http
      timeout connect 60s
      timeout client 60s
      timeout server 60s
      log stdout format raw local0
      log-format "%HU %s %ST"
    ${balancer('even', even!, [50, 50, 50])}
    ${balancer('canary', canary!, [95, 95, 10])}`;
  sandbox.serve('haproxy', [haproxy, '-db', '-f', written('haproxy.cfg', config)]);
  const site = `daemon off; master_process off; pid nginx.pid; events {}
    http {
      log_format cache '$request_uri $upstream_cache_status';
      access_log cache.log cache;
      ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((each) => `${each}_temp_path ${each};`).join(' ')}
      proxy_cache_path cache keys_zone=pages:1m;
      map $arg_canary $balancer { default 127.0.0.1:${even!}; true 127.0.0.1:${canary!}; }
      server {
        listen 127.0.0.1:${front!};
        location /search { proxy_pass http://$balancer; }
        location /catalog {
          proxy_pass http://$balancer;
          proxy_cache pages;
          proxy_cache_valid 200 1s;
          add_header X-Cache-Status $upstream_cache_status always;
        }
      }
    }`;
  sandbox.serve('nginx', [nginx, '-e', 'stderr', '-p', sandbox.folder, '-c', written('nginx.conf', site)]);
  await sandbox.untilServing('/search');
  return sandbox;
}

const cases = [
  { ailment: '', told: null },
  { ailment: `slow:${instances[1]}`, told: new RegExp(`${instances[1]}.* took \\d+ ms`) },
  { ailment: `failing:${instances[0]}`, told: new RegExp(`${instances[0]}.* fail`) },
  { ailment: `slow:${instances[2]}`, told: new RegExp(`${instances[2]}.* took \\d+ ms`), isCanary: true },
  { ailment: 'slow:sofa', told: /term "?sofa"? took \d+ ms/ },
];

const planOf = (url: string, id: string, isCanary: boolean): string => `
config:
  baseUrl: ${url}
  duration: ${byDepth({ all: 12, soak: 20 })}s
  splitBy: { term: '\${search.term}'${isCanary ? ', instance: { header: X-Served-By }' : ''} }
load: { model: rps, target: 40 }
data: { search: { rows: ${JSON.stringify(terms.map((term) => ({ term })))} } }
scenarios:
  - name: visit
    steps:
      - { name: catalog, request: { path: '/catalog?run=${id}&canary=${isCanary}' }, onFailure: continue }
      - { name: search, request: { path: '/search?run=${id}&canary=${isCanary}&q=\${search.term}' } }
${isCanary ? 'thresholds: [{ metric: responseTime, step: search, each: instance, expect: p50 < 400ms }]' : ''}`;

/** Counts the lines of one run and route in a log, as the requests and the failures for each key. */
function countsIn(log: string, route: string, keyOf: (fields: string[]) => string): Record<string, number[]> {
  const counts: Record<string, number[]> = {};
  for (const fields of log.split('\n').flatMap((line) => (line.startsWith(route) ? [line.split(' ')] : []))) {
    const [requests = 0, failed = 0] = counts[keyOf(fields)] ?? [];
    counts[keyOf(fields)] = [requests + 1, failed + Number(fields[2] === '500')];
  }
  return counts;
}

function rowsOf({ splits }: RunReport, names: readonly string[], step: string): Record<string, number[]> {
  const { rows } = splits!.find(({ name }) => names.includes(name))!.steps.find((each) => each.step === step)!;
  return Object.fromEntries(rows.map(({ value, rest, requests, failed }) => [value ?? rest!, [requests, failed]]));
}

it.for(byDepth({ all: [3], soak: [1, 3] }))(
  'each ailment is named from %i nodes, and the counts agree with the logs',
  { timeout: 900_000 },
  async (nodes, context) => {
    const shop = await startShop(context);
    const cluster = nodes > 1 ? await TestCluster.start(nodes, { generators: '1' }) : null;
    context.onTestFinished(() => cluster?.stop());
    const command = cluster
      ? ['submit', '--wait', '--node', cluster.members.map(({ api }) => api).join()]
      : ['run', '--generators=1', '--metrics-addr=none'];
    for (const { ailment, told, isCanary = false } of cases) {
      writeFileSync(shop.path('ailment'), ailment);
      const id = randomUUID().slice(0, 8);
      const plan = planFile(shop.folder, planOf(shop.url, id, isCanary));
      const { stdout, stderr } = await tutti([...command, plan, '--json', '--quiet']);
      expect(stdout, stderr).not.toBe('');
      const report = JSON.parse(stdout) as RunReport;
      const marked = report.splits!.flatMap(({ rows }) => rows.flatMap((row) => (row.standsOut ? row.value : [])));
      expect(marked, ailment).toEqual(told ? [ailment.split(':')[1]] : []);
      expect(headlineOf(report).notes.join('\n')).toMatch(told ?? /^(?![^]*where the others)/);
      const failed = (report.thresholds ?? []).flatMap(({ passed, condition }) => (passed ? [] : condition!.value));
      expect(failed).toEqual(isCanary ? [`"${instances[2]}"`] : []);

      const [ofProxy, ofCache] = ['logs/haproxy.log', 'cache.log'].map((name) => readFileSync(shop.path(name), 'utf8'));
      const searches = `/search?run=${id}`;
      expect(rowsOf(report, ['instance', 'x-served-by'], 'search')).toEqual(
        countsIn(ofProxy!, searches, (fields) => fields[1]!),
      );
      expect(rowsOf(report, ['term'], 'search')).toEqual(countsIn(ofProxy!, searches, ([url]) => url!.split('q=')[1]!));
      const requestsIn = (rows: Record<string, number[]>) =>
        Object.entries(rows)
          .map(([key, [count]]) => `${key} ${count!}`)
          .sort();
      expect(requestsIn(rowsOf(report, ['x-cache-status'], 'catalog'))).toEqual(
        requestsIn(countsIn(ofCache!, `/catalog?run=${id}`, (fields) => fields[1]!)),
      );
    }
  },
);
