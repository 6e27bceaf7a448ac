import { strict as assert } from 'node:assert';
import { cpSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { bucketOf, objectOf, outputsSchema, type StackOutputs } from '../../../infra/src/outputs.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { waitFor } from '../../../scripts/lib/wait-for.ts';
import { Principal } from '../../support/cloud/iam/principal.ts';
import { documentedRoles } from '../../support/cloud/iam/roles.ts';
import { Stack } from '../engine/stack.ts';
import { sharedSubnetIn } from '../provider/shared-network.ts';
import { textsAt } from '../provider/values.ts';
import { callService } from './google/scheduler.ts';
import { CompanyNetwork, connects, internalTargetUrl } from './network/company-network.ts';
import { targetAddress } from './network/vpc.ts';
import { project, type Setup, SimulatedCloud } from './simulated-cloud.ts';
import { UserMachine } from './user-machine.ts';

const region = 'europe-west1';
const timeoutMs = 300_000;
/** A busy machine may send its load late, which rightly fails a test. */
const completedCodes = [0, 120, 121];
const [rate, durationSecs] = [20, 60];
const internalPlan = `version: '1.0'
config: { baseUrl: '${internalTargetUrl}', duration: ${durationSecs}s }
load: { model: rps, target: ${rate} }
scenarios: [{ name: visit, steps: [{ request: { method: GET, path: / } }] }]
`;

interface Rehearsal {
  readonly world: SimulatedCloud;
  readonly company: CompanyNetwork;
  readonly user: UserMachine;
  readonly stack: Stack;
  /** The folder of the program. */
  readonly folder: string;
  readonly tutti: string;
  readonly say: (line: string) => void;
  readonly signal: AbortSignal;
}

/**
 * Runs examples/pulumi in a Shared VPC that has no way to the internet. `tutti` is the command of the installed packages.
 * Rejects if anything goes wrong.
 */
export async function rehearseOwnNetwork(
  setup: Setup,
  tutti: string,
  say: Rehearsal['say'],
  signal: AbortSignal,
): Promise<void> {
  const world = await SimulatedCloud.open(setup);
  const user = await UserMachine.open(world);
  const company = await CompanyNetwork.open(world, region);
  try {
    const folder = join(world.sandbox.directory, 'shop');
    cpSync(join(import.meta.dirname, '../../../examples/pulumi'), folder, { recursive: true });
    symlinkSync(join(tutti, '../..'), join(folder, 'node_modules'));
    // The example needs a Node.js that runs TypeScript, which this machine's may not.
    const { environment } = user.workspace;
    const PATH = `${dirname(process.execPath)}:${environment.PATH!}`;
    const IMAGE = 'us-docker.pkg.dev/cloudrun/container/hello';
    const stack = await Stack.init({ folder, environment: { ...environment, PATH, IMAGE } }, 'dev');
    await stack.configure({ 'gcp:project': project, region, subnet: sharedSubnetIn(region) });
    await upAndDestroy({ world, company, user, stack, folder, tutti, say, signal });
    assert.deepEqual(user.google.denied, []);
  } catch (error) {
    throw new Error(`${(error as Error).message}\n${world.machines.lastOutput()}`, { cause: error });
  } finally {
    await company.close();
    await user.close();
    await world.close();
  }
}

async function upAndDestroy(rehearsal: Rehearsal): Promise<void> {
  const { world, company, stack, say } = rehearsal;
  const cloud = world.sandbox.project;
  await cloud.make('gcp:projects/service:Service', project, { service: 'run.googleapis.com', disableOnDestroy: false });
  const roles = documentedRoles('sleeping').filter((role) => role !== 'roles/compute.securityAdmin');
  cloud.user = Principal.user(...roles, 'roles/artifactregistry.admin');
  cloud.userInHost = Principal.user('roles/compute.networkUser', 'roles/compute.securityAdmin');
  const before = await company.bystanderState();
  assert.ok(before.isReachable);

  const outputs = await testService(rehearsal);
  const { instance, internalIp } = outputs.nodes[0]!;
  assert.ok(!(await connects(world.machines.get(instance), targetAddress, 8080)), 'a node reaches the internet');
  assert.ok(!(await connects(company.bystander, internalIp!, 7000)), 'the bystander reaches a node');
  assert.deepEqual(await company.bystanderState(), before);
  say('network: the nodes started without a way to Docker Hub, and nothing differs for the bystander');
  await preemptNode(rehearsal, outputs);
  // The waker of an installed package is the text of compiled functions.
  const callWaker = async (): Promise<boolean> =>
    (await callService(cloud.resources, world.cloudRun.serviceUrl)) === 204;
  await waitFor('the waker', timeoutMs, () => delay(500).then(callWaker));

  await stack.destroy();
  assert.deepEqual(await company.bystanderState(), before);
  const left = cloud.resources.map(({ id }) => id).filter((id) => id.includes('tutti'));
  assert.deepEqual(left, [bucketOf(outputs.results)]);
  say('pulumi destroy: only the results bucket remains, and nothing differs for the bystander');
}

async function testService({ world, stack, say }: Rehearsal): Promise<StackOutputs> {
  world.services.lateGrantRefusals = 2;
  await stack.preview();
  const failure = await stack.up().then(() => '', String);
  const all = await stack.outputs();
  assert.ok(completedCodes.includes(all.exitCode as number), failure);
  assert.equal(failure === '', all.exitCode === 0, failure);
  const isPromoted = world.sandbox.project.resources.some(({ id }) => id.includes('/services/production'));
  assert.equal(isPromoted, all.exitCode === 0, failure);
  const outputs = outputsSchema.parse(all.tutti);
  const { bucket, object } = objectOf(outputs.reports![0]!);
  const { books } = JSON.parse(await world.store.read(bucket, object)) as RunReport;
  const { callers, refusals } = world.services;
  // The setup sends one more request, after those that were refused.
  assert.deepEqual([refusals, books.failed, callers.length, new Set(callers).size], [[], 0, books.answered + 1, 4]);
  say(`pulumi up: ${all.verdict as string}; the private service admitted all ${callers.length} requests of 4 nodes`);
  return outputs;
}

/** Runs a plan against the target in the subnet, during which Google takes back the Spot machine. */
async function preemptNode(rehearsal: Rehearsal, { network, nodes }: StackOutputs): Promise<void> {
  const { world, company, user, folder, tutti, say, signal } = rehearsal;
  const spot = nodes.find(({ role }) => role === 'learner')!;
  const { inputs } = world.sandbox.project.resources.find(({ id }) => id.endsWith(`/instances/${spot.instance}`))!;
  assert.deepEqual(textsAt(inputs, 'scheduling.provisioningModel'), ['SPOT']);
  await company.admit('target', { sourceTags: [network!.tag] });
  writeFileSync(join(user.home, 'internal.yaml'), internalPlan);
  const { PULUMI_BACKEND_URL = '', PULUMI_CONFIG_PASSPHRASE = '' } = user.workspace.environment;
  const command = [tutti, 'cloud', 'upload', 'internal.yaml', '--wait', '--json', '--cwd', folder];
  const upload = user.start(command, { PULUMI_BACKEND_URL, PULUMI_CONFIG_PASSPHRASE });
  const sentBySpot = async (): Promise<number> => (await company.seenBy('target'))[spot.internalIp!] ?? 0;
  await waitFor(
    'load from the Spot machine',
    timeoutMs,
    async () => (await delay(500).then(sentBySpot)) >= 20,
    () => (signal.aborted || upload.hasEnded() ? `upload has ended: ${upload.output.stderr}` : null),
  );
  await world.machines.get(spot.instance).preempt();

  const { books } = JSON.parse(await UserMachine.outputOf(upload, completedCodes)) as RunReport;
  assert.doesNotMatch(upload.output.stderr, /private network/);
  const received = Object.values(await company.seenBy('target')).reduce((sum, count) => sum + count);
  const planned = rate * durationSecs;
  assert.deepEqual(
    [books.lost, books.fired + books.dropped, received],
    [0, planned, books.fired],
    JSON.stringify(books),
  );
  assert.ok((await sentBySpot()) < planned / nodes.length, 'the machine was preempted only after the run');
  say(
    `preemption: ${spot.id} left after ${await sentBySpot()} requests; the target received ${received} of ${planned}`,
  );
}
