import { strict as assert } from 'node:assert';
import { outputsSchema } from '../../../../infra/src/outputs.ts';
import { assertReceived, configBucket, type Deployed, type Deployer, passedOrLate } from './deployer.ts';
import { targetUrl } from '../simulated-cloud.ts';

type Say = (line: string) => void;
type Counts = Readonly<Record<string, number>>;

/** Only the stack's variable keeps the load away from /production. The margin is more than a busy machine adds. */
const plan = `version: '1.0'
variables: { site: production }
config: { baseUrl: '${targetUrl}', duration: 20s }
load: { model: rps, target: 8 }
data: { page: { path: pages.csv } }
scenarios: [{ name: visit, steps: [{ request: { method: GET, path: '/\${site}/\${page.name}' } }] }]
thresholds:
  - { metric: failedRequests, expect: share < 1% }
  - { metric: responseTime, expect: p50 < baseline + 500ms }
`;
const slowdownMs = 1500;
const thresholdFailed = 99;

const growthOf = (before: Counts, after: Counts): Counts =>
  Object.fromEntries(
    Object.entries(after).flatMap(([key, count]) => (count === before[key] ? [] : [[key, count - (before[key] ?? 0)]])),
  );

/**
 * Rehearses five deployments of a service, each compared with the last one that passed. The third is too slow, somebody
 * uploads another file before the fourth, and the fifth adds a region. A sixth is slow too, and is accepted.
 */
export async function rehearseRevisions(deployer: Deployer, runtime: 'gce' | 'cloudrun', say: Say): Promise<void> {
  const { world, stack } = deployer;
  deployer.write('plan.yaml', plan);
  deployer.write('pages.csv', 'name\nown\n');
  await stack.configure({
    'tutti:runtime.kind': runtime,
    ...(runtime === 'cloudrun' && { 'tutti:runtime.cpu': '1' }),
    'tutti:variables.site': 'staging',
    'tutti:baseline': 'lastPassed',
    'tutti:strictBaseline': 'true',
    'tutti:uploadVariables': 'true',
  });
  const history: Deployed[] = [];
  const deploy = async (exitCodes = passedOrLate): Promise<void> =>
    void history.push(await deployNext(deployer, history, exitCodes, say));
  await deploy();
  await deploy();
  assert.ok(
    history.some(({ exitCode }) => exitCode === 0),
    'this machine is too busy for any revision to pass',
  );
  await world.slowTarget(slowdownMs);
  await deploy([thresholdFailed]);
  await world.slowTarget(0);
  await uploadOtherPages(deployer, say);
  await deploy();
  await stack.configure({ 'tutti:regions[3]': 'us-west1' });
  await deploy();
  await uploadOtherPages(deployer, say);
  await changeNothing(deployer, history.at(-1)!, say);
  await world.slowTarget(slowdownMs);
  await deploy([thresholdFailed]);
  await acceptRun(deployer, history.at(-1)!, say);
  assert.equal((await deployer.records('started')).length, 8);
  assert.match(history.map(({ printed }) => printed).join(), /left, [\d.]+\/s, p95 .*, \d+ failed/);
}

async function deployNext(
  deployer: Deployer,
  earlier: readonly Deployed[],
  exitCodes: readonly number[],
  say: Say,
): Promise<Deployed> {
  const { world, stack } = deployer;
  const label = `revision-${earlier.length + 1}`;
  const [paths, addresses] = [await world.seenByPath(), await world.seenByTarget()];
  await stack.configure({ 'tutti:label': label });
  const deployed = await deployer.outcomeOf(deployer.startRevision(), exitCodes);
  const { printed, outputs, report } = deployed;
  assert.equal(report.run.label, label, printed);
  assert.ok(printed.includes(`echo stop | gcloud storage cp -`), printed);
  assert.doesNotMatch(printed + JSON.stringify(report), /deployed-\d/);

  const { '/staging/own': received, ...others } = growthOf(paths, await world.seenByPath());
  assert.deepEqual(others, {});
  assertReceived(received, report);
  const senders = Object.keys(growthOf(addresses, await world.seenByTarget()));
  assert.deepEqual(new Set(senders), new Set(outputsSchema.parse(outputs).nodes.map(({ externalIp }) => externalIp)));

  const baseline = earlier.findLast(({ exitCode }) => exitCode === 0)?.report.run;
  assert.equal(/run-\w+/.exec(report.run.baseline ?? '')?.[0], baseline?.id, printed);
  say(
    `pulumi up: ${outputs.verdictSummary as string}; ${received!} requests from ${senders.length} addresses; baseline: ${baseline?.label ?? 'none'}`,
  );
  if (report.verdict.kind !== 'valid') say(`verdict: ${JSON.stringify(report.verdict)}`);
  return deployed;
}

async function acceptRun(deployer: Deployer, slow: Deployed, say: Say): Promise<void> {
  // A busy machine may send its load late, and nobody can accept such a run.
  if (slow.report.verdict.kind !== 'valid')
    return assert.match(slow.printed, /cannot be accepted: .* exit code 12[01]/);
  await deployer.accept(slow);
  const { outputs, report } = await deployer.outcomeOf(deployer.startUp(), [0]);
  assert.equal(report.run.id, slow.report.run.id);
  say(`gcloud storage, pulumi up: ${outputs.verdictSummary as string}`);
}

async function uploadOtherPages(deployer: Deployer, say: Say): Promise<void> {
  const { world } = deployer;
  const before = await world.seenByPath();
  await world.store.upload(configBucket, 'pages.csv', 'name\nother\n');
  // With the same load and a pass, only its origin keeps this run from becoming the baseline.
  const report = await deployer.runUpload(plan);
  const { '/staging/other': received, ...others } = growthOf(before, await world.seenByPath());
  assert.deepEqual(others, {});
  assertReceived(received, report);
  say("upload: ran with its own file and the stack's variables");
}

async function changeNothing(deployer: Deployer, last: Deployed, say: Say): Promise<void> {
  const { world, stack } = deployer;
  // A new version of the plan would start its load only after this check.
  const observe = async (): Promise<unknown> => [
    await world.seenByPath(),
    (await world.store.describe(configBucket, 'plan.yaml'))?.generation,
  ];
  const before = await observe();
  assert.doesNotMatch(await stack.run('preview'), /^ +[-+~] (verdict|exitCode|reports)/m);
  const { outputs } = await deployer.outcomeOf(deployer.startUp('--refresh'));
  // Each update postpones the time limit on Cloud Run.
  assert.deepEqual({ ...outputs, cloudRun: null }, { ...last.outputs, cloudRun: null });
  assert.deepEqual(await observe(), before);
  say('pulumi preview, pulumi up --refresh: started no load, and kept the verdict');
}
