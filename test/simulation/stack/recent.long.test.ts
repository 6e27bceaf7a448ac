// The cases of `baseline: recent` and `revision` that the histories of revisions.ts do not draw.
import { expect, it } from 'vitest';
import { buckets } from './buckets.ts';
import { Stack } from './test-stack.ts';

const keys = { baseline: 'recent' };
const older = { baseline: 'lastPassed', strictBaseline: true } as const;

/** Deploys one revision for each of these response times, numbered from `first`. */
async function deployAll(stack: Stack, timesMs: readonly number[], first = 1) {
  const all = [];
  for (const [at, responseMs] of timesMs.entries()) all.push(await stack.deploy({ revision: first + at, responseMs }));
  return all;
}

const codesOf = (all: readonly { readonly exitCode: number }[]) => all.map(({ exitCode }) => exitCode);
const acceptPass = (stack: Stack, { summary }: { readonly summary: string }) =>
  stack.storage.put(buckets.config, `plan.yaml.accepted/${/run-[^)]+/.exec(summary)![0]}`, '');

it.for([
  [keys, [0, 0, 0, 0, 0, 99]],
  [older, [0, 0, 0, 99, 99, 99]],
] as const)('under %j, the revisions after a lucky run end with %j', async ([given, codes]) => {
  expect(codesOf(await deployAll(new Stack({ keys: given }), [100, 100, 60, 100, 100, 160]))).toEqual(codes);
});

it('a stack with the older keys changes over without a run, and keeps its passes', async () => {
  const stack = new Stack({ keys: older });
  await deployAll(stack, [100, 110, 60]);
  const changed = await stack.deploy({ keys: { ...keys, revision: 'trigger-3' } });
  expect([changed.exitCode, stack.runs]).toEqual([0, 3]);
  const slow = await stack.deploy({ revision: 4, responseMs: 160, keys });
  expect(slow.printed).toMatch(/the median of revision-3 .*, revision-2 .*, revision-1 [^]*must be below 15[01] ms/);
  // That test had the label and the trigger, and one run as its baseline.
  for (const revision of ['revision-2', 'trigger-2']) {
    await stack.deploy({ responseMs: 700, keys: { ...keys, revision: `before ${revision}` } });
    const back = await stack.deploy({ responseMs: 160, keys: { ...keys, revision } });
    expect([back.exitCode, back.printed]).toEqual([
      99,
      expect.stringMatching(/that time\nthe baseline is revision-1 /),
    ]);
  }
});

it('triggers add to the revision, and a repeated job is no rollback', async () => {
  const stack = new Stack({ keys });
  await deployAll(stack, [100, 140]);
  const again = await stack.deploy({ keys: { ...keys, triggers: ['attempt 2'] } });
  expect([stack.runs, again.summary]).toEqual([3, expect.stringContaining('(revision-2, ')]);
  expect(again.printed).toMatch(/^the baseline is the median of revision-2 .*, revision-1 /m);
});

it('a rollback is tested against its baseline of that time, and the stack goes on from there', async () => {
  const stack = new Stack({ keys });
  await deployAll(stack, [300, 300, 100, 100, 100]);
  expect((await stack.deploy({ revision: 2, responseMs: 500 })).exitCode).toBe(99);
  expect((await stack.deploy({ responseMs: 300 }, { replace: true })).exitCode).toBe(0);
  expect(codesOf(await deployAll(stack, [310, 500], 6))).toEqual([0, 99]);
});

it('an old stack file is announced as a rollback, and naming the real revision undoes it', async () => {
  const stack = new Stack({ keys });
  const usual = await deployAll(stack, [300, 100, 100, 100, 100]);
  expect(usual.map(({ printed }) => printed).join()).not.toContain('goes back');
  for (const options of [{ preview: true }, { keepsService: true }])
    expect((await stack.deploy({ revision: 1 }, options)).printed).toContain('back from revision-5 to revision-1,');
  expect((await stack.deploy({ revision: 5 })).exitCode).toBe(0);
  expect((await stack.deploy({ revision: 6, responseMs: 280 })).exitCode).toBe(99);
});

it.for([undefined, 'metric: failedRequests, expect: share < 1%'])(
  'a page that comes in the middle of each run needs one acceptance, with the threshold %s',
  async (threshold) => {
    const stack = new Stack({ threshold, seconds: 20 });
    let attempt = 0;
    const job = async (laterBytes: number) => {
      stack.sim.target.bodyBytes = 12_000;
      const update = await stack.begin({ keys: { ...keys, triggers: [`attempt ${++attempt}`] } });
      await stack.pass(14_000);
      stack.sim.target.bodyBytes = laterBytes;
      stack.service = { ...stack.service, responseMs: 20 };
      return stack.end(update);
    };
    const first = await job(600);
    expect(first.exitCode).toBe(99);
    stack.accept(first);
    expect((await job(600)).printed).toContain('the test passes, because such responses were accepted');
    expect(codesOf([await job(620), await job(100)])).toEqual([0, 99]);
  },
);

it('a rollback to the first revision is compared with its own run', async () => {
  const stack = new Stack({ keys });
  await deployAll(stack, [100, 140]);
  expect((await stack.deploy({ revision: 1, responseMs: 160 })).exitCode).toBe(99);
});

it.for([undefined, 'metric: failedRequests, expect: share < 1%'])(
  'empty pages fail until they are accepted, with the threshold %s',
  async (threshold) => {
    const stack = new Stack({ keys, threshold, seconds: 8 });
    const deploy = (revision: number, bodyBytes: number, responseMs: number) => {
      stack.sim.target.bodyBytes = bodyBytes;
      return stack.deploy({ revision, responseMs });
    };
    expect((await deploy(1, 12_000, 100)).printed).not.toContain('WARNING');
    const empty = await deploy(2, 0, 4);
    expect([empty.exitCode, await stack.follow()]).toEqual([99, 99]);
    expect(empty.printed).toMatch(/^FAILED: step "page" may have got the wrong page[^]*response\.bodyBytes > \d+/m);
    expect(empty.printed).not.toMatch(/passed:|passes/i);
    expect((await deploy(3, 12_000, 100)).exitCode).toBe(0);
    stack.accept(await deploy(4, 0, 4));
    expect((await deploy(5, 0, 4)).summary).toMatch(/^Passed: /);
  },
);

it('under the older keys, empty pages fail too, until the run is accepted', async () => {
  const stack = new Stack({ keys: older, seconds: 8 });
  stack.sim.target.bodyBytes = 12_000;
  await stack.deploy();
  stack.sim.target.bodyBytes = 0;
  const failed = await stack.deploy({ revision: 2, responseMs: 4 });
  expect([failed.exitCode, failed.printed]).toEqual([99, expect.stringContaining('step "page" may have got')]);
  stack.accept(failed);
  expect((await stack.deploy()).exitCode).toBe(0);
});

it('an update that fails as not compared has one outcome and one next step', async () => {
  const stack = new Stack({ keys });
  await stack.deploy();
  const failed = await stack.deploy({ revision: 2, rate: 9 });
  expect(failed.printed).toMatch(/^FAILED: nothing was compared, because the load has changed/m);
  expect(failed.printed).not.toMatch(/PASSED|Passed|tutti:baseline|--baseline|--replace|pulumi up/);
  expect(failed.printed).toMatch(/\nto accept this run: .*\nthen repeat this update, with the same revision$/);
  stack.accept(failed);
  expect((await stack.deploy()).printed).toMatch(/^ACCEPTED ON /m);
});

it('an added region fails until it is accepted', async () => {
  const stack = new Stack({ keys });
  await stack.deploy();
  await stack.deploy({ regions: 4 });
  const failed = await stack.deploy({ revision: 2 });
  expect([failed.exitCode, failed.printed]).toEqual([99, expect.stringContaining('also comes from us-west1, so')]);
  stack.accept(failed);
  expect((await stack.deploy({ revision: 3 })).printed).not.toMatch(/comes from|exit code/);
});

it('says what an acceptance of an older run does', async () => {
  const [recent, last] = [new Stack({ keys }), new Stack({ keys: older })];
  for (const stack of [recent, last]) acceptPass(stack, (await deployAll(stack, [100, 110, 120]))[1]!);
  expect((await recent.deploy({ revision: 4 })).printed).toMatch(/median of revision-3 \S+, revision-2 \S+, which/);
  expect((await last.deploy({ revision: 4 })).printed).toMatch(/was accepted, but is not the baseline, because later/);
  recent.storage.put(buckets.config, 'plan.yaml.accepted/run-typo', '');
  expect((await recent.deploy({ revision: 5 })).printed).toMatch(/"run-typo" was accepted, .* no run of this stack/);
  expect((await recent.deploy({ revision: 6 })).printed).not.toContain('was accepted');
});

it.for([
  ['passes', {}, 0],
  ['fails', { responseMs: 900 }, 99],
  ['has no threshold on the baseline', { threshold: 'metric: failedRequests, expect: share < 1%' }, 0],
] as const)('cancelled first updates lose no baseline if the next test %s', async ([, changes, exitCode]) => {
  const stack = new Stack({ keys });
  for (const path of ['typo', 'tpyo']) {
    const cancelled = stack.up({ path }, { bootMs: 90_000 });
    await stack.pass(20_000);
    cancelled.cancel();
  }
  const first = await stack.deploy({ path: 'shop', ...changes });
  expect([first.exitCode, first.printed]).toEqual([exitCode, expect.stringContaining('NOT COMPARED')]);
  await stack.pass(900_000);
  expect((await stack.deploy({ revision: 2, responseMs: 100, threshold: undefined })).exitCode).toBe(0);
});

it('a first run that a region has left passes, and is no baseline', async () => {
  const stack = new Stack({ keys, seconds: 40 });
  const update = await stack.begin();
  void stack.sim.end('n2');
  const first = await stack.end(update);
  expect([first.exitCode, first.printed]).toEqual([0, expect.stringContaining('does not become the baseline')]);
  stack.boot('n2');
  expect((await stack.deploy({ revision: 2 })).printed).toContain('NOT COMPARED');
});
