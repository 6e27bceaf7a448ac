import { afterEach, beforeEach, expect, it } from 'vitest';
import type { LiveView } from '../../node/src/load/results/progress.ts';
import type { RunReport } from '../../node/src/load/results/report.ts';
import { TestCluster } from './support/cluster.ts';
import { type Recorder, startRecorder } from './support/recorder.ts';

let recorder: Recorder;
let cluster: TestCluster;

beforeEach(async () => {
  recorder = await startRecorder();
  cluster = await TestCluster.start(3);
});
afterEach(async () => {
  await cluster.stop();
  await recorder.stop();
});

const plan = (): string => `
version: "1.0"
config: { baseUrl: "${recorder.baseUrl}", duration: 10m }
load: { model: rps, target: 20 }
scenarios: [{ name: hit, steps: [{ request: { method: GET, path: "/hit/\${iteration}" } }] }]
`;

it('a node that restarts after the rate has changed takes part again, and every node has the same timeline', async () => {
  const { run_id: runId } = await cluster.submit(plan(), 'one');
  await cluster.runReaches('running', 1_000);
  await cluster.client.post(
    '/load',
    { 'content-type': 'application/json' },
    JSON.stringify({ run_id: runId, rate: 45 }),
  );
  const killed = await cluster.leader();
  await cluster.processes.kill(killed, 'SIGKILL');
  await cluster.until('the others to take over', async () => !(await cluster.firing()).includes(killed));
  cluster.startNode(killed);
  await cluster.until('all to send load again', async () => (await cluster.firing()) === 'abc');
  await cluster.client.post('/stop', {}, null);
  await cluster.runReaches('finished');

  const { books, loadChanges, timeline, totals } = await cluster.report();
  expect(books.balanced).toBe(true);
  expect(loadChanges).toMatchObject([{ ratePerSecond: 45 }]);
  expect(timeline!.reduce((sum, { requests }) => sum + requests, 0)).toBe(totals.requests);
  const { numbers } = await recorder.hits();
  expect(new Set(numbers).size).toBe(numbers.length);
  for (const { id, api } of cluster.members) {
    const own = await cluster.until<RunReport>(`the replica of ${id} to have the end`, async () => {
      const { run } = (await (await fetch(`http://${api}/live`)).json()) as LiveView;
      return run?.progress.state === 'finished' && run.report;
    });
    expect(own.timeline).toEqual(timeline);
  }
});
