import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { Compute } from '../../../infra/src/google/compute.ts';
import type { StackConfig } from '../../../infra/src/config/schema.ts';
import type { WaitStatus } from '../../../infra/src/plain-up/display.ts';
import { updateHooks } from '../../../infra/src/plain-up/hooks.ts';
import { planCluster } from '../../../infra/src/plan/cluster-plan.ts';
import { poolNameOf } from '../../../infra/src/plan/pool-network.ts';
import { loadStackPlan } from '../../../infra/src/plan-file.ts';
import type { DeployHooks } from '../../../infra/src/program.ts';
import { GoogleFailure } from '../../../node/src/integrations/google/failure.ts';
import {
  allOf,
  cloudRunConfig,
  config,
  fakeContext,
  FakeStorage,
  machine,
  type Parts,
} from '../../support/cloud/fake-context.ts';
import { isMadeBefore, ofType, stackOf, three, valuesOf } from './stack.ts';
import { storedRun } from './stored-run.ts';

const submission = 'gs://my-project-tutti-dev-config/plan.yaml#1';
const denied = (): Promise<never> => Promise.reject(new GoogleFailure('permanent', 'no access', { status: 403 }));
const machines = (status: string, ...ids: readonly string[]): Parts => ({
  compute: { machines: () => allOf(ids.map((id) => machine(`tutti-dev-${id}`, 'zone-a', status))) },
});

interface Update extends DeployHooks {
  readonly storage: FakeStorage;
  readonly lines: readonly string[];
  readonly failures: readonly string[];
  /** The hints of the wait, each with the minute in which it first appeared. */
  readonly hints: ReadonlyMap<string, number>;
}

async function update(changes: Partial<StackConfig>, parts: Parts = {}, isPreview = false): Promise<Update> {
  const storage = new FakeStorage();
  const { context, progress: lines } = fakeContext({ ...parts, storage });
  const failures: string[] = [];
  const fail = (message: string): void => void failures.push(message);
  const abort = (message: string): Promise<never> => Promise.reject(new Error(message));
  const plan = await loadStackPlan({ ...config, plan: 'examples/minimal.yaml', ...changes });
  storage.put('my-project-tutti-dev-config', 'plan.yaml', plan!.text, { cacheControl: 'no-store' });
  const { progress } = context.printer;
  const warn = (message: string): Promise<void> => Promise.resolve(progress(message, 'warning'));
  const hints = new Map<string, number>();
  const status = (shown: WaitStatus | null): void => {
    for (const hint of shown?.hints ?? []) if (!hints.has(hint)) hints.set(hint, Math.floor(context.nowMs() / 60_000));
  };
  const up = { ...context, isPreview, progress, warn, status, fail, abort };
  return { ...updateHooks(up, { ...config, ...changes }, plan, true), storage, lines, failures, hints };
}

describe('tutti:wait', () => {
  const record = (state: string): [string, string][] => [
    ['status/1.yaml', JSON.stringify([{ time: '', state, plan: submission, message: 'the reason' }])],
  ];

  it.each<[string, number, [string, string][], RegExp]>([
    ['valid', 0, storedRun(submission, 1, 'valid'), /^$/],
    [
      'degraded',
      121,
      [...storedRun(submission, 1, 'degraded'), ...storedRun(`${submission}0`, 2, 'valid')],
      /code 121/,
    ],
    ['refused', 104, record('refused'), /refused: the reason/],
    ['superseded', 1, record('superseded'), /superseded: the reason/],
    ['timeout', 122, record('queued'), /within 120 s[^]*repeat this update\n/],
    ['unknown', 1, [['2026-11-22T000001Z-run-1.json', '{']], /is not JSON/],
  ])('ends with the verdict %s and the code %d', async (verdict, exitCode, objects, failure) => {
    const { afterChanges, storage, failures } = await update({ wait: true, waitMinutes: 2 });
    for (const [name, text] of objects) storage.put('results', name, text);
    expect(await afterChanges('results', 'plan.yaml')).toMatchObject({ verdict, exitCode });
    expect(failures.join()).toMatch(failure);
  });

  it('says what the target did right under the verdict', async () => {
    const { afterChanges, storage, failures } = await update({ wait: true, waitMinutes: 2 });
    const findings = [
      { source: 'target', code: 'target_slow', subject: 'run', effect: 'note', text: 'it was slow', figures: {} },
    ];
    for (const [name, text] of storedRun(submission, 1, 'degraded'))
      storage.put('results', name, name.endsWith('.json') ? JSON.stringify({ ...JSON.parse(text), findings }) : text);
    await afterChanges('results', 'plan.yaml');
    expect(failures.join()).toMatch(/\nInconclusive: .*\nit was slow\nreport: /);
  });

  it('does not wait in a preview, or unless it is set', async () => {
    const [preview, unset] = [await update({ wait: true }, {}, true), await update({})];
    expect(await preview.afterChanges('results', 'plan.yaml')).toBe('unknown');
    expect(await unset.afterChanges('results', 'plan.yaml')).toBeNull();
    expect(unset.lines.join()).toContain("gcloud storage cat 'gs://results/status/*'");
  });

  it.each([
    [['us-east1-1'], /within 60 s/],
    [['us-east1-1', 'asia-east1-1'], /within 0 s\nthe nodes have stopped/],
  ])('without the right to start machines, waits only while most voters run; stopped: %s', async (ids, failure) => {
    const all = planCluster(config).nodes.map(({ id, name }) =>
      machine(name, 'zone-a', ids.includes(id) ? 'TERMINATED' : 'RUNNING'),
    );
    const up = await update({ wait: true, waitMinutes: 1 }, { compute: { machines: () => allOf(all), start: denied } });
    await up.afterChanges('results', 'plan.yaml');
    expect(up.failures.join()).toMatch(failure);
    expect(up.lines.join()).toContain('instances start tutti-dev-us-east1-1 --zone=zone-a --project=my-project');
  });
});

describe('nodes that do not answer', () => {
  const ids = planCluster(config).nodes.map(({ id }) => id);
  const withConsoles = (consoleOf: (instance: string) => string, status = 'RUNNING'): Parts => ({
    compute: {
      ...machines(status, ...ids).compute,
      serialPort: ({ instance }) => Promise.resolve(consoleOf(instance)),
    },
  });
  const booted = (...lines: readonly string[]): string =>
    lines.map((line) => `[  OK  ] Started a unit.\r\ntutti-boot: ${line}\r\n`).join('');
  const [noDisk, start] = ['cannot mount the data disk: none', 'starting the node'];
  const crash = 'the node has failed with exit code 104: GENERATORS: wrong';

  it('get their reasons shown after five minutes, while the wait goes on', async () => {
    const up = await update(
      { wait: true },
      withConsoles((name) => (name.includes('asia') ? booted(start, crash, start) : booted('cannot x: y', noDisk))),
    );
    expect(await up.afterChanges('results', 'plan.yaml')).toMatchObject({ verdict: 'timeout', exitCode: 122 });
    const lines = [`asia-east1-1: ${crash}`, `europe-west1-1, us-east1-1: ${noDisk}`];
    expect(lines.map((line) => up.hints.get(line))).toEqual([5, 5]);
    expect(up.failures.join()).toMatch(/^no result of .* within 12\d\d s\n/);
    for (const line of lines) expect(up.failures.join()).toContain(line);
  });

  it.each<[string, Parts, Partial<StackConfig>, RegExp]>([
    [
      'a failure that is over',
      withConsoles((name) =>
        name.includes('asia')
          ? booted(noDisk, start)
          : booted(crash, start, 'the node is running', 'the sync has failed'),
      ),
      {},
      /get-serial-port-output tutti-dev-asia-east1-1 --zone=zone-a --project=my-project\n.*logging read \S+=id-tutti-dev-asia/,
    ],
    [
      'no access to the serial ports',
      { compute: { ...machines('RUNNING', ...ids).compute, serialPort: denied } },
      {},
      /get-serial-port-output/,
    ],
    [
      'Cloud Run',
      {
        pools: { list: () => Promise.resolve(planCluster(config).nodes.map((node) => machine(poolNameOf(node), ''))) },
      },
      { runtime: cloudRunConfig.runtime },
      /answered yet\nto read the log of asia-east1-1: gcloud logging read resource.labels.worker_pool_name=/,
    ],
  ])('get the commands that tell more, with %s', async (_, parts, changes, commands) => {
    const up = await update({ wait: true, ...changes }, parts);
    await up.afterChanges('results', 'plan.yaml');
    expect(up.hints.get('the nodes have not answered yet')).toBe(5);
    expect(up.failures.join()).toMatch(commands);
    expect(up.failures.join()).not.toContain('do not start');
  });

  it('are not blamed for a plan that their leader has queued', async () => {
    const up = await update(
      { wait: true, waitMinutes: 9 },
      withConsoles(() => booted(start)),
    );
    up.storage.put(
      'results',
      'status/1.yaml',
      JSON.stringify([{ time: '', state: 'queued', plan: submission, message: '' }]),
    );
    await up.afterChanges('results', 'plan.yaml');
    expect([...up.hints.keys(), ...up.failures].join()).not.toMatch(/answered|serial/);
  });

  it('are explained beside a result that the others have produced', async () => {
    const up = await update(
      { wait: true },
      withConsoles((name) => booted(name.includes('asia') ? noDisk : start)),
    );
    for (const [name, text] of storedRun(submission, 1, 'degraded')) up.storage.put('results', name, text);
    await up.afterChanges('results', 'plan.yaml');
    expect(up.failures.join()).toContain(`the test ran without these nodes:\nasia-east1-1: ${noDisk}\nInconclusive`);
  });

  it('are resumed if they are suspended, or else the command for that is printed', async () => {
    const asked: string[] = [];
    const resume: Compute['resume'] = ({ instance }) => (asked.push(instance), denied());
    const up = await update({ wait: true }, { compute: { ...machines('SUSPENDED', ...ids).compute, resume } });
    await up.afterChanges('results', 'plan.yaml');
    expect(asked).toHaveLength(3);
    expect(up.lines.join()).toContain('gcloud compute instances resume tutti-dev-us-east1-1 --zone=zone-a');
  });
});

describe('the checks of plain pulumi up', () => {
  const found = (up: Update): Update => (up.storage.put('my-project-tutti-dev-config', 'founders.txt', ''), up);

  it('keep the majority of a founded cluster, in which load-only nodes do not count', async () => {
    const most = await update({}, machines('RUNNING', 'us-east1-1', 'us-west1-1', 'us-west2-1'));
    await most.beforeChanges();
    await expect(found(most).beforeChanges()).rejects.toThrow(/remove 2 of 3 voters.*run pulumi up/);
    const one = await update({}, machines('RUNNING', 'us-east1-1', 'asia-east1-1', 'us-west1-1', 'us-west1-load-1'));
    await found(one).beforeChanges();
  });

  it('refuse to move a founded cluster to another subnet', async () => {
    const subnet = 'https://www.googleapis.com/compute/v1/projects/my-project/regions/us-east1/subnetworks/staging';
    const parts = {
      compute: { machines: () => allOf([{ ...machine('tutti-dev-us-east1-1', 'us-east1-b'), subnet }]) },
    };
    await expect(found(await update({}, parts)).beforeChanges()).rejects.toThrow(/staging to .*tutti-dev-us-east1,/);
    const network = { subnets: { 'us-east1': 'staging' }, firewall: true, tags: [] };
    await found(await update({ network }, parts)).beforeChanges();
  });

  it('refuse another account for existing machines', async () => {
    const shared = 'tests@my-project.iam.gserviceaccount.com';
    const own = `${planCluster(config).nodes.find(({ id }) => id === 'us-east1-1')!.accountId}@my-project.iam.gserviceaccount.com`;
    const change = async (account: string, serviceAccount?: string): Promise<void> => {
      const compute = { machines: () => allOf([{ ...machine('tutti-dev-us-east1-1', 'zone-a', 'RUNNING'), account }]) };
      await found(await update({ serviceAccount }, { compute })).beforeChanges();
    };
    await change(own);
    await change(shared, shared);
    await expect(change(own, shared)).rejects.toThrow('run as accounts of their own');
    await expect(change(shared)).rejects.toThrow(`run as ${shared}`);
  });

  it('warn of the plan, and of a check that Google refuses', async () => {
    const { beforeChanges, lines } = found(await update({}, { compute: { machines: denied } }));
    await beforeChanges();
    expect(lines.join('\n')).toMatch(/^warning: .*connect to itself(\nwarning: could not check .*no access)+$/);
  });

  it('leave the upload to the provider if the bucket is out of reach, unless the test has a baseline', async () => {
    const example = { plan: 'examples/pulumi/plan.yaml', settings: { PLAN_GOOGLE_AUDIENCES: 'https://shop.example' } };
    const [plain, named, byDefault] = [
      await update({}),
      await update({ baseline: 'lastPassed' }),
      await update(example),
    ];
    plain.storage.versions = named.storage.versions = byDefault.storage.versions = denied;
    expect(await plain.beforeChanges()).toMatchObject({ object: 'plan.yaml' });
    for (const compared of [named, byDefault]) await expect(compared.beforeChanges()).rejects.toThrow('tutti:baseline');
  });

  it('refuse a new revision on Cloud Run during a run', async () => {
    const { beforeRevision, storage } = await update(cloudRunConfig);
    const health = JSON.stringify({ written_at: new Date(), run: { runId: 'run-1', state: 'running' } });
    storage.put('nodes', `${storage.put('nodes', 'revisions/old', '')}/health.json`, health);
    await beforeRevision('nodes', 'old');
    await expect(beforeRevision('nodes', 'new')).rejects.toThrow(/run-1 is in progress.*plan\.yaml\.stop/);
  });
});

it('machines get their time to shut down', { tags: 'long' }, async () => {
  expect(JSON.stringify(await stackOf(valuesOf(three)))).toContain('CLUSTER_SHUTDOWN_SECS=30');
});

describe('the objects beside the plan', () => {
  it('are the profiles before the nodes and the plan, and the marker after them', async () => {
    const graph = await stackOf({ ...valuesOf(three), uploadProfile: 'staging' });
    const named = (name: string): typeof graph.resources =>
      graph.resources.filter(({ inputs }) => inputs.name === name);
    const between = [
      ...ofType(graph, 'compute/instance:Instance'),
      ...named('plan.yaml.test/'),
      ...named('founders.txt'),
    ];
    isMadeBefore(named('plan.yaml.profiles/'), between);
    isMadeBefore(ofType(graph, 'compute/instance:Instance'), named('plan.yaml.test/'));
    isMadeBefore(between, named('plan.yaml.deployed/'));
    expect(named('plan.yaml.profiles/')[0]!.inputs.content).toMatchObject({
      value: expect.stringContaining('{"profile":null,"uploadProfile":"staging",') as unknown,
    });
  });

  it("carry tutti:uploadProfile, so that it does not change the plan's text and start a run", async () => {
    const given = { ...config, plan: 'examples/mix.yaml', uploadProfile: 'smoke' };
    const text = readFileSync(given.plan, 'utf8');
    expect(await loadStackPlan(given)).toMatchObject({ text, plan: { profile: 'smoke' } });
    await expect(loadStackPlan({ ...given, uploadProfile: 'smog' })).rejects.toThrow(/tutti:plan: .*smog/);
  });

  it.each(['deployed', 'profiles'])('leave the name plan.yaml.%s to a file of the plan', async (suffix) => {
    const folder = mkdtempSync(join(tmpdir(), 'tutti-plan-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const request = { method: 'POST', path: '/', bodyFile: `plan.yaml.${suffix}` };
    const plan = {
      version: '1.0',
      config: { baseUrl: 'http://shop.example', duration: '1s' },
      load: { model: 'rps', target: 1 },
      scenarios: [{ name: 'a', steps: [{ request }] }],
    };
    writeFileSync(join(folder, request.bodyFile), 'stop');
    writeFileSync(join(folder, 'a.yaml'), JSON.stringify(plan));
    const loaded = await loadStackPlan({ ...config, plan: join(folder, 'a.yaml') });
    expect(loaded!.files).toMatchObject([{ object: request.bodyFile }]);
  });
});
