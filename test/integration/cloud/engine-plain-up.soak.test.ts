import { expect, it, onTestFinished, type TestContext } from 'vitest';
import { objectOf, outputsSchema } from '../../../infra/src/outputs.ts';
import { FakeLeader } from '../../cloud/engine/fake-leader.ts';
import { PulumiSandbox } from '../../cloud/engine/sandbox.ts';
import { small, stackWith } from '../../cloud/proof/stacks.ts';
import type { ResourceHooks } from '../../cloud/provider/fake-project.ts';
import { availableOrSkip } from '../../support/available.ts';
import { buildTimeoutMs } from '../../support/go-build.ts';
import { findPulumi } from '../../support/pulumi/find.ts';

const timeout = buildTimeoutMs + 900_000;

async function open(context: TestContext, hooks: ResourceHooks): Promise<PulumiSandbox> {
  const sandbox = await PulumiSandbox.open(await availableOrSkip(context, findPulumi), hooks);
  onTestFinished(() => sandbox.close());
  return sandbox;
}

it('with tutti:wait, `pulumi up` fails until the test passes, and has its outputs', { timeout }, async (test) => {
  const sandbox = await open(test, {});
  const leader = new FakeLeader(sandbox);
  leader.verdict = 'degraded';
  const stack = await stackWith(sandbox, { ...small, 'tutti:wait': 'true' });
  await expect(stack.up()).rejects.toThrow(/DEGRADED[^]*the test failed with exit code 121/);
  const outputs = await stack.outputs();
  const reports = [`${outputsSchema.parse(outputs).results}/2026-11-22T000001Z-run-1.json`];
  expect(outputs).toMatchObject({ verdict: 'degraded', exitCode: 121, reports });
  expect(await stack.preview()).toEqual([]);

  await expect(stack.up()).rejects.toThrow('the test failed with exit code 121');
  expect(leader.runs).toBe(1);

  leader.verdict = 'valid';
  const printed = await stack.run('up', '--yes', '--skip-preview', '--replace', '**-config-plan');
  expect(printed).toContain('1 replaced');
  expect(await stack.outputs()).toMatchObject({ verdict: 'valid', exitCode: 0 });

  const before = sandbox.project.resources;
  await stack.configure({ 'tutti:regions[1]': 'us-east1', 'tutti:regions[2]': 'us-west1' });
  await expect(stack.up()).rejects.toThrow('error: this would remove 2 of 3 voters');
  expect(sandbox.project.resources).toEqual(before);
  expect(await stack.outputs()).toMatchObject({ results: outputs.results, verdict: 'unknown' });
});

it('during a run on Cloud Run, `pulumi up` refuses only what replaces the nodes', { timeout }, async (test) => {
  const sandbox = await open(test, {});
  const stack = await stackWith(sandbox, { ...small, 'tutti:runtime.kind': 'cloudrun' });
  await stack.up();
  const { bucket, object } = objectOf(outputsSchema.parse(await stack.outputs()).cloudRun!.health);
  const run = { runId: 'run-1', state: 'running' };
  sandbox.google.onRequest = () => sandbox.google.put(bucket, object, JSON.stringify({ written_at: new Date(), run }));
  const pools = (): unknown => sandbox.project.resources.filter(({ type }) => type.endsWith(':WorkerPool'));
  const before = pools();
  await stack.configure({ 'tutti:runtime.maxRunHours': '48' });
  await stack.up();
  await stack.configure({ 'tutti:runtime.cpu': '4' });
  await expect(stack.preview()).rejects.toThrow('error: run-1 is in progress');
  await expect(stack.up()).rejects.toThrow('error: run-1 is in progress');
  expect(pools()).toEqual(before);
  expect(outputsSchema.parse(await stack.outputs()).cloudRun).not.toBeNull();
  run.state = 'finished';
  await stack.up();
  expect(pools()).not.toEqual(before);
});

it.for(['gce', 'cloudrun'])(
  'on %s, only `pulumi destroy` deletes the marker, then the nodes, and then what the nodes need',
  { timeout },
  async (runtime, test) => {
    const deleted: string[] = [];
    const sandbox = await open(test, {
      deleted: ({ type, id }) => Promise.resolve(void deleted.push(`${type} ${id}`)),
    });
    const stack = await stackWith(sandbox, { 'tutti:runtime.kind': runtime });
    await stack.up();
    // This replaces all machines.
    await stack.configure({ 'tutti:runtime.maxRunHours': '2' });
    await stack.up();
    expect(deleted.splice(0).filter((one) => !one.includes(':Instance '))).toEqual([]);
    await stack.destroy();
    const lastNode = deleted.findLastIndex((one) => /:(Instance|WorkerPool) /.test(one));
    const unneeded = /:(Instance|WorkerPool) |-(plan\.yaml\.test\/|founders\.txt|relay)$/;
    expect(deleted[0]).toMatch(/plan\.yaml\.deployed\/$/);
    expect(deleted.slice(1, lastNode).filter((one) => !unneeded.test(one))).toEqual([]);
  },
);
