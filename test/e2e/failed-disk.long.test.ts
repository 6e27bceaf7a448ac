import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { exitCodes } from '../../node/src/lib/exit-codes.ts';
import { TestCluster } from './support/cluster.ts';
import { expectFiredOnce } from './support/fired-once.ts';
import { type Recorder, startRecorder } from './support/recorder.ts';

let cluster: TestCluster;
let recorder: Recorder;
const triggerOf = (id: string): string => join(cluster.directory, `${id}-fails`);

beforeAll(async () => {
  recorder = await startRecorder();
  cluster = await TestCluster.prepare(3);
  const patch = join(import.meta.dirname, 'support/failing-disk.ts');
  for (const { id } of cluster.members)
    cluster.startNode(id, {}, { NODE_OPTIONS: `--import=${patch}`, FAIL_WRITES_ONCE_EXISTS: triggerOf(id) });
  await cluster.formed();
});
afterAll(async () => {
  await cluster.stop();
  await recorder.stop();
});

it('a leader whose disk fails ends with the reason, and the next leader runs the plan that it had accepted (L11)', async () => {
  const leader = await cluster.leader();
  writeFileSync(triggerOf(leader), '');
  await cluster.submit(recorder.plan('1s', 30), 'the-one-run');
  const ended = await cluster.endOfNode();
  expect(ended).toContain(`${leader} ended (exit code ${exitCodes.unexpected})`);
  expect(ended).toContain('EIO');
  // Later waits must not fail because this node has ended.
  await cluster.processes.kill(leader, 'SIGKILL');
  await cluster.runReaches('finished');
  expect(await expectFiredOnce(cluster, recorder, 30)).toBe(0);
});
