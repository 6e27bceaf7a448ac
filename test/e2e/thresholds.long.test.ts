import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { openTarget } from '../integration/load/run/target.ts';
import { TestCluster } from './support/cluster.ts';
import { planFile } from './support/plan-file.ts';
import { tutti } from './support/tutti.ts';

const directory = mkdtempSync(join(tmpdir(), 'tutti-thresholds-'));
let target: Awaited<ReturnType<typeof openTarget>>;
let cluster: TestCluster;
beforeAll(async () => {
  target = await openTarget();
  cluster = await TestCluster.start(1);
});
afterAll(async () => {
  rmSync(directory, { recursive: true });
  await cluster.stop();
  await target.close();
});

it.each([
  ['run', () => ['--metrics-addr', 'none']],
  ['submit --wait', () => ['--node', `http://${cluster.members[0]!.api}`]],
])('tutti %s ends with 99 if a threshold fails, and reports each', async (command, options) => {
  const plan = planFile(
    directory,
    `version: "1.0"
config: { baseUrl: "http://127.0.0.1:${target.port}", duration: 2s }
load: { model: rps, target: 10 }
scenarios: [{ name: s, steps: [{ request: { method: GET, path: / } }] }]
thresholds:
  - { metric: requests, expect: count >= 1, from: 1s }
  - { metric: requests, status: 200, expect: count < 1 }
`,
  );
  const ended = await tutti([...command.split(' '), plan, '--json', '--quiet', ...options()]);
  expect(ended.code, ended.stderr).toBe(99);
  expect((JSON.parse(ended.stdout) as RunReport).thresholds).toMatchObject([
    { text: 'requests count >= 1 (from 1s)', passed: true },
    { text: 'requests count < 1 (status 200)', passed: false },
  ]);
});
