// Goes on from the buckets that 0.9.0 has really written.
import { expect, it } from 'vitest';
import { buckets } from './buckets.ts';
import { restoreRelease } from './released-stacks.ts';
import type { Checkout } from './stack.ts';
import { Stack } from './test-stack.ts';

/** Runs the first update with this release, which must start nothing and keep the outcome that 0.9.0 gave. */
async function upgrade(name: string, changes: Partial<Checkout> = {}) {
  const stack = new Stack();
  const { exitCode } = await restoreRelease(stack, name);
  const plan = await stack.storage.stat(buckets.config, 'plan.yaml');
  const first = await stack.deploy(changes);
  expect([first.exitCode, first.printed]).toEqual([exitCode, expect.stringContaining('OLD RESULT')]);
  expect(await stack.follow()).toBe(exitCode);
  expect([await stack.storage.stat(buckets.config, 'plan.yaml'), stack.machines.asked.start]).toEqual([plan, 0]);
  return { stack, first };
}

const baselineIn = ({ printed }: { readonly printed: string }) =>
  /^the baseline is .*/m.exec(printed)?.[0].match(/revision-\d+/g);

it('recent goes back to the accepted run, also without the lines that are now defaults', async () => {
  const { stack, first } = await upgrade('recent', { keys: {}, namesRevision: true });
  expect(first.printed).not.toContain('applies from the next test');
  const slow = await stack.deploy({ revision: 5, responseMs: 500, each: undefined });
  expect([slow.exitCode, baselineIn(slow)]).toEqual([99, ['revision-4', 'revision-3']]);
  expect(slow.printed).toMatch(/FAILED .*p50 < 48\dms \(region us-east1\)/);
  const sound = await stack.deploy({ revision: 6, responseMs: 450 });
  expect([sound.exitCode, sound.printed]).toEqual([0, expect.stringContaining('last accepted run, revision-3')]);
  expect(baselineIn(await stack.deploy({ revision: 7 }))).toEqual(['revision-6', 'revision-4', 'revision-3']);
  const back = await stack.deploy({ revision: 2, responseMs: 200 });
  expect([back.exitCode, baselineIn(back)]).toEqual([99, ['revision-1']]);
});

it('a laxer margin than that of 0.9.0 does not replace the baseline', async () => {
  const { stack } = await upgrade('recent');
  await stack.deploy({ revision: 5, responseMs: 700, threshold: 'metric: responseTime, expect: p50 < baseline + 1s' });
  expect(baselineIn(await stack.deploy({ revision: 6 }))).toEqual(['revision-4', 'revision-3']);
});

it.for(['another load', 'too slow'])('a failure for %s stays one until it is accepted', async (name) => {
  const { stack, first } = await upgrade(name);
  stack.accept(first);
  expect([(await stack.deploy()).exitCode, stack.runs]).toEqual([0, 0]);
  const next = await stack.deploy({ revision: 3 });
  expect([next.exitCode, baselineIn(next)]).toEqual([0, ['revision-2']]);
});

it('a lenient lastPassed starts from the last pass with its load, and is strict from then on', async () => {
  const { stack, first } = await upgrade('lenient');
  expect(first.printed).toContain('before the stack had a strict baseline');
  const slow = await stack.deploy({ revision: 4, rate: 5, responseMs: 300 });
  expect([slow.exitCode, baselineIn(slow)]).toEqual([99, ['revision-2']]);
  expect((await stack.deploy({ revision: 5, rate: 9 })).summary).toMatch(/^Failed: .*the load has changed/);
  expect((await stack.deploy({ revision: 6, rate: 5, responseMs: 200 })).exitCode).toBe(0);
});

it('a stack without tutti:baseline is compared with the passes that it has', async () => {
  const { stack, first } = await upgrade('no baseline');
  expect(first.printed).toContain('before the stack had a baseline; that applies from the next test');
  const slow = await stack.deploy({ revision: 4, responseMs: 200 });
  expect([slow.exitCode, baselineIn(slow)]).toEqual([99, ['revision-3', 'revision-2', 'revision-1']]);
  expect((await stack.deploy({ revision: 5, responseMs: 150 })).exitCode).toBe(0);
});

it('a test that a checkout without the keys has started does not turn into a pass', async () => {
  const { stack, first } = await upgrade('stale checkout');
  expect(first.summary).toMatch(/^Failed: an update without a strict baseline/);
  const next = await stack.deploy({ revision: 3 });
  expect([next.exitCode, baselineIn(next)]).toEqual([99, ['revision-1']]);
});
