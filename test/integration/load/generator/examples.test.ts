import { createServer, type ServerResponse } from 'node:http';
import { afterEach, describe, expect, it } from 'vitest';
import { buildReport } from '../../../../node/src/load/aggregate/build-report.ts';
import { createEngine } from '../../../../node/src/load/generator/create-engine.ts';
import { loadProtocols } from '../../../../node/src/load/generator/protocols/protocols.ts';
import { intervalToJson } from '../../../../node/src/load/measure/encoding/encoding.ts';
import type { Plan } from '../../../../node/src/load/plan/plan.ts';
import type { RunReport, StepReport } from '../../../../node/src/load/result/schema/report.ts';
import { StandaloneResult } from '../../../../node/src/load/run/standalone-result.ts';
import { monotonicMs } from '../../../../node/src/lib/clock.ts';
import { derivedFormats } from '../../../../node/src/report/formats.ts';
import { renderAs } from '../../../../node/src/report/render.ts';
import { renderReport } from '../../../../node/src/report/text/render-report.ts';
import { planOf } from '../../../unit/load/plan/a-plan.ts';
import { closeAll, listen } from './a-client.ts';

afterEach(closeAll);

interface Target {
  readonly url: string;
  /** Resolves when a request arrives that gets no answer. */
  readonly played: Promise<null>;
}

/** Answers this many requests. `at` counts them from 0. */
async function serve(count: number, respond: (response: ServerResponse, at: number) => void): Promise<Target> {
  const { promise: played, resolve } = Promise.withResolvers<null>();
  let at = 0;
  const server = createServer((_, response) => (at < count ? respond(response, at++) : resolve(null)));
  return { url: `http://127.0.0.1:${await listen(server)}`, played };
}

/** Runs a plan as `tutti run` does, so that its generator always collects bodies. */
async function run(plan: Plan, played: Promise<null>): Promise<Record<'saved' | 'terminal', RunReport>> {
  const result = new StandaloneResult(plan, { id: 'run', planHash: '' });
  const { promise: finished, resolve: finish } = Promise.withResolvers<null>();
  const { engine } = createEngine({
    plan: { ...plan, showBodies: true },
    modules: await loadProtocols(plan),
    seed: 1,
    share: { node: 'a', index: 0, of: 1 },
    started: () => undefined,
    emit(interval) {
      result.add(JSON.parse(JSON.stringify(intervalToJson(interval))) as ReturnType<typeof intervalToJson>);
      if (interval.final) finish(null);
    },
  });
  const startMs = monotonicMs();
  engine.setTables([{ fromMs: 0, slots: ['a'] }]);
  engine.extendHorizon(plan.durationMs);
  engine.start(startMs, startMs);
  await played;
  const endMs = Math.ceil(monotonicMs() - startMs);
  engine.drain(endMs, endMs);
  await finished;
  const input = result.reportInput({ state: 'finished', ended: 'stopped', endMs });
  return { saved: buildReport(input), terminal: buildReport({ ...input, run: { ...input.run, bodies: 'terminal' } }) };
}

/** Returns a plan with one user. `rest` has further keys of the plan. */
const planFor = (url: string, steps: string, rest = ''): Plan =>
  planOf(`version: '1.0'
config: { baseUrl: '${url}', duration: 1h, workers: 1 }
load: { model: concurrent }
${rest}
scenarios: [{ name: visit, steps: [${steps}] }]`);

const textOf = (report: RunReport, verbose = false): string =>
  renderReport(report, { width: 300, color: false, verbose });

describe('a line about a failure describes one response', () => {
  /** Returns the summary of a step that gets these responses in turn. */
  async function summaryOf(keys: string, answers: readonly (readonly [number, string])[]): Promise<string> {
    const { url, played } = await serve(answers.length, (response, at) =>
      response.writeHead(answers[at]![0]).end(answers[at]![1]),
    );
    return textOf((await run(planFor(url, `{ request: { method: GET, path: / }, ${keys} }`), played)).terminal);
  }
  const times = <Item>(count: number, item: Item): Item[] => Array.from({ length: count }, () => item);
  const state = '{ type: jsonPath, path: $.state, expected: ok }';

  it('and not a refusal that has failed the same assertion', async () => {
    const text = await summaryOf(`assertions: [${state}]`, [
      [403, '{"state":"a"}'],
      ...times(5, [200, '{"state":"b"}'] as const),
    ]);
    expect(text).toMatch(/ 5 .*found: "b" \(assertion_failed\)\n +body: \{"state":"b"\}/);
  });

  it('and not an assertion that only refusals have failed', async () => {
    const text = await summaryOf(`assertions: [{ type: bodyContains, text: state }, ${state}]`, [
      ...times(4, [500, 'down'] as const),
      [200, '{"state":"b"}'],
    ]);
    expect(text).toMatch(/ 1 .*expected: \$\.state is "ok"; found: "b" \(assertion_failed\)\n +body: \{"state":"b"\}/);
  });

  it('and not an earlier response that has failed another assertion', async () => {
    const text = await summaryOf(`assertions: [{ type: jsonPath, path: $.n, expected: '1' }, ${state}]`, [
      ...times(3, [200, '{"n":2,"state":"ok"}'] as const),
      [200, '{"n":1,"state":"z"}'],
      ...times(4, [200, '{"n":1,"state":"b"}'] as const),
    ]);
    expect(text).toMatch(
      / 8 .*expected: \$\.state is "ok"; found: "z" \(assertion_failed\)\n +body: \{"n":1,"state":"z"\}/,
    );
  });

  it('and gives each status the reason of its own response', async () => {
    const text = await summaryOf(`repeat: { until: 'response.json.state == "ok"', max: 1 }`, [
      [404, '{"state":"b"}'],
      [410, '{}'],
    ]);
    expect(text).toMatch(/status 404: repeat: .* was still false.*\n +body: \{"state":"b"\}/);
    expect(text).toMatch(/status 410: repeat: the expression .* failed.*\n +body: \{\}/);
  });
});

describe('an example says which request it was', () => {
  const terms = 'data: { term: { rows: [{ q: ant }, { q: bee }, { q: cat }] } }';
  const search = "request: { method: GET, path: /search, queryParams: { q: '${term.q}', api_key: hunter2222 } }";
  const stepsIn = (report: RunReport): readonly StepReport[] => report.scenarios[0]!.steps;

  /** The second request is redirected, and then fails on an instance with an odd name. */
  async function searches(): ReturnType<typeof run> {
    const { url, played } = await serve(4, (response, at) => {
      if (at === 1) return void response.writeHead(302, { location: '/moved' }).end();
      const headers = { 'x-served-by': at === 2 ? '<b>|*x*\u009b 10.0.0.7' : 'shop-7d9f8b6c5d-x2v4q' };
      response.writeHead(at === 2 ? 500 : 200, headers).end('down');
    });
    const plan = planFor(url, `{ ${search} }`, terms);
    return run({ ...plan, splits: [{ name: 'who', value: '${term.q}@shop.example' }] }, played);
  }

  it('by its time, its path in the plan, its row and its values', async () => {
    const before = Date.now();
    const { examples, slowest } = stepsIn((await searches()).terminal)[0]!;
    const [failed] = examples!;
    expect(failed).toMatchObject({
      request: 'GET /search?q=${term.q}&api_key=***',
      url: expect.stringMatching(/^http:\/\/127\.0\.0\.1:\d+\/search\?q=bee&api_key=\*\*\*$/) as string,
      rows: [{ name: 'term', row: 2 }],
    });
    expect(failed!.splits).toContainEqual({ name: 'who', value: 'bee@shop.example' });
    expect(Date.parse(failed!.sentAt!)).toBeGreaterThanOrEqual(before);
    expect(Date.parse(failed!.sentAt!)).toBeLessThanOrEqual(Date.now());
    const answered = slowest!.filter(({ status }) => status === 200);
    expect(answered.length).toBeGreaterThan(0);
    for (const { url, rows, splits } of answered) {
      expect(url).toContain(`q=${['ant', 'bee', 'cat'][rows![0]!.row - 1]}`);
      expect(splits).toContainEqual({ name: 'x-served-by', value: 'shop-7d9f8b6c5d-x2v4q' });
    }
  });

  it('in every medium, as text, and with its address and private values only where bodies are', async () => {
    const { saved, terminal } = await searches();
    expect(textOf(terminal)).toMatch(/body: down\n +sent \d{4}-[\d :.-]+ UTC: GET \/search\S+, row 2 of term, /);
    expect(textOf(terminal, true)).toMatch(/slowest requests\n.*\n +sent .* row \d of term.*\n +address: http:/);
    expect(textOf(terminal, true)).not.toContain('\u009b');
    for (const text of [textOf(saved, true), renderAs('html', saved), renderAs('md', saved)])
      expect(text).toContain('row 2 of term');
    for (const text of [renderAs('html', saved), renderAs('md', saved)]) expect(text).not.toContain('<b>|*x*');
    for (const text of [JSON.stringify(saved), ...derivedFormats.map((format) => renderAs(format, saved))])
      expect(text).not.toMatch(/q=(?:ant|bee|cat)|@shop\.example|10\.0\.0\.7|hunter2/);
  });

  it('with the row that its own round of a parallel loop has taken', async () => {
    const { url, played } = await serve(3, (response) => response.writeHead(500).end());
    const loop = `{ forEach: { in: '[1, 2, 3]', as: n, parallel: 3 }, steps: [{ nextRow: term }, { ${search} }] }`;
    const { examples } = stepsIn((await run(planFor(url, loop, terms), played)).terminal)[0]!;
    const pairs = examples!.map(({ url: sent, rows }) => `${/q=(\w+)/.exec(sent!)![1]} ${rows![0]!.row}`);
    expect(pairs.sort()).toEqual(['ant 1', 'bee 2', 'cat 3']);
  });

  it('also if it is a stream', async () => {
    const { url, played } = await serve(1, (response) => response.writeHead(503, { 'x-served-by': 'b' }).end());
    const { saved } = await run(planFor(url, `{ ${search}, stream: { format: sse } }`, terms), played);
    expect(stepsIn(saved)[0]!.examples![0]).toMatchObject({
      request: 'GET /search?q=${term.q}&api_key=***',
      rows: [{ name: 'term', row: 1 }],
      splits: [{ name: 'x-served-by', value: 'b' }],
    });
  });
});
