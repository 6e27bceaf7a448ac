// The cases that the histories of revisions.ts do not draw.
import { expect, it, vi } from 'vitest';
import { buckets } from './buckets.ts';
import { Stack } from './test-stack.ts';

const keys = { baseline: 'lastPassed' };

it('a broken run is no baseline, and a slow one can be accepted', async () => {
  const stack = new Stack({ keys, responseMs: 300 });
  await stack.deploy();
  expect((await stack.deploy({ revision: 2, responseMs: 5, isBroken: true })).printed).toContain(
    'does not become the baseline',
  );
  expect((await stack.deploy({ revision: 1, responseMs: 300, isBroken: false })).exitCode).toBe(0);
  const slow = await stack.deploy({ revision: 3, responseMs: 600 });
  stack.storage.put(buckets.config, 'plan.yaml.accepted/run-typo', '');
  expect((await stack.deploy()).printed).toMatch(/"run-typo" was accepted, but[^]*exit code 99/);
  stack.accept(slow);
  expect((await stack.deploy()).summary).toMatch(/^Accepted on 1970-01-01/);
  expect((await stack.deploy({ revision: 4 })).exitCode).toBe(0);
});

it('says that a broken run is no baseline, although it is accepted', async () => {
  const stack = new Stack({ keys });
  await stack.deploy();
  stack.accept(await stack.deploy({ revision: 2, rate: 9, isBroken: true }));
  expect((await stack.deploy()).printed).toMatch(/^Accepted on [^]*does not become the baseline, because far more/m);
});

it('a stack that gains a threshold on the baseline starts from the last pass with its load', async () => {
  const stack = new Stack({ threshold: 'metric: failedRequests, expect: share < 1%' });
  await stack.deploy();
  expect((await stack.deploy({ revision: 2, rate: 9, responseMs: 600 })).printed).not.toContain('baseline');
  const gated = await stack.deploy({ revision: 3, rate: 5, threshold: undefined });
  expect(gated.printed).toMatch(/the baseline is revision-1[^]*exit code 99/);
  expect((await stack.deploy({ revision: 4, rate: 9 })).summary).toContain('the load has changed');
});

it('a plan without a threshold on the baseline says so, and sets only the first baseline', async () => {
  const stack = new Stack({ keys, threshold: 'metric: failedRequests, expect: share < 1%' });
  await stack.deploy();
  expect((await stack.deploy({ revision: 2, responseMs: 600 })).printed).toContain('NOT COMPARED: the plan has no');
  for (const revision of [3, 4])
    expect((await stack.deploy({ revision, threshold: undefined })).summary).toContain('must be below 150 ms');
});

it.for([
  [{ regions: 4 }, 'now also comes from us-west1'],
  [{ threshold: 'metric: responseTime, outcome: failed, expect: p50 < baseline + 1%' }, 'has no limit'],
  [{ threshold: 'metric: requests, expect: count >= baseline', seconds: 9 }, 'compares a count'],
  [{ thinkTime: '1s' }, 'pauses have changed'],
] as const)('%j fails until it is accepted, also for tutti cloud result', async ([changes, reason]) => {
  const stack = new Stack({ keys });
  await stack.deploy();
  const failed = await stack.deploy({ revision: 2, ...changes });
  expect([failed.exitCode, failed.summary]).toEqual([99, expect.stringContaining(reason)]);
  expect(await stack.follow()).toBe(99);
  stack.accept(failed);
  expect([await stack.follow(), (await stack.deploy()).exitCode, stack.runs]).toEqual([0, 0, 2]);
});

it('a test does not pass because a checkout without the key has started it first', async () => {
  const stack = new Stack({ keys });
  await stack.deploy();
  await stack.deploy({ revision: 2, responseMs: 600, keys: {} });
  expect([(await stack.deploy({ keys })).exitCode, await stack.follow(), stack.runs]).toEqual([99, 99, 2]);
});

it('a pass without the threshold on the baseline does not replace the baseline', async () => {
  const stack = new Stack();
  await stack.deploy();
  const threshold = 'metric: failedRequests, expect: share < 1%';
  expect((await stack.deploy({ revision: 2, responseMs: 600, threshold })).exitCode).toBe(0);
  const { printed } = await stack.deploy({ revision: 3, threshold: undefined });
  expect(printed).toMatch(/the baseline is revision-1[^]*exit code 99/);
});

it('strictBaseline changes nothing, also in a stack without a baseline', async () => {
  const stack = new Stack({ keys: { strictBaseline: true }, threshold: 'metric: failedRequests, expect: share < 1%' });
  const { exitCode, printed } = await stack.deploy();
  expect([exitCode, printed]).toEqual([0, expect.not.stringMatching(/baseline/i)]);
});

it('a run that a region has left early fails until it is accepted', async () => {
  const stack = new Stack({ keys, seconds: 40 });
  await stack.deploy();
  const update = await stack.begin({ revision: 2 });
  void stack.sim.end('n2');
  const failed = await stack.end(update);
  expect([failed.verdict, failed.exitCode]).toEqual(['valid', 99]);
  expect(failed.summary).toMatch(/took part in only \d+ % of the run/);
  stack.accept(failed);
  expect((await stack.deploy()).exitCode).toBe(0);
});

it('a removed region is a change of load', async () => {
  const stack = new Stack({ keys, regions: 4 });
  await stack.deploy();
  expect((await stack.deploy({ revision: 2, regions: 3 })).summary).toMatch(/^Failed.*no longer comes from us-west1/);
});

it('deleting the old versions of the plan does not make the next test the first', async () => {
  const stack = new Stack({ keys });
  await stack.deploy();
  await stack.upload();
  const { versions } = stack.storage;
  vi.spyOn(stack.storage, 'versions').mockImplementation(async (...names) =>
    (await versions(...names)).filter(({ isLive }) => isLive),
  );
  expect((await stack.deploy({ revision: 2, responseMs: 600 })).summary).toContain('the baseline is gone');
});

it('a run that its threshold on the baseline has cut short cannot be accepted', async () => {
  const threshold = 'metric: responseTime, expect: max < baseline + 50%, abortOnFail: true';
  const stack = new Stack({ keys, seconds: 60, threshold });
  await stack.deploy();
  expect((await stack.deploy({ revision: 2, responseMs: 600 })).printed).toContain('cannot be accepted: abortOnFail');
});

it('a clean-up is noticed even if no update has waited for the result', async () => {
  const stack = new Stack({ keys, seconds: 20 });
  (await stack.begin()).cancel();
  await stack.pass(60_000);
  for (const machine of stack.machines.all) stack.machines.powerOff(machine);
  await stack.pass(900_000);
  await stack.storage.removeAll(buckets.results, '');
  expect([(await stack.deploy()).verdict, stack.machines.asked.start]).toEqual(['lost', 0]);
  expect((await stack.deploy({ revision: 2, responseMs: 600 })).summary).toContain('the baseline is gone');
});

it('a preview and its update give the same reason for a run', async () => {
  const stack = new Stack();
  for (const [changes, replace, reason] of [
    [{}, false, "a run, because this is the stack's first test"],
    [{ regions: 4 }, false, 'no new run'],
    [{}, true, 'a run, because it replaces the test'],
    [{ revision: 2 }, false, 'a run, because the revision or a trigger'],
    [{ path: 'other' }, false, 'a run, because the plan or a variable'],
    [{ page: 'other' }, false, 'a run, because a file'],
  ] as const)
    for (const preview of [true, false])
      expect((await stack.deploy(changes, { preview, replace })).printed).toContain(`this update starts ${reason}`);
});

it('only a result that is gone keeps the pools of Cloud Run from starting', async () => {
  const stack = new Stack();
  const stay = async (changes = {}) =>
    (await stack.deploy(changes, { hasPools: true })).printed.includes('pools stay stopped');
  expect([await stay(), await stay()]).toEqual([false, false]);
  await stack.storage.removeAll(buckets.results, '');
  expect([await stay(), await stay({ revision: 2 })]).toEqual([true, false]);
});
