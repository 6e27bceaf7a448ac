import { describe, expect, it } from 'vitest';
import { HeaderSelection } from '../../../../../node/src/load/generator/http/header-selection.ts';
import { Origin } from '../../../../../node/src/load/generator/http/origin.ts';
import { followRedirect } from '../../../../../node/src/load/generator/http/redirect.ts';
import { toHttp1, type HttpRequest } from '../../../../../node/src/load/generator/http/request.ts';

const origins = new Map<string, Origin>();
function originOf(url: URL): Origin {
  const known = origins.get(url.origin) ?? new Origin(url);
  origins.set(url.origin, known);
  return known;
}

function aRequest(method: string, url: string, headers: readonly string[] = [], body = ''): HttpRequest {
  const { pathname, host, search } = new URL(url);
  const own = headers.some((line) => line.startsWith('Host:')) ? [] : [`Host: ${host}`];
  const path = pathname + search;
  return {
    method,
    path,
    origin: originOf(new URL(url)),
    headers: [...own, ...headers]
      .map((line) => line.split(': '))
      .map(([name, value]) => ({ name: name!, value: value! })),
    body: Buffer.from(body),
    http1: null,
    parseOptions: { isHead: method === 'HEAD', keepBody: false, keepHeaders: HeaderSelection.none },
  };
}

/** Returns where the next request goes, and its lines. */
function follow(request: HttpRequest, status: number, location: string): readonly string[] {
  const next = followRedirect(request, status, location, originOf);
  if (typeof next === 'string') throw new Error(next);
  const { authority, secure } = next.origin;
  return [`${secure ? 'https' : 'http'}://${authority}`, ...toHttp1(next).toString('latin1').split('\r\n')];
}

const post = aRequest(
  'POST',
  'http://shop.example/a/b?c',
  ['Content-Type: text/plain', 'X-Trace: 1', 'Content-Length: 2'],
  'hi',
);

describe('the request after a redirect', () => {
  it.each([
    [301, 'POST', 'GET'],
    [302, 'POST', 'GET'],
    [303, 'POST', 'GET'],
    [303, 'DELETE', 'GET'],
    [303, 'HEAD', 'HEAD'],
    [302, 'PUT', 'PUT'],
    [307, 'POST', 'POST'],
    [308, 'POST', 'POST'],
  ])('after status %i to a %s is a %s', (status, method, next) => {
    const [, line] = follow(aRequest(method, 'http://shop.example/'), status, '/next');
    expect(line).toBe(`${next} /next HTTP/1.1`);
  });

  it('has no body after status 303, even if the first request was a GET', () => {
    expect(follow({ ...post, method: 'GET' }, 303, '/next')).toEqual(follow(post, 303, '/next'));
  });

  it('has no body if the method changes, and otherwise the same one', () => {
    expect(follow(post, 302, '/next')).toEqual([
      'http://shop.example',
      'GET /next HTTP/1.1',
      'Host: shop.example',
      'X-Trace: 1',
      '',
      '',
    ]);
    expect(follow(post, 307, '/next').slice(3)).toEqual([
      'Content-Type: text/plain',
      'X-Trace: 1',
      'Content-Length: 2',
      '',
      'hi',
    ]);
  });

  it.each([
    ['next?d=1#top', '/a/next?d=1'],
    ['?d', '/a/b?d'],
    ['', '/a/b?c'],
    ['//shop.example/x', '/x'],
    ['/käse und brot', '/k%C3%A4se%20und%20brot'],
  ])('resolves %j', (location, path) => {
    expect(follow(post, 303, Buffer.from(location).toString('latin1'))[1]).toBe(`GET ${path} HTTP/1.1`);
  });

  it('takes credentials along only to the same host', () => {
    const secret = ['Authorization: Basic eA==', 'Cookie: a=1', 'X-Api-Key: k', 'X-Auth-Token: t', 'Accept: */*'];
    const request = aRequest('GET', 'http://shop.example/', secret);
    const headers = (location: string): readonly string[] => follow(request, 302, location).slice(3, -2);
    expect(headers('http://shop.example/x')).toEqual(secret);
    expect(headers('https://shop.example/x')).toEqual(secret);
    for (const other of ['http://cdn.example/', 'http://shop.example:81/', 'https://shop.example:8443/'])
      expect(headers(other)).toEqual(['Accept: */*']);
    const secure = aRequest('GET', 'https://shop.example/', secret);
    expect(follow(secure, 302, 'http://shop.example/').slice(3, -2)).toEqual(['Accept: */*']);
  });

  it('stays at its server if the plan names the host in a header', () => {
    const request = aRequest('GET', 'http://10.0.0.1:8080/', ['Host: shop.example']);
    expect(follow(request, 302, '/x').slice(0, 3)).toEqual([
      'http://10.0.0.1:8080',
      'GET /x HTTP/1.1',
      'Host: shop.example',
    ]);
    expect(follow(request, 302, 'http://shop.example/x').slice(0, 3)).toEqual([
      'http://10.0.0.1:8080',
      'GET /x HTTP/1.1',
      'Host: shop.example',
    ]);
    expect(follow(request, 302, 'http://other.example/x').slice(0, 3)).toEqual([
      'http://other.example',
      'GET /x HTTP/1.1',
      'Host: other.example',
    ]);
  });
});
