import type { RequestListener } from 'node:http';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { gzipSync } from 'node:zlib';
import { afterEach, describe, expect, it, onTestFinished, type TestContext, vi } from 'vitest';
import type { Clock } from '../../../node/src/lib/clock.ts';
import { coverageOf, type Reading } from '../../../node/src/load/measure/metrics/readings.ts';
import { type MonitoredPlan, Monitor } from '../../../node/src/load/run/monitoring/monitor.ts';
import { readSettings } from '../../../node/src/settings/read.ts';
import { availableOrSkip } from '../../support/available.ts';
import { CloudMonitoring, monitoringHost } from '../../support/cloud-monitoring.ts';
import { Principal } from '../../support/cloud/iam/principal.ts';
import { type CredentialKind, type FakeGoogle, startGoogle } from '../../support/google-doors/credentials.ts';
import { planOf } from '../../unit/load/plan/a-plan.ts';
import { openServer } from '../load/generator/run-iterations.ts';

const minuteMs = 60_000;
const durationMs = 5 * minuteMs;
const project = 'shop-project';
const never = new AbortController().signal;

afterEach(() => vi.unstubAllEnvs());

/** Skips each wait, so that Google's own intervals and delays cost no time. */
class SkippingClock implements Clock {
  #nowMs = 0;
  readonly nowMs = (): number => this.#nowMs;

  at(atMs: number, callback: () => void): () => void {
    const turn = setImmediate(() => {
      this.#nowMs = Math.max(this.#nowMs, atMs);
      callback();
    });
    return () => clearImmediate(turn);
  }
}

function monitored(monitoring: object, query?: string, config: object = {}): MonitoredPlan {
  const plan = planOf(
    JSON.stringify({
      version: '1.0',
      config: { baseUrl: 'https://shop.example', duration: '5m', ...config },
      load: { model: 'rps', target: 1 },
      scenarios: [{ name: 'only', steps: [{ request: { path: '/' } }] }],
      monitoring: { googleProject: project, ...monitoring },
      ...(query !== undefined && { metrics: { own: { query } } }),
    }),
  );
  return { plan, secrets: () => Promise.resolve({}) };
}

async function useGoogle(answer: RequestListener, kind: CredentialKind = 'machine'): Promise<FakeGoogle> {
  const google = await startGoogle(kind);
  google.hosts.set(monitoringHost, answer);
  for (const [name, value] of Object.entries(google.environment)) vi.stubEnv(name, value);
  const trusted = getCACertificates();
  setDefaultCACertificates([google.ca]);
  onTestFinished(() => setDefaultCACertificates(trusted));
  return google;
}

/** The load ends at 0 on the clock. */
const startUnixMs = Date.UTC(2026, 10, 2, 12, 0, 3);

function machine(settings: Readonly<Record<string, string>> = {}) {
  const clock = new SkippingClock();
  const unixMs = (): number => startUnixMs + durationMs + clock.nowMs();
  const monitor = new Monitor(readSettings({ PLAN_GOOGLE_PROJECTS: project, ...settings }), clock, unixMs);
  const warnings: string[] = [];
  return {
    clock,
    unixMs,
    warnings,
    check: (plan: MonitoredPlan) => monitor.check(plan, (text) => warnings.push(text), never),
    read: async (plan: MonitoredPlan): Promise<Readonly<Record<string, Reading>>> => {
      const readings = await monitor.read(plan, { startUnixMs, durationMs }, never);
      return Object.fromEntries(readings.map((reading) => [reading.name, reading]));
    },
  };
}

const accountWith = (role: string): Principal => new Principal('the account', [{ role }]);

async function prepare(context: TestContext, settings?: Readonly<Record<string, string>>) {
  const google = await availableOrSkip(context, () => CloudMonitoring.start());
  onTestFinished(google.close);
  await useGoogle(google.handle);
  const node = machine(settings);
  google.unixMs = node.unixMs;
  google.callerOf = (token) => (token === 'account' ? accountWith('roles/monitoring.viewer') : null);
  /** Samples once a minute around the run. Minute 0 is the first one in the run, and minute 5 the first after it. */
  const everyMinute = (name: string, labels: object, valueOf: (minute: number) => number, phaseMs = 20_000): void => {
    for (let minute = -5; minute < 12; minute++)
      google.sample(
        name,
        { project_id: project, ...labels },
        startUnixMs + phaseMs + minute * minuteMs,
        valueOf(minute),
      );
  };
  return { google, everyMinute, ...node };
}

const valuesOf = (reading: Reading): readonly number[] | string =>
  coverageOf(reading, 0, durationMs).missing ??
  reading.series.flatMap(({ samples }) => samples.map(([, value]) => Number(value.toFixed(3))));
const allValuesOf = (readings: Readonly<Record<string, Reading>>): object =>
  Object.fromEntries(Object.entries(readings).map(([name, reading]) => [name, valuesOf(reading)]));
const sixTimes = (value: number): readonly number[] => Array<number>(6).fill(value);

const run = 'run_googleapis_com:container_';
const sql = 'cloudsql_googleapis_com:database_';
const ofService = (name: string, revision = '00001'): object => ({
  monitored_resource: 'cloud_run_revision',
  service_name: name,
  revision_name: `${name}-${revision}`,
});
const ofDatabase = (name: string): object => ({
  monitored_resource: 'cloudsql_database',
  database_id: `${project}:${name}`,
});

describe('the presets', () => {
  it('give the values of one service of Cloud Run, at the times of their samples', async (context) => {
    const { everyMinute, check, read, warnings } = await prepare(context);
    const shop = ofService('shop');
    everyMinute(`${run}instance_count`, { ...shop, state: 'active' }, (minute) => Math.max(1, minute + 1));
    everyMinute(`${run}instance_count`, { ...ofService('shop', '00002'), state: 'idle' }, () => 2);
    everyMinute(`${run}instance_count`, { ...ofService('other'), state: 'active' }, () => 100);
    everyMinute(`${run}instance_count`, { ...shop, project_id: 'other-project', state: 'active' }, () => 100);
    everyMinute(`${run}startup_latencies_count`, shop, (minute) => 100 + 3 * minute);
    // Each minute has 100 observations. The 95th lies in the middle of its bucket.
    const buckets = { cpu: { '0.5': 90, '0.7': 100, '+Inf': 100 }, memory: { '0.2': 90, '0.4': 100, '+Inf': 100 } };
    for (const [resource, counts] of Object.entries(buckets))
      for (const [le, count] of Object.entries(counts))
        everyMinute(`${run}${resource}_utilizations_bucket`, { ...shop, le }, (minute) => count * (minute + 10));
    const plan = monitored({ cloudRun: 'shop' });
    expect([await check(plan), warnings]).toEqual([null, []]);
    const readings = await read(plan);
    expect(allValuesOf(readings)).toEqual({
      'cloudRun.instances': [3, 4, 5, 6, 7, 8],
      'cloudRun.coldStarts': sixTimes(6),
      'cloudRun.cpu': sixTimes(0.6),
      'cloudRun.memory': sixTimes(0.3),
    });
    const times = readings['cloudRun.instances']!.series[0]!.samples.map(([atMs]) => atMs / 1_000);
    expect(times).toEqual([20, 80, 140, 200, 260, 320]);
  });

  it('count no cold starts while a service has instances, but nothing for a misspelt service', async (context) => {
    const { everyMinute, check, read, warnings } = await prepare(context);
    everyMinute(`${run}instance_count`, { ...ofService('shop'), state: 'active' }, () => 1);
    expect(valuesOf((await read(monitored({ cloudRun: 'shop' })))['cloudRun.coldStarts']!)).toEqual(sixTimes(0));
    const misspelt = monitored({ cloudRun: 'shpo' });
    expect([await check(misspelt), warnings[0]]).toEqual([null, expect.stringContaining('has no series yet')]);
    expect(Object.values(allValuesOf(await read(misspelt)))).toEqual(
      Array(4).fill(expect.stringContaining('no series')),
    );
  });

  it('give the values of PostgreSQL and of MySQL', async (context) => {
    const { everyMinute, read } = await prepare(context);
    const [orders, users] = [ofDatabase('orders'), ofDatabase('users')];
    everyMinute(`${sql}cpu_utilization`, orders, () => 0.25);
    everyMinute(`${sql}cpu_utilization`, users, () => 0.75);
    everyMinute(`${sql}memory_utilization`, orders, () => 0.5);
    everyMinute(`${sql}postgresql_num_backends`, { ...orders, database: 'orders' }, () => 40);
    everyMinute(`${sql}postgresql_num_backends`, { ...orders, database: 'postgres' }, () => 2);
    everyMinute(`${sql}network_connections`, users, () => 7);
    expect(allValuesOf(await read(monitored({ cloudSql: 'orders' })))).toEqual({
      'cloudSql.cpu': sixTimes(0.25),
      'cloudSql.memory': sixTimes(0.5),
      'cloudSql.connections': sixTimes(42),
    });
    expect(valuesOf((await read(monitored({ cloudSql: 'users' })))['cloudSql.connections']!)).toEqual(sixTimes(7));
  });

  it.for([
    ['cloudRun', 1_000],
    ['cloudRun', 59_000],
    ['cloudSql', 1_000],
    ['cloudSql', 59_000],
  ] as const)('%s waits for a peak that is sampled %d ms after the load', async ([key, phaseMs], context) => {
    const { everyMinute, read } = await prepare(context);
    const peak = (minute: number): number => (minute === 5 ? 1 : 0);
    everyMinute(`${run}instance_count`, ofService('shop'), peak, phaseMs);
    everyMinute(`${sql}cpu_utilization`, ofDatabase('shop'), peak, phaseMs);
    const [first] = Object.values(await read(monitored({ [key]: 'shop' })));
    expect(valuesOf(first!)).toEqual([0, 0, 0, 0, 0, 1]);
  });

  it('do not take the repeated last sample for the end, if the delay is too short', async (context) => {
    const { everyMinute, read } = await prepare(context);
    everyMinute(`${sql}cpu_utilization`, ofDatabase('orders'), () => 0.1);
    const readings = await read(monitored({ cloudSql: 'orders', delay: '2m' }));
    expect(valuesOf(readings['cloudSql.cpu']!)).toContain('raise monitoring.delay');
  });
});

describe("Google's errors", () => {
  const plan = monitored({ cloudSql: 'orders' });

  it('refuse a run at once, with their remedy', async (context) => {
    const { google, check, clock } = await prepare(context);
    expect(await check(monitored({}, `sum(${run}instance_count)`))).toMatch(/own .*400 .*monitored_resource/);
    expect(await check(monitored({}, 'sum('))).toMatch(/own .*400 .*parse error/);
    google.callerOf = () => accountWith('roles/monitoring.metricWriter');
    expect(await check(plan)).toMatch(/403 .*timeSeries.list denied.*roles\/monitoring.viewer on shop-project/);
    google.disabledIn.add(project);
    expect(await check(plan)).toMatch(/403 .*it is disabled.*enable monitoring.googleapis.com/);
    google.callerOf = () => null;
    expect(await check(plan)).toMatch(/401 .*invalid authentication credentials/);
    expect(clock.nowMs()).toBe(0);
  });

  it.for([
    [9, null],
    [11, expect.stringContaining('roles/monitoring.viewer')],
  ] as const)('let a new node wait ten minutes for a role that takes %d', async ([minutes, refusal], context) => {
    const { google, check, clock, warnings } = await prepare(context, { PLAN_GOOGLE_ROLE_WAIT_SECS: '600' });
    google.callerOf = () =>
      accountWith(clock.nowMs() < minutes * minuteMs ? 'roles/monitoring.metricWriter' : 'roles/monitoring.viewer');
    expect([await check(plan), warnings[0]]).toEqual([refusal, expect.stringContaining('waiting for a new role')]);
  });

  it('cost no values if they pass, and are the reason if they last', async (context) => {
    const { google, everyMinute, read } = await prepare(context);
    everyMinute(`${sql}cpu_utilization`, ofDatabase('orders'), () => 0.25);
    google.outages.push(429, 503);
    expect(valuesOf((await read(plan))['cloudSql.cpu']!)).toEqual(sixTimes(0.25));
    google.outages.push(...Array<503>(100).fill(503));
    expect(Object.values(allValuesOf(await read(plan)))).toEqual(Array(3).fill(expect.stringMatching(/503/)));
  });
});

describe('the token', () => {
  const plan = monitored({}, 'up');
  const noSeries = JSON.stringify({ status: 'success', data: { resultType: 'matrix', result: [] } });

  /** Starts a server that no request may reach. */
  async function bystander(): Promise<{ readonly url: string; readonly seen: readonly unknown[] }> {
    const seen: unknown[] = [];
    const { url, close } = await openServer(({ headers }, response) => {
      seen.push(headers);
      response.end(noSeries);
    });
    onTestFinished(close);
    return { url, seen };
  }

  it.each<[CredentialKind, string]>([
    ['machine', 'account'],
    ['impersonation', 'account'],
    ['federation', 'account'],
    ['user', 'user'],
  ])('of the credentials "%s" follows no redirect', async (kind, token) => {
    const { url, seen } = await bystander();
    const sent: unknown[] = [];
    await useGoogle(({ headers }, response) => {
      sent.push(headers.authorization);
      response.writeHead(307, { location: url }).end();
    }, kind);
    expect(await machine().check(plan)).toContain('follows no redirect');
    expect([sent, seen]).toEqual([[`Bearer ${token}`], []]);
  });

  it("takes neither the plan's proxy, nor its address for the host, nor its trust in any certificate", async () => {
    const { url, seen } = await bystander();
    let requests = 0;
    await useGoogle((_request, response) => void response.end(noSeries, () => requests++));
    const diverted = {
      baseUrl: `https://${monitoringHost}`,
      resolveTargetAddr: `${monitoringHost}:${new URL(url).host}`,
    };
    for (const config of [{ proxy: url }, diverted])
      expect(await machine().check(monitored({}, 'up', config))).toBeNull();
    expect([requests, seen]).toEqual([2, []]);
    // A new stand-in, because an open connection would not be checked again.
    await useGoogle((_request, response) => void response.end(noSeries, () => requests++));
    setDefaultCACertificates([]);
    expect(await machine().check(monitored({}, 'up', { skipTlsVerify: true }))).toMatch(/no answer: .*certificate/);
    expect(requests).toBe(2);
  });

  it('is not sent for a project that the machine does not list', async () => {
    let requests = 0;
    await useGoogle((_request, response) => void response.end(noSeries, () => requests++));
    const { check, read } = machine({ PLAN_GOOGLE_PROJECTS: `${project}-2` });
    expect([await check(plan), (await read(plan)).own!.missing, requests]).toEqual([
      expect.stringContaining('tutti:monitoredProjects'),
      expect.stringContaining('tutti:monitoredProjects'),
      0,
    ]);
  });

  it.each(['with its length', 'in chunks', 'compressed'])('gets no answer of more than 10 MiB %s', async (how) => {
    let padding = 0;
    await useGoogle((_request, response) => {
      const body = noSeries.padEnd(10 * 2 ** 20 + padding);
      if (how === 'compressed') response.setHeader('content-encoding', 'gzip').end(gzipSync(body));
      else if (how === 'in chunks') response.write(body, () => response.end());
      else response.end(body);
    });
    expect(await machine().check(plan)).toBeNull();
    padding = 1;
    expect(await machine().check(plan)).toContain('its answer is larger than 10 MiB');
  });
});
