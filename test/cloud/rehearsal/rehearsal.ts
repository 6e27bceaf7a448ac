import { strict as assert } from 'node:assert';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { waitFor } from '../../../scripts/lib/wait-for.ts';
import { depth } from '../../support/depth.ts';
import { assertLosses } from '../../support/rehearsed-run.ts';
import { Stack, type Step } from '../engine/stack.ts';
import { outputsSchema, type StackOutputs } from '../../../infra/src/outputs.ts';
import { operateCluster } from './operate-cluster.ts';
import { ClusterClient } from './cluster-client.ts';
import { project, type Setup, targetUrl, SimulatedCloud } from './simulated-cloud.ts';

type Report = (line: string) => void;

/** Much longer than it should take, since the rehearsal must also pass on a busy machine. */
const formingTimeoutMs = 180_000;
const runTimeoutMs = 180_000;
/** The time under load before the leader's machine fails. It is longer than the horizon. */
const loadBeforeFailureMs = 5_000;
/** Long enough that even a busy machine notices the run before it ends. */
const failureRunSecs = 40;
/** CI leaves out what happens between the first result and `pulumi destroy`, which takes minutes. */
const isWhole = depth !== 'all';
const regions = ['us-central1', 'europe-west1', 'asia-northeast1'];

interface Rehearsal {
  readonly world: SimulatedCloud;
  readonly stack: Stack;
  readonly outputs: StackOutputs;
  readonly nodes: ClusterClient;
  readonly say: Report;
  readonly signal: AbortSignal;
}

/** Returns a plan with a low rate. */
const plan = (name: string, durationSecs: number): string => `version: '1.0'
metadata: { name: ${name} }
config:
  baseUrl: ${targetUrl}
  duration: ${durationSecs}s
load: { model: rps, target: 30 }
scenarios:
  - name: visit
    steps:
      - request: { method: GET, path: /visit }
`;

/**
 * Rehearses the life of a stack from `pulumi up` to `pulumi destroy` on a simulated cloud. Rejects if anything goes
 * wrong.
 */
export async function rehearse(setup: Setup, say: Report, signal: AbortSignal): Promise<void> {
  const world = await SimulatedCloud.open(setup);
  try {
    const stack = await prepare(world);
    const nodes = new ClusterClient(world.machines, signal);
    const made = google(await stack.up());
    say(`pulumi up: created ${made.length} resources, including ${world.machines.names.length} machines`);
    checkState(world, say);
    const outputs = outputsSchema.parse(await stack.outputs());
    const rehearsal = { world, stack, outputs, nodes, say, signal };
    await runFirstPlan(rehearsal);
    if (isWhole) {
      await failLeader(rehearsal);
      await addAndRemoveRegion(rehearsal);
    }
    await operateByScripts(rehearsal);
    await destroyStack(rehearsal);
  } catch (error) {
    throw new Error(`${(error as Error).message}\n${world.machines.lastOutput()}`, { cause: error });
  } finally {
    await world.close();
  }
}

async function prepare(world: SimulatedCloud): Promise<Stack> {
  const stack = await Stack.init(world.sandbox.workspace, 'dev');
  writeFileSync(join(world.sandbox.directory, 'plan.yaml'), plan('first', 3));
  await stack.configure({
    'gcp:project': project,
    'tutti:plan': '../plan.yaml',
    ...Object.fromEntries(regions.map((region, at) => [`tutti:regions[${at}]`, region])),
  });
  return stack;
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

async function runFirstPlan(rehearsal: Rehearsal): Promise<void> {
  const { world, nodes, say } = rehearsal;
  const formed = await nodes.formed(regions.length, formingTimeoutMs);
  say(`cluster: formed; the leader is ${formed.health.node_id}, on ${formed.machine}`);
  await checkResult(rehearsal, 'first');
  say(await world.vpc.checkDistance(regions[1]!, regions[2]!));
  await checkFirewall(world, say);
  const seen = Object.keys(await world.seenByTarget());
  assert.ok(seen.length > 0 && seen.every((address) => address.startsWith('203.0.113.')), `load from ${seen.join()}`);
  say(`target: received requests from ${seen.length} external addresses`);
}

/** Uploads a second plan without scripts/cloud, and cuts the power of the leader's machine during its run. */
async function failLeader(rehearsal: Rehearsal): Promise<void> {
  const { world, stack, outputs, nodes, say } = rehearsal;
  const [, bucket, object] = /^gs:\/\/([^/]+)\/(.+)$/.exec(outputs.plan)!;
  await world.store.upload(bucket!, object!, plan('second', failureRunSecs));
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
  assertLosses(await checkResult(rehearsal, 'second'), [{ node: health.node_id, isCertain }]);
  assert.deepEqual(await stack.up(), [], '`pulumi up` must keep an uploaded plan');
  assert.match(await world.store.read(bucket!, object!), /name: second/);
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
async function operateByScripts({ world, outputs, say }: Rehearsal): Promise<void> {
  const file = join(world.sandbox.directory, 'third.yaml');
  writeFileSync(file, plan('third', 5));
  await operateCluster(world, outputs, { plan: isWhole ? file : null, say });
}

/** The other objects in the results bucket are the same results in other formats. */
const isJson = (object: string): boolean => object.endsWith('.json');

async function destroyStack({ world, stack, outputs: { results }, say }: Rehearsal): Promise<void> {
  await stack.destroy();
  const left = world.sandbox.project.resources
    .filter(({ type }) => type !== 'gcp:projects/service:Service')
    .map(({ id }) => id);
  assert.deepEqual(left, [results.replace('gs://', '')], 'only the results bucket may be left');
  assert.deepEqual(world.machines.names, []);
  const kept = (await world.store.list(left[0]!)).filter(isJson);
  say(`pulumi destroy: only the results bucket is left, with ${kept.length} results: ${kept.join(', ')}`);
}

/** Waits for the result of a plan in the results bucket, and checks that its run was complete. */
async function checkResult({ world, outputs: { results }, say, signal }: Rehearsal, name: string): Promise<RunReport> {
  const bucket = results.replace('gs://', '');
  const report = await waitFor(
    `the result of ${name} in ${results}`,
    runTimeoutMs,
    async () => {
      const objects = (await world.store.list(bucket)).filter(isJson);
      const texts = await Promise.all(objects.map((object) => world.store.read(bucket, object)));
      return texts.map((text) => JSON.parse(text) as RunReport).find(({ run }) => run.planName === name) ?? false;
    },
    () => (signal.aborted ? 'was interrupted' : null),
  );
  const { run, books } = report;
  say(
    `result: ${run.ended ?? ''}; of ${books.planned ?? 0} iterations ${books.answered} answered, ${books.failed} failed, ${books.notFired} not fired, ${books.lost} lost`,
  );
  assert.ok(books.balanced, `the iterations do not add up: ${JSON.stringify(books)}`);
  assert.equal(run.ended, 'completed');
  return report;
}

const google = (steps: readonly Step[]): readonly Step[] => steps.filter(({ type }) => type.startsWith('gcp:'));
