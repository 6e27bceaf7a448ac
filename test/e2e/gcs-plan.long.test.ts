import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { availableOrSkip } from '../support/available.ts';
import { findFakeGcs } from '../support/gcs/find.ts';
import { FakeGcsServer } from '../support/gcs/server.ts';
import { buildTimeoutMs } from '../support/go-build.ts';
import { everyoneReports } from './support/consul.ts';
import { expectFiredOnce } from './support/fired-once.ts';
import { clusterForTest, recorderForTest } from './support/for-test.ts';
import { filesOfPlan, startLargePlan } from './support/large-plan.ts';
import { tutti } from './support/tutti.ts';

const timeout = buildTimeoutMs + 240_000;

it('each upload to a bucket starts one run, whose result goes to another bucket', { timeout }, async (context) => {
  const gcs = await FakeGcsServer.start(await availableOrSkip(context, findFakeGcs));
  onTestFinished(() => gcs.stop());
  const upload = (text: string): Promise<string> => gcs.upload('team/plan.yaml', text);
  const recorder = await recorderForTest();
  const cluster = await clusterForTest(1);
  cluster.startNode('a', {
    'config-source': 'gcs',
    'gcs-config-bucket': 'plans',
    'gcs-config-object': 'team/plan.yaml',
    'gcs-api-endpoint': gcs.endpoint,
    'gcs-poll-secs': '1',
    'gcs-results-bucket': 'results',
  });
  const node = `http://${cluster.member('a').api}`;

  await everyoneReports(cluster, /gs:\/\/plans\/team\/plan\.yaml.*gcloud storage cp config\.yaml gs:\/\/plans\/team/);
  await gcs.kill();
  await everyoneReports(cluster, /ECONNREFUSED/);
  await gcs.startAgain();
  await upload('version: "1.0"\nload: 7\n');
  await everyoneReports(cluster, /gs:\/\/plans\/team\/plan\.yaml:2:7/);

  // Some programs replace an object by deleting it first.
  await gcs.delete('team/plan.yaml');
  const generations = [await upload(recorder.plan('1s'))];
  const { run } = await cluster.reportAfter('');
  expect(await expectFiredOnce(cluster, recorder, 20)).toBe(0);
  const again = await tutti(['reload', '--node', node, '--json', '--patience', '120']);
  expect(again.code, again.stderr).toBe(0);
  expect(JSON.parse(again.stdout)).toMatchObject({ run_id: run.id, created: false });

  // The node downloads the large files of a plan, and deletes them after the run.
  const large = await startLargePlan();
  onTestFinished(() => large.close());
  for (const [path, content] of Object.entries(filesOfPlan)) await gcs.upload(`team/${path}`, content);
  generations.push(await upload(large.text));
  const last = await cluster.reportAfter(run.id);
  large.expectReceived(last);
  const downloads = join(cluster.directory, 'a', 'plan-downloads');
  await cluster.until('the copies to be deleted', () => readdirSync(downloads).length === 0);

  const reports = await cluster.until('two results in the bucket', async () => {
    const texts = await gcs.results();
    return texts.length >= 2 && texts.map((text) => JSON.parse(text) as RunReport);
  });
  expect(reports.map((each) => each.run.submission?.replace(/\+files:\w+$/, ''))).toEqual(
    generations.map((each) => `gs://plans/team/plan.yaml#${each}`),
  );
  expect(reports[1]).toEqual(last);
  await cluster.until('the HTML report with its plan', async () =>
    (await gcs.results('html')).some((page) => page.includes(run.id) && page.includes('/hit/${iteration}')),
  );

  // The second command replaces the object of the first.
  const out = ['result', '--node', node, '--out', 'gs://results/latest.txt'];
  for (let times = 0; times < 2; times++) {
    const { code, stderr } = await tutti(out, { GCS_API_ENDPOINT: gcs.endpoint });
    expect(code, stderr).toBe(0);
  }
  expect((await gcs.results('txt')).map((each) => JSON.parse(each) as RunReport)).toEqual([last]);
});
