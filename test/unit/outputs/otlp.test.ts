import { setImmediate as nextTurn } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { createMeasurements } from '../../../node/src/load/measure/merge.ts';
import type { ReportInput } from '../../../node/src/load/aggregate/build-report.ts';
import type { RunOutput } from '../../../node/src/load/run/output.ts';
import { credentialsFor, type PushFailure, pushByHttp } from '../../../node/src/outputs/otlp/collector.ts';
import { otlpOutput } from '../../../node/src/outputs/otlp/otlp-output.ts';
import { readOtlpSettings } from '../../../node/src/settings/outputs.ts';
import { collectorForTest } from '../../e2e/support/collector.ts';
import { recordingLog } from '../../integration/load/run/target.ts';
import { ManualClock } from '../../support/manual-clock.ts';
import { input, measured, node } from '../load/result/sample.ts';
import { inputWithSplit } from '../load/result/split-sample.ts';

const google = { OTEL_EXPORTER_OTLP_ENDPOINT: 'https://telemetry.googleapis.com' };

describe('the variables of OpenTelemetry', () => {
  it('have their usual meaning and precedence', () => {
    const common = {
      OTEL_EXPORTER_OTLP_ENDPOINT: 'https://otlp.example/base/',
      OTEL_EXPORTER_OTLP_HEADERS: 'Authorization=Basic%20YQ==, x-team = load,',
      OTEL_RESOURCE_ATTRIBUTES: 'service.name=shop,team=a%2Cb',
    };
    const read = readOtlpSettings(common);
    expect(read.url.href).toBe('https://otlp.example/base/v1/metrics');
    expect(read.headers).toEqual({ Authorization: 'Basic YQ==', 'x-team': 'load' });
    expect(read.resource).toEqual({ 'service.name': 'shop', team: 'a,b' });
    const own = readOtlpSettings({
      ...common,
      OTEL_EXPORTER_OTLP_METRICS_ENDPOINT: 'https://metrics.example/in',
      OTEL_EXPORTER_OTLP_METRICS_HEADERS: 'key=1',
      OTEL_SERVICE_NAME: 'load',
    });
    expect([own.url.href, own.headers, own.resource['service.name']]).toEqual([
      'https://metrics.example/in',
      { key: '1' },
      'load',
    ]);
  });

  it.each([
    ['OTEL_EXPORTER_OTLP_ENDPOINT', 'hunter2:4318'],
    ['OTEL_EXPORTER_OTLP_HEADERS', 'Bearer hunter2'],
    ['OTEL_EXPORTER_OTLP_HEADERS', 'key=hunter2%'],
    ['OTEL_EXPORTER_OTLP_METRICS_HEADERS', 'key=hunter2%0D%0Aother: 1'],
    ['OTEL_EXPORTER_OTLP_PROTOCOL', 'grpc'],
    ['OTEL_EXPORTER_OTLP_CERTIFICATE', 'test/no-such-file.pem'],
    ['OTEL_METRIC_EXPORT_INTERVAL', '5s'],
  ])('%s=%s is refused by name, without a secret', (name, value) => {
    const read = (): unknown => readOtlpSettings({ [name]: value });
    expect(read).toThrow(new RegExp(`^${name}: `));
    expect(read).not.toThrow(/hunter2/);
  });

  it.each([
    ['OTEL_EXPORTER_OTLP_METRICS_TEMPORALITY_PREFERENCE', 'Cumulative', 'delta'],
    ['OTEL_EXPORTER_OTLP_METRICS_DEFAULT_HISTOGRAM_AGGREGATION', 'explicit_bucket_histogram', 'explicit'],
    ['OTEL_SDK_DISABLED', 'false', 'true'],
  ])('%s is honoured as %s, and gets a warning as %s', (name, honoured, ignored) => {
    expect(readOtlpSettings({ [name]: honoured }).warnings).toEqual([]);
    expect(readOtlpSettings({ [name]: ignored }).warnings).toEqual([expect.stringContaining(`${name} is ignored`)]);
  });

  it('get a warning that names what Google lacks', () => {
    expect(readOtlpSettings(google).warnings.join()).toContain('without gcp.project_id and location;');
    expect(readOtlpSettings({ ...google, GOOGLE_CLOUD_PROJECT: 'p' }).warnings.join()).toContain('without location;');
  });
});

describe("the machine's token", () => {
  it.each([
    ['https://telemetry.googleapis.com', '', true],
    ['https://telemetry.europe-west1.rep.googleapis.com', '', true],
    ['https://telemetry.googleapis.com', 'Authorization=own', false],
    ['http://telemetry.googleapis.com', '', false],
    ['https://telemetry.googleapis.com.example', '', false],
    ['https://telemetry.googleapis.com@otlp.example', '', false],
    ['https://telemetry.storage.googleapis.com', '', false],
  ])('is used for %s with the headers %j: %s', async (url, headers, isUsed) => {
    const given = { ...google, OTEL_EXPORTER_OTLP_METRICS_ENDPOINT: url, OTEL_EXPORTER_OTLP_HEADERS: headers };
    expect((await credentialsFor(readOtlpSettings(given))) !== null).toBe(isUsed);
  });

  it('goes to the host of the URL, and is not awaited beyond the timeout', async () => {
    const { endpoint, pushed } = await collectorForTest();
    const settings = readOtlpSettings({
      OTEL_EXPORTER_OTLP_ENDPOINT: endpoint,
      OTEL_EXPORTER_OTLP_HEADERS: 'Host=other',
    });
    const [clock, { signal }] = [new ManualClock(), new AbortController()];
    await pushByHttp(settings, clock, () => Promise.resolve(new Headers({ authorization: 'token' })))({}, signal);
    const waiting = pushByHttp(settings, clock, () => new Promise(() => undefined))({}, signal);
    clock.advance(5_000);
    expect(await waiting).toMatchObject({ kind: 'timeout' });
    expect(pushed).toMatchObject([{ headers: { authorization: 'token', host: settings.url.host } }]);
  });
});

describe('a request to a collector', () => {
  it.each([
    [200, 'application/json', '{}', null],
    [200, 'text/plain', 'OK', null],
    [200, 'application/json', '{"partialSuccess":{"rejectedDataPoints":"3"}}', 'rejected: it rejected 3 data points'],
    [200, 'application/x-protobuf', '\n\x02\b\x04', 'rejected: it rejected 4 data points'],
    [200, 'application/x-protobuf', '\n\x07\b\x04\x12\x03old', 'rejected: it rejected 4 data points: old'],
    [
      200,
      'application/json',
      JSON.stringify({ partialSuccess: { rejectedDataPoints: 2, errorMessage: `hunter2\n\x1b${'x'.repeat(999)}` } }),
      `rejected: it rejected 2 data points: ***\\n\\u001b${'x'.repeat(489)}...`,
    ],
    [200, 'text/html', 'OK', null],
    [200, 'text/html', '<h1>Sign in</h1>', expect.stringContaining('rejected: status 200 with an HTML page') as string],
    [401, 'text/plain', 'hunter2 is wrong', 'rejected: status 401 (*** is wrong); check OTEL_EXPORTER_OTLP_HEADERS'],
    [400, 'application/x-protobuf', '\b\x03\x12\x07too old\x1a\x00', 'rejected: status 400 (too old)'],
    [400, 'application/x-protobuf', '\x12\x7f', 'rejected: status 400'],
    [400, 'application/json', '{"code":3,"message":"too old"}', 'rejected: status 400 (too old)'],
    [429, 'application/json', '{"error":{"code":429,"message":"Quota"}}', 'transient: status 429 (Quota)'],
    [502, 'text/html', '<html><title>Error 502</title><style>', 'transient: status 502 (Error 502)'],
    [307, 'text/plain', '', 'rejected: status 307'],
    [503, 'text/plain', '', 'transient: status 503'],
  ])('that gets status %i with %s %j', async (status, type, body, expected) => {
    const { endpoint, pushed } = await collectorForTest((response) =>
      response.writeHead(status, { 'content-type': type, location: '/elsewhere' }).end(body),
    );
    const push = pushByHttp(
      readOtlpSettings({
        OTEL_EXPORTER_OTLP_ENDPOINT: endpoint,
        OTEL_EXPORTER_OTLP_HEADERS: 'Authorization=Bearer%20hunter2',
      }),
      new ManualClock(),
    );
    const failure = await push({}, new AbortController().signal);
    expect(failure && `${failure.kind}: ${failure.why}`).toEqual(expected);
    expect(pushed).toHaveLength(1);
  });

  it.each([
    ['7', 7_000],
    ['Fri, 01 Jan 2100 00:00:00 GMT', expect.any(Number) as number],
    ['soon', undefined],
  ])('reads Retry-After: %s', async (value, expected) => {
    const { endpoint } = await collectorForTest((response) => response.writeHead(429, { 'retry-after': value }).end());
    const push = pushByHttp(readOtlpSettings({ OTEL_EXPORTER_OTLP_ENDPOINT: endpoint }), new ManualClock());
    expect((await push({}, new AbortController().signal))?.retryAfterMs).toEqual(expected);
  });

  it('ends at the timeout, also if the response has begun', async () => {
    const clock = new ManualClock();
    const { endpoint } = await collectorForTest((response) =>
      response.write('{', () => setTimeout(() => clock.advance(5_000), 20)),
    );
    const push = pushByHttp(readOtlpSettings({ OTEL_EXPORTER_OTLP_ENDPOINT: endpoint }), clock);
    expect(await push({}, new AbortController().signal)).toMatchObject({ kind: 'timeout' });
  });
});

/** A run that has been measured for this many seconds, with ten requests in each. */
const runAt = (seconds: number, settled = false): ReportInput =>
  input({
    settled,
    run: { ...input().run, state: settled ? 'finished' : 'running' },
    regions: [{ region: 'eu', measurements: measured(seconds * 10) }],
    nodes: [node('a', {}, { lastInterval: seconds - 1 })],
  });

function largeRun(length: number): ReportInput {
  const plan = { scenarios: [{ name: 'large', steps: Array.from({ length }, (_, at) => ({ name: `s${at}` })) }] };
  return { ...runAt(1), plan, regions: [{ region: 'eu', measurements: createMeasurements(plan) }] };
}

/** A node's output with a fake collector. */
class Rig {
  readonly clock = new ManualClock();
  readonly log = recordingLog();
  readonly requests: string[] = [];
  readonly sentAtMs: number[] = [];
  readonly output: RunOutput;
  input = runAt(0);
  isLeader = true;
  failure: PushFailure | null = null;
  /** The outcomes of the next requests, after which `failure` applies. */
  outcomes: (PushFailure | null)[] = [];

  constructor(environment: Record<string, string> = {}) {
    const settings = readOtlpSettings({ OTEL_EXPORTER_OTLP_ENDPOINT: 'http://kim:pw@otlp.example', ...environment });
    const push = (request: object): Promise<PushFailure | null> => {
      this.requests.push(JSON.stringify(request));
      this.sentAtMs.push(this.clock.nowMs());
      return Promise.resolve(this.outcomes.shift() ?? this.failure);
    };
    const open = otlpOutput({ settings, clock: this.clock, log: this.log }, push);
    this.output = open({ id: 'r-1', input: () => this.input, isReporter: () => this.isLeader });
  }

  /** Lets enough time pass for one push. */
  async reach(next: ReportInput): Promise<void> {
    this.input = next;
    this.clock.advance(5_000);
    await nextTurn();
  }

  async close(): Promise<void> {
    const closed = this.output.close();
    for (let turn = 0; turn < 40; turn++) await nextTurn().then(() => this.clock.advance(500));
    await closed;
  }

  /** The timestamp of each request, in milliseconds since the start. */
  get times(): readonly number[] {
    const startMs = Date.parse(input().run.startedAt!);
    return this.requests.map((request) => Number(/"timeUnixNano":"(\d+)000000"/.exec(request)![1]) - startMs);
  }
}

describe('the push of a run', () => {
  it('is the same from every node, so a deposed leader that is behind cannot make a counter fall', async () => {
    const [a, b] = ['a', 'b'].map((host) => new Rig({ OTEL_RESOURCE_ATTRIBUTES: `host.name=${host},team=load` }));
    for (const seconds of [0, 5, 10]) await a!.reach(runAt(seconds));
    b!.clock.advance(60_000);
    await b!.reach(runAt(5));
    expect(b!.requests).toEqual([a!.requests[1]]);
    expect(a!.times).toEqual([0, 5_000, 10_000]);
    expect(a!.requests[0]).toContain('"team"');
  });

  it('comes only from the leader, which uses no timestamp twice', async () => {
    const rig = new Rig();
    rig.isLeader = false;
    await rig.reach(runAt(5));
    rig.isLeader = true;
    for (const seconds of [5, 6, 7, 7]) await rig.reach(runAt(seconds));
    rig.input = runAt(7, true);
    await rig.close();
    expect(rig.times).toEqual([7_000, 7_001]);

    const follower = new Rig();
    follower.isLeader = false;
    follower.input = runAt(7, true);
    await follower.close();
    expect(follower.requests).toEqual([]);
  });

  it('has no splits', async () => {
    const rig = new Rig();
    const { plan, regions } = inputWithSplit();
    await rig.reach({ ...runAt(5), plan, regions });
    expect(rig.requests.join()).toContain('list products');
    expect(rig.requests.join()).not.toMatch(/pod-a|"instance"|split/);
  });

  it('sends nothing for a run that never began', async () => {
    const rig = new Rig();
    await rig.reach({ ...runAt(0), run: { ...input().run, state: 'scheduled' } });
    rig.input = { ...runAt(0, true), neverBegan: true };
    await rig.close();
    expect(rig.requests).toEqual([]);
  });

  it('warns once of a dead collector, and again after three attempts at the last push', async () => {
    const rig = new Rig();
    rig.failure = { why: 'ECONNREFUSED', kind: 'transient' };
    for (const seconds of [0, 5, 10]) await rig.reach(runAt(seconds));
    rig.input = runAt(12, true);
    await rig.close();
    expect(rig.times).toEqual([0, 5_000, 10_000, 12_001, 12_001, 12_001]);
    expect(rig.log.lines.map(({ level, message }) => `${level}: ${message}`)).toEqual([
      'warn: could not push metrics to http://otlp.example (ECONNREFUSED); the run continues, and the next push that succeeds catches up',
      expect.stringMatching(/^warn: .*ECONNREFUSED.*the last push/),
    ]);
  });

  it('says so if only the last push fails', async () => {
    const rig = new Rig();
    await rig.reach(runAt(5));
    rig.failure = { why: 'status 400', kind: 'rejected' };
    rig.input = runAt(6, true);
    await rig.close();
    expect(rig.log.lines).toMatchObject([
      { level: 'warn', message: expect.stringContaining('lack the end') as string },
    ]);
  });

  it('obeys Retry-After, and gives up the last push if the wait is too long', async () => {
    const rig = new Rig();
    rig.failure = { why: 'status 429', kind: 'transient', retryAfterMs: 14_000 };
    for (const seconds of [0, 5, 10, 15]) await rig.reach(runAt(seconds));
    rig.input = runAt(16, true);
    await rig.close();
    expect(rig.times).toEqual([0, 15_000]);
    expect(rig.log.lines.at(-1)!.message).toMatch(/429.*raise OTEL_EXPORTER_OTLP_TIMEOUT.*the last push/);
  });

  it('repeats only the failed request of the last push, after its Retry-After', async () => {
    const rig = new Rig();
    rig.outcomes = [null, { why: 'status 429', kind: 'transient', retryAfterMs: 3_000 }];
    rig.input = { ...largeRun(200), settled: true };
    await rig.close();
    expect(rig.sentAtMs[2]! - rig.sentAtMs[1]!).toBe(3_000);
    expect(rig.requests.slice(0, 4).map((request) => rig.requests.indexOf(request))).toEqual([0, 1, 1, 3]);
    expect(rig.log.lines).toEqual([]);
  });

  it('keeps five seconds between points for Google, also after a change of leader and at the end', async () => {
    const rig = new Rig(google);
    rig.isLeader = false;
    await rig.reach(runAt(5));
    rig.isLeader = true;
    for (const seconds of [7, 10, 11, 12, 15, 16]) await rig.reach(runAt(seconds));
    rig.input = runAt(16, true);
    await rig.close();
    expect(rig.times).toEqual([11_000, 16_000, 21_000]);
    expect(rig.sentAtMs[2]! - rig.sentAtMs[1]!).toBeGreaterThanOrEqual(5_000);
  });

  it('has explicit buckets on request', async () => {
    const rig = new Rig({ OTEL_EXPORTER_OTLP_METRICS_DEFAULT_HISTOGRAM_AGGREGATION: 'explicit_bucket_histogram' });
    await rig.reach(runAt(1));
    expect(rig.requests[0]).toMatch(
      /"histogram":.*"explicitBounds":\[0.001(,[\d.]+){39}\],"bucketCounts":\[("\d+",?){41}\]/,
    );
  });

  it('splits a large plan into requests that together have each point once', async () => {
    const rig = new Rig();
    await rig.reach(largeRun(600));
    expect(Math.max(...rig.requests.map(({ length }) => length))).toBeLessThan(500_000);
    // Response time and service time for each step, and the lateness of the scenario.
    expect(rig.requests.join('').match(/"zeroCount"/g)).toHaveLength(2 * 600 + 1);
  });
});
