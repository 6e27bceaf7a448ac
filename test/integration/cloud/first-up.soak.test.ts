import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, type TestContext } from 'vitest';
import { PulumiSandbox } from '../../cloud/engine/sandbox.ts';
import { googleResources, small, stackWith } from '../../cloud/proof/stacks.ts';
import { PartialFailure, type Resource, type ResourceHooks } from '../../cloud/provider/fake-project.ts';
import { availableOrSkip } from '../../support/available.ts';
import { buildTimeoutMs } from '../../support/go-build.ts';
import { findPulumi } from '../../support/pulumi/find.ts';

const timeout = buildTimeoutMs + 900_000;
const slow = { api: 3_000, account: 3_000, grant: 0 };

/** The stack's program, whose warnings reach Pulumi late, as they do behind other messages on a busy machine. */
const withLateWarnings = `import { getEngine } from '@pulumi/pulumi/runtime/settings.js';
import messages from '@pulumi/pulumi/proto/engine_pb.js';
const engine = getEngine();
const send = engine.log.bind(engine);
engine.log = (message, done) =>
  message.getSeverity() === messages.LogSeverity.WARNING ? setTimeout(send, 5000, message, done) : send(message, done);
${readFileSync('infra/index.ts', 'utf8')}`;

function childrenOf(parent: number): number[] {
  const isChild = (pid: string): boolean => {
    try {
      return readFileSync(`/proc/${pid}/status`, 'utf8').includes(`PPid:\t${parent}\n`);
    } catch {
      return false; // It has ended, or is no process.
    }
  };
  return readdirSync('/proc').filter(isChild).map(Number);
}

async function open(test: TestContext, kind: string, hooks: ResourceHooks = {}) {
  const sandbox = await PulumiSandbox.open(await availableOrSkip(test, findPulumi), hooks);
  test.onTestFinished(() => sandbox.close());
  return {
    sandbox,
    stack: await stackWith(sandbox, { ...small, 'tutti:keepResults': 'false', 'tutti:runtime.kind': kind }),
    all: (type: string): readonly Resource[] =>
      sandbox.project.resources.filter((one) => one.type.endsWith(`:${type}`)),
    left: (): readonly Resource[] =>
      googleResources(sandbox).filter(({ type }) => type !== 'gcp:projects/service:Service'),
    useProgram: (text: string): void => {
      const path = join(sandbox.workspace.folder, 'index.ts');
      // It is a link into the repository.
      rmSync(path);
      writeFileSync(path, text);
    },
  };
}

it('one pulumi up survives a slow project, and destroy needs no program', { timeout }, async (test) => {
  const { sandbox, stack, all, left, useProgram } = await open(test, 'gce');
  const { held, propagation } = sandbox.project;
  propagation.delaysMs = slow;
  await stack.up();
  expect(Math.min(propagation.misses.api, propagation.misses.account)).toBeGreaterThan(0);
  expect(all('Instance')).toHaveLength(3);
  expect(await stack.preview()).toEqual([]);

  useProgram("throw new Error('broken');");
  held.add(all('Subnetwork')[0]!.id);
  await expect(stack.destroy()).rejects.toThrow('resourceInUseByAnotherResource');
  held.clear();
  await stack.destroy();
  expect(left()).toEqual([]);
});

it("a LoadTest and its user's grants survive a slow project, and can be removed", { timeout }, async (test) => {
  const { sandbox, stack, all, left, useProgram } = await open(test, 'cloudrun');
  sandbox.project.propagation.delaysMs = slow;
  useProgram(`import { IAMMember } from '@pulumi/gcp/projects/iammember.js';
import { LoadTest } from './src/pulumi/index.ts';
new LoadTest('shop', {
  regions: ['us-east1'], nodesPerRegion: 3, runtime: { kind: 'cloudrun' }, keepResults: false,
  deploy: { kind: 'image', image: '${small['tutti:deploy.image']}' },
  grants: ({ accounts }) => Object.entries(accounts).map(([node, email]) =>
    new IAMMember(node, { project: 'my-project', role: 'roles/run.invoker', member: email.apply((one) => 'serviceAccount:' + one) })),
});`);
  await stack.up();
  expect(all('WorkerPool')).toHaveLength(3);
  expect(all('IAMMember').filter(({ inputs }) => inputs.role === 'roles/run.invoker')).toHaveLength(3);
  useProgram('');
  await stack.up();
  expect(left().filter(({ type }) => !/network$/i.test(type))).toEqual([]);
});

it('a disk that the provider could not read back is still destroyed', { timeout }, async (test) => {
  const made = ({ type }: Resource): Promise<void> =>
    type.endsWith(':Disk')
      ? Promise.reject(new PartialFailure('Error when reading or editing ComputeDisk: Error 403: SERVICE_DISABLED'))
      : Promise.resolve();
  const { stack, all, left, useProgram } = await open(test, 'gce', { made });
  useProgram(withLateWarnings);
  const failure = await stack.up().then(() => '', String);
  expect(all('Disk')).not.toEqual([]);
  await stack.destroy();
  expect(left()).toEqual([]);
  expect(failure).toContain('repeat this update');
});

it('Ctrl-C ends the retries, and destroy deletes what exists by then', { timeout }, async (test) => {
  const { sandbox, stack, left } = await open(test, 'gce');
  const { propagation } = sandbox.project;
  propagation.delaysMs = { api: 0, account: Infinity, grant: 0 };
  const { folder, environment } = sandbox.workspace;
  const options = { cwd: folder, env: { ...process.env, ...environment }, detached: true };
  const up = spawn('pulumi', ['up', '--yes', '--skip-preview'], options);
  test.onTestFinished(() => void up.kill('SIGKILL'));
  let printed = '';
  up.stdout.on('data', (text: Buffer) => (printed += text.toString()));
  await expect.poll(() => printed, { timeout: 600_000 }).toContain('retrying for up to');
  process.kill(-up.pid!, 'SIGINT');
  // Pulumi's current language host then interrupts its child, but the one of these tests is too old for that.
  for (const program of childrenOf(up.pid!).flatMap(childrenOf)) process.kill(program, 'SIGINT');
  await once(up, 'exit');
  expect(printed).not.toContain('repeat this update');
  await stack.destroy();
  expect(left()).toEqual([]);
});

it('the advice for a full zone and for another machine type works', { timeout }, async (test) => {
  const { sandbox, stack, all, left, useProgram } = await open(test, 'gce');
  useProgram(withLateWarnings);
  sandbox.project.exhaustedZones.add('us-central1-a');
  const [, command = ''] =
    /`pulumi (config set .*tutti:nodeZones.*)`/.exec(await stack.up().then(() => '', String)) ?? [];
  expect(command).not.toBe('');
  await stack.run(...command.split(' '));
  await stack.up();
  expect(all('Instance').map(({ inputs }) => inputs.zone)).toContain('us-central1-b');

  const [before, disks] = [left(), all('Disk')];
  await stack.configure({ 'tutti:runtime.machineType': 'n4-standard-2', 'tutti:settings.LOG_LEVEL': 'debug' });
  await expect(stack.up()).rejects.toThrow('needs hyperdisk-balanced');
  await stack.configure({ 'tutti:runtime.machineType': 'n2-standard-4' });
  const refusal = await stack.up().then(() => '', String);
  expect(left()).toEqual(before);
  for (const machine of sandbox.google.machines)
    if (refusal.includes(`instances stop ${machine.name} --zone=${machine.zone} `)) machine.status = 'TERMINATED';
  await stack.up();
  expect(all('Instance').map(({ inputs }) => inputs.machineType)).toEqual(Array(3).fill('n2-standard-4'));
  expect(all('Disk')).toEqual(disks);
  await stack.run('destroy', '--yes', '--skip-preview', '--run-program');
  expect(left()).toEqual([]);
});
