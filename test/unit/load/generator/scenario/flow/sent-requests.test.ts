import { describe, expect, it } from 'vitest';
import { get, runFlow } from './run-flow.ts';

describe('a retry', () => {
  const order = { method: 'POST', path: '/orders', headers: { 'Idempotency-Key': '${uuid}' }, json: { id: '${uuid}' } };
  const config = { retryCount: 1, retryDelay: '10ms' };

  it('sends the request of the first attempt, while each round builds its own', () => {
    const { requests } = runFlow({ config, steps: [{ request: order, repeat: { times: 2 } }] }, (_, count) => ({
      status: count % 2 === 1 ? 504 : 201,
    }));
    expect(requests).toEqual([requests[0], requests[0], requests[2], requests[2]]);
    expect(requests[2]).not.toBe(requests[0]);
  });

  it('does not take the request of another user', () => {
    const { paths } = runFlow(
      { config, steps: [get('/${uuid}')] },
      (_, count) => ({ status: count === 1 ? 503 : 200 }),
      {
        load: { model: 'concurrent', users: 2, iterations: 2 },
      },
    );
    expect([...Map.groupBy(paths, (path) => path).values()].map(({ length }) => length)).toEqual([2, 2]);
  });

  it('gets fresh credentials from auth, and the latest cookies', () => {
    const auth = { type: 'bearer', token: '${uuid}' };
    const { requests, cookies } = runFlow({ config, auth, steps: [{ request: order }] }, () => ({
      status: 503,
      headers: ['Set-Cookie: server=b'],
    }));
    expect(new Set(requests.map((each) => /Bearer .*/.exec(each)![0])).size).toBe(2);
    expect(cookies).toEqual(['', 'server=b']);
  });
});

describe('a row without a body', () => {
  const sent = (key: string, method: string, body: unknown): string =>
    runFlow({
      steps: [
        { set: { call: { method, body } } },
        { request: { method: '${call.method}', path: '/', [key]: '${call.body}' } },
      ],
    }).requests[0]!;

  it.each([
    ['json', 'GET', null],
    ['json', 'DELETE', ''],
    ['body', 'GET', null],
    ['body', 'GET', ''],
  ])('gives a request none: %s of %s is %j', (key, method, body) => {
    expect(sent(key, method, body)).toMatch(/\r\n\r\n$/);
    expect(sent(key, method, body)).not.toMatch(/content-/i);
  });

  it('differs from a GET with a body, and from a POST of null', () => {
    expect(sent('json', 'GET', 0)).toMatch(/application\/json.*\r\n\r\n0$/s);
    expect(sent('json', 'POST', null)).toMatch(/application\/json.*\r\n\r\nnull$/s);
  });
});
