import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Origin } from '../../../../../node/src/load/generator/http/origin.ts';
import { HeaderSelection } from '../../../../../node/src/load/generator/http/header-selection.ts';
import { toHttp1 } from '../../../../../node/src/load/generator/http/request.ts';
import { seededRandom } from '../../../../../node/src/load/generator/scenario/values/random.ts';
import { RequestTemplate } from '../../../../../node/src/load/generator/protocols/request/request-template.ts';
import { TimerHeap } from '../../../../../node/src/load/generator/timer-heap.ts';
import type { Plan, Step } from '../../../../../node/src/load/plan/plan.ts';
import { aPlan, aStep } from '../fixtures.ts';
import { someVariables } from './a-response.ts';
import type { RequestStep } from '../../../../../node/src/load/plan/kinds/request/request-step.ts';

const parseOptions = { isHead: false, keepBody: false, keepHeaders: HeaderSelection.none };

/** Returns the request as text and its origin (`to`), or null. */
function render(step: Partial<RequestStep>, values: Record<string, string> = {}, plan: Partial<Plan> = {}) {
  const template = new RequestTemplate(
    aPlan({ baseUrl: 'http://shop.example:8080/api/', ...plan }),
    aStep(step),
    parseOptions,
    (url) => new Origin(url),
  );
  const request = template.render(someVariables(values), seededRandom(1));
  return request === null ? null : { text: toHttp1(request).toString('latin1'), to: request.origin.authority };
}
const requestLine = (step: Partial<RequestStep>, values: Record<string, string> = {}) =>
  render(step, values)?.text.split('\r\n')[0] ?? null;

describe('requests', () => {
  it('have only the necessary headers for a plain GET', () => {
    expect(render({ path: '/items' })!.text).toBe(
      'GET /api/items HTTP/1.1\r\nHost: shop.example:8080\r\nUser-Agent: tutti\r\nAccept: */*\r\nAccept-Encoding: gzip, deflate, br, zstd\r\n\r\n',
    );
  });

  it.each([
    ['Accept-Encoding', 'identity'],
    ['Range', 'bytes=0-99'],
  ])('ask for no other coding if the plan sets %s', (name, value) => {
    const { text } = render({ headers: [{ name, value }] })!;
    expect(text.match(/^(accept-encoding|range): .*$/gim)).toEqual([`${name}: ${value}`]);
  });

  it('prefer headers of the step to those of the plan with the same name, in any case, including Host', () => {
    const { text } = render(
      {
        headers: [
          { name: 'x-tenant', value: 'own ${iteration}' },
          { name: 'Host', value: 'other.example' },
        ],
      },
      {},
      {
        headers: [
          { name: 'X-Tenant', value: 'general' },
          { name: 'X-All', value: '1' },
        ],
      },
    )!;
    expect(text).toContain('X-All: 1\r\nx-tenant: own 17\r\nHost: other.example\r\n');
    expect(text).not.toContain('general');
    expect(text).not.toContain('Host: shop.example');
  });

  it('leave out a header of the plan while no earlier step has extracted its variable', () => {
    const extract = [{ type: 'jsonPath', name: 'token', jsonPath: '$.token' }] as const;
    const [login, page] = [aStep({ name: 'login', extract }), aStep({ name: 'page' })];
    const plan = aPlan({
      headers: [
        { name: 'Authorization', value: 'Bearer ${token}' },
        { name: 'X-Run', value: '${iteration}' },
      ],
      scenarios: [
        { name: 'user', weight: 1, steps: [login, page] },
        { name: 'guest', weight: 1, steps: [aStep()] },
      ],
    });
    const headers = (step: Step, values: Record<string, string>): string | undefined =>
      new RequestTemplate(plan, step, parseOptions, (url) => new Origin(url))
        .render(someVariables(values), seededRandom(1))
        ?.headers.map(({ name, value }) => `${name}: ${value}`)
        .filter((line) => /^(Authorization|X-Run)/.test(line))
        .join(', ');
    expect(headers(login, {})).toBe('X-Run: 17');
    expect(headers(plan.scenarios[1]!.steps[0]!, {})).toBe('X-Run: 17');
    expect(headers(page, { token: 't1' })).toBe('Authorization: Bearer t1, X-Run: 17');
    expect(headers(page, {})).toBeUndefined();
  });

  it('join the path with one slash, percent-encode queryParams, and keep a query in the path', () => {
    expect(requestLine({ path: 'a//b' })).toBe('GET /api/a//b HTTP/1.1');
    expect(requestLine({ path: '//a?x=1', queryParams: [{ name: 'q r', value: '${v}' }] }, { v: 'ö&=' })).toBe(
      'GET /api/a?x=1&q%20r=%C3%B6%26%3D HTTP/1.1',
    );
    const two = [
      { name: 'a', value: '1' },
      { name: 'b', value: '2' },
    ];
    expect(requestLine({ path: '/s', queryParams: two })).toBe('GET /api/s?a=1&b=2 HTTP/1.1');
  });

  it('go to the host of a complete URL, even if it comes from a variable', () => {
    expect(render({ path: 'https://auth.example/login' })).toMatchObject({ to: 'auth.example' });
    expect(render({ path: '${next}' }, { next: 'http://cdn.example/x?y=1#z' })).toEqual({
      to: 'cdn.example',
      text: 'GET /x?y=1 HTTP/1.1\r\nHost: cdn.example\r\nUser-Agent: tutti\r\nAccept: */*\r\nAccept-Encoding: gzip, deflate, br, zstd\r\n\r\n',
    });
  });

  it('have a Content-Length in bytes, which is zero for a POST without a body', () => {
    expect(render({ method: 'POST', body: '{"n":"${n}"}' }, { n: 'é' })!.text).toMatch(
      /Content-Length: 10\r\n\r\n\{"n":"Ã©"\}$/,
    );
    expect(render({ method: 'POST' })!.text).toMatch(/Content-Length: 0\r\n\r\n$/);
    expect(render({ method: 'DELETE' })!.text).not.toContain('Content-Length');
    expect(render({ method: 'PUT', bodyBytes: 1000 })!.text).toMatch(/Content-Length: 1000\r\n\r\n[A-Za-z0-9]{1000}$/);
  });

  it('are not built if a variable is not set', () => {
    expect(render({ path: '/items/${id}' })).toBeNull();
    expect(render({ body: '${id}' })).toBeNull();
    expect(render({ queryParams: [{ name: 'a', value: '${id}' }] })).toBeNull();
    expect(render({ headers: [{ name: 'a', value: '${id}' }] })).toBeNull();
  });

  it('cannot get further headers or requests from a variable', { tags: 'long' }, () => {
    expect(render({ headers: [{ name: 'a', value: '${v}' }] }, { v: 'x\r\nEvil: 1' })).toBeNull();
    expect(requestLine({ path: '/${v}' }, { v: 'x HTTP/1.1\r\nEvil: 1\r\n\r\n' })).toBe(
      'GET /api/x%20HTTP/1.1%0D%0AEvil:%201%0D%0A%0D%0A HTTP/1.1',
    );
    fc.assert(
      fc.property(fc.string({ unit: 'binary' }), (v) => {
        const request = render({ path: '/p${v}', headers: [{ name: 'H', value: '${v}' }] }, { v });
        expect(request === null || request.text.split('\r\n').length === 8).toBe(true);
      }),
    );
  });

  it('can use built-in variables', () => {
    expect(requestLine({ path: '/${iteration}/${user}/${timestamp}/${uuid}/${uuid}' })).toBe(
      'GET /api/17/4/1700000000123/uuid-1/uuid-2 HTTP/1.1',
    );
    expect(requestLine({ path: '/${newUuid}/${uuid}/${newUuid}/${uuid}' })).toBe(
      'GET /api/uuid-1/uuid-2/uuid-3/uuid-4 HTTP/1.1',
    );
  });
});

describe('the timer heap', () => {
  it('returns all items that are due, in order', () => {
    fc.assert(
      fc.property(fc.array(fc.integer({ min: 0, max: 50 })), fc.integer({ min: 0, max: 60 }), (instants, nowMs) => {
        const heap = new TimerHeap<number>();
        for (const instant of instants) heap.add(instant, instant);
        const due: number[] = [];
        for (let next = heap.takeDue(nowMs); next !== null; next = heap.takeDue(nowMs)) due.push(next);
        expect(due).toEqual(instants.filter((instant) => instant <= nowMs).sort((a, b) => a - b));
        expect(heap.earliestMs).toBe(Math.min(Infinity, ...instants.filter((instant) => instant > nowMs)));
      }),
    );
  });
});
