import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { expect, it, onTestFinished, type TestContext, vi } from 'vitest';
import type { CloudCommand, CommandOptions } from '../../../infra/src/cloud/command.ts';
import { destroy } from '../../../infra/src/cloud/commands/destroy.ts';
import { result } from '../../../infra/src/cloud/commands/result.ts';
import { status } from '../../../infra/src/cloud/commands/status.ts';
import { stop } from '../../../infra/src/cloud/commands/stop.ts';
import { upload } from '../../../infra/src/cloud/commands/upload.ts';
import { CloudFailure } from '../../../infra/src/failure.ts';
import { type Storage, storageOf } from '../../../infra/src/google/storage.ts';
import { dropUndecidedPlan } from '../../../infra/src/plain-up/upgrade.ts';
import { noCredentials } from '../../../node/src/for-infra/google.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import type { TestCluster } from '../../e2e/support/cluster.ts';
import { clusterForTest, recorderForTest } from '../../e2e/support/for-test.ts';
import type { Recorder } from '../../e2e/support/recorder.ts';
import { availableOrSkip } from '../../support/available.ts';
import { fakeContext } from '../../support/cloud/fake-context.ts';
import { stackOutputs } from '../../support/cloud/outputs.ts';
import { findFakeGcs } from '../../support/gcs/find.ts';
import { FakeGcsServer } from '../../support/gcs/server.ts';
import { buildTimeoutMs } from '../../support/go-build.ts';
import { releaseOrSkip } from '../../support/releases.ts';

const timeout = buildTimeoutMs + 300_000;

interface Started {
  readonly shows: (pattern: RegExp) => Promise<unknown>;
  /** Resolves with everything that the command has printed, except a report, and then its exit code. */
  readonly ended: Promise<string>;
}

interface Stack {
  readonly gcs: FakeGcsServer;
  readonly cluster: TestCluster;
  readonly recorder: Recorder;
  readonly storage: Storage;
  /** Stops the node, and starts today's on its data. */
  readonly upgrade: () => Promise<void>;
  readonly cloud: (command: CloudCommand, options?: CommandOptions) => Started;
  /** Starts `upload --wait` with a plan that outlasts the test. */
  readonly send: (scenario: string, rate?: number) => Started;
}

/** Starts a real node on real buckets. It has no tunnel, and a destroy kills it. */
async function startStack(test: TestContext, program?: string): Promise<Stack> {
  const gcs = await FakeGcsServer.start(await availableOrSkip(test, findFakeGcs));
  onTestFinished(() => gcs.stop());
  const [recorder, cluster] = [await recorderForTest(), await clusterForTest(1)];
  const flags = {
    'config-source': 'gcs',
    'on-reload': 'next',
    'gcs-config-bucket': 'plans',
    'gcs-config-object': 'plan.yaml',
    'gcs-api-endpoint': gcs.endpoint,
    'gcs-poll-secs': '1',
    'gcs-results-bucket': 'results',
  };
  cluster.startNode('a', flags, {}, program);
  const ended = new AbortController();
  const { signal } = ended;
  const reports = vi.spyOn(console, 'log').mockReturnValue();
  onTestFinished(() => (ended.abort(), reports.mockRestore()));
  const storage = storageOf({ endpoint: new URL(`${gcs.endpoint}/storage/v1/`), credentials: noCredentials, signal });
  const places = { plan: 'gs://plans/plan.yaml', results: 'gs://results', apiToken: null };
  const cloud = (command: CloudCommand, options: CommandOptions = {}, args: readonly string[] = []): Started => {
    const { context, progress, results } = fakeContext({
      storage,
      nowMs: () => performance.now(),
      pause: (ms) => delay(Math.min(ms, 1_000), undefined, { signal }),
      engine: {
        outputs: () => Promise.resolve({ ...stackOutputs, ...places }),
        destroy: () => cluster.processes.kill('a', 'SIGKILL').then(() => ({})),
      },
    });
    const run = command.run(context, args, { timeout: '120', ...options }).catch((thrown: unknown) => {
      progress.push((thrown as Error).message);
      return thrown instanceof CloudFailure ? thrown.exitCode : 'by an error';
    });
    return {
      shows: (pattern) => cluster.until(`the output ${pattern}`, () => pattern.test(progress.join('\n'))),
      ended: run.then((code) => [...progress, ...results.flatMap(({ lines }) => lines), `exit ${code}`].join('\n')),
    };
  };
  const send: Stack['send'] = (scenario, rate = 5) => {
    const file = join(cluster.directory, `${scenario}-${rate}.yaml`);
    writeFileSync(file, recorder.plan('10m', rate).replace('name: hit', `name: ${scenario}`));
    return cloud(upload, { wait: true }, [file]);
  };
  const upgrade = async (): Promise<void> => {
    await cluster.processes.kill('a', 'SIGTERM');
    cluster.startNode('a', flags);
    await cluster.leader();
  };
  return { gcs, cluster, recorder, storage, upgrade, cloud, send };
}

const endsOf = async (gcs: FakeGcsServer): Promise<readonly unknown[]> =>
  (await gcs.results()).map((text) => (JSON.parse(text) as RunReport).run.ended);

it('tutti cloud reports what a real node does with each upload, stop and destroy', { timeout }, async (test) => {
  const { gcs, cluster, cloud, send } = await startStack(test);
  await gcs.upload('plan.yaml', 'version: "1.0"\nload: 7\n');
  expect(await cloud(result, { wait: true }).ended).toMatch(/was refused: [^]*plan\.yaml:2:7[^]*exit 104$/);
  expect(await cloud(stop).ended).toMatch(/\nignored: .*\nexit 0$/);

  process.kill(cluster.processes.pidOf('a'), 'SIGSTOP');
  const unread = send('unread');
  await unread.shows(/^uploaded/m);
  const first = send('first');
  await first.shows(/^uploaded/m);
  process.kill(cluster.processes.pidOf('a'), 'SIGCONT');
  await first.shows(/^started/m);
  const faster = send('first', 10);
  await faster.shows(/^applied/m);
  const dropped = send('dropped');
  await dropped.shows(/^queued/m);
  const second = send('second');
  expect(await dropped.ended).toMatch(/was superseded: .*\nexit 1$/);
  await second.shows(/^queued/m);
  expect(await cloud(status, { tunnel: false }).ended).toMatch(/no result yet\n +queued: /);

  const [, run] = /\nstopping: .*\nnext: .* --run (\S+)\nexit 0$/.exec(await cloud(stop).ended)!;
  for (const { ended } of [first, faster, cloud(result, { wait: true, run })]) expect(await ended).toMatch(/exit 105$/);
  expect(await unread.ended).toMatch(/was overwritten before the leader read it.*\nexit 1$/);

  await second.shows(/^started/m);
  await cluster.runReaches('running');
  const third = send('third');
  await third.shows(/^queued/m);
  expect(await cloud(destroy, { yes: true }).ended).toMatch(/\nsaved gs:\/\/results\/[^]*exit 0$/);
  expect(await second.ended).toMatch(/exit 105$/);
  expect(await third.ended).toMatch(/was superseded: .*\nexit 1$/);
  expect([await endsOf(gcs), (await gcs.results('html')).length]).toEqual([['stopped', 'stopped'], 2]);
});

it.for([
  ['refused', 'first'],
  ['refused', 'fifth'],
  ['refused', 'sixth'],
  ['refused', 'ninth'],
  ['cancelled', 'sixth'],
  ['cancelled', 'ninth'],
] as const)(
  'a plan that was %s by the %s release does not run after the upgrade',
  { timeout, tags: 'soak' },
  async ([fate, release], test) => {
    const { gcs, cluster, recorder, storage, upgrade, cloud } = await startStack(
      test,
      await releaseOrSkip(test, release),
    );
    const planFor = (path: string, duration = '1s'): string => recorder.plan(duration, 5).replace('/hit/', path);
    const logs = (line: RegExp): Promise<unknown> =>
      cluster.until(`the log line ${line}`, () => cluster.log('a').some(({ msg }) => line.test(msg)));
    await cluster.leader();
    if (fate === 'refused') {
      await gcs.upload(
        'plan.yaml',
        planFor('/never/').replace('name: hit,', 'name: never, dataFile: { path: late.csv },'),
      );
      await logs(/^(cannot run a plan|no plan can be run) from the source: [^]*dataFile/);
      await gcs.upload('late.csv', 'name\nlate\n');
    } else {
      await gcs.upload('plan.yaml', planFor('/hit/', '10m'));
      await cluster.runReaches('running');
      await gcs.upload('plan.yaml', planFor('/never/').replace('name: hit', 'name: never'));
      await logs(/the plan is waiting until/);
      expect(await cloud(stop, { all: true }).ended).toMatch(/\nsuperseded: /);
      await cluster.until('the result', async () => (await gcs.results()).length > 0);
    }
    const submitted = (): number => cluster.log('a').filter(({ msg }) => msg.startsWith('submitted')).length;
    const before = [submitted(), await endsOf(gcs)];
    // The update that upgrades a stack does this for nodes that have written no records.
    if ((await storage.list('results', 'status/')).length === 0) await dropUndecidedPlan({ storage }, 'plans');
    await upgrade();
    const answer = await cloud(result, { wait: true }).ended;
    expect(answer).toMatch(/was (refused|superseded): [^]*exit (1|104)$/);
    // The leader has looked at the plan several times before it has answered these.
    for (const run of ['run-a', 'run-b']) expect(await cloud(stop, { run }).ended).toMatch(/\nignored: .*\nexit 0$/);
    expect([submitted(), await endsOf(gcs)]).toEqual(before);
  },
);
