import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createSecureServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { buffer } from 'node:stream/consumers';
import { afterAll, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { serveCatalog } from '../../examples/shop/grpc.ts';
import { TestAuthority } from '../integration/consensus/transport/support/certificates.ts';
import { serveReflection } from '../integration/load/generator/protocols/reflecting-server.ts';
import { depth } from '../support/depth.ts';
import { TestCluster } from './support/cluster.ts';
import { expectCompleted } from './support/completed-run.ts';
import { run, tutti } from './support/tutti.ts';

const folder = mkdtempSync(join(tmpdir(), 'tutti-url-'));
const received: object[] = [];
const { cert, key } = new TestAuthority().keysOf('shop');
const server = createSecureServer({ cert, key, allowHTTP1: true }, (request, response) => {
  void buffer(request).then((body) => {
    const { method, url: path, httpVersion } = request;
    const headers = Object.entries(request.headers).filter(([name]) => !/^(user-agent|accept-encoding)$/.test(name));
    received.push({ method, path, httpVersion, headers: Object.fromEntries(headers), body: body.toString('latin1') });
    return response.end(JSON.stringify(headers));
  });
});
let url: string;

beforeAll(async () => {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  url = `https://127.0.0.1:${(server.address() as AddressInfo).port}/orders?q=a+b%2Fc&flag&token=a%2Bzebra`;
  writeFileSync(
    join(folder, 'text'),
    '\ufeff{\r\n\t"é\u0085\u2028": "${price} $${x} 😀",\n  "password": "zebra\\"é" }\n\n',
  );
  writeFileSync(join(folder, 'bytes'), randomBytes(300_000));
  writeFileSync(join(folder, 'empty'), '');
});
beforeEach(() => void received.splice(0));
afterAll(() => {
  server.close();
  rmSync(folder, { recursive: true });
});

async function sentByCurl(args: readonly string[]): Promise<object> {
  expect(await run('curl', ['-q', '-sS', '--noproxy', '*', '--http1.1', ...args])).toMatchObject({ code: 0 });
  expect(received).toHaveLength(1);
  return received.pop()!;
}

const post = ['-H', 'Authorization: Bearer zebra-7', '-H', 'Content-Type: application/json', '-d', '{ "n": 1.50 }'];
const requests = [
  ['-XPUT', '-u', 'ann:zebra:é', '-d', 'a=1 2', '--data-raw', '@b', '-d', 'pwd=zebra%21', '--http2'],
  ['-H', 'Accept:', '-H', 'X-Empty;', '-H', 'Cache-Control: no-cache', '-H', 'X-City: Łódź', '-d', '@FOLDER/text'],
  ['--data-binary', '@FOLDER/text', '-H', 'Content-Type:', '-H', 'Host: shop.example', '-H', 'Cookie: a=1; sid=zebra'],
  ['--data-binary', '@FOLDER/bytes', '-H', 'X-Tag: a', '-H', 'x-tag: b'],
  [],
  ['-d', ''],
  ['-d', 'a=$', '-d', '@FOLDER/empty', '-d', ''],
  ['-X', 'GET', '-d', '<a><password>zebra</password></a>'],
  ['-X', 'DELETE', '-u', 'zebra:', '-H', 'Connection: close'],
  ['-u', 'ann:unused', '-H', `Authorization: Basic ${btoa('bob:zebra')}`],
  ['-H', 'X-Api-Key: zebra-é', '-H', 'If-None-Match: "1"'],
];

it.each(requests.slice(0, depth === 'soak' ? undefined : 4).map((args) => [args]))(
  'with %j, the server receives what curl sends',
  async (options) => {
    const args = [url, '-k', ...options.map((word) => word.replace('FOLDER', folder))];
    const expected = await sentByCurl(args);
    const { code, stdout, stderr } = await tutti(['try', '--verbose', ...args]);
    expect(code, stdout + stderr).toBe(0);
    expect(received).toEqual([expected]);
    expect(stdout + stderr).not.toContain('zebra');
  },
);

it('a POST with a token runs, and becomes a plan that sends the same after one refusal', async () => {
  const request = [url.replace(/&token.*/, ''), '-k', ...post];
  const expected = Array<object>(5).fill(await sentByCurl(request));
  const args = [...request, '--users', '2', '--iterations', '5'];
  const [plan, html] = [join(folder, 'plan.yaml'), join(folder, 'report.html')];
  const settings = { GENERATORS: '1', METRICS_ADDR: 'none', SHOP_TOKEN: 'zebra-7' };
  const failed = await tutti(['run', ...args, '--threshold', 'requests count > 5', '--out', html], settings);
  expect([failed.code, received.splice(0)]).toEqual([99, expected]);

  const { stderr } = await tutti(['init', ...args, '--out', plan], settings);
  expect(stderr).toContain(`tutti run ${plan} --pass-env SHOP_TOKEN\n`);
  const text = readFileSync(plan, 'utf8');
  const schema = new URL(/^# yaml-language-server: \$schema=(.*)/.exec(text)![1]!, pathToFileURL(plan));
  expect(readFileSync(schema, 'utf8')).toBe(readFileSync('docs/plan.schema.json', 'utf8'));
  expect([(await tutti(['init', '--out', plan])).code, readFileSync(plan, 'utf8')]).toEqual([104, text]);

  const advice = /add (.*)/.exec((await tutti(['try', plan], settings)).stderr)![1]!.split(' ');
  const { totals } = expectCompleted(await tutti(['run', plan, '--json', ...advice], settings));
  expect([totals.requests, received]).toEqual([5, expected]);
  expect([text, stderr, failed.stdout, failed.stderr, readFileSync(html, 'utf8')].join()).not.toContain('zebra');
});

it('a cluster sends a file and a token, and does not store the token', async () => {
  const cluster = await TestCluster.prepare(1);
  onTestFinished(() => cluster.stop());
  cluster.startNode('a', { 'log-level': 'debug' });
  await cluster.formed();
  const request = [url.replace(/&token.*/, ''), '-k', ...post.slice(0, 2), '--data-binary', `@${folder}/bytes`];
  const expected = await sentByCurl(request);
  const load = ['--users', '1', '--iterations', '2', '--wait', '--json', '--node', cluster.member('a').api];
  expectCompleted(await tutti(['submit', ...request, ...load]));
  expect(received).toEqual([expected, expected]);
  const stored = readdirSync(cluster.directory, { withFileTypes: true, recursive: true })
    .flatMap((entry) => (entry.isFile() ? readFileSync(join(entry.parentPath, entry.name), 'latin1') : []))
    .join();
  expect([stored.includes('TARGET_TOKEN'), stored.includes('zebra')]).toEqual([true, false]);
});

it('a gRPC service that needs a token is tested without any file', async () => {
  const { url: address, seen } = await serveReflection({ authorization: 'Bearer zebra-7' });
  const call = ['--call', 'shop.Orders.Put', '-d', '{"order_id": 9007199254740993}', ...post.slice(0, 2)];
  const load = ['--users', '1', '--iterations', '2', '--generators', '1', '--metrics-addr', 'none', '--json'];
  expectCompleted(await tutti(['run', address, ...call, ...load]));
  // Field 1, with 2^53 + 1 as a varint.
  expect(seen.orders).toEqual(['088180808080808010', '088180808080808010']);
  expect(seen.metadata).toMatchObject({ authorization: 'Bearer zebra-7' });
});

it('a gRPC call becomes a plan in another folder', async () => {
  const catalog = await serveCatalog('127.0.0.1:0');
  onTestFinished(() => catalog.server.forceShutdown());
  const plan = join(folder, 'grpc.yaml');
  const call = ['--call', 'shop.Catalog/Get', '-d', '{"product_id": "p-1"}', '--proto', 'examples/data/catalog.proto'];
  expect(await tutti(['init', `http://127.0.0.1:${catalog.port}`, ...call, '--out', plan])).toMatchObject({ code: 0 });
  expect((await tutti(['try', plan, '--verbose'])).stdout).toContain('priceCents');
});
