import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { gzipSync } from 'node:zlib';
import { afterEach, describe, expect, it } from 'vitest';
import { tryScenario, type TriedStep } from '../../../../../node/src/load/run/trial/try-scenario.ts';
import { planOf } from '../../../../unit/load/plan/a-plan.ts';

let server: Server | null = null;
afterEach(() => {
  server?.closeAllConnections();
  server?.close();
});

/** Runs the steps once against the listener. */
async function tried(
  listener: RequestListener,
  steps: readonly object[],
  config: object = {},
): Promise<{ readonly succeeded: boolean; readonly steps: readonly TriedStep[] }> {
  const target = createServer(listener);
  server = target;
  await new Promise<void>((resolve) => target.listen(0, '127.0.0.1', resolve));
  const plan = {
    version: '1.0',
    config: {
      baseUrl: `http://127.0.0.1:${(target.address() as AddressInfo).port}`,
      duration: '1s',
      timeout: '300ms',
      ...config,
    },
    load: { model: 'rps', target: 1 },
    scenarios: [{ name: 'only', steps }],
  };
  const ended: TriedStep[] = [];
  const parsed = planOf(JSON.stringify(plan));
  const printer = { onStep: (step: TriedStep) => void ended.push(step), onDecision: () => undefined };
  const { failure } = await tryScenario(parsed, parsed.scenarios[0]!, printer, { seed: 1 });
  return { succeeded: failure === null, steps: ended };
}

const get = (path: string): object => ({ method: 'GET', path });

describe('a scenario that is tried', () => {
  it('keeps the rounds of a parallel forEach apart', async () => {
    const step = { request: get('/${code}'), extract: [{ type: 'regex', name: 'echo', regex: '/(.+)' }] };
    const { steps } = await tried(
      ({ url }, response) => response.writeHead(Number(url!.slice(1))).end(url),
      [{ forEach: { in: '[200, 201]', as: 'code', max: 2, parallel: 2 }, steps: [{ ...step, timeout: '1m' }] }],
    );
    expect(steps.map(({ status, extracted }) => `${status} ${extracted[0]?.value}`).sort()).toEqual([
      '200 200',
      '201 201',
    ]);
  });

  it('sends the same with a split by a variable that the rounds of a parallel forEach set', async () => {
    const request = { if: 'item == 3', steps: [{ request: get('/${kind}') }], else: [{ request: get('/first') }] };
    const round = [request, { set: { kind: 'inner' } }];
    const { steps } = await tried(
      (_, response) => response.end(),
      [{ set: { kind: 'outer' } }, { forEach: { in: '[1, 2, 3]', as: 'item', parallel: 2 }, steps: round }],
      { timeout: '1m', splitBy: { kind: '${kind}' } },
    );
    const paths = steps.map(({ exchanges }) => new URL(exchanges[0]!.request.url).pathname);
    expect(paths.sort()).toEqual(['/first', '/first', '/outer']);
    expect(steps.map(({ splits }) => splits)).toEqual(Array(3).fill([['kind', 'outer']]));
  });

  it('shows each request, its whole response, its redirects and what was extracted', async () => {
    const { succeeded, steps } = await tried(
      (request, response) => {
        if (request.url === '/old') response.writeHead(302, { location: '/new', 'set-cookie': 'a=b' }).end();
        else if (request.url === '/new')
          response.writeHead(200, { 'x-own': '1', 'content-encoding': 'gzip' }).end(gzipSync('{"id":10.50}'));
        else response.end(`it is ${request.url}`);
      },
      [
        {
          name: 'first',
          request: get('/old'),
          extract: [
            { type: 'jsonPath', name: 'id', jsonPath: '$.id' },
            { type: 'jsonPath', name: 'other', jsonPath: '$.other' },
          ],
          thinkTime: '30ms',
        },
        { name: 'second', request: { method: 'POST', path: '/items/${id}', body: 'é' } },
      ],
    );
    expect(succeeded).toBe(true);
    expect(steps).toMatchObject([
      {
        name: 'first',
        exchanges: [
          { request: { method: 'GET' }, response: { status: 302, body: '' } },
          { response: { status: 200, body: '{"id":10.50}', bodyProblem: null } },
        ],
        extracted: [
          { name: 'id', value: '10.50' },
          { name: 'other', value: null },
        ],
        failure: null,
      },
      { exchanges: [{ request: { method: 'POST' }, response: { body: 'it is /items/10.50' } }], extracted: [] },
    ]);
    const [redirect, followed] = steps[0]!.exchanges;
    expect(redirect!.request.url).toMatch(/^http:\/\/127\.0\.0\.1:\d+\/old$/);
    expect(followed!.request.headers).toContain('Cookie: a=b');
    expect(followed!.response!.headers).toContain('x-own: 1');
    expect(steps[1]!.exchanges[0]!.request.body.toString()).toBe('é');
  });

  it('ends with the first step that fails, and says which assertion failed and what came instead', async () => {
    const { succeeded, steps } = await tried(
      (_request, response) => void response.end('{"state":"closed"}'),
      [
        {
          request: get('/'),
          assertions: [
            { type: 'statusCode', expected: 200 },
            { type: 'jsonPath', path: '$.state', expected: 'open' },
          ],
        },
        { request: get('/never') },
      ],
    );
    expect(succeeded).toBe(false);
    expect(steps).toHaveLength(1);
    expect(steps[0]).toMatchObject({
      failure: { category: 'assertion_failed' },
      failedAssertions: [{ number: 2, expected: '$.state is "open"', found: '"closed"' }],
    });
  });

  it('reports a target that does not answer, and a request that cannot be built', async () => {
    const silent = await tried(() => undefined, [{ request: get('/') }]);
    expect(silent.steps).toMatchObject([{ exchanges: [{ response: null }], failure: { category: 'timeout_error' } }]);
    const unset = await tried(
      (_request, response) => void response.end('{}'),
      [
        { request: get('/'), extract: [{ type: 'jsonPath', name: 'id', jsonPath: '$.id' }] },
        { request: get('/${id}') },
      ],
    );
    expect(unset.steps).toMatchObject([{ failure: null }, { exchanges: [], failure: { category: 'template_error' } }]);
  });
});
