import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { TestCluster } from './support/cluster.ts';
import { expectCompleted } from './support/completed-run.ts';
import { filesOfPlan, type LargePlan, startLargePlan } from './support/large-plan.ts';
import { tutti } from './support/tutti.ts';

let plan: LargePlan;
let cluster: TestCluster;
let file: string;
const folderOf = (id: string): string => join(cluster.directory, `files-${id}`);
const submit = (path: string): ReturnType<typeof tutti> =>
  tutti(['submit', path, '--wait', '--json', '--node', cluster.members.map(({ api }) => `http://${api}`).join()]);
const finished = (after: string): ReturnType<TestCluster['report']> =>
  cluster.until('the run to finish', async () => {
    const report = await cluster.report();
    return report.run.id !== after && report.run.state === 'finished' && report;
  });

beforeAll(async () => {
  plan = await startLargePlan();
  cluster = await TestCluster.prepare(3);
  file = plan.writeTo(folderOf('client'));
});
afterAll(async () => {
  await cluster.stop();
  plan.close();
});

it('tutti run and tutti try send large files', async () => {
  plan.expectReceived(
    expectCompleted(await tutti(['run', file, '--json', '--generators', '2', '--metrics-addr', 'none'])),
  );
  expect(await tutti(['try', file])).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('read from disk') as string,
  });
  plan.expectReceived(1);
});

it('nodes read them beside their plan file or in CLUSTER_FILES_DIR', async () => {
  const planFile = plan.writeTo(folderOf('a'));
  cluster.startNode('a', { 'config-source': 'file', 'config-file': planFile });
  for (const id of ['b', 'c']) {
    plan.writeTo(folderOf(id));
    cluster.startNode(id, { 'files-dir': folderOf(id) });
  }
  const first = await finished('');
  plan.expectReceived(first);

  const headers = { 'content-type': 'application/yaml', 'idempotency-key': 'without files' };
  expect(await cluster.postTo('a', '/validate', { headers, body: plan.text })).toMatchObject({ status: 400 });
  await cluster.postTo('b', '/config', { headers, body: plan.text });
  plan.expectReceived(await finished(first.run.id));

  plan.expectReceived(expectCompleted(await submit(file)));
});

it('a node with another file or none stops the run before it starts', async () => {
  const refusal = async (path = file): Promise<string> => {
    const { code, stdout, stderr } = await submit(path);
    expect(code).not.toBe(0);
    return stdout + stderr;
  };
  const video = join(folderOf('c'), 'video.bin');
  writeFileSync(video, `${filesOfPlan['video.bin'].slice(0, -1)}!`);
  expect(await refusal()).toContain(
    `node c, step 'read large files': ${video} is not the file that the plan was checked with`,
  );
  rmSync(video);
  expect(await refusal()).toContain(
    `node c, step 'read large files': video.bin is too large to travel with the plan, and is not in ${folderOf('c')}`,
  );
  writeFileSync(file, plan.text.replace('bodyFile: video.bin', 'bodyFile: ../files-a/video.bin'));
  expect(await refusal()).toContain('nodes read no files outside their folder');
});
