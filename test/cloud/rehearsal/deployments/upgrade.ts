import { strict as assert } from 'node:assert';
import { exitCodes } from '../../../../node/src/lib/exit-codes.ts';
import type { RunList } from '../../../../node/src/load/history/kept-run.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { previousRelease } from '../../../support/releases.ts';
import { useRelease } from '../../engine/release.ts';
import { ClusterClient } from '../cluster-client.ts';
import { targetUrl } from '../simulated-cloud.ts';
import { assertReceived, configBucket, type Deployed, type Deployer } from './deployer.ts';

type Say = (line: string) => void;

/** The margin is more than a busy machine adds. */
const planOf = (path: string, data = ''): string => `version: '1.0'
config: { baseUrl: '${targetUrl}', duration: 20s }
load: { model: rps, target: 6 }
scenarios: [{ name: visit, steps: [{ request: { method: GET, path: ${path} } }] }]
thresholds: [{ metric: responseTime, expect: p50 < baseline + 500ms }]
${data}`;
const refusedPlan = planOf("'/refused/${page.name}'", 'data: { page: { path: late.csv } }\n');
/** A busy machine may send its load late, and only a pass becomes a baseline. */
const maxOldRevisions = 4;

/** Rehearses the manual's upgrade of a stack that the previous release has deployed, and whose nodes have run its tests. */
export async function rehearseUpgrade(deployer: Deployer, runtime: 'gce' | 'cloudrun', say: Say): Promise<void> {
  const { cloud, stack, world } = deployer;
  const useCurrent = useRelease(world.sandbox, previousRelease);
  deployer.write('plan.yaml', planOf('/page'));
  await stack.configure({
    'tutti:runtime.kind': runtime,
    ...(runtime === 'cloudrun' && { 'tutti:runtime.cpu': '1' }),
    'tutti:baseline': 'recent',
  });
  const old = await passWithOldNodes(deployer, say);
  await leaveRefusedPlan(deployer, say);
  const observe = async (): Promise<unknown> => [await world.seenByPath(), await deployer.records('started')];
  const [before, { '/page': oldRequests = 0 }] = [await observe(), await world.seenByPath()];

  useCurrent();
  const upgraded = await deployer.outcomeOf(deployer.startUp(), [exitCodes.ok]);
  assert.deepEqual(upgraded.report, old.report);
  assert.equal(upgraded.outputs.verdictSummary, old.outputs.verdictSummary);
  assert.equal(/warning: 3 of 3 machines still run .* tutti cloud roll/.test(upgraded.printed), runtime === 'gce');
  say(`pulumi up: upgraded the stack, and the old result answers: ${upgraded.outputs.verdictSummary as string}`);
  await stack.configure({ 'tutti:revision': 'new' });
  if (runtime === 'gce') {
    await refuseTests(deployer, say);
    await rollHalfUpgraded(deployer, old.report, say);
  }

  await awaitNewLeader(deployer);
  const shown = JSON.parse(await cloud.run(['result', '--json'])) as RunReport;
  assert.deepEqual(
    [shown.run.id, shown.books, shown.verdict],
    [old.report.run.id, old.report.books, old.report.verdict],
  );
  assert.deepEqual(await observe(), before);
  say('tutti cloud result: gave the old result; the upgrade has started no run');

  const { outputs, printed, report } = await deployer.outcomeOf(deployer.startUp());
  assert.equal(report.run.rules, 6, printed);
  assert.equal(/run-\w+/.exec(report.run.baseline ?? '')?.[0], old.report.run.id, printed);
  assert.equal(report.nodes.length, 3, printed);
  const { '/page': requests = 0, ...others } = await world.seenByPath();
  assert.deepEqual(others, {});
  assertReceived(requests - oldRequests, report);
  say(
    `pulumi up: ${outputs.verdictSummary as string}; the target counted ${requests - oldRequests} requests of ${report.books.fired}; baseline: ${report.run.baseline!}`,
  );
}

async function passWithOldNodes(deployer: Deployer, say: Say): Promise<Deployed> {
  for (let revision = 1; revision <= maxOldRevisions; revision++) {
    await deployer.stack.configure({ 'tutti:revision': `old-${revision}` });
    const deployed = await deployer.outcomeOf(deployer.startUp());
    assert.equal(deployed.report.run.rules, 5, deployed.printed);
    say(`0.9.0: ${deployed.outputs.verdictSummary as string}`);
    if (deployed.exitCode === exitCodes.ok) return deployed;
  }
  assert.fail('this machine is too busy for any revision to pass');
}

/** The file arrives after the refusal, so a leader that read the plan again would run it. */
async function leaveRefusedPlan(deployer: Deployer, say: Say): Promise<void> {
  const { store } = deployer.world;
  await store.upload(configBucket, 'plan.yaml', refusedPlan);
  await deployer.until('the refusal', async () => (await deployer.records('refused')).length > 0);
  await store.upload(configBucket, 'late.csv', 'name\nlate\n');
  say('0.9.0: refused an upload whose file came too late');
}

async function refuseTests(deployer: Deployer, say: Say): Promise<void> {
  const { cloud, stack, world } = deployer;
  const plan = await world.store.describe(configBucket, 'plan.yaml');
  const up = deployer.startUp();
  const [code, printed] = [await up.ended, up.output.stdout + up.output.stderr];
  assert.notEqual(code, 0, printed);
  assert.match(printed, /cannot start the test: .* tutti cloud roll/);
  assert.equal((await stack.outputs()).exitCode, exitCodes.noCluster);
  await assert.rejects(cloud.run(['upload', `${world.sandbox.directory}/plan.yaml`]), /code 122:[^]*tutti cloud roll/);
  assert.deepEqual(await world.store.describe(configBucket, 'plan.yaml'), plan);
  say('pulumi up, tutti cloud upload: started no test on the old nodes, and named tutti cloud roll');
}

/** One old node, one new node and a stopped machine cannot elect a leader. */
async function rollHalfUpgraded(deployer: Deployer, { run }: RunReport, say: Say): Promise<void> {
  const { cloud, world } = deployer;
  const { machines } = world;
  const client = new ClusterClient(world, new AbortController().signal);
  const { cluster_id: clusterId } = (await client.all())[0]!.health;
  const [restarted, stopped] = machines.names.map((name) => machines.get(name));
  await Promise.all([restarted!.stop(), stopped!.stop()]);
  await restarted!.start();
  await deployer.until('two nodes without a leader', async () => {
    const nodes = await client.all();
    return nodes.length === 2 && nodes.every(({ health }) => health.leader_id === null);
  });
  assert.match(await cloud.run(['roll', '--no-up', '--yes']), /all 3 nodes are back/);
  assert.equal((await client.formed(3, 120_000)).health.cluster_id, clusterId);
  for (const name of machines.names) {
    const { runs } = await client.askOne<RunList>(name, '/runs');
    assert.ok(
      runs.some(({ id }) => id === run.id),
      `${name} has lost its history`,
    );
  }
  say('tutti cloud roll: restarted a half upgraded cluster without a leader; it is whole, and has its history');
}

/** Resolves once a new leader has had the time to start the plan in the bucket. */
async function awaitNewLeader(deployer: Deployer): Promise<void> {
  const { cloud, world } = deployer;
  await deployer.until('the progress of a new leader', async () => {
    const text = await world.store.read(configBucket.replace(/config$/, 'live'), 'progress.json');
    return (JSON.parse(text) as { readonly format: number }).format > 28;
  });
  // The leader looks for requests as often as for plans. A request that names another run drops no plan.
  for (const run of ['run-first', 'run-second']) await cloud.run(['stop', '--run', run, '--timeout', '300']);
}
