import { strict as assert } from 'node:assert';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RunReport } from '../../../node/src/load/results/report.ts';
import { waitFor } from '../../../scripts/lib/wait-for.ts';
import { assertLosses } from '../../support/rehearsed-run.ts';
import { Stack, type Step } from '../engine/stack.ts';
import { outputsSchema } from '../../../infra/src/outputs.ts';
import { operateCluster } from './operate-cluster.ts';
import { ClusterClient } from './cluster-client.ts';
import { project, type Programs, targetUrl, SimulatedCloud } from './simulated-cloud.ts';

type Report = (line: string) => void;

/** Much longer than it should take, since the rehearsal must also pass on a busy machine. */
const formingTimeoutMs = 180_000;
const runTimeoutMs = 180_000;
/** The time under load before the leader's machine fails. It is longer than the horizon. */
const loadBeforeFailureMs = 5_000;
/** Long enough that even a busy machine notices the run before it ends. */
const firstSecs = 40;
const runAttempts = 3;
const regions = ['us-central1', 'europe-west1', 'asia-northeast1'];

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
export async function rehearse(programs: Programs, say: Report, signal: AbortSignal): Promise<void> {
  const world = await SimulatedCloud.open(programs);
  try {
    const stack = await prepare(world);
    const nodes = new ClusterClient(world.machines, signal);
    await firstTest(world, stack, nodes, say, signal);
    await secondTest(world, stack, nodes, say, signal);
    await addAndRemoveRegion(world, stack, nodes, say);
    await operateByScripts(world, stack, say);
    await destroyStack(world, stack, say);
  } catch (error) {
    throw new Error(`${(error as Error).message}\n${world.machines.lastOutput()}`, { cause: error });
  } finally {
    await world.close();
  }
}

async function prepare(world: SimulatedCloud): Promise<Stack> {
  const stack = await Stack.init(world.sandbox.workspace, 'dev');
  writeFileSync(join(world.sandbox.directory, 'plan.yaml'), plan('first', firstSecs));
  const config = {
    'gcp:project': project,
    'tutti:plan': '../plan.yaml',
    ...Object.fromEntries(regions.map((region, at) => [`tutti:regions[${at}]`, region])),
  };
  for (const [key, value] of Object.entries(config)) await stack.configure(key, value);
  return stack;
}

async function firstTest(
  world: SimulatedCloud,
  stack: Stack,
  nodes: ClusterClient,
  say: Report,
  signal: AbortSignal,
): Promise<void> {
  const made = google(await stack.up());
  say(`pulumi up: created ${made.length} resources, including ${world.machines.names.length} machines`);
  const formed = await nodes.formed(regions.length, formingTimeoutMs);
  say(`cluster: formed; the leader is ${formed.health.node_id}, on ${formed.machine}`);
  const { name, endMs } = await startRun(world, stack, nodes, say);
  // The leader may have changed since the cluster formed.
  const { machine, health } = await nodes.leader(formingTimeoutMs);
  say(`run: started the plan from the bucket; now simulating a power failure of ${machine}`);
  await world.machines.get(machine).powerOff();
  const isInTime = performance.now() < endMs;
  const next = await nodes.newLeader(health.node_id, formingTimeoutMs);
  await world.machines.get(machine).start();
  await nodes.formed(regions.length, formingTimeoutMs);
  say(`run: ${next} took over as leader, and ${health.node_id} rejoined with the log on its disk`);
  const report = await resultOf(world, stack, name, signal);
  await checkFirewall(world, say);
  checkReport(report, say);
  assertLosses(report, [{ node: health.node_id, isCertain: isInTime }]);
  const seen = await world.seenByTarget();
  assert.deepEqual(
    Object.keys(seen).filter((address) => !address.startsWith('203.0.113.')),
    [],
    'the load comes from external addresses',
  );
  say(`target: received requests from ${Object.keys(seen).length} external addresses, one for each machine`);
}

/**
 * Waits for the run, and returns the name of its plan and the earliest time of its end. If this machine is too busy to
 * prepare the run in time, the plan is uploaded again, as a user would do.
 */
async function startRun(
  world: SimulatedCloud,
  stack: Stack,
  nodes: ClusterClient,
  say: Report,
): Promise<{ readonly name: string; readonly endMs: number }> {
  for (let attempt = 1; ; attempt += 1) {
    const name = attempt === 1 ? 'first' : `first-${attempt}`;
    if (attempt > 1) await upload(world, stack, plan(name, firstSecs));
    const run = await nodes.running(name, loadBeforeFailureMs, runTimeoutMs);
    if ('endMs' in run) return { name, endMs: run.endMs };
    const { over } = run;
    if (attempt === runAttempts) throw new Error(`the run of ${name} ended too early: ${over}`);
    say(`run: ${name} ended too early (${over}), probably because this machine is busy; uploading the plan again`);
  }
}

/** Uploads a plan to its bucket without scripts/cloud. */
async function upload(world: SimulatedCloud, stack: Stack, text: string): Promise<void> {
  const { plan: where } = (await stack.outputs()) as { readonly plan: string };
  const [, bucket, object] = /^gs:\/\/([^/]+)\/(.+)$/.exec(where)!;
  await world.store.upload(bucket!, object!, text);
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

async function secondTest(
  world: SimulatedCloud,
  stack: Stack,
  nodes: ClusterClient,
  say: Report,
  signal: AbortSignal,
): Promise<void> {
  const { plan: where } = (await stack.outputs()) as { readonly plan: string };
  const [, bucket, object] = /^gs:\/\/([^/]+)\/(.+)$/.exec(where)!;
  await upload(world, stack, plan('second', 5));
  say('upload: uploaded a second plan');
  checkReport(await resultOf(world, stack, 'second', signal), say);
  assert.deepEqual(await stack.up(), [], '`pulumi up` must keep an uploaded plan');
  assert.match(await world.store.read(bucket!, object!), /name: second/);
  say('pulumi up: no changes, and the second plan is still in place');
  await nodes.formed(regions.length, formingTimeoutMs);
}

/** Adds a region and removes it again while the cluster runs. */
async function addAndRemoveRegion(
  world: SimulatedCloud,
  stack: Stack,
  nodes: ClusterClient,
  say: Report,
): Promise<void> {
  const before = world.machines.names;
  const starts = world.machines.startsOf(before);
  await stack.configure(`tutti:regions[${regions.length}]`, 'us-west1');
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
async function operateByScripts(world: SimulatedCloud, stack: Stack, say: Report): Promise<void> {
  const file = join(world.sandbox.directory, 'third.yaml');
  writeFileSync(file, plan('third', 5));
  await operateCluster(world, outputsSchema.parse(await stack.outputs()), { plan: file, say });
}

/** The other objects in the results bucket are the same results in other formats. */
const isJson = (object: string): boolean => object.endsWith('.json');

async function destroyStack(world: SimulatedCloud, stack: Stack, say: Report): Promise<void> {
  const { results } = (await stack.outputs()) as { readonly results: string };
  await stack.destroy();
  const left = world.sandbox.project.resources
    .filter(({ type }) => type !== 'gcp:projects/service:Service')
    .map(({ id }) => id);
  assert.deepEqual(left, [results.replace('gs://', '')], 'only the results bucket may be left');
  assert.deepEqual(world.machines.names, []);
  const kept = (await world.store.list(left[0]!)).filter(isJson);
  say(`pulumi destroy: only the results bucket is left, with ${kept.length} results: ${kept.join(', ')}`);
}

/** Waits for the result of a plan in the results bucket. */
async function resultOf(world: SimulatedCloud, stack: Stack, name: string, signal: AbortSignal): Promise<RunReport> {
  const { results } = (await stack.outputs()) as { readonly results: string };
  const bucket = results.replace('gs://', '');
  return waitFor(
    `the result of ${name} in ${results}`,
    runTimeoutMs,
    async () => {
      const objects = (await world.store.list(bucket)).filter(isJson);
      const texts = await Promise.all(objects.map((object) => world.store.read(bucket, object)));
      return texts.map((text) => JSON.parse(text) as RunReport).find(({ run }) => run.planName === name) ?? false;
    },
    () => (signal.aborted ? 'was interrupted' : null),
  );
}

function checkReport({ run, books }: RunReport, say: Report): void {
  say(
    `result: ${run.ended ?? ''}; of ${books.planned ?? 0} iterations ${books.answered} answered, ${books.failed} failed, ${books.notFired} not fired, ${books.lost} lost`,
  );
  assert.ok(books.balanced, `the iterations do not add up: ${JSON.stringify(books)}`);
  assert.equal(run.ended, 'completed');
}

const google = (steps: readonly Step[]): readonly Step[] => steps.filter(({ type }) => type.startsWith('gcp:'));
