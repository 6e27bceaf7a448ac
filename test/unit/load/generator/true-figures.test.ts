import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { RunSecrets } from '../../../../node/src/load/secrets/run-secrets.ts';
import { parsePlan } from '../../../../node/src/load/plan/parse.ts';
import { decodeMeasurements } from '../../../../node/src/load/measure/encoding/encoding.ts';
import { sumOfSteps } from '../../../../node/src/load/measure/merge.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { exitCodeOf } from '../../../../node/src/load/judge/exit-code.ts';
import { runAgainst, type SimulatedRun, type Site } from './simulated-site.ts';
import { countedBy } from '../../../../node/src/load/result/compat/later-measurements.ts';
import { recentFigures } from '../../../../node/src/load/aggregate/periods.ts';

const hang = 1e9;
const get = (path: string, more = ''): string => `{ request: { method: GET, path: "${path}" }, ${more} }`;

function runOf(
  site: Site,
  { config = '', load = 'model: rps, target: 50', duration = '10s', scenarios = [[get('/')]], thresholds = [''] },
): SimulatedRun {
  const parsed = parsePlan(`version: "1.0"
config: { baseUrl: "https://127.0.0.1", duration: ${duration}, ${config} }
load: { ${load} }
scenarios: [${scenarios.map((steps, at) => `{ name: s${at}, steps: [${steps.join()}] }`).join()}]
thresholds: [${thresholds.map((each) => each && `{ metric: ${each} }`).join()}]`);
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.problems));
  return runAgainst(site, parsed.plan);
}

const reportOf = (...given: Parameters<typeof runOf>): RunReport => runOf(...given).report();
const passedOf = ({ thresholds }: RunReport): unknown => thresholds!.map(({ passed }) => passed);
const isOdd = (atMs: number): boolean => Math.round(atMs / 20) % 2 === 1;

const near = (ms: number, share = 0.03): number =>
  expect.toSatisfy((value: number) => Math.abs(value - ms) <= ms * share + 1, `about ${ms}`) as number;

describe('a request without an answer', () => {
  it('counts with the time that it waited, and fails the upper limits that fall among such requests', () => {
    const report = reportOf(
      { responseMs: (atMs) => (atMs < 7_995 ? 20 : hang) },
      {
        config: 'timeout: 1s',
        thresholds: [
          'responseTime, expect: p50 < 50ms',
          'responseTime, expect: p90 < 5s',
          'serviceTime, from: 9s, expect: p50 < 5s',
          'firstByte, expect: p90 < 5s',
          'responseTime, expect: p90 > 500ms',
          'responseTime, outcome: succeeded, expect: max < 50ms',
        ],
      },
    );
    const atLeast = ['p90', 'p95', 'p99', 'p999', 'max'];
    expect(report.totals.response).toMatchObject({ count: 500, unanswered: 100, p90: near(1_000), atLeast });
    expect(report.thresholds!.map(({ passed }) => passed)).toEqual([true, false, false, false, true, true]);
    expect(report.thresholds![1]).toMatchObject({ actual: near(1_000), atLeast: true });
    expect(report.scenarios[0]!.steps[0]!.slowest![0]).toMatchObject({ error: 'timeout_error', unanswered: true });
  });

  it('counts even if the run ends before its timeout', () => {
    const report = reportOf(
      { responseMs: () => hang },
      { config: 'timeout: 5m, workers: 3', load: 'model: concurrent', thresholds: ['responseTime, expect: p50 < 1m'] },
    );
    expect(report.totals).toMatchObject({ requests: 3, response: { count: 3, unanswered: 3, p50: near(40_000) } });
    expect(report.thresholds).toMatchObject([{ passed: false, atLeast: true }]);
  });

  it('is a failed request if it had the whole graceful stop, except by the first rules', () => {
    const thresholds = [
      'failedRequests, expect: share < 1%',
      'failedIterations, expect: share < 1%',
      'iterationDuration, expect: p90 < 5m',
    ];
    const run = runOf({ responseMs: (atMs) => (atMs < 7_995 ? 20 : hang) }, { config: 'timeout: 5m', thresholds });
    const report = run.report();
    expect(report.totals).toMatchObject({ requests: 500, failedRequests: 100, errors: { timeout_error: 100 } });
    expect(report.timeline!.reduce((sum, { requests }) => sum + requests, 0)).toBe(500);
    expect(report.thresholds).toMatchObject([{ actual: 0.2 }, { actual: 0.2 }, { passed: false, atLeast: true }]);
    const { requests, failed, errors } = sumOfSteps(decodeMeasurements(countedBy({}, run.encoded)));
    expect([requests, failed, errors.size]).toEqual([400, 0, 0]);
  });

  it.each([
    ['thinks', 20, 'thinkTime: 35s', '', 0],
    ['has only just sent a request', 200, 'thinkTime: 30s', '', 0],
    ['waits for a slow target, which a short gracefulStop does not fail', 3_000, '', 'gracefulStop: 0s', 0],
    ['waits for a target that hangs from 32 s on', -1, 'thinkTime: 25s', '', 150],
  ])(
    'leaves its iteration unanswered, unlike the end of the run while a user %s',
    { tags: 'long' },
    (_, ms, think, config, left) => {
      const { books, verdict, totals } = reportOf(
        { responseMs: (atMs) => (ms > 0 ? ms : atMs < 32_010 ? 20 : hang) },
        { scenarios: [[get('/', think), get('/')]], config: `workers: 1000, ${config}` },
      );
      expect(books.unanswered).toBeGreaterThan(0);
      expect([books.unanswered - books.cutShort!, books.balanced, totals.failedRequests]).toEqual([left, true, 0]);
      expect(verdict.kind).toBe(left === 0 ? 'valid' : 'degraded');
    },
  );

  it('is not what fails a limit on failed iterations, if all of them are only cut short', () => {
    const scenarios = [[get('/', 'thinkTime: 1m')]];
    const thresholds = ['failedIterations, expect: share < 1%'];
    const report = reportOf({ responseMs: () => 20 }, { scenarios, thresholds, config: 'workers: 1000' });
    expect([report.books.cutShort, passedOf(report), exitCodeOf(report)]).toEqual([500, [true], 0]);
  });

  it('is not a stream that has sent events and stays open', () => {
    const report = reportOf(
      { responseMs: () => 20, answer: () => ({ status: 200, body: 'tick\n' }), staysOpen: true },
      {
        scenarios: [[get('/', 'stream: { format: lines }')]],
        config: 'gracefulStop: 2s, workers: 1000',
        thresholds: ['failedRequests, expect: share < 1%'],
      },
    );
    expect([report.stalls, report.books.cutShort, passedOf(report)]).toEqual([undefined, 500, [true]]);
    expect(report.totals.bytesReceived).toBeGreaterThan(0);
  });

  it('has not failed if it was sent just before that time ran out', () => {
    const scenarios = [[get('/', 'thinkTime: 30s'), get('/')]];
    const { totals } = reportOf({ responseMs: () => 200 }, { scenarios, duration: '1s' });
    expect([totals.failedRequests, totals.response.unanswered]).toEqual([0, undefined]);
  });

  it('makes lower bounds of the mean and of the duration of iterations', () => {
    const thresholds = [
      'responseTime, expect: mean < 800ms',
      'iterationDuration, expect: p99 < 2s',
      'iterationDuration, expect: p25 < 2s',
    ];
    const half = reportOf({ responseMs: (atMs) => (isOdd(atMs) ? hang : 10) }, { config: 'timeout: 1s', thresholds });
    expect(half.thresholds).toMatchObject([
      { passed: false, atLeast: true },
      { passed: false, atLeast: true },
      { passed: true },
    ]);
    const one = reportOf({ responseMs: (atMs) => (atMs < 15 ? hang : 10) }, { config: 'timeout: 1s', thresholds });
    expect(one.thresholds![0]).toMatchObject({ passed: true, atLeast: true });
  });

  it.each([
    ['times out', 'timeout: 6s', hang, 200 / 350],
    ['is given up', 'timeout: 5m', hang, 200 / 350],
    ['is answered', 'timeout: 1m', 9_000, 0],
  ])('belongs to the time window in which it began if it %s after that', (_how, config, slowMs, share) => {
    const report = reportOf(
      { responseMs: (atMs) => (atMs > 2_995 && atMs < 6_995 ? slowMs : 5) },
      {
        config,
        thresholds: [
          'failedRequests, from: 1s, to: 8s, expect: share < 1%',
          'responseTime, from: 1s, to: 8s, expect: p99 < 500ms',
          'firstByte, from: 6s, to: 7s, expect: min > 5s',
          'responseTime, to: 3s, expect: max < 500ms',
          'responseTime, from: 7s, to: 8s, expect: max < 500ms',
          'requests, from: 1s, to: 8s, expect: count > 280',
        ],
      },
    );
    expect(report.thresholds![0]!.actual).toBeCloseTo(share, 3);
    expect(passedOf(report)).toEqual([share === 0, false, true, true, true, false]);
  });

  it('stops the run before its timeout, unless there are too few to matter', () => {
    const plan = {
      config: 'timeout: 30s',
      duration: '15s',
      thresholds: ['responseTime, expect: p95 < 1s, abortOnFail: true'],
    };
    expect(runOf({ responseMs: (atMs) => (atMs < 6_000 ? 20 : hang) }, plan).stopMs).toBe(8_000);
    expect(runOf({ responseMs: (atMs) => (atMs > 100 && atMs % 600 < 20 ? 5_000 : 20) }, plan).stopMs).toBeNull();
  });

  it('is not blamed on the generators if it fills the limit of iterations in flight', () => {
    const { verdict } = reportOf({ responseMs: () => hang }, { config: 'timeout: 5s, workers: 20' });
    expect(verdict).toMatchObject({ kind: 'generator-limited', limitedBy: 'inFlight' });
  });
});

describe('a connection that is reset', () => {
  const config = 'connections: perRequest';
  const thresholds = [
    'responseTime, expect: max < 300ms',
    'serviceTime, expect: p75 < 300ms',
    'responseTime, expect: mean < 500ms',
    'responseTime, expect: p25 < 300ms',
    'firstByte, expect: p75 < 300ms',
  ];

  it('counts with the time that its request waited', () => {
    const site = { resets: isOdd, responseMs: (atMs: number) => (isOdd(atMs) ? 1_500 : 10) };
    const report = reportOf(site, { config, thresholds });
    expect(passedOf(report)).toEqual([false, false, false, true, false]);
    expect(report.totals.outcomes!.failed).toMatchObject({ count: 250, p50: near(1_500) });
    expect(report.totals.phases!.firstByte).toMatchObject({ count: 500, p90: near(1_500), perRequest: near(755) });
    expect(report.scenarios[0]!.steps[0]!.slowest![0]).toMatchObject({ error: 'reset_error', ms: near(1_500) });
  });

  it.each([1, 200])('after %d ms neither improves a value nor makes it a bound', (resetMs) => {
    const resets = (atMs: number): boolean => atMs % 500 > 20;
    const report = reportOf({ resets, responseMs: (atMs) => (resets(atMs) ? resetMs : 600) }, { config, thresholds });
    expect(report.thresholds!.map(({ actual, atLeast }) => [actual, atLeast])).toEqual(
      thresholds.map(() => [near(600), undefined]),
    );
    expect(passedOf(reportOf({ resets: () => true, responseMs: () => resetMs }, { config, thresholds }))).toEqual(
      thresholds.map(() => false),
    );
  });
});

describe('the timeline', () => {
  const stalling: Site = {
    responseMs: (atMs, request) =>
      request.includes('/quick') ? 60 : atMs > 3_300 && atMs < 9_000 ? 9_800 - atMs : 800,
  };
  const scenarios = [[get('/quick')], [get('/slow')]];

  it('does not improve while one of two steps stalls, and marks that', () => {
    const { timeline, stalls } = reportOf(stalling, { scenarios, duration: '12s' });
    expect(Math.min(...timeline!.slice(1, 12).map(({ response }) => response.p99))).toBeGreaterThan(780);
    expect(timeline![7]!.response).toMatchObject({
      p99: near(4_700, 0.06),
      atLeast: expect.arrayContaining(['p99']) as [],
    });
    expect(stalls).toMatchObject([
      { fromMs: near(3_300, 0.15), toMs: 9_000, longestWaitMs: near(5_700), subject: 'step:s1/Step 1' },
    ]);
  });

  it('keeps a stall when its seconds are merged into wider periods', { tags: 'long' }, () => {
    const { timeline, stalls } = reportOf(stalling, { scenarios, duration: '11m', load: 'model: rps, target: 4' });
    expect(timeline![0]!.toMs).toBe(2_000);
    expect(stalls).toMatchObject([{ toMs: 9_000 }]);
  });

  it('neither inflates a few hanging requests nor takes a slow target for a stalled one', () => {
    let requests = 0;
    const few = reportOf({ responseMs: () => (requests++ % 50 === 0 ? hang : 20) }, { duration: '40s' });
    expect(new Set(few.timeline!.slice(2, 40).map(({ response }) => response.atLeast?.join()))).toEqual(
      new Set(['p99,max']),
    );
    expect(few.stalls?.filter(({ toMs }) => toMs <= 40_000) ?? []).toEqual([]);
    expect(reportOf({ responseMs: () => 3_000 }, {}).stalls).toBeUndefined();
  });
});

/** Returns the stalls, and whether the live figures ever said that the target is silent. */
function blameIn(run: SimulatedRun): unknown {
  const series = run.reportInput().timeline.run;
  return [run.report().stalls ?? [], series.some(({ to }) => to <= 10 && recentFigures(series, to)!.silentMs > 0)];
}

describe.each(['node', 'generator'] as const)('a pause of the %s', (of) => {
  const pause = { of, fromMs: 3_050, toMs: 6_100 };

  it.each(['30s', '1s'])('is no stall, although some requests are always open (timeout %s)', (timeout) => {
    let requests = 0;
    const responseMs = (): number => (++requests % 20 === 0 ? 6_000 : 20);
    expect(blameIn(runOf({ responseMs, pause }, { config: `timeout: ${timeout}` }))).toEqual([[], false]);
  });

  it('is named in the verdict, which advises no more cores', () => {
    const { reasons } = reportOf({ responseMs: () => 200, pause }, { load: 'model: rps, target: 200' }).verdict;
    expect(reasons.join()).toContain('machine was paused');
    expect(reasons.join()).not.toMatch(/core|CPU/);
  });

  it('does not hide a stall that follows it', () => {
    const run = runOf({ responseMs: (atMs) => (atMs > 7_000 ? 10_500 - atMs : 20), pause }, {});
    expect(blameIn(run)).toMatchObject([[{ fromMs: near(7_000), toMs: 10_000 }], true]);
  });
});

it.each([
  ['POST', 'is a stall if earlier streams began promptly', 4_000, [[{ fromMs: near(4_000, 0.25) }], true]],
  ['POST', 'is a quiet feed after a single broadcast', 500, [[], false]],
  ['GET', 'is a quiet feed', 4_000, [[], false]],
])('a %s stream without a first event %s', (method, _what, quietFromMs, blame) => {
  const answer = (atMs: number) => ({ status: 200, body: atMs < quietFromMs ? 'tick\n' : '' });
  const scenarios = [[`{ request: { method: ${method}, path: / }, stream: { format: lines, until: 'true' } }`]];
  for (const config of ['timeout: 1s', 'timeout: 5s']) {
    const plan = { scenarios, config, load: 'model: rps, target: 5' };
    const run = runOf({ responseMs: () => 20, answer, staysOpen: true }, plan);
    expect(blameIn(run)).toMatchObject(blame);
    expect(run.steps.errors.get('timeout_error')).toBeGreaterThan(20);
  }
});

describe('quick errors', () => {
  it('are kept apart from successes, and a threshold tells if it passes only thanks to them', () => {
    let requests = 0;
    const report = reportOf(
      {
        answer: () => ({ status: requests++ % 25 === 0 ? 200 : 503 }),
        responseMs: () => (requests % 25 === 1 ? 600 : 5),
      },
      {
        thresholds: [
          'responseTime, expect: p95 < 300ms',
          'responseTime, from: 2s, expect: p95 < 300ms',
          'firstByte, expect: p95 < 300ms',
          'iterationDuration, expect: p95 < 300ms',
          'responseTime, expect: p95 < 700ms',
          'responseTime, status: 2xx, expect: p95 < 300ms',
          'serviceTime, outcome: failed, expect: p95 < 10ms',
          'responseTime, status: 429, expect: p95 < 1ms',
          'responseTime, status: 201, expect: p95 < 1s',
          'requests, outcome: succeeded, expect: count >= 20',
        ],
      },
    );
    expect(report.totals.outcomes).toMatchObject({
      succeeded: { count: 20, p50: near(600) },
      failed: { count: 480, p50: near(5, 0.3) },
    });
    expect(report.thresholds!.map(({ passed, withoutFailed }) => [passed, withoutFailed])).toEqual([
      [true, near(600)],
      [true, near(600)],
      [true, near(600)],
      [true, near(600)],
      ...[true, false, true, null, false, true].map((passed) => [passed, undefined]),
    ]);
  });

  it('do not raise the load of users who think', () => {
    const scenarios = [[get('/', 'thinkTime: 600ms'), get('/next', 'thinkTime: 400ms')]];
    const site = { responseMs: () => 40, answer: () => ({ status: 503 }) };
    const { totals, books, verdict } = reportOf(site, { scenarios, config: 'workers: 5', load: 'model: concurrent' });
    expect(totals).toMatchObject({ requests: 50, failedIterations: 50, response: { max: near(45, 0.2) } });
    expect([books.heldUserMs, verdict.kind]).toEqual([0, 'valid']);
  });
});

describe('a step that cannot be built', () => {
  it('is a failure, but no request', () => {
    const steps = [get('/', 'extract: [{ type: header, name: id, header: X-Id }]'), get('/${id}')];
    const thresholds = ['failedRequests, expect: share < 1%', 'requests, expect: perSecond > 60'];
    const report = reportOf({ responseMs: () => 5 }, { scenarios: [steps], thresholds });
    expect(report.totals).toMatchObject({ requests: 500, notBuilt: 500, failedRequests: 500, requestsPerSecond: 50 });
    expect(report.timeline![3]).toMatchObject({ requests: 50, notBuilt: 50, errors: { template_error: 50 } });
    expect(report.thresholds).toMatchObject([{ actual: 0.5, judgesFailures: true }, { actual: 50 }]);
    expect(report.verdict.kind).toBe('valid');
  });

  it('names the variable, and says what its extraction found', () => {
    const steps = [get('/', 'extract: [{ type: jsonPath, name: id, jsonPath: "$[*]" }]'), get('/${id}')];
    const site = { responseMs: () => 5, answer: () => ({ status: 200, body: '[]' }) };
    expect(reportOf(site, { scenarios: [steps], duration: '1s' }).totals.errorReasons!.template_error).toBe(
      '${id} is not set, because its extraction found nothing',
    );
  });

  it('degrades the run if the iteration has sent nothing', () => {
    const report = reportOf({ responseMs: () => 5 }, { scenarios: [[get('/${env.NOT_READ}')]] });
    expect(report.verdict).toMatchObject({ kind: 'degraded', reasons: [expect.stringContaining('500 of 500')] });
    expect(exitCodeOf(report)).toBe(99);
  });
});

it('phases tell a slow handshake from a slow first byte and a slow download, and add up to the service time', () => {
  const site = { responseMs: () => 100, roundTripMs: 30, downloadMs: 200, answer: () => ({ status: 200, body: 'ok' }) };
  const thresholds = ['tls, expect: p95 < 20ms', 'download, expect: mean < 210ms', 'lookup, expect: max < 1ms'];
  const report = reportOf(site, { config: 'connections: perRequest', thresholds });
  const { phases, service } = report.totals;
  expect(phases).toMatchObject({
    connect: { count: 500, p50: near(30) },
    tls: { p50: near(31) },
    firstByte: { p50: near(100) },
    download: { p50: near(200) },
  });
  expect(Object.values(phases!).reduce((sum, { perRequest }) => sum + perRequest, 0)).toEqual(near(service.mean, 0));
  expect(report.thresholds!.map(({ passed }) => passed)).toEqual([false, true, null]);
});

describe('examples', () => {
  const traced = new Map<string, number>();
  const site: Site = {
    responseMs: (atMs) => (Math.round(atMs) % 3_000 === 2_000 ? 900 : 10),
    answer(atMs, request) {
      traced.set(/^traceparent: 00-(\w{32})-\w{16}-01\r$/m.exec(request)?.[1] ?? '', atMs);
      const echo = '{"code":"deadlock","sent":"hunter2-key","password":"s3cret"}';
      return { status: atMs < 5_000 ? 500 : 503, body: `${echo}\n${'x'.repeat(50_000)}` };
    },
  };
  const stepWith = (config: string): RunReport['scenarios'][number]['steps'][number] =>
    reportOf(site, { config: `customHeaders: "X-Api-Key: hunter2-key", ${config}` }).scenarios[0]!.steps[0]!;

  it('are few, cover each status, hide credentials, and name their traces', () => {
    const { examples, slowest } = stepWith('showBodies: true, traceparent: true');
    expect(examples!.map(({ status, atMs }) => [status, atMs])).toEqual([
      [500, 0],
      [503, near(5_000)],
      [500, 20],
    ]);
    expect(examples![0]).toMatchObject({ node: 'a', error: 'server_error' });
    expect(examples![0]!.body).toBe(`${'{"code":"deadlock","sent":"***","password":"***"} '.padEnd(199, 'x')}…`);
    expect(traced.size).toBe(500);
    for (const { traceId, atMs } of [...examples!, ...slowest!])
      expect(Math.abs(traced.get(traceId!)! - atMs)).toBeLessThan(10);
    expect(slowest!.map(({ ms }) => ms)).toEqual([near(900), near(900), near(900)]);
  });

  it('have no bodies, addresses or trace ids unless the plan asks for them', () => {
    expect(Object.keys(stepWith('').examples![0]!)).toEqual([
      'atMs',
      'ms',
      'node',
      'status',
      'error',
      'sentAt',
      'request',
    ]);
  });

  it('mask only the slow requests that remain, even if each request is slower than the one before', () => {
    const maskFor = vi.spyOn(RunSecrets.prototype, 'maskFor');
    onTestFinished(() => maskFor.mockRestore());
    const report = reportOf({ responseMs: (atMs) => 10 + atMs / 100 }, { config: 'showBodies: true' });
    const { requests, slowest } = report.scenarios[0]!.steps[0]!;
    expect(slowest!.filter(({ url }) => url !== undefined)).toHaveLength(3);
    expect(maskFor.mock.calls.length).toBeLessThan(requests / 10);
  });
});
