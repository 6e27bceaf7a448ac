import { describe, expect, it } from 'vitest';
import { result } from '../../../infra/src/cloud/commands/result.ts';
import { settingsOf } from '../../../infra/src/program.ts';
import { GoogleFailure } from '../../../node/src/integrations/google/failure.ts';
import { config } from '../../support/cloud/fake-context.ts';
import { stackOutputs } from '../../support/cloud/outputs.ts';
import { settled } from '../cluster-run/simulated-client.ts';
import { planText as simplePlan } from '../cluster-run/simulated-cluster.ts';
import { buckets, planUrl } from './buckets.ts';
import { planText, rowsOf } from './stack.ts';
import { Stack } from './test-stack.ts';

const long = { tags: 'long' };
const keys = { baseline: 'lastPassed' };

describe('with lastPassed', () => {
  it('a run with a laxer threshold becomes the baseline only once it is accepted', async () => {
    const stack = new Stack({ keys });
    await stack.deploy();
    const threshold = 'metric: responseTime, expect: p50 < baseline + 700ms';
    const lax = await stack.deploy({ revision: 2, responseMs: 600, threshold });
    expect([lax.exitCode, (await stack.deploy({ revision: 3, threshold: undefined })).exitCode]).toEqual([0, 99]);
    stack.accept(lax);
    expect((await stack.deploy({ revision: 4 })).exitCode).toBe(0);
  });

  it('a broken run with another load is no baseline, even if it is accepted', async () => {
    const stack = new Stack({ keys });
    await stack.deploy();
    stack.accept(await stack.deploy({ revision: 2, rate: 9, responseMs: 5, isBroken: true }));
    expect((await stack.deploy({ revision: 3, rate: 5, responseMs: 100, isBroken: false })).exitCode).toBe(0);
  });
});

describe('the baseline', () => {
  it('is the last test that passed, and no upload', async () => {
    const stack = new Stack({ keys });
    expect((await stack.deploy()).summary).toMatch(/^Passed: 1 of 2 thresholds passed, 1 skipped \(revision-1, run-/);
    expect((await stack.deploy({ revision: 2, responseMs: 140 })).summary).toContain('4 of 4 thresholds passed');
    expect((await stack.deploy({ revision: 3, responseMs: 300 })).exitCode).toBe(99);
    await stack.upload();
    expect((await stack.deploy({ revision: 4, rate: 9 })).summary).toMatch(/^Failed: .*the load has changed/);
    const fifth = await stack.deploy({ revision: 5, rate: 5, responseMs: 200 });
    expect([fifth.exitCode, fifth.printed]).toEqual([0, expect.stringContaining('the baseline is revision-2')]);
  });

  it('sets no limit for a region whose removal was accepted', long, async () => {
    const stack = new Stack({ keys, regions: 4 });
    await stack.deploy();
    stack.kill('n3');
    stack.accept(await stack.deploy({ revision: 2, regions: 3 }));
    expect((await stack.deploy({ revision: 3 })).summary).toMatch(/^Passed: 4 of 4 thresholds/);
  });

  it('is no run that lasted into the next deployment', long, async () => {
    const stack = new Stack({ keys, seconds: 20 });
    (await stack.begin()).cancel();
    expect((await stack.deploy({ revision: 2, responseMs: 500, rate: 6 })).exitCode).toBe(0);
    expect((await stack.deploy({ revision: 3, rate: 5 })).summary).toContain('from 6 iterations/s to 5');
  });

  it('is no run that measured a revision whose update failed, nor does that run pass a rollback', long, async () => {
    const stack = new Stack({ keys, seconds: 20 });
    (await stack.begin()).cancel();
    await stack.deploy({ revision: 2, responseMs: 600 }, { fails: true });
    expect((await stack.deploy({ revision: 1 })).summary).toMatch(/^Failed: another revision was deployed/);
    expect((await stack.deploy({ revision: 2 })).printed).toContain('no test of this stack has passed');
  });

  it("is no upload that looks like the stack's", long, async () => {
    const stack = new Stack({ keys });
    await stack.deploy();
    const { metadata } = (await stack.storage.versions(buckets.config, 'plan.yaml')).at(-1)!;
    await stack.deploy({ revision: 2, responseMs: 500 });
    for (const more of [{ metadata }, { cacheControl: 'no-store' }]) {
      stack.storage.put(buckets.config, 'plan.yaml', planText(stack.checkout), more);
      await stack.pass(25_000);
    }
    expect([(await stack.deploy({ revision: 3 })).exitCode, stack.runs]).toEqual([99, 5]);
  });

  it('may be a result of 0.6.0 or the link to a report, and no load starts if it cannot be read', long, async () => {
    const stack = new Stack();
    const { link } = await stack.deploy({}, { asReleased: true });
    expect(link).toMatch(/^https:\/\/storage.cloud.google.com\/results\/.*\.html$/);
    const unread = await stack.deploy({ revision: 2, responseMs: 200, keys: { baseline: 'gs://results/none.json' } });
    expect(await stack.deploy({ keys: {} }, { onlyProgram: true })).toMatchObject({ verdict: 'unknown', failures: [] });
    await stack.pass(20_000);
    expect([unread.exitCode, stack.runs]).toEqual([104, 1]);
    expect((await stack.deploy({ keys: { baseline: link } })).exitCode).toBe(99);
    expect([(await stack.deploy()).exitCode, stack.runs]).toEqual([99, 2]);
    expect((await stack.deploy({ revision: 3, keys })).exitCode).toBe(99);
  });
});

it('a region, the new keys, a preview and a reload keep the outcome of a test', async () => {
  const stack = new Stack();
  const { summary } = await stack.deploy();
  const changes = { regions: 4, keys: { ...keys, label: 'other', uploadVariables: false } };
  expect((await stack.deploy(changes, { preview: true })).summary).toBe(summary);
  expect(await stack.deploy()).toMatchObject({
    summary,
    printed: expect.stringContaining('before the stack had us-west1, this value of tutti:baseline') as unknown,
  });
  await stack.pass(20_000);
  expect(stack.records().map(({ state, label }) => [state, label])).toEqual([
    ['started', 'revision-1'],
    ['ended', 'revision-1'],
  ]);
  stack.storage.put(buckets.config, 'pages.csv', rowsOf('page-other'));
  await settled(stack.sim, stack.deliveries.get('n0')!.reload());
  await stack.pass(15_000);
  expect([stack.runs, (await stack.deploy()).summary]).toEqual([2, summary]);
  expect(await settled(stack.sim, stack.up({ revision: 2 }, { preview: true }).outcome)).toBe('unknown');
  expect(JSON.stringify([...stack.storage.objects, await stack.storage.versions(buckets.config, '')])).not.toContain(
    'trigger-',
  );
});

it('waits out an earlier run of any length, and shows only the figures of its own', long, async () => {
  const stack = new Stack({ seconds: 1_400, rate: 1 });
  (await stack.begin()).cancel();
  expect((await stack.deploy({ revision: 2, seconds: 20, rate: 5, keys: { waitMinutes: 1 } })).verdict).toBe('timeout');
  const { exitCode, statuses } = await stack.deploy({ keys: {} });
  expect(exitCode).toBe(0);
  const shown = statuses.map(({ figures, hints }) => [...figures, ...hints].join(', '));
  expect(shown[0]).toMatch(/^queued behind run-\S+, 22 min \d+ s left, to stop: echo stop all \|/);
  expect(shown).toContainEqual(
    expect.stringMatching(/^\d+ s left, [\d.]+\/s, p95 \S+ ms, 0 failed, to stop: echo stop \|.*Ctrl-C$/),
  );
});

describe('a node that does not come', () => {
  it('delays a test for five minutes, fails it by its region, and tops the result of an upload', long, async () => {
    const stack = new Stack();
    await stack.deploy();
    const late = await stack.deploy({ revision: 2, regions: 4 }, { bootMs: 900_000 });
    expect(late).toMatchObject({
      verdict: 'degraded',
      exitCode: 121,
      summary: expect.stringContaining('no load came from region us-west1') as unknown,
    });
    expect(late.printed).toContain('waiting for nodes in us-west1');
    await stack.upload();
    const { context } = stack.command();
    const outputs = () => Promise.resolve({ ...stackOutputs, plan: planUrl, results: `gs://${buckets.results}` });
    const asked = result.run({ ...context, engine: { ...context.engine, outputs } }, [], {
      wait: true,
      test: true,
      timeout: '60',
    });
    expect(await settled(stack.sim, asked, Infinity)).toBe(121);
    expect(stack.records().at(-1)).toMatchObject({
      exitCode: 121,
      message: expect.stringMatching(/^.*us-west1/) as unknown,
    });
  });

  it('fails nothing if it is a Spot node, and its region has another', long, async () => {
    const runtime = { ...config.runtime, spot: true };
    expect((await new Stack({ keys: { runtime, loadNodesPerRegion: 1 } }).deploy()).exitCode).toBe(0);
  });

  it('does not keep a stop from cancelling the test', long, async () => {
    const stack = new Stack();
    await stack.deploy();
    const update = stack.up({ revision: 2, regions: 4 }, { bootMs: 60_000 });
    await stack.pass(30_000);
    stack.storage.put(buckets.config, 'plan.yaml.stop', 'stop');
    expect((await stack.end(update)).verdict).toBe('superseded');
    await stack.pass(60_000);
    expect(stack.runs).toBe(1);
  });
});

it('uploads a test once, even if the response to the upload is lost', async () => {
  const stack = new Stack();
  const { write } = stack.storage;
  stack.storage.write = async (...given) => {
    const stored = await write(...given);
    if (stored.name === 'plan.yaml') throw new GoogleFailure('transient', 'no response');
    return stored;
  };
  expect((await stack.deploy()).exitCode).toBe(0);
  expect(
    (await stack.storage.versions(buckets.config, 'plan.yaml')).filter(({ name }) => name === 'plan.yaml'),
  ).toHaveLength(1);
});

it('a queued test does not run once the stack has no plan', long, async () => {
  const stack = new Stack({ seconds: 30 });
  (await stack.begin()).cancel();
  const queued = stack.up({ revision: 2 });
  await stack.pass(15_000);
  stack.storage.put(
    buckets.config,
    'plan.yaml.profiles/',
    JSON.stringify(settingsOf({ ...config, plan: undefined }, buckets.live)),
  );
  expect([(await stack.end(queued)).verdict, stack.runs]).toEqual(['superseded', 1]);
});

it('a test waits for a run that a client submits just before its start', long, async () => {
  const stack = new Stack();
  await stack.deploy();
  const update = stack.up({ revision: 2 });
  // The leader notes the id of the test's run when it checks for a stop, which is its last step but one.
  const stoppable = () => stack.sim.leader()!.consensus.replicated.state().journal!.marks.stoppableRun;
  await stack.sim.until(() => stoppable() === null);
  await stack.sim.until(() => stoppable() !== null);
  await stack.sim.submit(simplePlan(5, 3), stack.sim.leader()!.id);
  expect([(await stack.end(update)).exitCode, stack.runs]).toEqual([0, 3]);
});

describe('a large stack', { tags: 'soak' }, () => {
  it('tests from all of 30 regions that were added late, and fails without one of them', async () => {
    const stack = new Stack({ keys, rate: 60 });
    await stack.deploy();
    stack.accept(await stack.deploy({ revision: 2, regions: 30 }, { bootMs: 60_000 }));
    expect(new Set(stack.hits.map(({ region }) => region)).size).toBe(30);
    expect((await stack.deploy({ revision: 3 })).summary).toMatch(/^Passed: 31 of 31 thresholds/);
    stack.kill('n29');
    expect((await stack.deploy({ revision: 4 })).summary).toContain('no load came from region');
  });

  it('reads no more objects for its 300th test than for its first ones', async () => {
    const stack = new Stack({ keys, seconds: 1 });
    const reads: number[] = [];
    for (let revision = 1; revision <= 300; revision++) {
      const before = stack.storage.reads;
      const { exitCode, printed } = await stack.deploy({ revision });
      expect([exitCode, Number(/the baseline is revision-(\d+)/.exec(printed)?.[1] ?? 0)]).toEqual([0, revision - 1]);
      reads.push(stack.storage.reads - before);
    }
    expect(Math.min(...reads.slice(-10))).toBeLessThanOrEqual(Math.max(...reads.slice(0, 10)));
    expect(stack.runs).toBe(300);
  });
});
