import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { RunReport } from '../../node/src/load/results/report.ts';
import { availableOrSkip } from '../support/available.ts';
import { findFakeGcs } from '../support/gcs/find.ts';
import { FakeGcsServer } from '../support/gcs/server.ts';
import { buildTimeoutMs } from '../support/go-build.ts';
import { type LogLine, TestCluster } from './support/cluster.ts';
import { everyoneReports } from './support/consul.ts';
import { expectFiredOnce } from './support/fired-once.ts';
import { filesOfPlan, startLargePlan } from './support/large-plan.ts';
import { type Recorder, startRecorder } from './support/recorder.ts';
import { reloadedRun, tutti } from './support/tutti.ts';

const timeout = buildTimeoutMs + 240_000;

const plan = (baseUrl: string, seconds: number, name = 'hit'): string => `
version: "1.0"
metadata: { name: ${name} }
config: { baseUrl: "${baseUrl}", duration: ${seconds}s }
load: { model: rps, target: 20 }
scenarios: [{ name: ${name}, steps: [{ request: { method: GET, path: "/hit/\${iteration}" } }] }]
`;

describe('CLUSTER_CONFIG_SOURCE=gcs, with a real fake-gcs-server', { timeout }, () => {
  let gcs: FakeGcsServer | null = null;
  let cluster: TestCluster;
  let recorder: Recorder;

  beforeEach(async (context) => {
    gcs = await FakeGcsServer.start(await availableOrSkip(context, findFakeGcs));
    recorder = await startRecorder();
    cluster = await TestCluster.prepare(3);
  }, timeout);
  afterEach(async () => {
    if (gcs === null) return;
    await cluster.stop();
    await recorder.stop();
    await gcs.stop();
    gcs = null;
  });

  const startNode = (id: string, flags: Record<string, string> = {}): void =>
    cluster.startNode(id, {
      'config-source': 'gcs',
      'gcs-config-bucket': 'plans',
      'gcs-config-object': 'team/plan.yaml',
      'gcs-api-endpoint': gcs!.endpoint,
      'gcs-poll-secs': '1',
      'gcs-results-bucket': 'results',
      ...flags,
    });
  const start = async (flags?: Record<string, string>): Promise<void> => {
    for (const { id } of cluster.members) startNode(id, flags);
    await cluster.formed();
  };
  const upload = (text: string): Promise<string> => gcs!.upload('team/plan.yaml', text);
  const nextRun = (after: string): Promise<string> =>
    cluster.until('the next run to be finished', async () => {
      const { runId, state } = await cluster.runReaches('finished');
      return runId !== after && state === 'finished' && runId;
    });
  /**
   * The plans that leaders have logged as submitted. A leader that was deposed or killed may not have logged its last
   * one.
   */
  const submitted = (): readonly (LogLine & { readonly submission?: string })[] =>
    cluster.members.flatMap(({ id }) => cluster.log(id)).filter(({ msg }) => /plan from its source/.test(msg));

  /** Waits until the bucket holds this many results, and returns them. */
  const results = (count: number): Promise<readonly RunReport[]> =>
    cluster.until(`${count} results in the bucket`, async () => {
      const texts = await gcs!.results();
      return texts.length >= count && texts.map((text) => JSON.parse(text) as RunReport);
    });

  it('each upload starts one run, even if the leader is killed in between', async () => {
    await start();
    await everyoneReports(cluster, /gs:\/\/plans\/team\/plan\.yaml.*gcloud storage cp config\.yaml gs:\/\/plans\/team/);
    const text = plan(recorder.baseUrl, 1);
    const first = await upload(text);
    const { runId } = await cluster.runReaches('finished');
    const leader = await cluster.leader();
    await cluster.processes.kill(leader, 'SIGKILL');
    startNode(leader);
    await cluster.formed();
    const node = `http://${cluster.members[1]!.api}`;
    const again = await tutti(['reload', '--node', node, '--json']);
    expect([again.code, JSON.parse(again.stdout)]).toMatchObject([0, { run_id: runId, created: false }]);
    expect(await expectFiredOnce(cluster, recorder, 20)).toBe(0);
    const { length: hits } = (await recorder.hits()).numbers;
    expect(await results(1)).toHaveLength(1);
    const second = await upload(text);
    await nextRun(runId);
    expect(await expectFiredOnce(cluster, recorder, 20)).toBe(hits);
    const each = [first, second].map((generation) => `gs://plans/team/plan.yaml#${generation}`);
    const told = submitted().map(({ submission }) => submission);
    expect(new Set(told).size).toBe(told.length);
    const reports = await results(2);
    expect(reports.map(({ run }) => run.submission)).toEqual(each);
    expect(reports[1]).toEqual(await cluster.report());
    const page = await cluster.until('the HTML report of the second run', async () => {
      const pages = await gcs!.results('html');
      return pages.find((each) => each.includes(reports[1]!.run.id)) ?? false;
    });
    expect(page).toContain('/hit/${iteration}');
    const out = ['result', '--node', node, '--out', 'gs://results/latest.txt'];
    for (let times = 0; times < 2; times++)
      expect(await tutti(out, { GCS_API_ENDPOINT: gcs!.endpoint })).toMatchObject({ code: 0 });
    expect((await gcs!.results('txt')).map((each) => (JSON.parse(each) as RunReport).run.id)).toEqual([
      reports[1]!.run.id,
    ]);
  });

  it('a new leader goes on with the run of a killed one, and starts no other', async () => {
    await start();
    await upload(plan(recorder.baseUrl, 6));
    const { runId } = await cluster.runReaches('running', 1_000);
    const leader = await cluster.leader();
    await cluster.processes.kill(leader, 'SIGKILL');
    startNode(leader);
    expect((await cluster.runReaches('finished')).runId).toBe(runId);
    const { numbers } = await recorder.hits();
    expect(new Set(numbers).size).toBe(numbers.length);
    await cluster.formed();
    expect(submitted().length).toBeLessThanOrEqual(1);
  });

  it('a missing server, a deleted object and an invalid plan are reported, and the next valid plan runs', async () => {
    const text = plan(recorder.baseUrl, 1);
    await upload(text);
    await start();
    const { runId } = await cluster.runReaches('finished');
    const { length: hits } = (await recorder.hits()).numbers;
    await gcs!.kill();
    await everyoneReports(cluster, /ECONNREFUSED/);
    await gcs!.startAgain();
    await everyoneReports(cluster, /gs:\S+ does not exist/);
    await upload('version: "1.0"\nload: 7\n');
    await everyoneReports(cluster, /gs:\/\/plans\/team\/plan\.yaml:2:7/);
    // Some programs replace an object by deleting it first.
    await gcs!.delete('team/plan.yaml');
    await upload(text);
    await nextRun(runId);
    expect(await expectFiredOnce(cluster, recorder, 20)).toBe(hits);
  });

  it('without GCS_POLL_SECS a new upload is read only on `tutti reload`', async () => {
    const first = plan(recorder.baseUrl, 1);
    await upload(first);
    await start({ 'gcs-poll-secs': '' });
    const { runId } = await cluster.runReaches('finished');
    await upload(plan(recorder.baseUrl, 1, 'other'));
    const asked = await reloadedRun(`http://${cluster.members[0]!.api}`);
    expect(asked).not.toBe(runId);
    expect(await nextRun(runId)).toBe(asked);
  });

  it('each node downloads the large files of a plan, and deletes them after the run', async ({ onTestFinished }) => {
    const large = await startLargePlan();
    onTestFinished(() => large.close());
    for (const [path, content] of Object.entries(filesOfPlan)) await gcs!.upload(`team/${path}`, content);
    await upload(large.text);
    await start();
    await cluster.runReaches('finished');
    large.expectReceived(await cluster.report());
    await cluster.until('the copies to be deleted', () =>
      cluster.members.every(({ id }) => readdirSync(join(cluster.directory, id, 'plan-downloads')).length === 0),
    );
  });
});
