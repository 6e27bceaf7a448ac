import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { FakeLeader } from '../../cloud/engine/fake-leader.ts';
import { PulumiSandbox } from '../../cloud/engine/sandbox.ts';
import { regions, stackWith } from '../../cloud/proof/stacks.ts';
import { prompt, Terminal } from '../../e2e/support/terminal.ts';
import { availableOrSkip } from '../../support/available.ts';
import { buildTimeoutMs } from '../../support/go-build.ts';
import { findPulumi } from '../../support/pulumi/find.ts';

const timeout = buildTimeoutMs + 900_000;
const ownProgram = `
import { Config } from '@pulumi/pulumi';
import { LoadTest } from './src/pulumi/index.ts';
const config = new Config();
const test = new LoadTest('checkout', { regions: ${JSON.stringify(regions)}, plan: '../plan.yaml', wait: true,
  runtime: config.getObject('runtime'), triggers: config.getObject('triggers') });
export const { verdict, exitCode, report, verdictLink, verdictSummary } = test;
export const tutti = test.outputs;
`;
const whileWaiting = [
  /14 min 10 s left, 12,000\/s, p95 85.0 ms, 1,003 failed/,
  /echo stop \| gcloud storage cp - +gs:\/\/\S+-config\/plan\.yaml\.stop/,
  /the load goes on after Ctrl-C/,
];

it.for([
  ['dev', 'gce', 'my-project'],
  ['dev', 'cloudrun', 'a-project-with-a-long-name-123'],
  ['checkout', 'gce', 'a-project-with-a-long-name-123'],
  ['checkout', 'cloudrun', 'my-project'],
] as const)(
  'a terminal of 120 by 40 shows the progress, the stop and the verdict of %s on %s in %s',
  { timeout },
  async ([name, runtime, project], test) => {
    const sandbox = await PulumiSandbox.open(await availableOrSkip(test, findPulumi));
    onTestFinished(() => sandbox.close());
    const { folder, environment } = sandbox.workspace;
    if (name === 'checkout') {
      // The file is a link into the checkout.
      rmSync(join(folder, 'index.ts'));
      writeFileSync(join(folder, 'index.ts'), ownProgram);
    }
    const leader = new FakeLeader(sandbox, name);
    leader.verdict = null;
    const stack = await stackWith(sandbox, {
      'gcp:project': project,
      'tutti:wait': 'true',
      'tutti:runtime.kind': runtime,
    });
    // Pulumi draws no table if it finds the variables of a CI system.
    const variables = Object.entries({
      ...environment,
      HOME: sandbox.directory,
      TERM: 'screen',
      PS1: `${prompt} `,
      HISTFILE: '',
    });
    const terminal = await Terminal.open(test, 120, 40, [
      'env',
      '-i',
      ...variables.map((pair) => pair.join('=')),
      'bash',
      '--norc',
    ]);

    for (const [run, verdict] of [
      [1, 'valid'],
      [2, 'degraded'],
    ] as const) {
      await stack.configure({ 'tutti:triggers[0]': `revision-${run}` });
      await terminal.press(`clear; pulumi up --cwd '${folder}' --yes --skip-preview; echo "exit $?"`, 'Enter');
      await expect.poll(() => leader.runs, { timeout: 400_000 }).toBe(run);
      await terminal.shows(...whileWaiting);
      leader.end(verdict);
      const screen = (await terminal.shows(/^exit \d+$/m)).replaceAll('\n', '');
      expect(screen).toMatch(
        new RegExp(String.raw`verdictLink.*https://\S+run-${run}\.json.*verdictSummary.*run-${run}`),
      );
      expect(screen.includes('exit 0')).toBe(verdict === 'valid');
    }
    expect(await stack.run('stack', 'export')).not.toContain('Ctrl-C');
  },
);
