import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { clusterForTest } from './support/for-test.ts';
import { tutti } from './support/tutti.ts';

/** A method, how the target answers, and the methods with the Content-Length that it then receives. */
const rows: readonly (readonly [method: unknown, answer: string, ...received: string[]])[] = [
  ['GET', '200', 'GET'],
  ['post', '200', 'POST 0'],
  ['HEAD', '200', 'HEAD'],
  ['PURGE', '200', 'PURGE 0'],
  ['POST', '302', 'POST 0', 'GET'],
  ['PUT', '302', 'PUT 0', 'PUT 0'],
  ['DELETE', '303', 'DELETE', 'GET'],
  ['head', '303', 'HEAD', 'HEAD'],
  ['PATCH', '307', 'PATCH 0', 'PATCH 0'],
  ['PUT', 'drop', 'PUT 0', 'PUT 0'],
  ['POST', 'drop', 'POST 0'],
  ...['GET /other HTTP/1.1\r\nHost: a\r\n\r\nGET', 'GET ', 'connect', 'PSOT', 'GÉT', '', 'null', 7, true].map(
    (method) => [method, '200'] as const,
  ),
];

/** Starts Node.js's own server, which drops the connection at the first request for a path that ends with `drop`. */
async function startTarget() {
  const received = rows.map((): string[] => []);
  const unexpected: string[] = [];
  const server = createServer(({ method, url, headers, socket }, response) => {
    const [, row, answer] = url!.split('/');
    if (/^\d+$/.test(row!)) received[Number(row)]!.push(`${method!} ${headers['content-length'] ?? ''}`.trim());
    else if (row !== 'same' && row !== 'read') unexpected.push(url!);
    if (answer === 'drop' && received[Number(row)]!.length === 1) socket.destroy();
    else if (answer?.startsWith('3')) response.writeHead(Number(answer), { location: `/${row!}/200` }).end();
    else response.writeHead(200, { 'content-length': 2 }).end('ok');
  });
  server.on('clientError', ({ message }) => unexpected.push(message));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const plan = JSON.stringify({
    config: { baseUrl: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, timeout: '20s' },
    load: { model: 'concurrent', users: 1, iterations: rows.length },
    data: { call: { rows: rows.map(([method, answer], id) => ({ method, answer, id })) } },
    scenarios: [
      {
        name: 'calls',
        steps: [
          { name: 'same', request: { method: '${int(iteration) % 2 == 0 ? "GET" : "PUT"}', path: '/same' } },
          { name: 'read', request: { method: '${int(iteration) % 2 == 0 ? "GET" : "HEAD"}', path: '/read' } },
          { name: 'call', request: { method: '${call.method}', path: '/${call.id}/${call.answer}' } },
        ],
      },
    ],
  });
  function expectRun({ scenarios }: RunReport): void {
    expect(unexpected).toEqual([]);
    expect(received).toEqual(rows.map((row) => row.slice(2)));
    const [same, read, call] = scenarios[0]!.steps;
    expect(same).toMatchObject({
      failed: 0,
      distinctRequests: { count: 2 },
      responses: { isSubmission: true },
    });
    expect(read).toMatchObject({ failed: 0, responses: { bins: expect.any(Array) as unknown } });
    expect(read!.responses!.isSubmission).toBeUndefined();
    expect(call!.errors).toEqual({ template_error: 9, reset_error: 1 });
  }
  return { plan, expectRun };
}

it('a run sends the method of each row, and nothing for an invalid one', async () => {
  const { plan, expectRun } = await startTarget();
  const folder = mkdtempSync(join(tmpdir(), 'tutti-methods-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [planFile, resultFile] = [join(folder, 'plan.yaml'), join(folder, 'result.json')];
  writeFileSync(planFile, plan);
  const { stdout, stderr } = await tutti(['run', planFile, '--out', resultFile]);
  expect(stdout + stderr).toContain('the value of ${call.method} is not a method');
  expectRun(JSON.parse(readFileSync(resultFile, 'utf8')) as RunReport);
});

it('a node sends the same methods from the plan in its log', async () => {
  const [cluster, { plan, expectRun }] = [await clusterForTest(1), await startTarget()];
  cluster.startNode('a');
  await cluster.formed();
  await cluster.submit(plan, 'methods');
  expectRun(await cluster.reportAfter(''));
});
