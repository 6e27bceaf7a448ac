import { expect, it, onTestFinished, type TestContext } from 'vitest';
import { objectOf, outputsSchema } from '../../../infra/src/outputs.ts';
import { FakeLeader } from '../../cloud/engine/fake-leader.ts';
import { useRelease } from '../../cloud/engine/release.ts';
import { PulumiSandbox } from '../../cloud/engine/sandbox.ts';
import { small, stackWith } from '../../cloud/proof/stacks.ts';
import type { ResourceHooks } from '../../cloud/provider/fake-project.ts';
import { textOf, type Values, valuesAt } from '../../cloud/provider/values.ts';
import { availableOrSkip } from '../../support/available.ts';
import { owner, Principal } from '../../support/cloud/iam/principal.ts';
import { buildTimeoutMs } from '../../support/go-build.ts';
import { findPulumi } from '../../support/pulumi/find.ts';

const timeout = buildTimeoutMs + 900_000;
const dayMs = 86_400_000;
const atOnce = ['--yes', '--skip-preview'];

/** Returns a stack that 0.6.0 has made and tested. */
async function open(test: TestContext, runtime: string, hooks: ResourceHooks = {}) {
  const sandbox = await PulumiSandbox.open(await availableOrSkip(test, findPulumi), hooks);
  onTestFinished(() => sandbox.close());
  const leader = new FakeLeader(sandbox);
  const values = { ...small, 'tutti:runtime.kind': runtime, 'tutti:wait': 'true', 'tutti:waitMinutes': '1' };
  const stack = await stackWith(sandbox, values);
  const upgrade = useRelease(sandbox, 'sixth');
  await stack.up();
  upgrade();
  return { google: sandbox.google, project: sandbox.project, leader, stack };
}

it('machines start only for an update whose test has yet to run', { timeout }, async (test) => {
  const { google, leader, stack } = await open(test, 'gce');
  const changes: string[] = [];
  google.onMachine = (_machine, verb) => Promise.resolve(void changes.push(verb));
  const expectSince = (runs: number, ...verbs: readonly string[]): void =>
    expect([leader.runs, changes.splice(0)]).toEqual([runs, verbs.flatMap((verb) => [verb, verb, verb])]);
  const stopAll = (): void => google.machines.forEach((machine) => (machine.status = 'TERMINATED'));
  const deploy = async (revision: string): Promise<string> => {
    await stack.configure({ 'tutti:triggers[0]': revision });
    return stack.run('up', ...atOnce);
  };
  const leaveTestWaiting = async (revision: string): Promise<void> => {
    stopAll();
    google.user = Principal.user('roles/compute.viewer', 'roles/storage.admin');
    await expect(deploy(revision)).rejects.toThrow('3 of 3 voting nodes are stopped');
    google.user = owner;
  };

  // A type that was changed in Google's console blocks neither the upgrade nor a later test.
  google.machines[0]!.machineType = 'machineTypes/e2-standard-8';
  expect(await stack.run('up', ...atOnce)).toContain('runs as e2-standard-8');

  stopAll();
  await stack.up('--refresh');
  expectSince(1);
  expect(await deploy('a')).toMatch(/starting the stopped machines.* USD an hour/);
  expectSince(2, 'start');

  // The machines seem to have started a day ago, and so before the upgrade.
  google.objects.delete('my-project-tutti-dev-config/plan.yaml.upgrade/');
  for (const machine of google.machines) machine.lastStartTimestamp = new Date(Date.now() - 86_340_000).toISOString();
  expect(await deploy('b')).toContain('runs as e2-standard-8');
  expectSince(3, 'stop', 'start');

  await leaveTestWaiting('c');
  await stack.run('refresh', ...atOnce, '--run-program');
  expectSince(3);
  await stack.up();
  expectSince(4, 'start');

  await leaveTestWaiting('d');
  await stack.run('destroy', ...atOnce, '--run-program');
  expectSince(4);
  expect(google.machines).toEqual([]);
});

it('pools whose update has failed get a new cluster before the next test runs', { timeout }, async (test) => {
  let isRefused = false;
  const isInEurope = (inputs: Values): boolean => inputs.location === 'europe-west1';
  const { google, leader, project, stack } = await open(test, 'cloudrun', {
    changed: ({ inputs }) => (isRefused && isInEurope(inputs) ? Promise.reject(new Error('429')) : Promise.resolve()),
  });
  const deploy = async (generation: string): Promise<string> => {
    await stack.configure({ 'tutti:runtime.generation': generation, 'tutti:triggers[0]': generation });
    return stack.run('up', ...atOnce);
  };
  const health = async (): Promise<string> => outputsSchema.parse(await stack.outputs()).cloudRun!.health;
  const expectRolledOut = async (runs: number): Promise<void> => {
    const value = (await health()).split('/').at(-2);
    for (const { outputs } of project.resources.filter(({ type }) => type.endsWith(':WorkerPool'))) {
      expect(valuesAt(outputs, 'template.containers.envs')).toContainEqual({ name: 'CLUSTER_ID', value });
      expect(outputs.latestReadyRevision).toBe(outputs.latestCreatedRevision);
    }
    expect(leader.runs).toBe(runs);
  };

  isRefused = true;
  await expect(deploy('2')).rejects.toThrow('429');
  isRefused = false;
  const printed = await stack.run('up', ...atOnce);
  await expectRolledOut(2);
  expect(printed).toMatch(/not rolled out the last change of tutti-dev-euw1-1, so an update starts a new cluster/);

  project.revisionFailure = (inputs) => (isInEurope(inputs) ? 'no quota' : null);
  await expect(deploy('3')).rejects.toThrow('no quota');
  await expect(stack.up()).rejects.toThrow('no quota');
  expect(leader.runs).toBe(2);
  project.revisionFailure = () => null;
  await stack.up();
  await expectRolledOut(3);
  expect(await stack.run('up', ...atOnce)).not.toContain('new cluster');

  const { bucket, object } = objectOf(await health());
  const run = { runId: 'run-9', state: 'running' };
  google.put(bucket, object, JSON.stringify({ written_at: new Date(Date.now() + dayMs), run }));
  google.pools[0]!.terminalCondition = { state: 'CONDITION_FAILED', message: 'no quota' };
  await expect(stack.up()).rejects.toThrow(/\(no quota\).* run-9 is in progress/);
  await stack.destroy();
});

it('stopped pools get a new time limit and then a new cluster, which later updates keep', { timeout }, async (test) => {
  let failing: string | null = null;
  const { google, leader, project, stack } = await open(test, 'cloudrun', {
    changed: ({ id }) =>
      failing !== null && id.includes(failing) ? Promise.reject(new Error('503')) : Promise.resolve(),
  });
  const deployed = async () => outputsSchema.parse(await stack.outputs()).cloudRun!;
  const clusters = new Set([(await deployed()).health]);
  const all = (kind: string): readonly Values[] =>
    project.resources.filter(({ type }) => type.endsWith(`:${kind}`)).map(({ inputs }) => inputs);
  const running = (): number => google.pools.filter(({ scaling }) => JSON.stringify(scaling).includes('1')).length;
  const stop = (count: number): void =>
    google.pools.slice(0, count).forEach((pool) => (pool.scaling = { manualInstanceCount: 0 }));
  /** Updates the stack, after which all pools must belong to one cluster, and stop a day later. */
  const expectUp = async (cluster: 'new' | 'same', pools: number, ...flags: readonly string[]): Promise<void> => {
    const startedMs = Date.now();
    const printed = await stack.run('up', ...atOnce, ...flags);
    const { health, stopsAt } = await deployed();
    expect([clusters.has(health) ? 'same' : 'new', running(), leader.runs]).toEqual([cluster, pools, 1]);
    clusters.add(health);
    expect(/starts a new cluster.* USD an hour/.test(printed)).toBe(cluster === 'new');
    for (const pool of all('WorkerPool'))
      expect(valuesAt(pool, 'template.containers.envs')).toContainEqual({
        name: 'CLUSTER_ID',
        value: health.split('/').at(-2),
      });
    const at = new Date(stopsAt);
    expect(at.getTime()).toBeGreaterThanOrEqual(startedMs + dayMs);
    expect(at.getTime()).toBeLessThanOrEqual(Date.now() + dayMs + 60_000);
    expect(all('Job')).toHaveLength(3);
    for (const job of all('Job')) {
      expect(textOf(job, 'schedule')).toMatch(
        new RegExp(`^${at.getUTCMinutes()} ${at.getUTCHours()} \\S*\\b${at.getUTCDate()}\\b`),
      );
      expect(job.retryConfig).toEqual({ retryCount: 5, minBackoffDuration: '30s' });
    }
  };

  stop(3);
  failing = '/jobs/';
  await expect(stack.up()).rejects.toThrow('503');
  expect(running()).toBe(0);
  const oldJobs = all('Job');
  failing = 'europe-west1/workerPools/';
  await expect(stack.up()).rejects.toThrow('503');
  for (const job of all('Job')) expect(oldJobs).not.toContainEqual(job);
  failing = null;
  await expectUp('new', 3);
  await expectUp('same', 3);

  stop(3);
  await expectUp('new', 3, '--refresh');
  await expectUp('same', 3, '--refresh');

  // Two pools go on with a run. Then only one is left, as if its stop had failed, and the leader's report grows old.
  const { bucket, object } = objectOf((await deployed()).health);
  const reportRun = (unixMs: number): void =>
    void google.put(
      bucket,
      object,
      JSON.stringify({ written_at: new Date(unixMs), run: { runId: 'run-2', state: 'running' } }),
    );
  stop(1);
  reportRun(Date.now() + dayMs);
  await expectUp('same', 2);
  stop(2);
  reportRun(Date.now() - 120_000);
  await expectUp('new', 3);

  stop(3);
  await stack.run('refresh', ...atOnce, '--run-program');
  expect(running()).toBe(0);
  await expectUp('new', 3);
  const revisions = [...google.objects.keys()].filter((name) => name.includes('/revisions/'));
  expect(revisions).toHaveLength(1);
});
