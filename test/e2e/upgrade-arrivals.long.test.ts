import { expect, it } from 'vitest';
import type { ErrorBody } from '../../node/src/server/api/http/errors.ts';
import { releaseOrSkip } from '../support/releases.ts';
import { expectFiredOnce } from './support/fired-once.ts';
import { clusterForTest, recorderForTest } from './support/for-test.ts';

it('a cluster with a node of the seventh release runs old plans, and refuses random arrivals and timestamps until its upgrade', async (context) => {
  const released = await releaseOrSkip(context, 'seventh');
  const [cluster, recorder] = [await clusterForTest(2), await recorderForTest()];
  const rows = Array.from({ length: 40 }, (_row, id) => ({ id, time: id < 10 ? 0 : 1 }));
  const even = recorder.plan('2s', rows.length / 2);
  const timed = JSON.stringify({
    config: { baseUrl: recorder.baseUrl },
    data: { log: { rows } },
    load: { model: 'timestamps', times: 'log.time' },
    scenarios: [{ name: 'hit', steps: [{ request: { path: '/hit/${log.id}' } }] }],
  });
  const newer = { arrivals: even.replace('model:', 'arrivals: random, model:'), timestamps: timed };
  let lastRunId = '';
  const expectRun = async (text: string, key: string): Promise<void> => {
    const earlier = (await recorder.hits()).numbers.length;
    await cluster.submit(text, key);
    const { run, nodes } = await cluster.reportAfter(lastRunId);
    lastRunId = run.id;
    expect(nodes.map(({ state }) => state)).toEqual(['finished', 'finished']);
    expect(await expectFiredOnce(cluster, recorder, rows.length)).toBe(earlier);
  };
  cluster.startNode('a');
  cluster.startNode('b', {}, {}, released);
  await cluster.formed();

  for (const leader of ['b', 'a']) {
    await cluster.makeLeader(leader);
    for (const [key, body] of Object.entries(newer)) {
      const headers = { 'content-type': 'application/yaml', 'idempotency-key': key };
      const { status, text } = await cluster.postTo('a', '/config', { headers, body });
      expect(status, text).toBe(409);
      const { error } = JSON.parse(text) as ErrorBody;
      expect(error.code).toBe('UPGRADE_NEEDED');
      expect(error.message).toMatch(/node b\b/);
      expect(error.message).toContain(key);
    }
    await expectRun(even, `led-by-${leader}`);
  }

  await cluster.processes.kill('b', 'SIGTERM');
  cluster.startNode('b');
  await cluster.formed();
  await expectRun(timed.replace('"model"', '"arrivals":"random","model"'), 'upgraded');
});
