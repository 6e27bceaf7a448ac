import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { ApiServer } from '../../../../node/src/server/api/server.ts';
import { fetchPage } from '../../../support/page-files.ts';
import { call, closeServers, start } from '../api/api-server.ts';
import { fakeBackend } from '../api/fake-backend.ts';

let server: ApiServer;
let origin: string;
beforeAll(async () => {
  server = await start(fakeBackend(), 'correct-horse-battery');
  origin = `http://127.0.0.1:${server.address.port}`;
});
afterAll(closeServers);

describe('the files of the live page', () => {
  it('are complete, need no token, and have less than 350 KB', async () => {
    const files = await fetchPage(origin);
    expect([...files.keys()]).toEqual(expect.arrayContaining(['/page/web/app.ts', '/page/packages/uplot.js']));
    expect(Buffer.byteLength([...files.values()].join(''))).toBeLessThan(350_000);
  });

  it('keep the indentation of the example plan', async () => {
    expect((await call(server, 'GET', '/page/web/controls/plan-form.ts')).body).toContain('scenarios:\n  - name:');
  });

  it('may use only their own node, and cannot be framed', async () => {
    const { headers } = await fetch(origin);
    expect(headers.get('content-type')).toBe('text/html; charset=utf-8');
    expect(headers.get('content-security-policy')!.split('; ')).toEqual([
      "default-src 'none'",
      "base-uri 'none'",
      "form-action 'none'",
      "frame-ancestors 'none'",
      expect.stringMatching(/^script-src 'self' 'sha256-[\w+/=]+'$/),
      "style-src 'self'",
      "connect-src 'self'",
      "img-src 'self' http://*:*/page/icon.svg https://*:*/page/icon.svg",
    ]);
  });

  it('are not sent again to a browser that has them', async () => {
    const etag = (await fetch(`${origin}/page/page.css`)).headers.get('etag')!;
    expect(await call(server, 'GET', '/page/page.css', { 'if-none-match': etag })).toEqual({ status: 304, body: '' });
    expect((await call(server, 'GET', '/page/icon.svg?1', { 'if-none-match': etag })).status).toBe(200);
  });

  it.each(['/page/', '/page/server/start.ts', '/page/web/../server/start.ts', '/page/web/tsconfig.json'])(
    'do not include %s',
    async (path) => {
      const { status, body } = await call(server, 'GET', path);
      expect({ status, body: JSON.parse(body) as unknown }).toMatchObject({
        status: 404,
        body: { error: { code: 'NOT_FOUND' } },
      });
    },
  );

  it('are refused under a foreign host name, like the API', async () => {
    expect((await call(server, 'GET', '/', { host: 'other.example' })).status).toBe(403);
  });
});
