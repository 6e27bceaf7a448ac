import { createServer, type RequestListener } from 'node:http';
import { constants, createServer as createHttp2Server, type Http2ServerResponse } from 'node:http2';
import { text } from 'node:stream/consumers';
import { afterEach, expect, it } from 'vitest';
import { run } from '../../../e2e/support/tutti.ts';
import { availableOrSkip } from '../../../support/available.ts';
import { findDebianProgram } from '../../../support/find-program.ts';
import { closeAll, listen } from './a-client.ts';
import { iterate, planWith } from './protocols/run-steps.ts';

afterEach(closeAll);

/** Meets the first request for /try with the trouble, and lists all attempts. */
async function serve(trouble: number | string): Promise<{ url: string; attempts: readonly string[] }> {
  const attempts: string[] = [];
  const respond: RequestListener = (request, response) =>
    void text(request).then((body) => {
      const { method, url, headers } = request;
      if (url === '/' || attempts.push([method, url, headers.cookie, body].join()) > 1) return response.end();
      if (typeof trouble === 'number')
        return response.writeHead(trouble, { 'set-cookie': 'a=1', location: '/next' }).end();
      if (trouble === 'stale') return request.socket.destroy();
      return (response as unknown as Http2ServerResponse).stream.close(constants.NGHTTP2_REFUSED_STREAM);
    });
  const port = await listen(trouble === 'refused' ? createHttp2Server(respond as never) : createServer(respond));
  return { url: `http://127.0.0.1:${port}`, attempts };
}

it.for<[string, number | string, string]>([
  ['POST', 429, 'both'],
  ['POST', 502, 'both'],
  ['PUT', 503, 'both'],
  ['POST', 504, 'both'],
  ['POST', 302, 'both'],
  ['POST', 307, 'both'],
  ['POST', 404, 'neither'],
  ['POST', 501, 'neither'],
  ['PUT', 'stale', 'both'],
  ['POST', 'refused', 'both'],
  // Plans rely on these failures, and the manual names the differences.
  ['POST', 408, 'curl'],
  ['POST', 500, 'curl'],
  ['POST', 'stale', 'curl'],
])('a %s that meets %s is sent again by %s', async ([method, trouble, repeatedBy], context) => {
  const curl = await availableOrSkip(context, () => findDebianProgram('curl', 'curl'));
  const [theirs, ours] = [await serve(trouble), await serve(trouble)];
  const count = typeof trouble === 'number' ? 1 : 0;
  const paths = trouble === 'stale' ? ['/', '/try'] : ['/try'];

  const options = [
    '--disable',
    '--noproxy',
    '*',
    '--location',
    '--cookie',
    '',
    '--data',
    'order',
    '--retry',
    `${count}`,
  ];
  if (method !== 'POST') options.push('--request', method);
  if (trouble === 'refused') options.push('--http2-prior-knowledge');
  await run(curl, [...options, ...paths.map((path) => theirs.url + path)]);
  const steps = paths.map((path) => `- request: { method: ${method}, path: ${path}, body: order }`);
  const plan = planWith(ours.url, steps.join('\n'), trouble === 'refused' ? "httpVersion: '2'" : '');
  await iterate({ ...plan, scenarios: [{ ...plan.scenarios[0]!, retry: { count, delayMs: 1 } }] });

  expect(theirs.attempts).toHaveLength(repeatedBy === 'neither' ? 1 : 2);
  expect(ours.attempts).toEqual(theirs.attempts.slice(0, repeatedBy === 'curl' ? 1 : 2));
});
