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

describe('a value after "="', () => {
  const sent = (request: object, v: string): string =>
    runFlow({ steps: [{ set: { v, link: '/s?page=2' } }, { request }] }).requests[0]!;
  const pathOf = (path: string, v: string, more = {}): string => sent({ path, ...more }, v).split(' ')[1]!;
  const form = { method: 'POST', path: '/', headers: { 'Content-Type': 'application/x-www-form-urlencoded' } };
  const values = ['R&D', 'C++', 'a#b', '100%', '%zz', 'a b', 'a=b?c/d', 'a\\b;"c"', 'Zoë 😀'];

  it.each(['/s?q=${v}&x=1', 'https://127.0.0.1/s?x=1&q=${v}', '${link}&q=${v}', '/s?q=${urlEncode(v)}'])(
    'arrives as it is in %s',
    (path) => {
      const arrived = values.map((v) => new URL(pathOf(path, v), 'http://shop').searchParams.get('q'));
      expect(arrived).toEqual(values);
    },
  );

  it('arrives as it is in a body that is a form', () => {
    const bodies = values.map((v) => sent({ ...form, body: 'q=${v}&x=1' }, v).split('\r\n\r\n')[1]);
    expect(bodies.map((body) => new URLSearchParams(body).get('q'))).toEqual(values);
  });

  it.each([
    ['/s?q=${v}', 'R%26D%2b', '/s?q=R%26D%2b'],
    ['/s?q=${v}', '1,2:a/b', '/s?q=1,2:a/b'],
    ['/s?${v}', 'a=1&b=c+d', '/s?a=1&b=c+d'],
    ['/s?x=1&${v}', 'a=1&b=2', '/s?x=1&a=1&b=2'],
    ['${v}', '/s?a=1&b=c+d', '/s?a=1&b=c+d'],
    ['/a=${v}', 'b+c', '/a=b+c'],
  ])('keeps escapes and parts of a URL: %s with %s', (path, v, expected) => {
    expect(pathOf(path, v)).toBe(expected);
  });

  it('keeps the escapes of a long value', () => {
    expect(pathOf('/s?q=${v}', '%26'.repeat(30_000)) === `/s?q=${'%26'.repeat(30_000)}`).toBe(true);
  });

  it('stays as it is in a raw path, a whole form, and any other body', () => {
    expect(pathOf('/s?q=${v}', 'a+b&c', { rawPath: true })).toBe('/s?q=a+b&c');
    expect(sent({ ...form, body: '${v}' }, 'a=1&b=2')).toMatch(/\na=1&b=2$/);
    expect(sent({ method: 'POST', path: '/', body: 'q=${v}' }, 'R&D')).toMatch(/\nq=R&D$/);
  });
});
