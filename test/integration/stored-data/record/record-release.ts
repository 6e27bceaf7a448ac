import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { RunList } from '../../../../node/src/load/history/kept-run.ts';
import { TestCluster } from '../../../e2e/support/cluster.ts';
import { isSince, packRecording, type RecordedCluster, type Recording } from '../recording.ts';
import { fullPlan, plainPlan, planFiles } from './plans.ts';
import { type Program, runForJson, runForResult } from './program.ts';
import { ReleasedCluster } from './released-cluster.ts';
import { startBuckets, startConsul, type Stores } from './stores.ts';
import { startTarget, type Target } from './target.ts';

interface Session {
  readonly program: Program;
  readonly target: Target;
  /** Holds the plans that commands read. */
  readonly plans: string;
  /** Becomes the archive. */
  readonly folder: string;
  readonly onStep: (step: string) => void;
}

/** Runs a program, saves what it stores as the recording of its version, and returns the archive's path. */
export async function recordRelease(program: Program, onStep: (step: string) => void): Promise<string> {
  const temporary = mkdtempSync(join(tmpdir(), 'tutti-record-'));
  const [plans, folder] = [join(temporary, 'plans'), join(temporary, 'recording')];
  const target = await startTarget();
  try {
    mkdirSync(plans);
    for (const [name, content] of Object.entries(planFiles)) writeFileSync(join(plans, name), content);
    const session = { program, target, plans, folder, onStep };
    const alone = await recordAlone(session);
    const clusters = { consul: await recordCluster(session, 'consul'), bucket: await recordCluster(session, 'bucket') };
    return await packRecording({ version: program.version, commit: program.commit, alone, clusters }, folder);
  } finally {
    target.close();
    rmSync(temporary, { recursive: true, force: true });
  }
}

async function recordAlone({ program, target, plans, folder, onStep }: Session): Promise<Recording['alone']> {
  onStep(`tutti run of ${program.version}`);
  const { version } = program;
  writeFileSync(join(plans, 'plan.yaml'), fullPlan({ version, baseUrl: target.url, model: 'rps', durationSecs: 3 }));
  const own = join(folder, 'alone');
  mkdirSync(own, { recursive: true });
  const place = { cwd: plans, environment: { XDG_STATE_HOME: own } };
  const flags = ['--generators', '1', '--metrics-addr', 'none', '--out', join(own, 'result.json')];
  if (isSince(version, '0.5.0')) flags.push('--allow-code');
  const outcome = await runForResult(program, ['run', 'plan.yaml', ...flags], place);
  const runs = isSince(version, '0.3.0') ? ((await runForJson(program, ['runs'], place)).value as RunList) : null;
  return { ...outcome, target: target.takeCount(), runs };
}

/**
 * The two clusters differ in more than their stores. The bucket's runs have a rate, and its last one leaves a survivor.
 * Consul's runs have virtual users, and its second one is stopped.
 */
async function recordCluster(session: Session, name: keyof Recording['clusters']): Promise<RecordedCluster> {
  const hasDatabases = name === 'consul' && isSince(session.program.version, '0.2.0');
  const storage = hasDatabases
    ? ({ a: 'lmdb', b: 'level', c: 'postgres' } as const)
    : ({ a: 'wal', b: 'wal', c: 'wal' } as const);
  const stores = await (name === 'consul' ? startConsul(hasDatabases) : startBuckets(join(session.folder, 'results')));
  const nodes = await TestCluster.prepare(3);
  try {
    const cluster = new ReleasedCluster(nodes, session.program, stores, storage);
    return { storage, ...(await recordRuns(session, name, cluster, stores)) };
  } catch (cause) {
    throw new Error(`cannot record the cluster "${name}"\n${nodes.processes.lastWords()}`, { cause });
  } finally {
    await nodes.stop();
    await stores.stop();
  }
}

async function recordRuns(
  { program, target, plans, folder, onStep }: Session,
  name: keyof Recording['clusters'],
  cluster: ReleasedCluster,
  stores: Stores,
): Promise<Omit<RecordedCluster, 'storage'>> {
  const model = name === 'bucket' ? 'rps' : 'concurrent';
  const planFor = (durationSecs: number): string =>
    fullPlan({ version: program.version, baseUrl: target.url, model, durationSecs });

  onStep(`${name}: a run from the source`);
  // Editors on Windows write a byte-order mark, and the identity of a plan in Consul depends on it.
  await stores.put('plan.yaml', `\ufeff${plainPlan(target.url)}`);
  await cluster.start();
  const first = await cluster.result('plain €', 'finished');
  target.takeCount();

  onStep(`${name}: a submitted run, and a shutdown`);
  writeFileSync(join(plans, 'plan.yaml'), planFor(name === 'bucket' ? 4 : 60));
  const [outcome] = await Promise.all([
    runForResult(program, ['submit', 'plan.yaml', '--wait', '--node', cluster.url], { cwd: plans }),
    name === 'consul' && cluster.countedAnother(2_000).then(() => cluster.stopRun()),
  ]);
  const runs = await cluster.histories(2);
  await cluster.caughtUp();
  await cluster.kill('SIGTERM');
  cluster.copyTo(join(folder, name, 'finished'));
  const finished = { ...outcome, runs, target: target.takeCount(), ...(await stores.save()) };

  onStep(`${name}: a run whose nodes are killed`);
  await cluster.start();
  for (const [file, content] of Object.entries(planFiles)) await stores.put(file, content);
  await stores.put('plan.yaml', planFor(15));
  const survivor = name === 'bucket' ? await cluster.follower() : null;
  await cluster.countedAnother(3_000);
  await cluster.kill(
    'SIGKILL',
    cluster.ids.filter((id) => id !== survivor),
  );
  if (survivor !== null) await cluster.savedUnsent(survivor);
  await cluster.kill('SIGKILL');
  cluster.copyTo(join(folder, name, 'unfinished'));
  const left = { runs, survivor, ...(await stores.save()), stored: await cluster.storedResults() };

  onStep(`${name}: a restart, which aborts that run`);
  await cluster.start();
  const aborted = await cluster.result(`full-${model}`, 'aborted');
  return { first, finished, unfinished: { ...left, aborted, target: target.takeCount() } };
}
