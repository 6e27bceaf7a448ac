import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Worker } from 'node:worker_threads';
import { gzipSync } from 'node:zlib';
import { expect, it, onTestFinished, vi } from 'vitest';
import { deferred } from '../../../../node/src/lib/async/deferred.ts';
import { monotonicMs } from '../../../../node/src/lib/clock.ts';
import { createEngine } from '../../../../node/src/load/generator/create-engine.ts';
import { KeptResponse } from '../../../../node/src/load/generator/http/kept-response.ts';
import { ReadingThread } from '../../../../node/src/load/generator/reading/reading-thread.ts';
import type { ReadingJob } from '../../../../node/src/load/generator/reading/thread-messages.ts';
import { ReadingCost } from '../../../../node/src/load/generator/scenario/reading/reading-cost.ts';
import { readerCostsOf } from '../../../../node/src/load/judge/reading-limit.ts';
import { metricOf } from '../../../../node/src/load/measure/extras.ts';
import { addMeasurements, createMeasurements } from '../../../../node/src/load/measure/merge.ts';
import { planOf } from '../../../unit/load/plan/a-plan.ts';

const items = Array.from({ length: 500 }, (_, at) => `<item id="${at}">lamp ${at}</item>`);
const page = gzipSync(`<list>${items.join('')}</list>`);

const planText = (port: number): string => `version: '1.0'
config: { baseUrl: 'http://127.0.0.1:${port}', duration: 1h, timeout: 10m }
load: { model: concurrent, users: 1 }
variables: { word: lamp }
metrics: { wait: { type: time }, unknown: { type: value } }
scenarios:
  - name: shop
    steps:
      - set: { wanted: '\${iteration % 500}', kept: earlier, gone: earlier }
      - name: list
        request: { method: GET, path: /list }
        repeat: { until: 'response.cookies.visit == "v1" && response.path == "/list"', max: 2 }
        assertions: [{ type: bodyContains, text: '\${word} \${wanted}' }]
        extract:
          - { type: xpath, name: any, xpath: //@id, pick: random }
          - { type: css, name: title, css: 'item[id="\${wanted}"]' }
          - { type: xpath, name: even, xpath: '//item[\${wanted} mod 2 = 0]/@id', pick: random, default: odd }
          - { type: regex, name: kept, regex: 'absent (.)', keep: true }
          - { type: regex, name: gone, regex: 'absent (.)', keep: false }
          - { type: cookie, name: visit, cookie: visit }
        record: { wait: 'duration("2s")', unknown: response.json.size }
      - name: wrong
        request: { method: GET, path: /list }
        assertions: [{ type: xpath, path: 'count(//item)', expected: 1 }]
        onFailure: continue
      - name: order
        request: { method: GET, path: '/order?\${any},\${title},\${even},\${kept},\${has(vars.gone)},\${visit},\${randomInt(1, 1000000)}' }`;

/** Starts the plan. `orders` are what the target has received of the extracted values. */
async function start(warn?: (text: string) => void, textFor = planText) {
  const orders: string[] = [];
  const server = createServer(({ url }, response) => {
    if (url === '/small') return void response.end('<item>lamp</item>');
    if (url !== '/list') orders.push(decodeURIComponent(url!));
    response.writeHead(200, { 'content-encoding': 'gzip', 'set-cookie': 'visit=v1' }).end(page);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const plan = planOf(textFor((server.address() as AddressInfo).port));
  const measurements = createMeasurements(plan);
  const finished = deferred<undefined>();
  const { engine } = createEngine({
    plan,
    seed: 1,
    share: { node: 'a', index: 0, of: 1 },
    ...(warn && { background: { warn } }),
    started: () => undefined,
    emit(interval) {
      addMeasurements(measurements, interval.measurements);
      if (interval.final) finished.resolve(undefined);
    },
  });
  const startMs = monotonicMs();
  engine.setTables([{ fromMs: 0, slots: ['a'] }]);
  engine.extendHorizon(plan.durationMs);
  engine.start(startMs, startMs);
  const end = (deadlineMs = plan.durationMs): Promise<undefined> => {
    engine.drain(Math.ceil(monotonicMs() - startMs), deadlineMs);
    return finished.promise;
  };
  const more = (count: number, from = orders.length): Promise<void> => until(() => orders.length >= from + count);
  return { plan, measurements, orders, more, end };
}

const until = (holds: () => boolean): Promise<void> => vi.waitFor(() => expect(holds()).toBe(true), 100_000);

it('the thread reads responses as the generator does, which takes over again if the thread fails', async () => {
  onTestFinished(() => void vi.restoreAllMocks());
  vi.spyOn(ReadingCost.prototype, 'wouldBlock').mockReturnValue(true);
  const handedOver = vi.spyOn(ReadingThread.prototype, 'read');
  const warn = vi.fn();
  const run = await start(warn);
  await until(() => handedOver.mock.calls.length > 0);
  await run.more(2);

  const decoded = vi.spyOn(KeptResponse.prototype, 'bodyText');
  await run.more(20);
  expect(decoded).not.toHaveBeenCalled();

  // A job that the thread cannot understand ends it.
  vi.spyOn(Worker.prototype, 'postMessage').mockImplementationOnce(function (this: Worker) {
    this.postMessage(null);
  });
  await run.more(5);
  await run.end();
  expect(warn).toHaveBeenCalledExactlyOnceWith(expect.stringContaining('the thread that reads them failed'));

  const count = run.orders.length;
  const [list, wrong] = run.measurements.scenarios[0]!.steps;
  expect(list).toMatchObject({ requests: count, failed: 0, assertionsPassed: count, extractionsFailed: 2 * count });
  expect(wrong!.failedAssertions.get(0)).toEqual({ count, example: '500' });
  expect(metricOf(list!, 'wait')).toMatchObject({ count, max: 2_000, failures: null });
  expect(metricOf(list!, 'unknown')).toMatchObject({
    failures: [count, expect.any(Number), expect.stringContaining('not JSON')],
  });
  for (const order of run.orders) expect(order).toMatch(/\?\d+,lamp \d+,(\d+|odd),earlier,false,v1,\d+$/);
  const costs = readerCostsOf(run.plan, [run.measurements]).filter(({ ms }) => ms > 0);
  expect(costs).toContainEqual(
    expect.objectContaining({ name: 'the xpath extraction "any" of step "list"', responses: count }),
  );

  const alone = await start();
  await alone.more(count);
  await alone.end();
  expect(run.orders).toEqual(alone.orders.slice(0, count));
}, 300_000);

const mixedPlanText = (port: number): string => `version: '1.0'
config: { baseUrl: 'http://127.0.0.1:${port}', duration: 1h, timeout: 10m }
scenarios:
  - name: shop
    load: { model: rps, target: 20 }
    steps:
      - { request: { method: GET, path: /small }, extract: [{ type: css, name: title, css: item }] }
      - request: { method: GET, path: '/order?\${title}' }
  - name: export
    load: { model: rps, target: 20 }
    steps:
      - { request: { method: GET, path: /list }, extract: [{ type: css, name: title, css: item }] }
      - request: { method: GET, path: /exported }`;

it('very large responses hold back their own load, but neither the arrivals nor the pages of another', async () => {
  onTestFinished(() => void vi.restoreAllMocks());
  vi.spyOn(ReadingCost.prototype, 'expectedUs').mockImplementation((bytes) => (bytes === page.length ? 1e6 : 5_000));
  // A thread that gets a large response never finishes it.
  const stuck = new Set<Worker>();
  const posted = { large: 0, small: 0 };
  // oxlint-disable-next-line typescript/unbound-method -- it is called with its worker
  const { postMessage } = Worker.prototype;
  vi.spyOn(Worker.prototype, 'postMessage').mockImplementation(function (this: Worker, job: ReadingJob) {
    const isLarge = job.response.body.length === page.length;
    posted[isLarge ? 'large' : 'small']++;
    if (isLarge) stuck.add(this);
    if (!stuck.has(this)) postMessage.call(this, job);
  });
  const run = await start(vi.fn(), mixedPlanText);
  await until(() => posted.large > 1 && posted.small > 0);
  // Both loads have the same rate.
  await until(() => run.orders.length > posted.large + 40);
  await run.end(0);
  expect(new Set(run.orders)).toEqual(new Set(['/order?lamp']));
}, 300_000);
