import { strict as assert } from 'node:assert';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { depth } from '../../support/depth.ts';
import { assertReplayed, type ImportedLog, importLog } from '../../support/imported-log.ts';
import { assertLosses } from '../../support/rehearsed-run.ts';
import type { Stack, Step } from '../engine/stack.ts';
import { objectOf, type StackOutputs } from '../../../infra/src/outputs.ts';
import { operateCluster } from './operate-cluster.ts';
import { ClusterClient } from './cluster-client.ts';
import { ReadmeUser } from './readme-user.ts';
import { type Setup, targetUrl, SimulatedCloud } from './simulated-cloud.ts';
import { UserMachine } from './user-machine.ts';

type Report = (line: string) => void;

/** Much longer than it should take, since the rehearsal must also pass on a busy machine. */
const formingTimeoutMs = 180_000;
const runTimeoutMs = 180_000;
/** The time under load before the leader's machine fails. It is longer than the horizon. */
const loadBeforeFailureMs = 5_000;
/** Long enough that even a busy machine notices the run before it ends. */
const failureRunSecs = 40;
/** CI leaves out the changes of the stack and the restart of all machines, which take minutes. */
const isWhole = depth !== 'all';
const regions = ['us-central1', 'europe-west1', 'asia-northeast1'];

interface Rehearsal {
  readonly world: SimulatedCloud;
  readonly stack: Stack;
  readonly outputs: StackOutputs;
  readonly nodes: ClusterClient;
  readonly say: Report;
  readonly user: ReadmeUser;
}

/** Returns a plan with a low rate. */
const plan = (name: string, durationSecs: number): string => `version: '1.0'
metadata: { name: ${name} }
config:
  baseUrl: ${targetUrl}
  duration: ${durationSecs}s
load: { model: rps, target: 30, arrivals: random }
scenarios:
  - name: visit
    steps:
      - request: { method: GET, path: /${name} }
`;

/**
 * Rehearses the life of a stack from `pulumi up` to `pulumi destroy` on a simulated cloud. Rejects if anything goes
 * wrong.
 */
export async function rehearse(setup: Setup, say: Report, signal: AbortSignal): Promise<void> {
  const world = await SimulatedCloud.open(setup);
  const machine = await UserMachine.open(world, setup.gcloud);
  try {
    const place = { folder: world.sandbox.directory, baseUrl: targetUrl };
    const first = await importLog({ ...place, name: 'first', seconds: 3, isLarge: true });
    const second = await importLog({ ...place, name: 'second', seconds: failureRunSecs });
    const planOf: typeof plan = (name, durationSecs) => ({ first, second })[name]?.text ?? plan(name, durationSecs);
    const user = new ReadmeUser({ world, machine, planOf, say, signal });
    const outputs = await user.launch();
    checkState(world, say);
    const nodes = new ClusterClient(world, signal);
    const rehearsal = { world, user, stack: user.stack, outputs, nodes, say };
    await checkReplay(rehearsal, first, await user.result('first', 'completed'));
    await checkNetwork(rehearsal);
    await user.uploadTypo();
    await failLeader(rehearsal, second);
    if (isWhole) {
      await keepUpload(rehearsal);
      await addAndRemoveRegion(rehearsal);
    }
    await user.startAndStop();
    await operateByScripts(rehearsal, machine);
    await destroyStack(rehearsal);
    assert.deepEqual(machine.google.denied, []);
  } catch (error) {
    throw new Error(`${(error as Error).message}\n${world.machines.lastOutput()}`, { cause: error });
  } finally {
    await machine.close();
    await world.close();
  }
}

/** Checks that no current or earlier state of the stack holds a secret in plain text. */
function checkState({ sandbox }: SimulatedCloud, say: Report): void {
  const kept = readdirSync(join(sandbox.directory, 'state'), { recursive: true, withFileTypes: true })
    .filter((one) => one.isFile())
    .map((one) => readFileSync(join(one.parentPath, one.name), 'utf8'))
    .join('');
  assert.ok(kept.includes('tutti-dev-us-central1-1-keys'), 'the state must name the secrets');
  const secrets = sandbox.project.resources
    .filter(({ type, id }) => type.endsWith(':SecretVersion') && !id.includes('plan-values'))
    .map(({ inputs }) => inputs.secretData as string)
    // In JSON, the ends of the lines of a key are escaped.
    .map((text) => (/-----BEGIN [A-Z ]*PRIVATE KEY-----\\n([^-]+?)\\n/.exec(text)?.[1] ?? text).slice(0, 40));
  assert.equal(secrets.length, regions.length + 1);
  for (const secret of [...secrets, 'PRIVATE KEY']) assert.ok(!kept.includes(secret), 'the state holds a secret');
  say('state: keys and token are encrypted');
}

async function checkNetwork({ world, nodes, say }: Rehearsal): Promise<void> {
  const formed = await nodes.formed(regions.length, formingTimeoutMs);
  say(`cluster: formed; the leader is ${formed.health.node_id}, on ${formed.machine}`);
  say(await world.vpc.checkDistance(regions[1]!, regions[2]!));
  await checkFirewall(world, say);
  const seen = Object.keys(await world.seenByTarget());
  assert.ok(seen.length > 0 && seen.every((address) => address.startsWith('203.0.113.')), `load from ${seen.join()}`);
  say(`target: received requests from ${seen.length} external addresses`);
}

async function checkReplay({ world, say }: Rehearsal, { paths }: ImportedLog, report: RunReport): Promise<void> {
  const received = Object.entries(await world.seenByPath())
    .filter(([path]) => path.startsWith(`/${report.run.planName!}`))
    .flatMap(([path, count]) => Array<string>(count).fill(path));
  assertReplayed(paths, received, report);
  say(`imported log: the target received ${received.length} of ${paths.length} rows, each once`);
}

/** Uploads a second plan with its data file, and cuts the power of the leader's machine during its run. */
async function failLeader(rehearsal: Rehearsal, log: ImportedLog): Promise<void> {
  const { world, user, nodes, say } = rehearsal;
  await user.uploadFile(log.dataFile);
  await user.start('second', failureRunSecs);
  const run = await nodes.running('second', loadBeforeFailureMs, runTimeoutMs);
  if ('over' in run) throw new Error(`the second run ended too early: ${run.over}`);
  const { machine, health } = await nodes.leader(formingTimeoutMs);
  say(`run: started an uploaded plan; now simulating a power failure of ${machine}`);
  await world.machines.get(machine).powerOff();
  const isCertain = performance.now() < run.endMs;
  const next = await nodes.newLeader(health.node_id, formingTimeoutMs);
  await world.machines.get(machine).start();
  await nodes.formed(regions.length, formingTimeoutMs);
  say(`run: ${next} took over as leader, and ${health.node_id} rejoined with the log on its disk`);
  const report = await user.result('second', 'completed');
  assertLosses(report, [{ node: health.node_id, isCertain }]);
  await checkReplay(rehearsal, log, report);
}

async function keepUpload({ world, stack, outputs, nodes, say }: Rehearsal): Promise<void> {
  const { bucket, object } = objectOf(outputs.plan);
  assert.deepEqual(await stack.up(), [], '`pulumi up` must keep an uploaded plan');
  assert.match(await world.store.read(bucket, object), /name: second/);
  say('pulumi up: no changes, and the second plan is still in place');
  await nodes.formed(regions.length, formingTimeoutMs);
}

/** Checks that nodes can reach each other only on port 7000, but not by SSH or the HTTP API. */
async function checkFirewall({ machines }: SimulatedCloud, say: Report): Promise<void> {
  const [one, other] = machines.names;
  const dropped = [22, 8080];
  const open = await Promise.all(dropped.map((port) => machines.connects(one!, other!, port, 2)));
  assert.deepEqual(open, [false, false], `ports ${dropped.join(', ')} must be closed between the nodes`);
  assert.ok(await machines.connects(one!, other!, 7000, 30), 'port 7000 must be open between the nodes');
  say('firewall: port 7000 is open between the machines; SSH and the HTTP API are closed');
}

/** Adds a region and removes it again while the cluster runs. */
async function addAndRemoveRegion({ world, stack, nodes, say }: Rehearsal): Promise<void> {
  const before = world.machines.names;
  const starts = world.machines.startsOf(before);
  await stack.configure({ [`tutti:regions[${regions.length}]`]: 'us-west1' });
  const added = google(await stack.up());
  assert.deepEqual(
    added.filter(({ op }) => op !== 'create' && op !== 'update'),
    [],
    'adding a region must not replace anything',
  );
  await nodes.formed(regions.length + 1, formingTimeoutMs);
  say(`pulumi up: added us-west1; its node joined as a voter`);
  await stack.unset(`tutti:regions[${regions.length}]`);
  await stack.up();
  await nodes.formed(regions.length, formingTimeoutMs);
  assert.deepEqual(world.machines.startsOf(before), starts, 'nodes of other regions must not restart');
  say('pulumi up: removed us-west1 and its node; no other node restarted');
}

/** Operates the cluster with scripts/cloud. */
async function operateByScripts({ world, outputs, say }: Rehearsal, machine: UserMachine): Promise<void> {
  const file = join(world.sandbox.directory, 'third.yaml');
  writeFileSync(file, plan('third', 5));
  await operateCluster(world, machine, outputs, { plan: isWhole ? file : null, say });
}

/** The other objects in the results bucket are the same results in other formats. */
const isJson = (object: string): boolean => object.endsWith('.json');

async function destroyStack({ world, user, outputs: { results }, say }: Rehearsal): Promise<void> {
  await user.destroyDuringRun();
  const left = world.sandbox.project.resources
    .filter(({ type }) => type !== 'gcp:projects/service:Service')
    .map(({ id }) => id);
  assert.deepEqual(left, [results.replace('gs://', '')], 'only the results bucket may be left');
  assert.deepEqual(world.machines.names, []);
  const kept = (await world.store.list(left[0]!)).filter(isJson);
  say(`pulumi destroy: only the results bucket is left, with ${kept.length} results: ${kept.join(', ')}`);
}

const google = (steps: readonly Step[]): readonly Step[] => steps.filter(({ type }) => type.startsWith('gcp:'));
