import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { delimiter, dirname, join, resolve } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished, type TestContext, vi } from 'vitest';
import { parse } from 'yaml';
import { userCredentials } from '../../../infra/src/google/requests.ts';
import { storageOf } from '../../../infra/src/google/storage.ts';
import { noCredentials } from '../../../node/src/for-infra/google.ts';
import { deferred } from '../../../node/src/lib/async/deferred.ts';
import { FakeLeader } from '../../cloud/engine/fake-leader.ts';
import { PulumiSandbox } from '../../cloud/engine/sandbox.ts';
import { plan } from '../../cloud/proof/stacks.ts';
import type { ResourceHooks } from '../../cloud/provider/fake-project.ts';
import { BucketStore } from '../../cloud/rehearsal/google/bucket-store.ts';
import { availableOrSkip } from '../../support/available.ts';
import { Principal } from '../../support/cloud/iam/principal.ts';
import { findFakeGcs } from '../../support/gcs/find.ts';
import { FakeGcsServer } from '../../support/gcs/server.ts';
import { buildTimeoutMs } from '../../support/go-build.ts';
import { findPulumi } from '../../support/pulumi/find.ts';

const timeout = buildTimeoutMs + 900_000;

type Variables = Readonly<Record<string, string>>;

function workflowOf(file: string): { readonly env: Variables; readonly scriptOf: (step: string) => string } {
  const { env, jobs } = parse(readFileSync(`examples/pipelines/${file}.yml`, 'utf8')) as {
    readonly env: Variables;
    readonly jobs: Record<string, { readonly steps: readonly { readonly name?: string; readonly run?: string }[] }>;
  };
  const steps = Object.values(jobs).flatMap((job) => job.steps);
  return { env, scriptOf: (step) => steps.find(({ name }) => name === step)!.run! };
}

/** Writes a login for Workload Identity Federation, whose three services run on loopback. Returns its path. */
async function federatedLogin(directory: string): Promise<string> {
  const responses: Record<string, object> = {
    '/github': { value: 'of-the-job' },
    '/sts': { access_token: 'of-the-pool', token_type: 'Bearer', expires_in: 300 },
    '/account': { accessToken: 'of-the-account', expireTime: '2100-01-01T00:00:00Z' },
  };
  const server = createServer(({ url }, response) =>
    response.setHeader('content-type', 'application/json').end(JSON.stringify(responses[url!])),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const origin = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const login = {
    type: 'external_account',
    audience: '//iam.googleapis.com/projects/1/locations/global/workloadIdentityPools/github/providers/github',
    subject_token_type: 'urn:ietf:params:oauth:token-type:jwt',
    token_url: `${origin}/sts`,
    service_account_impersonation_url: `${origin}/account`,
    credential_source: { url: `${origin}/github`, format: { type: 'json', subject_token_field_name: 'value' } },
  };
  writeFileSync(join(directory, 'login.json'), JSON.stringify(login));
  return join(directory, 'login.json');
}

/** Returns a project with a bucket for Pulumi's state, and a way to run a script as a job that is logged in to it. */
async function openProject(test: TestContext, hooks: ResourceHooks = {}) {
  const gcs = await FakeGcsServer.start(await availableOrSkip(test, findFakeGcs));
  onTestFinished(() => gcs.stop());
  const store = new BucketStore(gcs.endpoint);
  await store.make('state');
  const sandbox = await PulumiSandbox.open(await availableOrSkip(test, findPulumi), hooks);
  onTestFinished(() => (vi.unstubAllEnvs(), sandbox.close()));
  vi.stubEnv('GCE_METADATA_HOST', new URL(sandbox.google.url).host);
  vi.stubEnv('GOOGLE_APPLICATION_CREDENTIALS', await federatedLogin(sandbox.directory));
  expect((await userCredentials()()).get('authorization')).toBe('Bearer of-the-account');

  // Only Pulumi gets this variable, because Google's library for Node.js expects a whole URL in it.
  const wrapper = `#!/bin/sh\nSTORAGE_EMULATOR_HOST=${new URL(gcs.endpoint).host} exec '${sandbox.directory}/bin/pulumi' "$@"`;
  writeFileSync(join(sandbox.directory, 'pulumi'), wrapper, { mode: 0o755 });
  const startJob = (
    script: string,
    variables: Variables,
    runner = mkdtempSync(join(sandbox.directory, 'runner-')),
  ): { readonly pid: number; readonly ended: Promise<string> } => {
    const { environment } = sandbox.workspace;
    const env = {
      ...process.env,
      ...environment,
      ...variables,
      PULUMI_CONFIG_PASSPHRASE: 'for a pipeline',
      PATH: [sandbox.directory, resolve('node/bin'), environment.PATH].join(delimiter),
      PROJECT: 'my-project',
      TUTTI_CLOUD_STATE: 'gs://state',
      XDG_STATE_HOME: runner,
      TMPDIR: runner,
    };
    const shell = spawn('bash', ['-ec', `${script} 2>&1`], { cwd: runner, env });
    onTestFinished(() => void shell.kill('SIGKILL'));
    const ended = Promise.all([text(shell.stdout), once(shell, 'close')]);
    return { pid: shell.pid!, ended: ended.then(([output]) => `${output}exit ${String(shell.exitCode)}`) };
  };
  return { sandbox, startJob, store };
}

it('a write with a condition, on which the lease rests, fails after another write', { timeout }, async (test) => {
  const gcs = await FakeGcsServer.start(await availableOrSkip(test, findFakeGcs));
  onTestFinished(() => gcs.stop());
  const storage = storageOf({
    endpoint: new URL('/storage/v1/', gcs.endpoint),
    credentials: noCredentials,
    signal: test.signal,
  });
  const { generation } = await storage.write('plans', 'a', 'first', 'text/plain', '0');
  await storage.write('plans', 'a', 'second', 'text/plain', generation);
  for (const stale of ['0', generation])
    await expect(storage.write('plans', 'a', 'third', 'text/plain', stale)).rejects.toMatchObject({ status: 412 });
});

// After a kill, the second job waits a minute for the lease.
it.for(['ended', 'killed'])(
  "the sample workflow's second job deletes the stack, with only the bucket (first job: %s)",
  { timeout },
  async (fate, test) => {
    const [atLastResource, killed] = [deferred<null>(), deferred<null>()];
    const { sandbox, startJob, store } = await openProject(test, {
      made({ inputs }) {
        if (fate !== 'killed' || inputs.name !== 'founders.txt') return Promise.resolve();
        atLastResource.resolve(null);
        return killed.promise.then(() => Promise.reject(new Error('the upload was cut off')));
      },
    });
    const { env, scriptOf } = workflowOf('github-google-cloud');
    const variables = { ...env, GOOGLE_STORAGE_CUSTOM_ENDPOINT: `${store.endpoint}/storage/v1/` };
    const billed = (): number =>
      sandbox.project.resources.filter(({ type }) => /:(Instance|Disk|Address)$/.test(type)).length;

    const first = startJob(scriptOf('Create the stack'), variables);
    if (fate === 'killed') {
      expect(await Promise.race([atLastResource.promise, first.ended])).toBeNull();
      const pulumi = Number(readFileSync(`/proc/${first.pid}/task/${first.pid}/children`, 'utf8'));
      expect(pulumi).toBeGreaterThan(1);
      for (const pid of [first.pid, -pulumi]) process.kill(pid, 'SIGKILL');
      killed.resolve(null);
      expect((await store.list('state')).join()).toContain('/locks/');
    } else expect(await first.ended).toMatch(/exit 0$/);
    expect(billed()).toBe(12);
    for (const name of await store.list('state'))
      expect(await store.read('state', name)).not.toMatch(/PRIVATE KEY|for a rehearsal/);

    // No nodes run here, so none could answer a request to stop.
    const cleanUp = `${scriptOf('Delete the stack')} --timeout 0`;
    expect(await startJob(cleanUp, variables).ended).toMatch(/addresses are deleted\nexit 0$/);
    expect([billed(), await store.list('state')]).toEqual([0, ['tutti-stacks/ci/tutti.json']]);
  },
);

it(
  "the nightly workflow tests the manual's sleeping stack, with only the roles for uploads",
  { timeout },
  async (test) => {
    const { sandbox, startJob } = await openProject(test);
    const { google } = sandbox;
    const leader = new FakeLeader(sandbox, 'nightly');
    const { env, scriptOf } = workflowOf('github-nightly');
    expect(scriptOf('Install tutti')).toBe(workflowOf('github-google-cloud').scriptOf('Install tutti'));
    const manual = readFileSync('docs/reference/pipelines.md', 'utf8');
    const [create] = /^tutti cloud up .*/m.exec(manual)!;
    expect(await startJob(`${create} --yes --no-wait`, {}).ended).toMatch(/exit 0$/);

    google.user = Principal.user('roles/compute.viewer', 'roles/storage.objectUser');
    const runner = join(sandbox.directory, 'runner');
    mkdirSync(dirname(join(runner, env.PLAN!)), { recursive: true });
    writeFileSync(join(runner, env.PLAN!), plan);
    const start = (step: string) => startJob(scriptOf(step), { ...env, GITHUB_STEP_SUMMARY: 'summary.md' }, runner);
    const expectStep = async (step: string, code: number): Promise<void> =>
      expect(await start(step).ended).toMatch(new RegExp(`exit ${code}$`));

    for (const machine of google.machines) machine.status = 'TERMINATED';
    google.lastOperation = 'compute.instances.guestTerminate';
    expect(await startJob('tutti cloud status --no-tunnel --stack "$STACK"', env).ended).toMatch(
      /TERMINATED +asleep; /,
    );
    const night = start('Run the plan');
    await expect.poll(() => google.denied.join(), { timeout: 120_000 }).toContain('/start');
    // The waker does this, since the job may not.
    for (const machine of google.machines) machine.status = 'RUNNING';
    expect(await night.ended).toMatch(/exit 0$/);
    await expectStep('Write the summary', 0);
    for (const file of ['summary.md', 'report.html'])
      expect(readFileSync(join(runner, file), 'utf8')).toContain('run-1');
    expect([...google.objects.keys()]).toContain(/^gcloud storage cp \S+ gs:..(.*)/m.exec(manual)![1]);

    leader.verdict = 'degraded';
    await expectStep('Run the plan', 121);

    leader.verdict = null;
    const cancelled = start('Run the plan');
    await expect.poll(() => leader.runs, { timeout: 120_000 }).toBe(3);
    process.kill(cancelled.pid, 'SIGINT');
    await cancelled.ended;
    expect(await start('Stop the load').ended).toMatch(/stopping: run-3[^]*exit 0$/);
  },
);
