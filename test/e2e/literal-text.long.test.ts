import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it } from 'vitest';
import { releaseOrSkip } from '../support/releases.ts';
import { TestCluster } from './support/cluster.ts';

it('text that the first release took literally keeps its meaning while its nodes are upgraded', async (context) => {
  const released = await releaseOrSkip(context, 'first');
  let received: string[] = [];
  const target = createServer((request, response) => {
    received.push(String(request.headers['x-template']));
    response.end('Dear ${customer}');
  });
  await once(target.listen(0, '127.0.0.1'), 'listening');
  const cluster = await TestCluster.prepare(2);
  context.onTestFinished(async () => {
    await cluster.stop();
    target.close();
  });
  const plan = (header: string): string => `
version: "1.0"
config:
  baseUrl: "http://127.0.0.1:${(target.address() as AddressInfo).port}"
  duration: 10m
  customHeaders: "X-Template: ${header}"
load: { model: rps, target: 20 }
scenarios:
  - name: templates
    steps:
      - request: { method: GET, path: / }
        assertions: [{ type: bodyContains, text: "Dear \${customer}" }]
`;
  const expectBothToSend = async (header: string): Promise<void> => {
    await cluster.until('both nodes to send load', async () => (await cluster.firing()) === 'ab');
    const before = received.length;
    await cluster.until('more requests', () => received.length > before + 20);
    await cluster.client.post('/stop', {}, null);
    await cluster.runReaches('finished');
    expect(new Set(received)).toEqual(new Set([header]));
    expect((await cluster.report()).totals).toMatchObject({ failedRequests: 0 });
    received = [];
  };
  const snapshotsOften = { 'snapshot-interval-secs': '1', 'snapshot-threshold': '5' };
  const leading = { ...snapshotsOften, 'election-priority': '9' };
  cluster.startNode('a', leading, {}, released);
  cluster.startNode('b', { ...snapshotsOften, 'election-priority': '0' }, {}, released);
  await cluster.formed();

  // In a new plan, ${user} would be a variable.
  await cluster.submit(plan('${layout} ${user}'), 'one');
  await cluster.runReaches('running');
  await cluster.processes.kill('a', 'SIGTERM');
  cluster.startNode('a', leading);
  await cluster.formed();
  await cluster.until('a to lead', async () => (await cluster.leader()) === 'a');
  await expectBothToSend('${layout} ${user}');

  // An upgraded leader starts such a plan, too.
  await cluster.submit(plan('${layout}'), 'two');
  await cluster.runReaches('running');
  await expectBothToSend('${layout}');
});
