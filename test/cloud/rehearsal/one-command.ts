import { strict as assert } from 'node:assert';
import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { CloudStatus } from '../../../infra/src/cloud/status.ts';
import { exitCodes } from '../../../node/src/lib/exit-codes.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { waitFor } from '../../../scripts/lib/wait-for.ts';
import { owner, Principal } from '../../support/cloud/iam/principal.ts';
import { documentedRoles } from '../../support/cloud/iam/roles.ts';
import type { Resource } from '../provider/fake-project.ts';
import { ClusterClient } from './cluster-client.ts';
import {
  assertOnlyExistingAccount,
  createExistingResources,
  existingAccount,
  existingSecret,
  searchStack,
} from './existing-resources.ts';
import { project, type Setup, secureTargetUrl, SimulatedCloud } from './simulated-cloud.ts';
import { type Started, UserMachine } from './user-machine.ts';

/** Much longer than any step should take, since the rehearsal must also pass on a busy machine. */
const timeoutMs = 300_000;
/** The last one stands for a region that is newer than tutti's list. */
const regions = ['us-central1', 'europe-west1', 'asia-southeast9'];
const secret = 'a-secret-for-the-rehearsal';
const path = `/ada/${secret}/from-the-environment`;
/** The manual says that a user with an existing service account does not need these. */
const rolesForNewAccounts = ['roles/iam.serviceAccountAdmin', 'roles/resourcemanager.projectIamAdmin'];
const userOfExistingAccount = Principal.user(
  ...documentedRoles('gce').filter((role) => !rolesForNewAccounts.includes(role)),
);

interface Rehearsal {
  readonly world: SimulatedCloud;
  readonly user: UserMachine;
  /** Starts `tutti cloud`. */
  readonly cloud: (...args: readonly string[]) => Started;
  readonly say: (line: string) => void;
  readonly signal: AbortSignal;
}

const plan = `version: '1.0'
config: { baseUrl: '${secureTargetUrl}', duration: 10m }
variables: { rate: 600, users: 100 }
profiles: { small: { rate: 6, users: 1 } }
load: { model: rps, target: '\${rate}' }
scenarios:
  - name: visit
    dataFile: { path: data/users.csv, strategy: cycle }
    steps:
      - request: { method: GET, path: '/\${user}/\${secret.KEY}/\${env.PLACE}' }
  - name: stay
    load: { model: concurrent, users: '\${users}' }
    steps:
      - { request: { method: GET, path: '/ada/\${secret.KEY}/\${env.PLACE}' }, thinkTime: 1s }
`;
const run = ['run', 'plan.yaml', '--project', project, '--regions', regions.join(), '--yes', '--out', 'result.json'];
const values = ['--profile', 'small', '--secret', 'KEY=key.txt', '--env', 'PLACE'];
const collectorKey = `${secret}-of-the-collector`;
const environment = { PLACE: 'from-the-environment', OTEL_EXPORTER_OTLP_HEADERS: `x-key=${collectorKey}` };
const settings = [
  'OTLP_ENABLED=true',
  `OTEL_EXPORTER_OTLP_ENDPOINT=${secureTargetUrl}`,
  'OTEL_EXPORTER_OTLP_HEADERS',
].flatMap((setting) => ['--setting', setting]);

/** Rehearses `tutti cloud run` on one runtime. `tutti` is the path of the command. Rejects if anything goes wrong. */
export async function rehearseOneCommand(
  setup: Setup,
  { tutti, runtime }: { readonly tutti: string; readonly runtime: 'gce' | 'cloudrun' },
  say: Rehearsal['say'],
  signal: AbortSignal,
): Promise<void> {
  const world = await SimulatedCloud.open(setup);
  const user = await UserMachine.open(world);
  const started: Started[] = [];
  const cloud = (...args: readonly string[]): Started => {
    started.push(user.start([tutti, 'cloud', ...args], environment));
    return started.at(-1)!;
  };
  try {
    // On Compute Engine, the data is too large to travel with the plan.
    const rows = `ada,${'x'.repeat(1000)}\n`.repeat(runtime === 'gce' ? 5000 : 1);
    const files = { 'plan.yaml': plan, 'data/users.csv': `user,note\n${rows}`, 'key.txt': `${secret}\n` };
    mkdirSync(join(user.home, 'data'));
    for (const [name, text] of Object.entries(files)) writeFileSync(join(user.home, name), text);
    const rehearsal = { world, user, cloud, say, signal };
    await (runtime === 'gce' ? onComputeEngine(rehearsal) : onCloudRun(rehearsal));
    assert.deepEqual(readdirSync(join(user.home, '.local/state/tutti/cloud')), []);
    // A teardown on Cloud Run looks for disks in case it may.
    assert.deepEqual(
      user.google.denied.filter((line) => !line.includes('compute.disks.list')),
      [],
    );
    for (const value of [secret, existingSecret.value])
      assert.ok(!JSON.stringify(started).includes(value), `a command shows ${value}`);
  } catch (error) {
    const outputs = [
      ...started.map(({ output }) => output.stderr),
      world.machines.lastOutput(),
      world.cloudRun.lastOutput(),
    ];
    throw new Error([(error as Error).message, ...outputs].join('\n--\n'), { cause: error });
  } finally {
    await user.close();
    await world.close();
  }
}

/** The leader fails during the run, and the user then presses Ctrl-C twice. */
async function onCloudRun(rehearsal: Rehearsal): Promise<void> {
  const { world, user, cloud, say } = rehearsal;
  const running = cloud(...run, ...values, ...settings, '--runtime', 'cloudrun', '--set', 'runtime.cpu=1');
  await untilLoadFromAll(rehearsal, running);
  assert.match(running.output.stderr, /a first deployment to us-central1, .* may count[^]*^creating stack/m);
  await untilShown(rehearsal, running, /^running/m);
  await until(rehearsal, running, 'a push of metrics', async () => (await world.keysOfPushes()).length > 0);
  assert.deepEqual(await world.keysOfPushes(), [collectorKey]);
  say('collector: metrics arrive with the header of a secret setting');
  const { cluster, nodes } = JSON.parse(await UserMachine.outputOf(cloud('status', '--json'))) as CloudStatus;
  const before = running.output.stderr.length;
  await world.cloudRun.replace(nodes.find(({ id }) => id === cluster!.leader)!.instance, 'powerOff');
  await untilShown(rehearsal, running, /is now the leader|its progress is unavailable/, before);
  await untilShown(rehearsal, running, /^running/m, running.output.stderr.length);
  say(`tutti cloud run: shows the run on Cloud Run, also after its leader ${cluster!.leader!} has failed`);

  running.signal('SIGINT');
  await untilShown(rehearsal, running, /^ {2}deleted /m);
  running.signal('SIGINT');
  const { run: ended, books } = await reportOf(rehearsal, running);
  assert.equal(ended.ended, 'stopped');
  assert.doesNotMatch(running.output.stderr, /cannot tell whether the last metrics/);
  await assertDeleted(rehearsal, { exceptKinds: ['Network', 'Subnetwork'] });
  assert.match(running.output.stderr, /Cloud Run holds the network/);
  say(
    `Ctrl-C: stopped the run after ${books.answered} answers, wrote its report, and deleted the stack despite a second one`,
  );

  world.sandbox.project.held.clear();
  assert.equal(user.google.networks.size, 1);
  await UserMachine.outputOf(cloud('destroy', '--yes'));
  assert.equal(user.google.networks.size, 0);
  say('tutti cloud destroy: deleted the network once Cloud Run had released it');
}

/**
 * One command is interrupted while it creates the stack, the next one is killed, and the third runs to its end. The last
 * two read an existing secret: the second as an existing account, and the third with accounts of its own.
 */
async function onComputeEngine(rehearsal: Rehearsal): Promise<void> {
  const { world, user, cloud, say } = rehearsal;
  const args = [...run, ...values, '--duration', '5s'];
  const interrupted = cloud(...args);
  await untilShown(rehearsal, interrupted, /^ {2}created Network/m);
  interrupted.signal('SIGINT');
  await UserMachine.outputOf(interrupted, [exitCodes.interrupted]);
  await assertDeleted(rehearsal);
  say('Ctrl-C while the stack is created: deleted what was there');

  const existing = await createExistingResources(world);
  writeFileSync(join(user.home, 'plan.yaml'), plan.replaceAll('${env.PLACE}', '${env.PLACE}/${secret.PIN}'));
  args.push('--existing-secret', `PIN=${existingSecret.name}`);
  world.sandbox.project.user = userOfExistingAccount;
  const killed = cloud(...args, '--service-account', existingAccount);
  await untilShown(rehearsal, killed, /^waiting for the 3 nodes/m);
  killed.signal('SIGKILL');
  await killed.ended;
  const limits = world.sandbox.project.resources.flatMap(
    ({ inputs }) => JSON.stringify(inputs.scheduling ?? '').match(/"seconds":"?\d+/) ?? [],
  );
  assert.deepEqual(
    limits.map((limit) => Number(/\d+/.exec(limit)![0]) / 60),
    [21, 21, 21],
  );
  say('kill -9: the machines stay, with a limit of 21 minutes');
  const earlier = await runAsExistingAccount(rehearsal);

  world.sandbox.project.user = owner;
  world.sandbox.project.exhaustedZones.add('us-central1-f');
  const running = cloud(...args, '--zones', 'us-central1-f,us-central1-c');
  await untilLeftoverIsDeleted(rehearsal, running, existing);
  const received = await completedRequests(rehearsal, running, earlier);
  assert.match(running.output.stderr, /an earlier run has left stack/);
  assert.match(running.output.stderr, /us-central1-f has no capacity for it; trying us-central1-c/);
  await assertDeleted(rehearsal, { existing });
  say(
    `tutti cloud run: the target received ${received} requests; of the grants on the secret, only the user's remains`,
  );
}

/** Runs the plan on the stack that the killed command has left, and returns how many requests the target received. */
async function runAsExistingAccount(rehearsal: Rehearsal): Promise<number> {
  const { world, user, cloud, say, signal } = rehearsal;
  await new ClusterClient(world, signal).formed(regions.length, timeoutMs);
  const upload = cloud('upload', 'plan.yaml', '--profile=small', '--duration=15s', '--wait', '--out=result.json');
  const received = await completedRequests(rehearsal, upload, 0);
  assert.equal(Object.keys(await world.seenByTarget()).length, regions.length);
  assertOnlyExistingAccount(world);
  say(`existing account: all nodes run as it, and the target received the existing secret in ${received} requests`);

  const placesOf = await searchStack(world, user);
  // The search must find what is known to be in the encrypted state, the results and the metadata.
  assert.ok(placesOf(secret).includes('state'));
  assert.match(placesOf('visit').join(), /gs:[^,]+-results-/);
  assert.match(placesOf('CREDENTIALS_PLAN_SECRET').join(), /\/instances\//);
  assert.deepEqual(
    placesOf(existingSecret.value).map((place) => place.split('/versions/')[0]),
    [existingSecret.name],
  );
  say('existing secret: its value is not in the decrypted state, a bucket, the metadata or any other resource');
  return received;
}

/** The command needs an Owner for its new stack, but must delete the old one with the roles that created it. */
async function untilLeftoverIsDeleted(
  rehearsal: Rehearsal,
  command: Started,
  existing: readonly Resource[],
): Promise<void> {
  const { world, say } = rehearsal;
  await untilShown(rehearsal, command, /^deleting stack/m);
  world.sandbox.project.user = userOfExistingAccount;
  const kept = /^the results are kept in gs:\/\/([\w-]+);/m;
  await untilShown(rehearsal, command, kept);
  world.sandbox.project.user = owner;
  assert.deepEqual(remainingResources(world), existing);
  await world.store.delete(kept.exec(command.output.stderr)![1]!);
  say("tutti cloud run: deleted what was left; the account, the secret and the user's grants are as before");
}

/** Checks a complete run against the requests that the target received after `earlier` others, and returns their number. */
async function completedRequests(rehearsal: Rehearsal, command: Started, earlier: number): Promise<number> {
  const { run: ended, books } = await reportOf(rehearsal, command);
  assert.equal(ended.ended, 'completed');
  const seen = await rehearsal.world.seenByPath();
  assert.deepEqual(Object.keys(seen), [`${path}/${existingSecret.value}`]);
  const received = Object.values(seen)[0]! - earlier;
  assert.ok(
    received > 0 && received >= books.answered && received <= books.fired + books.lost,
    JSON.stringify({ received, books }),
  );
  return received;
}

async function untilLoadFromAll(rehearsal: Rehearsal, command: Started): Promise<void> {
  const { world, say } = rehearsal;
  const isFromAll = async (): Promise<boolean> => Object.keys(await world.seenByTarget()).length === regions.length;
  await until(rehearsal, command, 'load from all regions', isFromAll);
  assert.deepEqual(Object.keys(await world.seenByPath()), [path]);
  say('target: HTTPS requests with the data file, the secret and the variable arrive from all regions');
  say(await world.vpc.checkDistance(regions[1]!, regions[2]!));
}

/** Waits for the command to end, and returns the report that it has written. */
async function reportOf({ user }: Rehearsal, command: Started): Promise<RunReport> {
  const code = await command.ended;
  const report = JSON.parse(readFileSync(join(user.home, 'result.json'), 'utf8')) as RunReport;
  rmSync(join(user.home, 'result.json'));
  // A busy machine may send load late, or skip some.
  const outcome = `${report.run.ended === 'stopped' ? 'stopped' : report.verdict.kind} ${code}`;
  assert.match(outcome, /^(stopped 105|valid 0|generator-limited 120|degraded 121)$/);
  assert.ok(report.books.balanced, `the iterations do not add up: ${JSON.stringify(report.books)}`);
  assert.equal(report.run.profile, 'small');
  assert.deepEqual(
    report.loads?.map(({ ratePerSecond, users }) => ratePerSecond ?? users),
    [6, 1],
  );
  return report;
}

/** Leaves out APIs, which stay enabled, and buckets, since the command deletes the results bucket without Pulumi. */
const remainingResources = ({ sandbox }: SimulatedCloud): readonly Resource[] =>
  sandbox.project.resources.filter(({ type }) => type !== 'gcp:projects/service:Service' && !type.endsWith(':Bucket'));

async function assertDeleted(
  { world }: Rehearsal,
  { exceptKinds = [], existing = [] }: { exceptKinds?: readonly string[]; existing?: readonly Resource[] } = {},
): Promise<void> {
  const left = remainingResources(world).filter(({ type }) => !exceptKinds.includes(type.split(':').at(-1)!));
  assert.deepEqual(left, existing);
  assert.deepEqual(
    (await world.store.buckets()).filter((name) => name.startsWith('tutti-')),
    [],
  );
}

function untilShown(rehearsal: Rehearsal, command: Started, pattern: RegExp, from = 0): Promise<unknown> {
  return until(rehearsal, command, `the output ${pattern}`, () => pattern.test(command.output.stderr.slice(from)));
}

function until(
  { signal }: Rehearsal,
  command: Started,
  what: string,
  isTrue: () => boolean | Promise<boolean>,
): Promise<unknown> {
  const stopWhen = (): string | null =>
    signal.aborted ? 'was interrupted' : command.hasEnded() ? 'the command has ended' : null;
  return waitFor(what, timeoutMs, () => delay(100).then(isTrue), stopWhen);
}
