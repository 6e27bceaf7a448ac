import { strict as assert } from 'node:assert';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { objectOf, outputsSchema, type StackOutputs } from '../../../infra/src/outputs.ts';
import type { HealthReport } from '../../../node/src/server/discovery/bucket/health-report.ts';
import { waitFor } from '../../../scripts/lib/wait-for.ts';
import type { Stack } from '../engine/stack.ts';
import { ReadmeUser, untilStoppedSecs } from './readme-user.ts';
import { type Setup, secureTargetUrl, SimulatedCloud } from './simulated-cloud.ts';
import { UserMachine } from './user-machine.ts';

/** Much longer than any step should take, since the rehearsal must also pass on a busy machine. */
const timeoutMs = 240_000;
const regions = ['us-central1', 'europe-west1', 'asia-northeast1'];
const secret = 'a-secret-for-the-rehearsal';

interface Rehearsal {
  readonly world: SimulatedCloud;
  readonly user: ReadmeUser;
  readonly stack: Stack;
  readonly say: (line: string) => void;
  readonly signal: AbortSignal;
}

const planOf = (name: string, durationSecs: number): string => `version: '1.0'
metadata: { name: ${name} }
config: { baseUrl: '${secureTargetUrl}', duration: ${durationSecs}s }
load: { model: rps, target: 6 }
scenarios:
  - name: visit
    dataFile: { path: users.csv, strategy: cycle }
    steps:
      - request: { method: GET, path: '/${name}/\${user}/\${secret.KEY}' }
`;

/**
 * Rehearses the life of a stack on the simulated Cloud Run, with plain Pulumi commands: nodes are replaced one by one and
 * all at once, the time limit stops them, and a second stack adopts the network. Rejects if anything goes wrong.
 */
export async function rehearseCloudRun(setup: Setup, say: Rehearsal['say'], signal: AbortSignal): Promise<void> {
  const world = await SimulatedCloud.open(setup);
  const machine = await UserMachine.open(world, setup.gcloud);
  try {
    const user = new ReadmeUser({ world, machine, planOf, say, signal });
    const rehearsal = { world, user, stack: user.stack, say, signal };
    const outputs = await launch(rehearsal);
    await user.uploadTypo();
    await replaceOneByOne(rehearsal, outputs);
    await user.startAndStop();
    await replaceAtOnce(rehearsal, outputs);
    await destroyAndAdopt(rehearsal);
    await world.cloudRun.runJobs();
    assert.deepEqual(world.cloudRun.pools, []);
    assert.match(await user.stack.run('up', '--yes', '--skip-preview'), /starts a new cluster/);
    await untilHealth(rehearsal, outputsSchema.parse(await user.stack.outputs()), 'the woken cluster', isWhole);
    say('time limit: the jobs scaled all pools to zero, and pulumi up woke them as a new cluster');
    assert.deepEqual(machine.google.denied, []);
  } catch (error) {
    throw new Error(`${(error as Error).message}\n${world.cloudRun.lastOutput()}`, { cause: error });
  } finally {
    await machine.close();
    await world.close();
  }
}

function launch({ world: { sandbox }, user }: Rehearsal): Promise<StackOutputs> {
  sandbox.project.allowedLocations = [...regions, 'US'];
  const files = { 'users.csv': 'user\nada\n', 'key.txt': `${secret}\n` };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(sandbox.directory, name), text);
  return user.launch({ 'tutti:secrets': { KEY: '../key.txt' }, 'tutti:runtime': { kind: 'cloudrun', cpu: 1 } });
}

async function up({ stack }: Rehearsal): Promise<StackOutputs> {
  await stack.up();
  return outputsSchema.parse(await stack.outputs());
}

/** The leader fails during the run, and maintenance then replaces the others. */
async function replaceOneByOne(rehearsal: Rehearsal, outputs: StackOutputs): Promise<void> {
  const { world, user, stack, say } = rehearsal;
  await user.start('second', untilStoppedSecs);
  const first = await untilHealth(rehearsal, outputs, 'the run', (now) => isWhole(now) && now.run?.state === 'running');
  const leader = outputs.nodes.find(({ id }) => id === first.health.node_id)!;
  const external = outputs.nodes.map(({ externalIp }) => externalIp).sort();
  await until(rehearsal, 'load from all regions', async () => Object.keys(await world.seenByTarget()).length === 3);
  assert.deepEqual(Object.keys(await world.seenByTarget()).sort(), external);
  assert.deepEqual(Object.keys(await world.seenByPath()), [`/first/ada/${secret}`, `/second/ada/${secret}`]);
  say('run: HTTPS requests with the data file and the secret arrive from the reserved addresses');

  await stack.configure({ 'tutti:runtime.generation': '2' });
  await assert.rejects(stack.up(), new RegExp(`${first.run!.runId} is in progress`));
  say('pulumi up: refused to replace the nodes during the run');

  await replace(rehearsal, outputs, leader, 'powerOff');
  await stopThroughRelay(rehearsal);
  const report = await user.result('second', 'stopped');
  assert.equal(report.run.id, first.run!.runId);
  say(`run: survived the loss of its leader, was stopped through the relay, and has ${report.books.answered} answers`);

  for (const node of outputs.nodes.filter((other) => other !== leader)) await replace(rehearsal, outputs, node, 'stop');
  const last = await untilHealth(rehearsal, outputs, 'the cluster', isWhole);
  assert.deepEqual([last.health.cluster_id, last.run?.runId], [first.health.cluster_id, first.run!.runId]);
  assert.equal(foundings(world), 1);
  say('cluster: every node has a new address and disk, without another founding or run');
}

/** Replaces the instance of a node, and waits until the new one votes. */
async function replace(
  rehearsal: Rehearsal,
  outputs: StackOutputs,
  { id, instance }: StackOutputs['nodes'][number],
  how: 'stop' | 'powerOff',
): Promise<void> {
  await rehearsal.world.cloudRun.replace(instance, how);
  const sinceMs = Date.now();
  const address = rehearsal.world.cloudRun.addressOf(instance);
  await untilHealth(rehearsal, outputs, `the new ${id} to vote`, (now) => {
    const addresses = [now.api_address, ...now.health.members.map((member) => member.address ?? '')];
    return (
      Date.parse(now.written_at) > sinceMs && isWhole(now) && addresses.some((one) => one.startsWith(`${address}:`))
    );
  });
}

async function stopThroughRelay(rehearsal: Rehearsal): Promise<void> {
  const { world } = rehearsal;
  const authorization = `Bearer ${world.apiToken!}`;
  const stop = async (headers: Record<string, string>): Promise<number> =>
    (await fetch(`${world.relayUrl}/stop`, { method: 'POST', headers })).status;
  await until(rehearsal, 'the page', async () => (await (await fetch(world.relayUrl)).text()).includes('<html'));
  const origin = 'http://127.0.0.1:9090';
  assert.deepEqual([await stop({ origin }), await stop({ authorization, origin: 'http://site.example' })], [401, 403]);
  await until(rehearsal, 'the relay to accept a stop', async () => (await stop({ authorization, origin })) < 300);
}

/** Applies the generation that was refused during the run, which takes all disks at once. */
async function replaceAtOnce(rehearsal: Rehearsal, before: StackOutputs): Promise<void> {
  const { world, say } = rehearsal;
  await untilHealth(rehearsal, before, 'the report of the finished run', ({ run }) => run?.state === 'finished');
  const outputs = await up(rehearsal);
  assert.notEqual(outputs.cloudRun!.health, before.cloudRun!.health);
  const { run } = await untilHealth(rehearsal, outputs, 'the new cluster to skip the plan', ({ health, run }) => {
    return (
      run !== null || health.problems.some(({ reason }) => reason.includes('an earlier cluster has already started'))
    );
  });
  assert.equal(run, null, 'the new cluster must not run the plan again');
  assert.equal(foundings(world), 2);
  assert.ok(!world.cloudRun.logs().includes(secret), 'a log shows the secret');
  say('pulumi up: a new generation founded a new cluster, which did not run the plan again');
}

async function destroyAndAdopt({ world, user, stack, say }: Rehearsal): Promise<void> {
  await user.destroyDuringRun();
  const { resources } = world.sandbox.project;
  const left = resources.map(({ type }) => type.split(':').at(-1)).filter((kind) => kind !== 'Service');
  assert.deepEqual(left.sort(), ['Bucket', 'Network', 'Subnetwork', 'Subnetwork', 'Subnetwork', 'Subnetwork']);
  say('pulumi destroy: only the results bucket, the network and its subnets are left');
  const steps = await stack.up();
  assert.equal(steps.filter(({ op }) => op === 'import').length, 5);
  say('pulumi up: adopted the network and its subnets');
}

const isWhole = ({ health: { cluster_formed: isFormed, members } }: HealthReport): boolean =>
  isFormed && members.length === regions.length && members.every(({ role }) => role === 'voter');

const foundings = ({ cloudRun }: SimulatedCloud): number =>
  cloudRun.logs().split('founding the cluster with').length - 1;

function untilHealth(
  rehearsal: Rehearsal,
  { cloudRun }: StackOutputs,
  what: string,
  isTrue: (report: HealthReport) => boolean,
): Promise<HealthReport> {
  const { bucket, object } = objectOf(cloudRun!.health);
  return until(rehearsal, what, async () => {
    const report = JSON.parse(await rehearsal.world.store.read(bucket, object)) as HealthReport;
    if (isTrue(report)) return report;
    throw new Error(JSON.stringify({ ...report, run: report.run?.state }));
  });
}

function until<Value>({ world, signal }: Rehearsal, what: string, ask: () => Promise<Value | false>): Promise<Value> {
  const stopWhen = (): string | null => (signal.aborted ? 'was interrupted' : world.cloudRun.firstEnded());
  return waitFor(what, timeoutMs, () => delay(500).then(ask), stopWhen);
}
