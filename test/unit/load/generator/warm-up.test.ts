import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { systemLoop, type EventLoop } from '../../../../node/src/load/generator/event-loop.ts';
import { KeptResponse } from '../../../../node/src/load/generator/http/kept-response.ts';
import type { BackgroundJob } from '../../../../node/src/load/generator/scenario/reading/background-reader.ts';
import { Extractor } from '../../../../node/src/load/generator/scenario/response/extractor.ts';
import { ResponseView } from '../../../../node/src/load/generator/scenario/response/response-view.ts';
import { Variables } from '../../../../node/src/load/generator/scenario/values/variables.ts';
import { madeUpResponses } from '../../../../node/src/load/generator/warm-up/documents.ts';
import { readerKinds } from '../../../../node/src/load/generator/warm-up/exercises.ts';
import { warmUpNeeds } from '../../../../node/src/load/generator/warm-up/needs.ts';
import { warmUpReaders } from '../../../../node/src/load/generator/warm-up/readers.ts';
import type { Plan } from '../../../../node/src/load/plan/plan.ts';
import { planOf } from '../plan/a-plan.ts';

const rate = (perSecond: number): string => `model: rps, target: ${perSecond}`;
const users = (count: number): string => `model: concurrent, users: ${count}`;
const selector = 'extract: [{ type: css, name: link, css: a.next, keep: true }]';

const planWith = (load: string, ...steps: string[]): Plan =>
  planOf(`config: { baseUrl: 'http://shop.example', duration: 10s }
load: { ${load} }
variables: { id: 3 }
scenarios: [{ name: a, steps: [${steps.map((keys, at) => `{ request: { path: /${at} }, ${keys} }`).join()}] }]`);

/** Warms up on a clock that stands still, and returns the jobs of the thread. */
async function jobsOf(plan: Plan, memoryBytes?: number): Promise<BackgroundJob[]> {
  const jobs: BackgroundJob[] = [];
  const read = (job: BackgroundJob): void => {
    jobs.push(job);
    job.onRead(null);
  };
  const loop = { ...systemLoop, nowMs: () => 0, at: () => () => undefined };
  await warmUpReaders(plan, warmUpNeeds(plan, 1, 1, memoryBytes), { prepare: () => true, read }, 1, loop);
  return jobs;
}

describe('the size of the warm-up', () => {
  it('grows with the load of one generator', () => {
    const loads = [rate(20), rate(4_000), rate(100_000), users(10), users(10_000)];
    expect(loads.map((load) => warmUpNeeds(planWith(load, ''), 2, 1).iterations)).toEqual([0, 200, 5_000, 0, 2_300]);
    expect(warmUpNeeds(planWith(rate(20), ''), 2, 3).iterations).toBeGreaterThan(0);
  });

  it.each([
    [rate(10), [selector]],
    [users(10), [selector, selector]],
    [rate(100), ['extract: [{ type: jsonPath, name: first, jsonPath: "$.items[0].id" }]']],
  ])('is zero for a small test with %s', (load, steps) => {
    const nothing = { iterations: 0, costlyReadings: 0, cheapReadings: 0 };
    expect(warmUpNeeds(planWith(load, ...steps), 1, 1)).toMatchObject(nothing);
  });

  it('counts the pages of an iteration, and shares them among the nodes', () => {
    const plan = planWith(rate(10), selector, selector, selector);
    expect([1, 3].map((nodes) => warmUpNeeds(plan, 1, nodes).costlyReadings)).toEqual([60, 0]);
  });
});

describe('the warm-up of readers', () => {
  it.each(Object.entries(readerKinds))('has documents in which its %s readers find something', (_, kind) => {
    const variables = new Variables({ unixMs: () => 0, uuid: () => '' });
    const views = madeUpResponses(kind.format).map((each) => new ResponseView(KeptResponse.from(each), 0, variables));
    expect(views.map((view) => new Extractor(kind.matching).extract(view, variables))).toEqual([0, 0, 0]);
  });

  it('runs each costly reader on both threads, despite failing assertions and unknown values', async () => {
    const select = vi.spyOn(ResponseView.prototype, 'select');
    onTestFinished(() => select.mockRestore());
    const keys = `assertions: [{ type: xpath, path: //absent }, { type: jsonPath, path: '$..absent' }],
      extract: [{ type: css, name: link, css: '#item\${id}' }]`;
    const jobs = await jobsOf(planWith(rate(11), keys));
    const typesFor = (text: string): Set<string | undefined> =>
      new Set(jobs.filter(({ source }) => JSON.stringify(source).includes(text)).map((job) => job.response.fields[1]));
    expect(['//absent', '$..absent', '#item'].map(typesFor)).toEqual(
      ['application/xml', 'application/json', 'text/html; charset=utf-8'].map((type) => new Set([type])),
    );
    expect(select).toHaveBeenCalledWith(expect.stringContaining('#item'), null, 'first');
  });

  it('starts no thread for cheap readers, or in a small container', async () => {
    expect(await jobsOf(planWith(rate(200), 'assertions: [{ type: bodyContains, text: id }]'))).toEqual([]);
    expect(await jobsOf(planWith(rate(11), selector), 200 * 2 ** 20)).toEqual([]);
  });

  it('decompresses documents for a plain JSON field, but does not scan them', async () => {
    const spies = [vi.spyOn(KeptResponse.prototype, 'headers'), vi.spyOn(ResponseView.prototype, 'scanJson')] as const;
    onTestFinished(() => spies.forEach((spy) => spy.mockRestore()));
    const [headers, scanJson] = spies;
    expect(await jobsOf(planWith(rate(200), 'assertions: [{ type: jsonPath, path: $.id }]'))).toEqual([]);
    expect(headers).toHaveReturnedWith(['gzip']);
    expect(headers).toHaveReturnedWith(['br']);
    expect(scanJson).not.toHaveBeenCalled();
  });

  it('reads messages and streams only on the main thread', async () => {
    const search = 'extract: [{ type: regex, name: id, regex: "id=(.)", keep: true }]';
    const plan = planOf(`config: { baseUrl: 'http://shop.example', duration: 10s }
load: { ${rate(11)} }
scenarios:
  - name: a
    steps:
      - { request: { path: /events }, stream: { format: sse }, ${search} }
      - websocket: { path: /chat }
        steps: [{ receive: {}, assertions: [{ type: expression, expect: message.json.id == 1 }], ${search} }]`);
    expect(await jobsOf(plan)).toEqual([]);
  });

  it('leaves out a reader that would take seconds', async () => {
    const jobs = await jobsOf(planWith(rate(11), 'assertions: [{ type: xpath, path: "//*[//*[//*]]" }]'));
    expect(jobs.length).toBeGreaterThan(0);
    expect(jobs.flatMap(({ source }) => source.step.assertions)).toEqual([]);
  });

  it.each([
    ['the machine is slow', 100, 5],
    ['the thread never answers', 0, 22],
  ])('ends in time if %s', async (_, readingMs, readings) => {
    const extract = vi.spyOn(Extractor.prototype, 'extract');
    onTestFinished(() => extract.mockRestore());
    const loop: EventLoop = {
      ...systemLoop,
      nowMs: () => extract.mock.calls.length * readingMs,
      at: (_atMs, callback) => systemLoop.at(0, callback),
    };
    const plan = planWith(rate(11), selector);
    const read = vi.fn();
    await warmUpReaders(plan, warmUpNeeds(plan, 1, 1), { prepare: () => true, read }, 500, loop);
    expect([extract.mock.calls.length, read.mock.calls.length]).toEqual([readings, 1]);
  });
});
