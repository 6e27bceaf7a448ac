import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished, type TestContext, vi } from 'vitest';
import { parse } from 'yaml';
import { FakeLeader } from '../../cloud/engine/fake-leader.ts';
import { PulumiSandbox } from '../../cloud/engine/sandbox.ts';
import { Stack } from '../../cloud/engine/stack.ts';
import type { Resource, ResourceHooks } from '../../cloud/provider/fake-project.ts';
import { textsAt, type Values } from '../../cloud/provider/values.ts';
import { commandsUnder } from '../../cloud/rehearsal/manual-commands.ts';
import { availableOrSkip } from '../../support/available.ts';
import { Principal } from '../../support/cloud/iam/principal.ts';
import { documentedRoles } from '../../support/cloud/iam/roles.ts';
import { buildTimeoutMs } from '../../support/go-build.ts';
import { findPulumi } from '../../support/pulumi/find.ts';

const timeout = buildTimeoutMs + 900_000;
const held = 'the resources that need a pass stay as they are';

const manual = (block: number): string =>
  commandsUnder('Deploying with Pulumi', { page: 'docs/reference/pipelines.md', block });
const roles = manual(0).match(/roles\/[\w.]+/g)!;

const { env: shared, jobs } = parse(readFileSync('examples/pipelines/github-pulumi.yml', 'utf8')) as {
  readonly env: Readonly<Record<string, string>>;
  readonly jobs: { readonly deploy: { readonly steps: readonly { readonly name?: string; readonly run: string }[] } };
};

const scriptOf = (step: string): string => jobs.deploy.steps.find(({ name }) => name === step)!.run;
const imageIn = (inputs: Values): string | undefined => textsAt(inputs, 'template.containers.image')[0];

/**
 * Opens examples/pulumi, with the stack and the roles of the manual. The rehearsal own-network has its subnet; here, the
 * nodes get a network of their own.
 */
async function open(test: TestContext, hooks: ResourceHooks = {}) {
  const sandbox = await PulumiSandbox.open(await availableOrSkip(test, findPulumi), hooks);
  onTestFinished(() => sandbox.close());
  const folder = join(sandbox.directory, 'deploy');
  cpSync('examples/pulumi', folder, { recursive: true });
  const edit = (file: string, from: string | RegExp, to: string): void => {
    const before = readFileSync(join(folder, file), 'utf8');
    expect(before).toMatch(from);
    writeFileSync(join(folder, file), before.replace(from, to));
  };
  edit('index.ts', 'tutti-cloud/pulumi', resolve('infra/src/pulumi/index.ts'));
  edit('index.ts', /^ +(vpcAccess|network|externalAddresses):.*\n/gm, '');
  edit('index.ts', 'wait: true,', "wait: true, waitMinutes: 1, keys: 'none',");
  // The fake leader's results always have this length.
  edit('plan.yaml', 'duration: 1m', 'duration: 20s');
  await sandbox.project.make('gcp:projects/service:Service', 'my-project', {
    service: 'run.googleapis.com',
    disableOnDestroy: false,
  });
  const environment = {
    ...sandbox.workspace.environment,
    PATH: `${dirname(process.execPath)}:${sandbox.workspace.environment.PATH!}`,
  };
  sandbox.project.user = Principal.user(...roles);
  sandbox.google.user = sandbox.project.user;
  const commands = manual(1)
    .match(/^pulumi .*/gm)!
    .join('\n')
    .replaceAll('europe-west1', 'us-east1');
  execFileSync('bash', ['-ec', commands], {
    cwd: folder,
    env: { ...process.env, ...environment, PROJECT: 'my-project' },
  });
  /** Returns the stack as a user runs it by hand, by default with the attempt of the first job. */
  const withImage = (IMAGE: string, ATTEMPT = '7-1'): Stack =>
    new Stack({ folder, environment: { ...environment, IMAGE, ATTEMPT } }, 'dev');

  const startStep = (step: string, variables: object) => {
    const env = { ...process.env, ...environment, ...variables, STACK: 'dev', CI: 'true' };
    const shell = spawn('bash', ['-eo', 'pipefail', '-c', scriptOf(step)], { cwd: folder, env, detached: true });
    onTestFinished(() => void shell.kill('SIGKILL'));
    return {
      pid: shell.pid!,
      ended: Promise.all([text(shell.stdout), once(shell, 'close')]).then(() => shell.exitCode === 0),
    };
  };
  const startJob = (image: string, attempt = 1) =>
    startStep('Deploy, test and promote', {
      IMAGE: image,
      ATTEMPT: shared.ATTEMPT!.replace('${{ github.run_id }}', '7').replace('${{ github.run_attempt }}', `${attempt}`),
    });
  const job = async (image: string, attempt = 1) => {
    const isGreen = await startJob(image, attempt).ended;
    rmSync(join(folder, 'summary.md'), { force: true });
    await startStep('Write the summary', { GITHUB_STEP_SUMMARY: 'summary.md' }).ended;
    return `${isGreen ? 'green' : 'red'}\n${readFileSync(join(folder, 'summary.md'), 'utf8')}`;
  };
  const serviceNamed = (name: string): Resource | undefined =>
    sandbox.project.resources.find(({ id, type }) => type.endsWith(':Service') && id.includes(`/services/${name}-`));
  const inProduction = (): string | undefined => imageIn(serviceNamed('production')?.inputs ?? {});
  const leader = new FakeLeader(sandbox, 'checkout');
  leader.measuredRegion = 'us-east1';
  return { sandbox, folder, withImage, edit, job, startJob, serviceNamed, inProduction, leader };
}

it('the workflow promotes only an image that has passed or was accepted', { timeout }, async (test) => {
  const { sandbox, folder, withImage, edit, job, inProduction, leader } = await open(test);
  const stackFile = readFileSync(join(folder, 'Pulumi.dev.yaml'), 'utf8');
  let stack = withImage('shop:1');
  expect(await stack.run('preview')).toMatch(
    /production +create[^]*starts a run, because this is the stack's first test/,
  );
  expect(await job('shop:1')).toMatch(/^green[^]*NOT COMPARED/);
  expect(inProduction()).toBe('shop:1');
  expect(await stack.run('preview', '--expect-no-changes')).toContain('starts no new run');
  expect(await stack.run('preview', '--replace', '**-config-plan')).toContain(
    'starts a run, because it replaces the test',
  );

  stack = withImage('shop:2');
  expect(await stack.run('preview')).toMatch(/starts a run, because the revision/);
  leader.verdict = 'degraded';
  const failed = await job('shop:2');
  expect(failed).toMatch(/^red[^]*a trigger has changed[^]*the test failed with exit code 121/);
  expect(failed).not.toMatch(/\n\s+at |promises|to accept/);
  expect(await stack.outputs()).toMatchObject({ exitCode: 121 });
  expect((await stack.preview()).filter(({ op }) => op.includes('delete'))).toEqual([]);
  for (const flags of [[], ['--continue-on-error']])
    await expect(stack.up(...flags)).rejects.toThrow(/exit code 121[^]*OLD RESULT/);
  expect([inProduction(), leader.runs]).toEqual(['shop:1', 2]);
  leader.verdict = 'valid';
  expect(await job('shop:2', 2)).toMatch(/^green/);
  expect([inProduction(), leader.runs]).toEqual(['shop:2', 3]);

  edit('plan.yaml', 'target: 20', 'target: 2');
  const [, bucket, record] = /^red[^]*to accept this run: .* gs:\/\/([^/]+)\/(\S+)/.exec(await job('shop:3'))!;
  expect(inProduction()).toBe('shop:2');
  sandbox.google.put(bucket!, record!, 'somebody');
  stack = withImage('shop:3');
  await stack.up();
  expect([inProduction(), leader.runs]).toEqual(['shop:3', 4]);

  // A fresh checkout has no image to which it could go back.
  expect(readFileSync(join(folder, 'Pulumi.dev.yaml'), 'utf8')).toBe(stackFile);
  const before = sandbox.project.resources;
  await expect(withImage('').up()).rejects.toThrow('set IMAGE to');
  expect(sandbox.project.resources).toEqual(before);
  await stack.run('destroy', '--yes', '--skip-preview', '--run-program');
  expect(inProduction()).toBeUndefined();
});

it('production stays as it is while there is no result', { timeout }, async (test) => {
  const { sandbox, withImage, edit, job, startJob, inProduction, leader } = await open(test);
  expect(await job('shop:1')).toMatch(/^green/);
  const stack = withImage('shop:2');
  await expect(stack.up('--target=**::production')).rejects.toThrow('was last asked for shop:1');
  await expect(stack.up('--target=**::shop', '--target=**::production')).rejects.toThrow(
    new RegExp(`${held}.*has not run`),
  );
  expect([inProduction(), leader.runs]).toEqual(['shop:1', 1]);

  leader.verdict = null;
  const { pid, ended } = startJob('shop:2');
  await vi.waitUntil(() => leader.runs === 2, { timeout });
  process.kill(-pid, 'SIGINT');
  expect([await ended, inProduction()]).toEqual([false, 'shop:1']);
  expect(await job('shop:2')).toMatch(/^red[^]*no result of .* within/);
  expect(inProduction()).toBe('shop:1');

  for (const zone of 'abcd') sandbox.project.exhaustedZones.add(`us-east1-${zone}`);
  edit('index.ts', 'loadNodesPerRegion: 1', 'loadNodesPerRegion: 2');
  await expect(stack.up('--continue-on-error')).rejects.toThrow('does not have enough resources');
  edit('index.ts', 'wait: true,', '');
  await expect(stack.up()).rejects.toThrow('passed: needs the result of the test; set wait to true');
  expect(inProduction()).toBe('shop:1');
  await stack.destroy();
  expect(inProduction()).toBeUndefined();
});

it('no test starts for an image that staging does not serve', { timeout }, async (test) => {
  let isRefused = false;
  const { sandbox, withImage, job, serviceNamed, inProduction, leader } = await open(test, {
    changed: ({ id }) =>
      isRefused && id.includes('/services/shop-') ? Promise.reject(new Error('503')) : Promise.resolve(),
  });
  const breakImage = (image: string): void => {
    sandbox.project.revisionFailure = (inputs) => (imageIn(inputs) === image ? 'no port' : null);
  };
  const expectRefusal = async (image: string, reason: RegExp, ...flags: readonly string[]): Promise<void> => {
    const state = () => [inProduction(), leader.runs, sandbox.project.resources.length];
    const before = state();
    const printed = await withImage(image)
      .up(...flags)
      .then(() => 'succeeded', String);
    expect(state()).toEqual(before);
    expect(printed).toMatch(new RegExp(`the service shop does not serve ${image}: ${reason.source}`));
    expect(printed).not.toMatch(/\n\s+at |promises/);
  };

  breakImage('shop:1');
  expect(await job('shop:1')).toMatch(/^red[^]*no port/);
  await expectRefusal('shop:1', /its rollout has failed \(no port\); /);
  breakImage('shop:2');
  expect(await job('shop:1', 2)).toMatch(/^green/);

  expect(await job('shop:2')).toMatch(/^red[^]*no port/);
  const failed = /its rollout has failed \(no port\), and shop-\w+-00002 is still/;
  // At first, even the revisions in Pulumi's state show nothing wrong.
  for (const flags of [['--exclude=**::shop'], [], ['--refresh'], ['--continue-on-error']])
    await expectRefusal('shop:2', failed, ...flags);
  expect(await withImage('shop:3').run('preview')).toContain('starts a run');
  expect(await job('shop:2', 2)).toMatch(/^red[^]*no port/);
  expect([inProduction(), leader.runs]).toEqual(['shop:1', 1]);

  isRefused = true;
  expect(await job('shop:3')).toMatch(/^red[^]*503/);
  isRefused = false;
  await expectRefusal('shop:3', /Cloud Run was last asked for shop:2; repeat this update with --refresh/);
  await withImage('shop:3').up('--refresh');
  expect([inProduction(), leader.runs]).toEqual(['shop:3', 2]);

  const trafficStatuses = [
    { type: 'TRAFFIC_TARGET_ALLOCATION_TYPE_LATEST', revision: '', percent: 10 },
    { type: 'TRAFFIC_TARGET_ALLOCATION_TYPE_REVISION', revision: 'shop-old', percent: 90 },
  ];
  Object.assign(serviceNamed('shop')!.outputs, { trafficStatuses });
  await expectRefusal('shop:4', /90 % of its traffic goes to shop-old/);
  await withImage('').destroy();
  expect([serviceNamed('shop'), inProduction()]).toEqual([undefined, undefined]);
});

it('no update succeeds while production has not rolled out its image', { timeout }, async (test) => {
  const { sandbox, withImage, job, leader } = await open(test);
  expect(await job('shop:1')).toMatch(/^green/);
  sandbox.project.revisionFailure = (inputs) =>
    textsAt(inputs, 'name')[0]!.startsWith('production') ? 'no secret' : null;
  expect(await job('shop:2')).toMatch(/^red[^]*no secret/);
  sandbox.project.revisionFailure = () => null;
  await expect(withImage('shop:2').up()).rejects.toThrow('the service production does not serve shop:2');
  expect(leader.runs).toBe(2);
  expect(await job('shop:2', 2)).toMatch(/^green/);
});

it("the workflow's account gets the roles of a sleeping stack, except those for tunnels and logs", () => {
  const needed = documentedRoles('sleeping').filter((role) => !/iap|osAdminLogin|logging/.test(role));
  expect(roles.toSorted()).toEqual([...needed, 'roles/artifactregistry.admin'].sort());
  const created = commandsUnder('Google Cloud without keys', { page: 'docs/reference/pipelines.md' });
  const [, account] = /service-accounts create (\S+)/.exec(created)!;
  expect(JSON.stringify(jobs)).toContain(`"service_account":"${account!}@`);
  expect(created).toContain(`create ${shared.PULUMI_BACKEND_URL!.replace(/\$\{\{.*\}\}/, '$PROJECT')} `);
});

it('the workflow refuses a commit that is not the newest of its branch', () => {
  const cwd = mkdtempSync(join(tmpdir(), 'tutti-commits-'));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const git = (...args: readonly string[]): string =>
    execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@example.com', ...args], { cwd, encoding: 'utf8' });
  git('init', '--initial-branch=main');
  git('remote', 'add', 'origin', cwd);
  for (const message of ['older', 'newer']) git('commit', '--allow-empty', '--message', message);
  const statusOf = (commit: string): number | null => {
    const env = { ...process.env, GITHUB_REF: 'refs/heads/main', GITHUB_SHA: git('rev-parse', commit).trim() };
    return spawnSync('bash', ['-eo', 'pipefail', '-c', scriptOf('Refuse an older commit')], { cwd, env }).status;
  };
  expect([statusOf('HEAD'), statusOf('HEAD~')]).toEqual([0, 1]);
});
