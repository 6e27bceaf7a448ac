import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createServer as createHttp2Server } from 'node:http2';
import { expect, it, onTestFinished } from 'vitest';
import { WebSocketServer } from 'ws';
import { createEngine } from '../../../../node/src/load/generator/create-engine.ts';
import { runHook } from '../../../../node/src/load/generator/single-iteration.ts';
import { withBaseUrl } from '../../../../node/src/load/plan/secrets.ts';
import { buildReport } from '../../../../node/src/load/aggregate/build-report.ts';
import { intervalToJson } from '../../../../node/src/load/measure/encoding/encoding.ts';
import { derivedFormats } from '../../../../node/src/report/formats.ts';
import { renderAs } from '../../../../node/src/report/render.ts';
import type { EncodedInterval } from '../../../../node/src/load/measure/measurements.ts';
import { NodeTokens } from '../../../../node/src/load/run/node-tokens.ts';
import { StandaloneResult } from '../../../../node/src/load/run/standalone-result.ts';
import { monotonicMs } from '../../../../node/src/lib/clock.ts';
import { byDepth } from '../../../support/depth.ts';
import { plantSecrets } from '../../../support/planted-secrets.ts';
import { planOf } from '../../../unit/load/plan/a-plan.ts';
import { iterate, planWith } from './protocols/run-steps.ts';
import { closeAll, listen } from './a-client.ts';

const seeds = Array.from({ length: byDepth({ quick: 1, all: 8, soak: 50 }) }, (_, at) => at + 1);

it.each(seeds)('no secret leaves a generator, whatever its origin, form and place (seed %i)', async (seed) => {
  const planted = await plantSecrets(seed);
  onTestFinished(() => planted.close());
  const located = withBaseUrl(planOf(planted.planText), planted.ofMachine);
  if (!located.ok) throw new Error(located.message);
  const plan = located.value;
  const tokens = new NodeTokens(plan, {});
  onTestFinished(() => tokens.close());
  const inputs = { seed, secrets: planted.ofMachine, tokens: tokens.get };
  const setup = await runHook(plan, 'setup', inputs);
  if (!setup.ok) throw new Error(setup.message);

  const intervals: EncodedInterval[] = [];
  let finish!: () => void;
  const finished = new Promise<void>((resolve) => (finish = resolve));
  const { engine, setValues } = createEngine({
    ...inputs,
    plan,
    share: { node: 'a', index: 0, of: 1 },
    started: () => undefined,
    emit(interval) {
      intervals.push(intervalToJson(interval));
      if (interval.final) finish();
    },
  });
  setValues(setup.values);
  const startMs = monotonicMs();
  engine.setTables([{ fromMs: 0, slots: ['a'] }]);
  engine.extendHorizon(plan.durationMs);
  engine.start(startMs, startMs);
  await planted.played;
  const endMs = Math.ceil(monotonicMs() - startMs);
  engine.drain(endMs, endMs + 60_000);
  await finished;
  const teardown = await runHook(plan, 'teardown', { ...inputs, values: setup.values });

  const result = new StandaloneResult(plan, { id: 'run', planHash: '' });
  for (const interval of intervals) result.add(interval);
  const report = buildReport(result.reportInput({ state: 'finished', ended: 'stopped', endMs }));
  const outputs = [intervals, teardown, report].map((each) => JSON.stringify(each));
  for (const text of [...outputs, ...derivedFormats.map((format) => renderAs(format, report))])
    expect(planted.leaksIn(text)).toEqual([]);

  // The failures are there, and still say what the target answered.
  const failed = report.scenarios[0]!.steps.filter(({ name }) => name.includes(' in '));
  expect(failed).toHaveLength(planted.failingSteps);
  for (const { name, assertions, errorReasons, examples } of failed)
    expect(JSON.stringify(name.endsWith('body') ? examples : [assertions, errorReasons]), name).toMatch(
      /said(?: |%20)\*/,
    );
  expect(failed[0]!.examples![0]!.body).toContain('{"code":4012,"text":"said ***');
  expect(teardown).toMatchObject({ message: expect.stringContaining('"said ***, said ***","code":4012') as string });
});

it('no secret leaves in another case, or as what the plan has computed from it', async () => {
  onTestFinished(closeAll);
  const echo = createServer(({ url }, response) => response.end(JSON.stringify({ text: `said ${url!.slice(1)}` })));
  const steps = ['${hex(a)}', '${a.upperAscii()}', 'kX7RT-4a9'].map(
    (path) =>
      `- { request: { method: GET, path: '/${path}' }, assertions: [{ type: jsonPath, path: $.text, expected: ok }] }`,
  );
  const url = `http://127.0.0.1:${await listen(echo)}`;
  for (const step of steps) {
    const plan = planOf(`version: '1.0'
config: { baseUrl: '${url}', duration: 1s }
load: { model: concurrent }
setup: [{ request: { method: GET, path: / }, extract: [{ type: jsonPath, name: a, jsonPath: $.text }] }]
scenarios: [{ name: a, steps: [{ request: { method: GET, path: / } }] }]
teardown:
  ${step}`);
    const values = [{ name: 'a', text: 'Kx7rt-4A9', isJson: false }];
    const { message } = (await runHook(plan, 'teardown', { seed: 1, values })) as { message: string };
    expect(message).toContain('found "said ***"');
  }
});

it('no secret leaves in the message of a WebSocket, its close reason, or the status of a gRPC call', async () => {
  onTestFinished(closeAll);
  const said = `said ${encodeURIComponent('open & sesame')}`;
  const web = createServer();
  new WebSocketServer({ server: web }).on('connection', (socket) => {
    socket.send(JSON.stringify({ text: said }));
    socket.close(4000, said);
  });
  const grpc = createHttp2Server().on('stream', (stream) =>
    stream.respond(
      { 'content-type': 'application/grpc', 'grpc-status': '7', 'grpc-message': said },
      { endStream: true },
    ),
  );
  const expecting = (path: string): string =>
    `assertions: [{ type: jsonPath, path: ${path}, expected: ok }], onFailure: continue`;
  const files = { 'a.proto': readFileSync('examples/data/catalog.proto', 'base64') };
  const config = 'customHeaders: "X-Api-Key: open & sesame"';
  const socket = `- { websocket: { path: / }, steps: [{ receive: {}, ${expecting('$.text')} }, { receive: {} }] }`;
  const call = `- { grpc: { proto: a.proto, method: shop.Catalog/Get }, ${expecting('$.message')} }`;
  const outcomes = [
    await iterate(planWith(`http://127.0.0.1:${await listen(web)}`, socket, config)),
    await iterate(planWith(`http://127.0.0.1:${await listen(grpc)}`, call, config, files)),
  ];
  const texts = outcomes.map(({ steps, failure }) => [
    ...steps.flatMap(({ failedAssertions }) => [...failedAssertions.values()].map(({ example }) => example)),
    failure,
  ]);
  expect(texts).toEqual([
    ['"said ***"', 'reset_error: the target closed the WebSocket with code 4000'],
    ['"said ***"', ''],
  ]);
});
