import { afterEach, describe, expect, it, vi } from 'vitest';
import { deferred } from '../../../../node/src/lib/async/deferred.ts';
import { renderAs } from '../../../../node/src/report/render.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { eventfulReport } from '../../report/reports.ts';
import { call, closeServers, start } from './api-server.ts';
import { fakeBackend } from './fake-backend.ts';

afterEach(closeServers);

const report = eventfulReport();
const text = "config: { baseUrl: https://internal.example, customHeaders: 'X-Key:hunter2' }";
const backend = (runId = report.run.id): ReturnType<typeof fakeBackend> =>
  fakeBackend({ runs: { report: () => Promise.resolve(report) }, plan: { runId, text } });
const withToken = { authorization: 'Bearer right' };
const slow = { timeout: 120_000 };

describe('GET /plan', slow, () => {
  it('answers with the masked plan and its run', async () => {
    const { status, body } = await call(await start(backend(), 'right'), 'GET', '/plan', withToken);
    expect([status, JSON.parse(body)]).toEqual([200, { run_id: 'r-1', plan: `${text.replace('hunter2', '***')}\n` }]);
  });

  it.each([{}, { authorization: 'Bearer wrong' }])('needs the token (%j)', async (headers) => {
    expect(await call(await start(backend(), 'right'), 'GET', '/plan', headers)).toMatchObject({ status: 401 });
  });
});

describe('a download', slow, () => {
  it.each(['/plan', '/result.html', '/result.csv'])('of %s is not found before the first run', async (path) => {
    const { status, body } = await call(await start(), 'GET', path);
    expect([status, body]).toEqual([404, expect.stringContaining('RUN_NOT_FOUND')]);
  });

  it('has the content, the type and the name of its format', { tags: 'long' }, async () => {
    const { address } = await start(backend());
    for (const [format, type] of [
      ['csv', 'text/csv'],
      ['xml', 'application/xml'],
      ['md', 'text/markdown'],
    ] as const) {
      const answer = await fetch(`http://127.0.0.1:${address.port}/result.${format}`);
      expect(await answer.text()).toBe(renderAs(format, report));
      expect(answer.headers.get('content-type')).toBe(`${type}; charset=utf-8`);
      expect(answer.headers.get('content-disposition')).toBe(`attachment; filename="tutti-r-1.${format}"`);
    }
  });

  it('includes the plan without its secrets', { tags: 'long' }, async () => {
    const { body } = await call(await start(backend(), 'right'), 'GET', '/result.html', withToken);
    expect(body).toContain('internal.example');
    expect(body).not.toContain('hunter2');
  });

  it('never includes the plan of another run', { tags: 'long' }, async () => {
    expect((await call(await start(backend('r-2')), 'GET', '/result.html')).body).toContain(
      'did not have the plan of this run',
    );
  });

  it('is rendered once for all requests that arrive while another one is being made', { tags: 'long' }, async () => {
    const first = deferred<RunReport>();
    const asked = vi.fn(() => first.promise);
    let arrived = 0;
    const server = await start(fakeBackend({ runs: { report: asked } }), () => {
      arrived += 1;
      return null;
    });
    const answers = Array.from({ length: 20 }, () => call(server, 'GET', '/result.html'));
    await vi.waitFor(() => expect(arrived).toBe(20), slow);
    first.resolve(report);
    expect(new Set((await Promise.all(answers)).map(({ status }) => status))).toEqual(new Set([200]));
    expect(asked.mock.calls.length).toBeLessThanOrEqual(3);
  });
});
