import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { releaseOrSkip } from '../support/releases.ts';
import { TestCluster } from './support/cluster.ts';

it('a node of version 0.5 sends True as a boolean too, and "each" waits for its upgrade', async (context) => {
  const released = await releaseOrSkip(context, 'fifth');
  const seen = new Set<string>();
  await using server = createServer((request, response) => {
    void text(request).then((body) => {
      seen.add(`${request.method!} ${request.url!} ${body}`);
      response.writeHead(200, { connection: 'close' }).end();
    });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const plan = (ids: string): string => `
version: '1.0'
config: { baseUrl: 'http://127.0.0.1:${(server.address() as AddressInfo).port}', duration: 2s }
load: { model: rps, target: 15 }
variables: { readOnly: True, notify: False }
scenarios:
  - name: order
    steps:
      - request: { method: POST, path: '/\${readOnly}/\${notify}', queryParams: { id: ${ids} }, json: ['\${notify}'] }
      - { if: readOnly != true, request: { method: DELETE, path: / } }
`;
  const withEach = plan("{ each: '${[4, 5]}' }");
  const cluster = await TestCluster.prepare(3);
  onTestFinished(() => cluster.stop());
  cluster.startNode('a', { 'election-priority': '9' });
  cluster.startNode('b', { 'election-priority': '0' }, {}, released);
  cluster.startNode('c', { 'election-priority': '0' });
  await cluster.formed();
  await cluster.until('a to lead', async () => (await cluster.leader()) === 'a');

  const headers = { 'content-type': 'application/yaml' };
  expect((await cluster.postTo('a', '/config', { headers, body: withEach })).text).toContain('UPGRADE_NEEDED');
  // On a busy machine, b may lead for a moment. It refuses a list in a query.
  const mixed = { headers: { ...headers, 'idempotency-key': 'mixed' }, body: plan('[4, 5]') };
  await cluster.until(
    'a new node to accept the plan',
    async () => (await cluster.postTo('a', '/config', mixed)).status < 300,
  );
  await cluster.runReaches('finished');
  const { run } = await cluster.report();
  expect([...seen]).toEqual(['POST /True/false?id=4&id=5 [false]']);

  seen.clear();
  await cluster.processes.kill('b', 'SIGTERM');
  cluster.startNode('b');
  await cluster.formed();
  await cluster.submit(withEach, 'upgraded');
  await cluster.reportAfter(run.id);
  expect([...seen]).toEqual(['POST /True/False?id=4&id=5 [false]']);
});
