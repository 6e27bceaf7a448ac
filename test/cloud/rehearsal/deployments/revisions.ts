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
 * Rehearses the deployments of a service, each compared with the recent passes. The third is too slow, somebody uploads
 * another file before the fourth, and the fifth rolls back. The sixth adds a region and the seventh is slow, and both are accepted.
 */
export async function rehearseRevisions(deployer: Deployer, runtime: 'gce' | 'cloudrun', say: Say): Promise<void> {
  const { world, stack } = deployer;
  deployer.write('plan.yaml', plan);
  deployer.write('pages.csv', 'name\nown\n');
  await stack.configure({
    'tutti:runtime.kind': runtime,
    ...(runtime === 'cloudrun' && { 'tutti:runtime.cpu': '1' }),
    'tutti:variables.site': 'staging',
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
  history.push(
    await rollBack(
      deployer,
      history.find(({ exitCode }) => exitCode === 0)!,
      say,
    ),
  );
  await stack.configure({ 'tutti:regions[3]': 'us-west1' });
  await deploy([thresholdFailed, ...passedOrLate.slice(1)]);
  assert.match(history.at(-1)!.printed, /the load now also comes from us-west1/);
  if (history.at(-1)!.exitCode === thresholdFailed) history.push(await acceptRun(deployer, history.pop()!, say));
  await uploadOtherPages(deployer, say);
  await changeNothing(deployer, history.at(-1)!, say);
  await world.slowTarget(slowdownMs);
  if (history.at(-1)!.exitCode === 0) {
    await deploy([thresholdFailed]);
    await acceptRun(deployer, history.at(-1)!, say);
  }
  assert.equal((await deployer.records('started')).length, history.length + 2);
  assert.match(history.map(({ printed }) => printed).join(), /left, [\d.]+\/s, p95 .*, \d+ failed/);
}

async function deployNext(
  deployer: Deployer,
  earlier: readonly Deployed[],
  exitCodes: readonly number[],
  say: Say,
): Promise<Deployed> {
  const { world } = deployer;
  const [paths, addresses] = [await world.seenByPath(), await world.seenByTarget()];
  const deployed = await deployer.outcomeOf(deployer.startRevision(), exitCodes);
  const { printed, outputs, report } = deployed;
  assert.match(report.run.label ?? '', /^deployed-\d+$/, printed);
  assert.ok(printed.includes(`echo stop | gcloud storage cp -`), printed);

  const { '/staging/own': received, ...others } = growthOf(paths, await world.seenByPath());
  assert.deepEqual(others, {});
  assertReceived(received, report);
  const senders = Object.keys(growthOf(addresses, await world.seenByTarget()));
  assert.deepEqual(new Set(senders), new Set(outputsSchema.parse(outputs).nodes.map(({ externalIp }) => externalIp)));

  // Pulumi also prints the previous summary, so only the warning speaks of this run.
  const isCompared = !/the load now also comes from \S+, so this test fails/.test(printed);
  const baseline = earlier.findLast(({ exitCode }) => isCompared && exitCode === 0)?.report.run;
  assert.equal(/run-\w+/.exec(report.run.baseline ?? '')?.[0], baseline?.id, printed);
  say(
    `pulumi up: ${outputs.verdictSummary as string}; ${received!} requests from ${senders.length} addresses; baseline: ${baseline?.label ?? 'none'}`,
  );
  if (report.verdict.kind !== 'valid') say(`verdict: ${JSON.stringify(report.verdict)}`);
  return deployed;
}

/** The first pass had no baseline, so its own run stands in. */
async function rollBack(deployer: Deployer, { report: { run } }: Deployed, say: Say): Promise<Deployed> {
  const back = await deployer.outcomeOf(deployer.startUp('--config', `tutti:revision=${run.label!}`));
  assert.notEqual(back.report.run.id, run.id);
  for (const text of ['returns to that time', `the baseline is ${run.label!} (${run.id})`])
    assert.ok(back.printed.includes(text), back.printed);
  say(`pulumi up: rolled back: ${back.outputs.verdictSummary as string}`);
  return back;
}

async function acceptRun(deployer: Deployer, slow: Deployed, say: Say): Promise<Deployed> {
  // A busy machine may send its load late, and nobody can accept such a run.
  if (slow.report.verdict.kind !== 'valid') {
    assert.match(slow.printed, /cannot be accepted: .* exit code 12[01]/);
    return slow;
  }
  await deployer.accept(slow);
  const accepted = await deployer.outcomeOf(deployer.startUp(), [0]);
  assert.equal(accepted.report.run.id, slow.report.run.id);
  say(`gcloud storage, pulumi up: ${accepted.outputs.verdictSummary as string}`);
  return accepted;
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
  const { outputs } = await deployer.outcomeOf(deployer.startUp('--refresh'), [last.exitCode]);
  // Each update postpones the time limit on Cloud Run.
  assert.deepEqual({ ...outputs, cloudRun: null }, { ...last.outputs, cloudRun: null });
  assert.deepEqual(await observe(), before);
  say('pulumi preview, pulumi up --refresh: started no load, and kept the verdict');
}
