import { randomUUID } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { imported } from '../../unit/import/imported.ts';
import { runIterations } from '../load/generator/run-iterations.ts';
import { type Exchange, har, withoutGroups } from './recording.ts';
import { openScriptedSite } from './site.ts';

/** A visit in which every kind of value passes from a response to a request. */
function visit(number: number): readonly Exchange[] {
  const [csrf, meta, code, token, xsrf, script, cart] = Array.from({ length: 7 }, () => `1${randomUUID()}`);
  const [long, form] = [`900719925474099${number}123`, { 'content-type': 'application/x-www-form-urlencoded' }];
  return [
    {
      url: '/login',
      answerHeaders: { 'set-cookie': `XSRF=${xsrf}%3D` },
      answer: `<meta name="page-token" content="${meta}"><input type=hidden name="_csrf" value="${csrf}&amp;x"><script>start({ nonce: '${script}' })</script>`,
    },
    {
      method: 'POST',
      url: '/login',
      headers: form,
      body: `_csrf=${csrf}%26x&next=1`,
      status: 302,
      answerHeaders: { location: `/back?code=${code}%2F` },
    },
    { url: `/back?code=${code}%2F`, status: 302, answerHeaders: { location: '/home' } },
    { url: '/home' },
    {
      method: 'POST',
      url: '/token',
      headers: { 'x-page': meta!, 'x-xsrf-token': `${xsrf}=` },
      body: `{"code":"${code}/","nonce":"${script}"}`,
      answer: `{"access":"${token}","products":[{"id":${number}}],"order":{"id":${long}}}`,
    },
    { url: `/products/${number}?page=7&tag=a&tag=${token}`, headers: { authorization: `Bearer ${token}` } },
    {
      method: 'POST',
      url: '/carts',
      body: `{"orderId":${long},"productId":"${number}","quantity":7,"price":1.50,"note":"\${x} $"}`,
      status: 201,
      answerHeaders: { location: `/carts/${cart}` },
    },
    { method: 'PUT', url: `/carts/${cart}/items`, body: `<cart>${cart}</cart>` },
  ];
}

describe('a HAR file', () => {
  it('gives a plan that sends the values of a later visit, and everything else as it was recorded', async () => {
    const later = visit(8);
    const site = await openScriptedSite(later);
    const { plan, needs } = await imported(har(visit(7), site.origin));
    expect(needs).toEqual([]);
    expect((await runIterations(plan, [[0]])).failed, plan).toBe(0);
    expect(site.received).toMatchObject(
      later.map(({ method = 'GET', url, headers = {}, body = '' }) => ({ method, url, headers, body })),
    );
  });

  it('says what it leaves out, and goes on after an entry that it cannot read', async () => {
    const file = har([
      { url: '/', headers: { accept: 'text/html', ':authority': 'x', cookie: 'old=1', 'if-none-match': '"1"' } },
      null,
      { url: '/logo.png' },
      { url: 'https://tracker.example/collect' },
      { url: 'data:text/plain,x' },
      { url: '/gone', status: 0 },
      { method: 'CONNECT', url: '/dav' },
      { method: 'OPTIONS', url: '/a', headers: { 'access-control-request-method': 'PUT' } },
      { url: 'https://api.shop.example/a', status: 404, atMs: 3200 },
      { url: '/out', status: 302, answerHeaders: { location: 'https://pay.example/' }, atMs: 99_000 },
      { url: 'https://pay.example/', atMs: 99_100 },
    ]);
    const { steps, taken, leftOut, untranslated } = await imported(file);
    expect(steps).toMatchObject([
      {
        name: 'Open the start page',
        steps: [
          {
            request: { path: '/', headers: { accept: 'text/html' } },
            assertions: [{ type: 'statusCode', expected: 200 }, { expect: 'response.path == "/"' }],
          },
        ],
        thinkTime: { min: '2.1s', max: '4s' },
      },
      {
        request: { path: 'https://api.shop.example/a' },
        assertions: [{ expected: 404 }],
        thinkTime: { min: '21s', max: '39s' },
      },
      { request: { path: '/out' }, followRedirects: false },
    ]);
    expect([taken, leftOut.length]).toEqual([3, 8]);
    expect(leftOut).toContainEqual(expect.stringMatching(/^CONNECT www.shop.example\/dav: request.method/));
    expect(untranslated).toEqual(['old', ':authority', 'if-none-match']);
    expect((await imported(file, { static: true, host: ['pay.example'] })).taken).toBe(4);
  });

  it('writes no password or token, wherever it stands', async () => {
    const [key, jwt] = ['k3y-0123456789', 'eyJhbGc.eyJzdWI.c2ln'];
    const { plan, needs, leftOut } = await imported(
      har([
        {
          method: 'POST',
          url: `/login?api_key=${key}`,
          body: '{"user":"ann","pin":4711,"auth":{"password":"hunter"},"token_type":"mac"}',
        },
        { url: `/files/${key}/list?view=${jwt}`, headers: { authorization: 'Basic YW5uOmh1bnRlcg==' } },
        {
          method: 'POST',
          url: '/soap',
          headers: { referer: `https://www.shop.example/?t=${jwt}` },
          body: '<a><Password>tiger</Password></a>',
        },
        { url: `https://other.example/${key}?password=hunter` },
      ]),
    );
    expect(plan + leftOut.join()).not.toMatch(/4711|hunter|tiger|k3y|eyJ|YW5u/);
    expect(plan).toMatch(/user: ann[^]*token_type: mac/);
    expect(needs).toHaveLength(5);
  });

  it('finds a password next to a value from a response', async () => {
    const { plan } = await imported(
      har([
        { url: '/', answer: '{"nonce":"n0nce-12345"}' },
        { method: 'POST', url: '/soap', body: '<a><n>n0nce-12345</n><password>tiger</password></a>' },
      ]),
    );
    expect(plan).toContain('<a><n>${nonce}</n><password>${secret.password}</password></a>');
  });

  it('sends nothing to the site of a login, and says how to take it', async () => {
    const code = randomUUID();
    const file = har([
      { url: '/', headers: { accept: 'text/html' }, status: 302, answerHeaders: { location: '/login' } },
      { url: '/login', status: 302, answerHeaders: { location: 'https://id.example/authorize' } },
      { url: 'https://id.example/authorize', answer: '<form></form>' },
      {
        method: 'POST',
        url: 'https://id.example/authorize',
        status: 302,
        answerHeaders: { location: `https://www.shop.example/back?code=${code}` },
      },
      { url: `/back?code=${code}` },
      { method: 'POST', url: '/order', headers: { origin: 'https://www.shop.example' } },
    ]);
    const alone = await imported(file, { baseUrl: 'https://test.example' });
    expect(withoutGroups(alone.steps)).toMatchObject([
      { extract: [{ header: 'Location' }] },
      { request: { path: '${location}' }, followRedirects: false },
      { request: { queryParams: { code: '${secret.code}' } } },
      { request: { headers: { origin: 'https://test.example' } } },
    ]);
    expect(alone.untranslated).toEqual(['add --host id.example']);
    expect(alone.omissions.describeUntranslated().join(' ')).toContain('if you include that site, it gets load too');
    expect(alone.otherBases).toEqual([]);
    expect(await imported(file, { host: ['id.example'] })).toMatchObject({
      needs: [],
      otherBases: ['https://id.example'],
    });
  });

  it('follows a relative redirect that supplies a value on a second host', async () => {
    const [flow, id] = [`1${randomUUID()}`, 'https://id.shop.example:8443'];
    const { steps, leftOut } = await imported(
      har([
        ...['/a', '/b', '/c', '/d'].map((url) => ({ url })),
        { url: `${id}/authorize`, status: 302, answerHeaders: { location: `/signin?flow=${flow}` } },
        { url: `${id}/signin?flow=${flow}` },
        { method: 'POST', url: `${id}/signin`, body: `{"flow":"${flow}"}` },
      ]),
    );
    expect([withoutGroups(steps).at(-2), leftOut]).toMatchObject([
      { request: { path: `${id}/\${location.substring(1)}` } },
      [],
    ]);
  });

  it('keeps the subprotocol and the messages of a WebSocket', async () => {
    const { steps } = await imported(
      har([
        { url: '/', answer: '{"ticket":"t1cket-12345"}' },
        {
          url: 'wss://www.shop.example/live',
          status: 101,
          headers: { 'Sec-WebSocket-Protocol': 'graphql-ws, v2' },
          messages: [
            { type: 'send', data: '{"type":"hello","ticket":"t1cket-12345","password":"a b"}' },
            { type: 'receive', data: 'ok' },
            { type: 'receive', data: 'ok' },
            { type: 'send', data: 'ping' },
          ],
        },
      ]),
    );
    expect(withoutGroups(steps.slice(1))).toMatchObject([
      { websocket: { path: '/live', subprotocols: ['graphql-ws', 'v2'] } },
      { name: 'send hello', send: { json: { type: 'hello', ticket: '${ticket}', password: '${secret.password}' } } },
      { name: 'receive ok', receive: {} },
      { name: 'send ping', send: { text: 'ping' } },
    ]);
  });

  it('takes as many requests as a plan can hold', { tags: 'long' }, async () => {
    const { taken, leftOut, steps } = await imported(
      har(Array.from({ length: 520 }, (_, at) => ({ url: `/page?n=${at}` }))),
    );
    expect([taken, leftOut.length, steps.length]).toEqual([450, 70, 5]);
  });
});
