import { expect, it } from 'vitest';
import type { RunProgress } from '../../node/src/load/result/progress.ts';
import { clusterForTest, recorderForTest } from './support/for-test.ts';

it('a cluster requests the base URL after a run until it is stopped', async () => {
  const recorder = await recorderForTest();
  const cluster = await clusterForTest(1);
  cluster.startNode('a');
  await cluster.formed();
  await cluster.submit(
    `version: "1.0"
config: { baseUrl: "${recorder.baseUrl}/hit/7" }
load: { model: rps, stages: [{ target: 20, duration: 1s }] }
standby: { rps: 20 }
scenarios: [{ name: once, steps: [{ request: { method: GET, path: "${recorder.baseUrl}/hit/1" } }] }]
`,
    'standby',
  );
  await cluster.runReaches('finished');
  const hits = async (): Promise<readonly number[]> => (await recorder.hits()).numbers;
  await cluster.until('standby load', async () => (await hits()).filter((number) => number === 7).length >= 10);
  // A run sends less than planned if the machine pauses for long.
  const { books } = await cluster.report();
  expect(books).toMatchObject({ planned: 10, balanced: true });
  expect((await hits()).filter((number) => number === 1)).toHaveLength(books.fired);
  expect(await cluster.client.get<RunProgress>('/run')).toMatchObject({ state: 'finished', standbyPerSecond: 20 });
  await cluster.client.post('/stop', {}, null);
  expect(await cluster.client.get<RunProgress>('/run')).not.toHaveProperty('standbyPerSecond');
  expect((await cluster.report()).totals.requests).toBe(books.fired);
});
