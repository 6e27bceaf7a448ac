import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, type TestContext } from 'vitest';
import { FakeLeader } from '../../cloud/engine/fake-leader.ts';
import { useRelease } from '../../cloud/engine/release.ts';
import { PulumiSandbox } from '../../cloud/engine/sandbox.ts';
import type { Stack } from '../../cloud/engine/stack.ts';
import { plan, small, stackWith } from '../../cloud/proof/stacks.ts';
import type { ResourceHooks } from '../../cloud/provider/fake-project.ts';
import { availableOrSkip } from '../../support/available.ts';
import { owner, Principal } from '../../support/cloud/iam/principal.ts';
import { buildTimeoutMs } from '../../support/go-build.ts';
import { findPulumi } from '../../support/pulumi/find.ts';

const timeout = buildTimeoutMs + 900_000;
const configBucket = 'my-project-tutti-dev-config';
const rerun = ['--replace', '**-config-plan'];

interface Opened {
  readonly sandbox: PulumiSandbox;
  readonly stack: Stack;
  readonly leader: FakeLeader;
  /** Updates the stack. Returns how many runs that has started, and the run that its outputs name. */
  readonly up: (...flags: readonly string[]) => Promise<[number, string | undefined]>;
  /** Uploads another plan, which starts a run. */
  readonly upload: () => void;
}

async function open(test: TestContext, hooks: ResourceHooks = {}): Promise<Opened> {
  const sandbox = await PulumiSandbox.open(await availableOrSkip(test, findPulumi), hooks);
  onTestFinished(() => sandbox.close());
  const leader = new FakeLeader(sandbox);
  const stack = await stackWith(sandbox, {
    ...small,
    'tutti:wait': 'true',
    'tutti:waitMinutes': '1',
    'tutti:triggers[0]': 'a',
  });
  const up: Opened['up'] = async (...flags) => {
    const before = leader.runs;
    await stack.up(...flags);
    return [leader.runs - before, /run-\d+/.exec(JSON.stringify((await stack.outputs()).reports))?.[0]];
  };
  return {
    sandbox,
    stack,
    leader,
    up,
    upload: () => void sandbox.google.put(configBucket, 'plan.yaml', 'another plan'),
  };
}

it('neither a preview nor a refresh starts a run or drops the verdict', { timeout }, async (test) => {
  const { sandbox, stack, leader, up, upload } = await open(test);
  expect(await up()).toEqual([1, 'run-1']);
  upload();
  expect(await stack.run('preview', '--refresh')).not.toMatch(/^ +[-+~] (verdict|exitCode|reports)/m);
  expect(await up('--refresh')).toEqual([0, 'run-1']);
  await stack.run('refresh', '--yes', '--skip-preview', '--run-program');
  // This updates the request in place.
  appendFileSync(join(sandbox.directory, 'plan.yaml'), 'metadata: { name: edited }\n');
  await stack.preview();
  expect(leader.runs).toBe(2);
  expect(await up()).toEqual([1, 'run-3']);
});

it.for(['false', 'true'])(
  'an update that fails before its test starts no run and leaves no verdict (--continue-on-error=%s)',
  { timeout },
  async (continues, test) => {
    const { sandbox, stack, leader, up } = await open(test);
    await up();
    const { results } = await stack.outputs();
    for (const zone of 'abc') sandbox.project.exhaustedZones.add(`us-west1-${zone}`);
    await stack.configure({ 'tutti:triggers[0]': 'b', 'tutti:regions[3]': 'us-west1' });
    await expect(up(`--continue-on-error=${continues}`)).rejects.toThrow('does not have enough resources');
    expect(leader.runs).toBe(1);
    const outputs = await stack.outputs();
    expect(outputs).toMatchObject({ results, verdict: 'unknown', exitCode: 1 });
    expect(JSON.stringify(outputs)).not.toContain('run-1');
    sandbox.project.exhaustedZones.clear();
    expect(await up()).toEqual([1, 'run-2']);
  },
);

it('the result of a stack of 0.6.0 answers until its test changes or is replaced', { timeout }, async (test) => {
  const { sandbox, stack, up, upload } = await open(test);
  const useCurrent = useRelease(sandbox, 'sixth');
  await up();
  upload();
  useCurrent();
  expect(await up()).toEqual([0, 'run-1']);
  expect(await up('--refresh')).toEqual([0, 'run-1']);
  expect(sandbox.google.objects.get(`${configBucket}/plan.yaml`)?.text).toBe('another plan');
  expect(await up(...rerun)).toEqual([1, 'run-3']);
  expect(await up()).toEqual([0, 'run-3']);
  await stack.configure({ 'tutti:triggers[0]': 'b' });
  expect(await up()).toEqual([1, 'run-4']);
});

it('a lenient stack of 0.7.0 becomes strict without a run, and keeps its baseline', { timeout }, async (test) => {
  const { sandbox, stack, up } = await open(test);
  // That release kept no digest of the mix, so the plan needs the scenarios that the fake leader's results have.
  const step = '{ request: { method: GET, path: / } }';
  writeFileSync(
    join(sandbox.directory, 'plan.yaml'),
    `${plan.replace(/^scenarios:.*\n/m, '')}scenarios: [{ name: browse, steps: [${step}, ${step}] }, { name: buy, steps: [${step}] }]
thresholds: [{ metric: responseTime, expect: p95 < baseline + 20% }]
`,
  );
  await stack.configure({ 'tutti:baseline': 'lastPassed' });
  const useCurrent = useRelease(sandbox, 'seventh');
  await up();
  await up(...rerun);
  useCurrent();
  expect(await up()).toEqual([0, 'run-2']);
  await stack.configure({ 'tutti:triggers[0]': 'b' });
  expect(await stack.run('up', '--yes', '--skip-preview')).toContain('the baseline is run-2');
});

it('a stack of 0.8.0 changes to revision and recent without a run, and keeps its passes', { timeout }, async (test) => {
  const { sandbox, stack, up } = await open(test);
  appendFileSync(
    join(sandbox.directory, 'plan.yaml'),
    'thresholds: [{ metric: responseTime, expect: p95 < baseline + 20% }]\n',
  );
  await stack.configure({ 'tutti:baseline': 'lastPassed', 'tutti:strictBaseline': 'true' });
  const useCurrent = useRelease(sandbox, 'eighth');
  // A commit may look like a number.
  for (const commit of ['3f9c2ab', '1234e56']) {
    await stack.configure({ 'tutti:triggers[0]': commit });
    await up();
  }
  useCurrent();
  expect(await up()).toEqual([0, 'run-2']);
  for (const key of ['tutti:triggers', 'tutti:baseline', 'tutti:strictBaseline']) await stack.unset(key);
  await stack.configure({ 'tutti:revision': '1234e56' });
  expect(await up()).toEqual([0, 'run-2']);
  const deploy = (commit: string) => stack.run('up', '--yes', '--skip-preview', '--config', `tutti:revision=${commit}`);
  expect(await deploy('b71d004')).toContain('the baseline is the median of run-2, run-1');
  expect(await deploy('1234e56')).toMatch(/returns to that time[^]*the baseline is run-1/);
});

it('each test runs once while only the provider reaches the bucket', { timeout }, async (test) => {
  const { sandbox, stack, up } = await open(test);
  await up();
  sandbox.google.user = Principal.user();
  await stack.configure({ 'tutti:wait': 'false' });
  // The program cannot tell whether the unchanged test has run.
  await expect(up()).rejects.toThrow('cannot start the test');
  await stack.configure({ 'tutti:triggers[0]': 'b' });
  expect(await up()).toEqual([1, undefined]);
  expect(await up()).toEqual([0, undefined]);
  sandbox.google.user = owner;
  await stack.configure({ 'tutti:wait': 'true' });
  expect(await up()).toEqual([0, 'run-2']);
});

it('`up` starts a test that an earlier update could not upload, and `destroy` does not', { timeout }, async (test) => {
  let losesAccess = false;
  const { sandbox, stack, leader, up }: Opened = await open(test, {
    made({ inputs }) {
      if (losesAccess && inputs.name === 'plan.yaml.test/') sandbox.google.user = Principal.user();
      return Promise.resolve();
    },
  });
  const leaveRequestOpen = async (...flags: readonly string[]): Promise<void> => {
    losesAccess = true;
    await expect(up(...flags)).rejects.toThrow('cannot start the test');
    losesAccess = false;
    sandbox.google.user = owner;
  };
  await leaveRequestOpen();
  expect(await up()).toEqual([1, 'run-1']);
  expect(await up()).toEqual([0, 'run-1']);
  await leaveRequestOpen(...rerun);
  await stack.run('destroy', '--yes', '--skip-preview', '--run-program');
  expect([leader.runs, sandbox.google.machines]).toEqual([1, []]);
});
