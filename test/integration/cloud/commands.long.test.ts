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
import { CloudFailure } from '../../../infra/src/cloud/failure.ts';
import { storageOf } from '../../../infra/src/cloud/google/storage.ts';
import { noCredentials } from '../../../node/src/for-infra/google.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import type { TestCluster } from '../../e2e/support/cluster.ts';
import { clusterForTest, recorderForTest } from '../../e2e/support/for-test.ts';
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
  readonly cloud: (command: CloudCommand, options?: CommandOptions) => Started;
  /** Starts `upload --wait` with a plan that outlasts the test. */
  readonly send: (scenario: string, rate?: number) => Started;
}

/** Starts a real node on real buckets. Only an older node has a tunnel, and a destroy kills the node. */
async function startStack(test: TestContext, olderNode?: string): Promise<Stack> {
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
  cluster.startNode('a', flags, {}, olderNode);
  const ended = new AbortController();
  const { signal } = ended;
  const reports = vi.spyOn(console, 'log').mockReturnValue();
  onTestFinished(() => (ended.abort(), reports.mockRestore()));
  const places = { plan: 'gs://plans/plan.yaml', results: 'gs://results', apiToken: null };
  const url = `http://${cluster.member('a').api}`;
  const cloud = (command: CloudCommand, options: CommandOptions = {}, args: readonly string[] = []): Started => {
    const { context, progress, results } = fakeContext({
      storage: storageOf({ endpoint: new URL(`${gcs.endpoint}/storage/v1/`), credentials: noCredentials, signal }),
      nowMs: () => performance.now(),
      pause: (ms) => delay(Math.min(ms, 1_000), undefined, { signal }),
      engine: {
        outputs: () => Promise.resolve({ ...stackOutputs, ...places, ...(olderNode !== undefined && { stop: null }) }),
        destroy: () => cluster.processes.kill('a', 'SIGKILL').then(() => ({})),
      },
      tunnels: {
        unavailableReason: () => Promise.resolve(olderNode === undefined ? 'no gcloud' : null),
        open: () => Promise.resolve({ url, ended: new Promise(() => undefined), close: () => Promise.resolve() }),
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
  return { gcs, cluster, cloud, send };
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

it('tutti cloud follows, stops and saves the runs of a 0.5.0 node', { timeout, tags: 'soak' }, async (test) => {
  const { gcs, cluster, cloud, send } = await startStack(test, await releaseOrSkip(test, 'fifth'));
  await cluster.leader();
  expect(await cloud(stop).ended).toMatch(/too old.*\nignored: .*\nexit 0$/);
  const first = send('first');
  await cluster.runReaches('running');
  const faster = send('first', 10);
  await cluster.until('the change', () => JSON.stringify(cluster.log('a')).includes('the load of the new plan'));
  // A result shows only the changes that took effect before the stop.
  const { elapsedMs } = await cluster.runReaches('running');
  await cluster.runReaches('running', elapsedMs + 5_000);
  expect(await cloud(stop).ended).toMatch(/too old.*\nstopping: [^]*exit 0$/);
  expect(await first.ended).toMatch(/exit 105$/);
  expect(await faster.ended).toMatch(/continued with the load of this plan\nexit 105$/);

  const second = send('second');
  await cluster.until(
    'the next run',
    () => cluster.log('a').filter(({ msg }) => msg.startsWith('submitted')).length > 1,
  );
  await cluster.runReaches('running');
  expect(await cloud(destroy, { yes: true }).ended).toMatch(/\nsaved gs:\/\/results\/[^]*exit 0$/);
  expect(await second.ended).toMatch(/exit 105$/);
  expect(await endsOf(gcs)).toEqual(['stopped', 'stopped']);
});
