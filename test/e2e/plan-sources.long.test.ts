import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { expect, it } from 'vitest';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { byDepth, depth } from '../support/depth.ts';
import { buildTimeoutMs } from '../support/go-build.ts';
import { everyoneReports } from './support/consul.ts';
import { clusterForTest, recorderForTest } from './support/for-test.ts';
import { bucketStore, consulStore, fileStore, recordsIn, statusReader } from './support/plan-stores.ts';

const timeout = buildTimeoutMs + 480_000;
const secret = 'hunter2-0f9a8b7c';
/** Longer than a blocking query of Consul, after which it returns the unchanged plan. */
const quietMs = 12_000;

/** Each request carries the number in the data file. */
const planFor = (baseUrl: string, file: string, duration = '1s', rate = 10): string => `version: "1.0"
config: { baseUrl: "${baseUrl}", duration: ${duration} }
load: { model: rps, target: ${rate} }
data: { row: { path: ${file}, format: csv } }
scenarios:
  - name: hit
    steps: [{ request: { method: GET, path: "/hit/\${row.stop}", headers: { Authorization: Bearer ${secret} } } }]
`;
const failingSetup =
  'setup: [{ name: log in, request: { method: GET, path: /hit/0 }, assertions: [{ type: statusCode, expected: 418 }] }]';
const rowOf = (number: number): string => `stop\n${number}\n`;

it.for(['bucket', 'Consul', ...byDepth({ all: [], soak: ['file'] })])(
  'a plan from a %s sends load only on request',
  { timeout },
  async (kind, context) => {
    const [cluster, recorder] = [await clusterForTest(1), await recorderForTest()];
    const isFile = kind === 'file';
    const store = isFile ? fileStore(cluster) : await (kind === 'bucket' ? bucketStore : consulStore)(context);
    const plan = (file: string, duration?: string, rate?: number) => planFor(recorder.baseUrl, file, duration, rate);
    const start = () => cluster.startNode('a', store.flags, store.environment);
    const restart = () =>
      cluster.processes
        .kill('a', 'SIGKILL')
        .then(start)
        .then(() => cluster.formed());
    const reload = () => cluster.postTo('a', '/reload', {});
    const notify = () => (isFile ? reload() : null);
    const upload = (content: string | Buffer) => store.put('plan.yaml', content).then(notify);
    const stop = () => store.put('plan.yaml.stop', 'stop\n');
    const ran = { started: /^1 node tests http:\S+ for 1s$/, ended: /requests \d+, per second/ };
    const stopped = { stopping: /requested/, ended: /^Stopped/ };

    // What a user does, the records that answer it, and the row with which a run ends, if one does.
    type Case = [what: string, act: () => Promise<unknown>, answers: Record<string, RegExp>, row?: number];
    const everywhere: Case[] = [
      ['the first plan', () => store.put('plan.yaml', plan('a.csv')).then(start), ran, 1],
      ['a restart', restart, {}],
      ['a changed file', () => store.put('a.csv', rowOf(2)).then(() => delay(kind === 'Consul' ? quietMs : 2_000)), {}],
      ['another change, and a reload', () => store.put('a.csv', rowOf(3)).then(reload), ran, 3],
      ['a second reload', reload, {}],
      ['the same plan again', () => store.putAgain(plan('a.csv')).then(notify), ran, 3],
      ['a typo', () => upload(plan('a.csv').replace('headers', 'heders')), { refused: /yaml:7:\d+ .*mean "headers"/ }],
      ['a picture', () => upload(Buffer.of(0x89, 0xff, 0xd8)), { refused: /UTF-8/ }],
      ['a plan before its file', () => upload(plan('b.csv')), { queued: /30 s for b\.csv/ }],
      ['that file', () => store.put('b.csv', rowOf(4)).then(notify), ran, 4],
    ];
    const tooLate: Case[] = [
      ['a plan without its file', () => upload(plan('c.csv')), { queued: /c\.csv/, refused: /c\.csv beside[^]*again/ }],
      [
        'that file, too late',
        () =>
          store
            .put('c.csv', rowOf(5))
            .then(restart)
            .then(() => delay(quietMs)),
        {},
      ],
    ];
    const watched: Case[] = [
      ...(depth === 'soak' ? tooLate : []),
      ['a stop without a run', stop, { ignored: /no run/ }],
      ['a long plan', () => upload(plan('b.csv', '10m')), { started: /for 10m/ }],
      ['another load', () => upload(plan('b.csv', '10m', 20)), { applied: /continues/ }],
      ['a file named like a stop', () => store.put('plan.yaml.stop', rowOf(6)), { ignored: /not a stop request/ }],
      ['the plan of that file', () => upload(plan('plan.yaml.stop')), { queued: /until run/ }],
      ['a plan in its place', () => upload('load: 7'), { superseded: /replaced/, refused: /:1:/ }],
      ['a stop', () => cluster.runReaches('running', 1_000).then(stop), stopped, 4],
      ['another long plan', () => upload(plan('a.csv', '10m')), { started: /for 10m/ }],
      ['the same stop again', () => cluster.runReaches('running', 1_000).then(stop), stopped, 3],
      ['a setup that fails', () => upload(plan('a.csv') + failingSetup), { started: /1s/, ended: /setup.*log in/ }],
    ];

    const next = statusReader(cluster, store);
    const sent: number[] = [];
    let lastRun = '';
    await store.put('a.csv', rowOf(1));
    for (const [what, act, answers, row] of isFile ? everywhere : [...everywhere, ...watched]) {
      await act();
      for (const [state, message] of Object.entries(isFile ? {} : answers))
        expect((await next(state)).message, what).toMatch(message);
      expect(await store.status(), what).not.toContain(secret);
      if (row === undefined) continue;
      const { run, totals } = await cluster.reportAfter(lastRun);
      lastRun = run.id;
      sent.push(...Array<number>(totals.requests).fill(row));
      expect((await recorder.hits()).numbers, what).toEqual(sent);
    }
    expect(new Set(sent)).toEqual(new Set([1, 3, 4]));
  },
);

it(
  'Consul runs plans if the token may only read, and keeps a file named like the status',
  { timeout, tags: 'soak' },
  async (context) => {
    const [cluster, recorder] = [await clusterForTest(1), await recorderForTest()];
    const store = await consulStore(context, { acl: true });
    const startWith = async (rules: string) =>
      cluster.startNode('a', store.flags, {
        ...store.environment,
        CONSUL_HTTP_TOKEN: await store.consul.createToken(rules),
      });
    const warnings = (text: string) => cluster.log('a').filter(({ msg }) => msg.includes(text));
    await store.put('plan.yaml', recorder.plan('1s'));
    await startWith('key "team/plan.yaml" { policy = "read" }');
    const { run } = await cluster.reportAfter('');
    await cluster.processes.kill('a', 'SIGTERM');
    expect(warnings('key "team/plan.yaml.status" { policy = "write" }')).toHaveLength(1);
    expect(cluster.log('a').filter(({ level }) => level === 'error')).toEqual([]);

    await store.put('plan.yaml.status', rowOf(777));
    await store.put('plan.yaml', planFor(recorder.baseUrl, 'plan.yaml.status'));
    await startWith('key_prefix "team/" { policy = "write" }');
    await cluster.reportAfter(run.id);
    await cluster.until('a warning', () => warnings('did not write this key').length === 1);
    expect((await recorder.hits()).numbers).toContain(777);
    expect(await store.status()).toBe(rowOf(777));
  },
);

it('nodes apply the profile for uploads, and save a run when all are shut down', { timeout }, async (context) => {
  const [cluster, recorder, store] = [await clusterForTest(3), await recorderForTest(), await bucketStore(context)];
  const environment = { GCS_STACK_OBJECTS: 'true', CLUSTER_SHUTDOWN_SECS: '120' };
  const profiles = (uploadProfile: string | null) =>
    store.put('plan.yaml.profiles/', JSON.stringify({ profile: 'staging', uploadProfile }));
  const next = statusReader(cluster, store);
  for (const { id } of cluster.members) cluster.startNode(id, { ...store.flags, timings: 'wan' }, environment);
  await cluster.formed();
  await profiles(null);
  await store.put('plan.yaml', recorder.plan('2s'));
  expect((await next('started')).warnings?.[0]).toMatch(/profile staging does not apply/);
  expect((await next('ended')).reports?.map((url) => url.split('.')[1])).toEqual(['json', 'html', 'csv', 'xml', 'md']);
  await profiles('staging');

  const variables = 'variables: { site: "http://127.0.0.1:9" }';
  const staging = `profiles: { staging: { site: "${recorder.baseUrl}" } }`;
  await store.put('plan.yaml', `${recorder.plan('10m').replace(recorder.baseUrl, '${site}')}${variables}\n${staging}`);
  expect((await next('started')).message).toBe(`3 nodes test ${recorder.baseUrl} for 10m, with the profile staging`);
  await cluster.runReaches('running', 2_000);
  await Promise.all(cluster.members.map(({ id }) => cluster.processes.kill(id, 'SIGTERM')));
  expect((await recordsIn(store)).slice(3)).toMatchObject([{ state: 'ended', verdict: 'degraded', exitCode: 123 }]);
  const results = (await store.gcs.results()).map((text) => JSON.parse(text) as RunReport);
  expect(results.map(({ run }) => run.ended)).toEqual(['completed', 'all nodes were shut down']);
  expect((await recorder.hits()).numbers).toHaveLength(results.reduce((sum, { totals }) => sum + totals.requests, 0));
});

it('the last node to shut down saves the run without a majority', { timeout, tags: 'soak' }, async (context) => {
  const [cluster, recorder, store] = [await clusterForTest(2), await recorderForTest(), await bucketStore(context)];
  for (const { id } of cluster.members) cluster.startNode(id, store.flags, { CLUSTER_SHUTDOWN_SECS: '120' });
  await store.put('plan.yaml', recorder.plan('10m'));
  await cluster.runReaches('running', 2_000);
  await cluster.processes.kill('a', 'SIGTERM');
  expect(await store.gcs.results()).toEqual([]);
  await cluster.processes.kill('b', 'SIGTERM');
  expect(await recordsIn(store)).toMatchObject([{ state: 'started' }, { exitCode: 123, reports: { length: 5 } }]);
  const { books } = JSON.parse((await store.gcs.results())[0]!) as RunReport;
  const { length: received } = (await recorder.hits()).numbers;
  expect(books.answered).toBeGreaterThan(0);
  expect(received).toBeGreaterThanOrEqual(books.answered);
  expect(received).toBeLessThanOrEqual(books.fired + books.lost);
});

it('with CONSUL_CONFIG_ONCE, a new cluster runs the old plan only on request', { timeout }, async (context) => {
  const [cluster, recorder, store] = [await clusterForTest(1), await recorderForTest(), await consulStore(context)];
  const start = () => cluster.startNode('a', store.flags, { ...store.environment, CONSUL_CONFIG_ONCE: 'true' });
  const next = statusReader(cluster, store);
  await store.put('plan.yaml', recorder.plan('10m')).then(start);
  await next('started');
  await cluster.processes.kill('a', 'SIGTERM');
  expect(await next('ended')).toMatchObject({ exitCode: 123 });
  rmSync(join(cluster.directory, 'a'), { recursive: true });
  start();
  await everyoneReports(cluster, /an earlier cluster/);
  expect(JSON.parse((await cluster.postTo('a', '/reload', {})).text)).toMatchObject({ created: true });
  await next('started');
});
