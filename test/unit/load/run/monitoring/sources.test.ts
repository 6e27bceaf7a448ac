import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Monitor } from '../../../../../node/src/load/run/monitoring/monitor.ts';
import { openSource } from '../../../../../node/src/load/run/monitoring/sources.ts';
import { minimal, planOf } from '../../plan/a-plan.ts';

const never = new AbortController().signal;
const planWith = (monitoring: string) =>
  planOf(`${minimal}monitoring: { ${monitoring} }\nmetrics: { cpu: { query: 'a + b' } }`);

async function check(answer: (request: IncomingMessage, response: ServerResponse) => void, auth = '') {
  const requests: IncomingMessage[] = [];
  const server = createServer((request, response) => (requests.push(request), answer(request, response)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const values = {
    'env.URL': `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    'secret.key': 'pl4in-w0rds',
  };
  const plan = planWith(`prometheus: '\${env.URL}/below/', ${auth}`);
  return {
    refusal: await new Monitor({}).check({ plan, secrets: () => Promise.resolve(values) }, () => {}, never),
    requests,
  };
}

it.each([
  ["{ type: bearer, token: '${secret.key}' }", 'Bearer pl4in-w0rds'],
  ['{ type: basic, user: me, password: pl4in-w0rds }', `Basic ${btoa('me:pl4in-w0rds')}`],
])('sends %s, and masks it in an answer that repeats it', async (auth, header) => {
  const { refusal, requests } = await check(
    ({ headers }, response) =>
      response
        .writeHead(401)
        .end(JSON.stringify({ error: `got ${headers.authorization!.split(' ')[1]}, that is pl4in-w0rds` })),
    `auth: ${auth}`,
  );
  expect(requests.map(({ url, headers }) => [url!.split('&')[0], headers.authorization])).toEqual([
    ['/below/api/v1/query_range?query=a+%2B+b', header],
  ]);
  expect(refusal).toMatch(/status 401 \(got .*check monitoring.auth/);
  expect(refusal).not.toMatch(new RegExp(`pl4in|${header.slice(-12)}|127.0.0.1`));
});

it('follows no redirect', async () => {
  const { refusal, requests } = await check((_, response) => response.writeHead(307, { location: '/other' }).end());
  expect([refusal, requests.length]).toEqual([expect.stringContaining('follows no redirect'), 1]);
});

it('refuses an answer above its limit', async () => {
  const { refusal } = await check((_, response) => response.end(Buffer.alloc(11 * 2 ** 20, ' ')));
  expect(refusal).toContain('larger than 10 MiB');
});

it('opens no connection to a metadata address', async () => {
  const connect = vi.fn(() => expect.unreachable());
  const platform = { network: { maxConnections: 10, connect } };
  const source = openSource(planWith("prometheus: 'http://169.254.169.254'"), {}, { platform });
  onTestFinished(() => source.close());
  await expect(source.get('query', never)).rejects.toThrow('ALLOW_METADATA_ADDRESSES');
  expect(connect).not.toHaveBeenCalled();
});
