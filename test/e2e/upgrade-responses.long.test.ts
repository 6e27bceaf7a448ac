import { expect, it } from 'vitest';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { releaseOrSkip } from '../support/releases.ts';
import { clusterForTest, recorderForTest } from './support/for-test.ts';

it('a cluster with a node of the eighth release keeps all that it can read, and follows responses after its upgrade', async (context) => {
  const released = await releaseOrSkip(context, 'eighth');
  const [cluster, recorder] = [await clusterForTest(2), await recorderForTest()];
  const flags = { 'snapshot-interval-secs': '1', 'snapshot-threshold': '5' };
  const planWith = (assertions: readonly object[]): string =>
    JSON.stringify({
      config: { baseUrl: recorder.baseUrl, duration: '2s' },
      load: { model: 'rps', target: 20 },
      scenarios: [{ name: 'hit', steps: [{ request: { path: '/hit/${iteration}' }, assertions }] }],
    });
  const bySize = planWith([{ type: 'expression', expect: 'response.bodyBytes < 1000' }]);
  let last: RunReport | undefined;
  const run = async (text: string, key: string) => {
    await cluster.submit(text, key);
    last = await cluster.reportAfter(last?.run.id ?? '');
    expect(last.totals.failedRequests).toBe(0);
    return last.scenarios[0]!.steps[0]!;
  };
  const restart = async (id: string, program?: string): Promise<void> => {
    await cluster.processes.kill(id, 'SIGTERM');
    cluster.startNode(id, flags, {}, program);
    await cluster.wellFormed();
  };
  cluster.startNode('a', flags);
  cluster.startNode('b', flags, {}, released);
  await cluster.formed();

  for (const leader of ['b', 'a']) {
    await cluster.makeLeader(leader);
    const headers = { 'content-type': 'application/yaml', 'idempotency-key': 'early' };
    expect((await cluster.postTo('a', '/config', { headers, body: bySize })).text).toContain('UPGRADE_NEEDED');
    const step = await run(planWith([]), `led-by-${leader}`);
    expect(step.distinctRequests).toEqual({ count: step.requests });
    expect(step.responses).toBeUndefined();
  }
  // Nothing has locked the release out, and each version opens the data of the other.
  await restart('a', released);
  await restart('a');
  await restart('b');
  await cluster.runReaches('finished');
  expect((await cluster.report()).totals).toEqual(last!.totals);

  const step = await run(bySize, 'upgraded');
  expect(step.responses).toMatchObject({ checked: 'body', bins: [{ count: step.requests }] });
  await restart('a');
  await restart('b');
  await cluster.runReaches('finished');
  expect((await cluster.report()).scenarios[0]!.steps[0]!.responses).toEqual(step.responses);
});
