import { strict as assert } from 'node:assert';
import { parseStackConfig } from '../../../../infra/src/config/parse.ts';
import { planCluster } from '../../../../infra/src/plan/cluster-plan.ts';
import { poolNameOf } from '../../../../infra/src/plan/pool-network.ts';
import type { RunReport } from '../../../../node/src/load/result/schema/report.ts';
import { CloudMonitoring } from '../../../support/cloud-monitoring.ts';
import { hostProject, Principal } from '../../../support/cloud/iam/principal.ts';
import { regions } from '../../proof/stacks.ts';
import { accountOf } from '../google/accounts.ts';
import { project, targetUrl } from '../simulated-cloud.ts';
import { configBucket, type Deployer } from './deployer.ts';

type Say = (line: string) => void;
type Runtime = 'gce' | 'cloudrun';

/** The target lives in another project than the stack. */
const monitored = hostProject;
/** Stand for Google's minute between two samples, and for its minutes until one is visible. */
const [sampleMs, hiddenMs] = [10_000, 30_000];
const [calm, peak] = [0.25, 0.95];
/** The load has 160 requests. The next sample after this many is the last one of the load, or the first after it. */
const requestsBeforePeak = 120;

const planOf = (path: string, delay?: string): string => `version: '1.0'
config: { baseUrl: '${targetUrl}', duration: ${delay === undefined ? '2s' : '40s'} }
load: { model: rps, target: 4 }
scenarios: [{ name: visit, steps: [{ request: { method: GET, path: ${path} } }] }]
${
  delay === undefined
    ? ''
    : `monitoring: { googleProject: ${monitored}, cloudSql: orders, delay: ${delay} }
thresholds: [{ metric: cloudSql.cpu, expect: max < 0.8 }]`
}
`;

/**
 * Rehearses a running stack that gets tutti:monitoredProjects: a late peak fails `pulumi up` although the leader dies,
 * an upload passes, and a destroy during the wait keeps its result.
 */
export async function rehearseTargetMetrics(deployer: Deployer, runtime: Runtime, say: Say): Promise<void> {
  const { world, stack } = deployer;
  const fake = world.sandbox.project;
  fake.userInHost = Principal.user('roles/resourcemanager.projectIamAdmin');
  const google = await CloudMonitoring.start();
  google.delayMs = hiddenMs;
  google.callerOf = (token, asked) => {
    const email = world.emailOf(token);
    const grants = fake.resources.filter(({ type, inputs }) => /^gcp:projects/.test(type) && inputs.project === asked);
    return email === null ? null : accountOf(grants, email);
  };
  world.monitoring = google.handle;
  // The delay of a grant begins with its first use, which would otherwise be a request to another API.
  world.revoked = ({ inputs }) => inputs.project === monitored;
  const database = { cpu: calm };
  const labels = { monitored_resource: 'cloudsql_database', project_id: monitored, database_id: `${monitored}:orders` };
  const sampling = setInterval(
    () => google.sample('cloudsql_googleapis_com:database_cpu_utilization', labels, Date.now(), database.cpu),
    sampleMs,
  );
  try {
    await stack.configure({
      'tutti:runtime.kind': runtime,
      ...(runtime === 'cloudrun' && { 'tutti:runtime.cpu': '1' }),
    });
    deployer.write('plan.yaml', planOf('/before'));
    await deployer.outcomeOf(deployer.startUp());
    deployer.write('plan.yaml', planOf('/peak', '60s'));
    const refused = deployer.startUp();
    assert.notEqual(await refused.ended, 0);
    assert.match(refused.output.stdout + refused.output.stderr, /config set --path 'tutti:monitoredProjects\[0\]'/);
    assert.deepEqual([google.requests, (await deployer.records('started')).length], [[], 1]);
    say('pulumi up: refused a plan whose project the stack does not list');

    await stack.configure({ 'tutti:monitoredProjects[0]': monitored });
    await failByLatePeak(deployer, runtime, google, database, say);
    await passUpload(deployer, runtime, say);
    await destroyDuringWait(deployer, say);
  } finally {
    clearInterval(sampling);
    await google.close();
  }
}

async function failByLatePeak(
  deployer: Deployer,
  runtime: Runtime,
  google: CloudMonitoring,
  database: { cpu: number },
  say: Say,
): Promise<void> {
  const { world } = deployer;
  const { propagation } = world.sandbox.project;
  propagation.delaysMs = { api: 0, account: 0, grant: 25_000 };
  const up = deployer.startUp();
  const until = (what: string, isTrue: () => boolean | Promise<boolean>): Promise<true> =>
    deployer.until(what, async () => up.hasEnded() || isTrue());
  await until('the end of the load', async () => ((await world.seenByPath())['/peak'] ?? 0) >= requestsBeforePeak);
  propagation.delaysMs = { api: 0, account: 0, grant: 0 };
  database.cpu = peak;
  await until('the wait to be shown', () => up.output.stdout.includes("waiting for the target's metrics"));
  database.cpu = calm;
  assert.ok(!up.hasEnded(), up.output.stdout + up.output.stderr);

  // Only the leader asks, and it has done so before the load.
  const leader = google.requests.at(-1)!.caller!;
  const asked = google.requests.length;
  const config = parseStackConfig({ project, stack: 'dev', values: { regions: JSON.stringify(regions) } });
  const node = planCluster(config).nodes.find(({ accountId }) => leader.startsWith(`${accountId}@`))!;
  if (runtime === 'gce') await world.machines.get(node.name).powerOff();
  else await world.cloudRun.replace(poolNameOf(node), 'powerOff');

  const { printed, outputs, report } = await deployer.outcomeOf(up, [99, 120, 121]);
  assertThreshold(report, { passed: false, actual: peak });
  assert.equal(google.requests[0]!.status, 403);
  assert.match(printed, /checking access to the target's metrics/);
  if (runtime === 'gce') {
    assert.match(printed, /restarting the idle machines first/);
    assert.ok(google.requests.slice(asked).every(({ caller }) => caller !== leader));
    await world.machines.get(node.name).start();
  }
  say(
    `pulumi up: waited for the role, lost its leader during the wait, and saw the peak; ${outputs.verdictSummary as string}`,
  );
}

/** On Compute Engine, the wait is longer than the idle time. */
async function passUpload(deployer: Deployer, runtime: Runtime, say: Say): Promise<void> {
  if (runtime === 'gce') {
    await deployer.stack.configure({ 'tutti:runtime.idleMinutes': '1' });
    await deployer.outcomeOf(deployer.startUp(), [99, 120, 121]);
    await deployer.until('the machines to fall asleep', async () => (await deployer.records('asleep')).length > 0);
    await deployer.until('the machines to power off', () =>
      Promise.resolve(deployer.world.machines.names.every((name) => deployer.world.machines.get(name).isAsleep)),
    );
  }
  const uploaded = deployer.runUpload(planOf('/calm', runtime === 'gce' ? '100s' : '50s'));
  const { machines } = deployer.world;
  await Promise.all(machines.names.map((name) => machines.get(name).start()));
  assertThreshold(await uploaded, { passed: true, actual: calm });
  assert.equal((await deployer.records('asleep')).length, runtime === 'gce' ? 1 : 0);
  say('upload: passed its threshold, and no node slept during the wait');
}

async function destroyDuringWait(deployer: Deployer, say: Say): Promise<void> {
  const { world, stack } = deployer;
  const generation = await world.store.upload(configBucket, 'plan.yaml', planOf('/last', '30m'));
  await deployer.until('the wait for the metrics', async () =>
    (await world.store.read(configBucket.replace(/config$/, 'live'), 'progress.json')).includes('at most 29'),
  );
  await stack.destroy();
  const { reports = [] } = (await deployer.records('ended')).find(({ plan }) => plan?.endsWith(`#${generation}`))!;
  const report = await deployer.reportIn(reports);
  assertThreshold(report, { passed: false });
  assert.match(JSON.stringify(report), /the wait for its values was ended/);
  assert.deepEqual(
    world.sandbox.project.resources.filter(({ inputs }) => inputs.project === monitored),
    [],
  );
  say('pulumi destroy: kept the result with its threshold failed, and removed the grants');
}

function assertThreshold({ run, thresholds = [] }: RunReport, expected: Readonly<Record<string, unknown>>): void {
  assert.equal(run.ended, 'completed');
  assert.partialDeepStrictEqual(thresholds, [expected]);
}
