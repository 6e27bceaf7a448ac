import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Monitor } from '../../../../../node/src/load/run/monitoring/monitor.ts';
import { queryRange } from '../../../../../node/src/load/run/monitoring/query-range.ts';
import { openSource } from '../../../../../node/src/load/run/monitoring/sources.ts';
import { minimal, planOf } from '../../plan/a-plan.ts';

const never = new AbortController().signal;
const planWith = (monitoring: string) =>
  planOf(`${minimal}monitoring: { ${monitoring} }\nmetrics: { cpu: { query: 'a + b' } }`);

async function serve(answer: (request: IncomingMessage, response: ServerResponse) => void, auth = '') {
  const requests: IncomingMessage[] = [];
  const server = createServer((request, response) => (requests.push(request), answer(request, response)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const values = {
    'env.URL': `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    'secret.key': 'pl4in-w0rds',
    'secret.lines': 'one\r\nX-Other: two',
  };
  const plan = planWith(`prometheus: '\${env.URL}/below/', ${auth}`);
  return { plan, values, requests };
}

async function check(...given: Parameters<typeof serve>) {
  const { plan, values, requests } = await serve(...given);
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

it('sends the headers of the plan, and shows a refusal in plain text without their secrets', async () => {
  const { refusal, requests } = await check(
    (_, response) => response.writeHead(401).end(`no org id\n pl4in-w0rds or written-out ${'and more '.repeat(500)}`),
    "headers: { X-Scope-OrgID: 'a|${secret.key}', X-Api-Key: written-out, user-agent: mine }",
  );
  expect(requests.map(({ headersDistinct }) => headersDistinct)).toMatchObject([
    { 'x-scope-orgid': ['a|pl4in-w0rds'], 'x-api-key': ['written-out'], 'user-agent': ['mine'] },
  ]);
  expect(refusal).toMatch(/status 401 \(no org id \*\*\* or \*\*\* .{300,400}\); check .*monitoring.headers$/);
});

it('sends no header whose secret has a line break', async () => {
  const { refusal, requests } = await check((_, response) => response.end(), "headers: { X-Key: '${secret.lines}' }");
  expect([refusal, requests.length]).toEqual([expect.stringContaining('X-Key contains a line break'), 0]);
});

it('masks labels alike in each answer, and keeps them apart and readable', async () => {
  const readable = ['10.0.0.7:9100', 'auth-service:8080', 'shop-7d4b9c8f6d-x2k9p', 'https://shop.example/health'];
  const secret = ['postgres://a:first-one@db', 'postgres://a:second-one@db', `${'x'.repeat(105)}/pl4in-w0rds`];
  const result = [...readable, ...secret].map((instance) => ({ metric: { instance, password: 'abc' }, values: [] }));
  const { plan, values } = await serve((_, response) =>
    response.end(JSON.stringify({ status: 'success', data: { resultType: 'matrix', result } })),
  );
  const source = openSource(plan, values, {});
  onTestFinished(() => source.close());
  const ask = async (): Promise<readonly object[]> =>
    (await queryRange(source, 'x', { startMs: 0, endMs: 0, stepMs: 1 }, never)).series.map(({ labels }) => labels);
  const masked = ['postgres://***@db', 'postgres://***@db (2)', `${'x'.repeat(105)}/***`];
  const expected = [...readable, ...masked].map((instance) => ({ instance, password: '***' }));
  expect(await ask()).toEqual(expected);
  result.reverse();
  expect(await ask()).toEqual(expected.toReversed());
});

it('leaves its own warning and the error codes of gRPC readable', async () => {
  const warnings = ['rpc error: code = Unavailable desc = store is down', 'for ?code=Unavailable'];
  const { plan, values } = await serve((_, response) =>
    response.end(JSON.stringify({ status: 'success', data: { resultType: 'matrix' }, warnings, isPartial: true })),
  );
  const source = openSource(plan, { ...values, word: 'storage' }, {});
  onTestFinished(() => source.close());
  const answer = await queryRange(source, 'x', { startMs: 0, endMs: 0, stepMs: 1 }, never);
  expect(answer.warnings).toEqual([expect.stringContaining('the storage is'), warnings[0], 'for ?code=***']);
});

it('gives up a request at its limit', async () => {
  const { plan, values } = await serve(() => {});
  const source = openSource(plan, values, {});
  onTestFinished(() => source.close());
  await expect(source.get('query', never, 50)).rejects.toThrow('gave no answer within');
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
