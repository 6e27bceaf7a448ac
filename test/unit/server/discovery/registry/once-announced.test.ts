import { expect, it } from 'vitest';
import { onceAnnounced, type PlanSource } from '../../../../../node/src/server/plan-source/source.ts';

const plan = { text: 'a plan', submissionId: '1' };

function source(calls: string[]): PlanSource {
  return {
    kind: 'consul-kv',
    sharedBy: 'cluster',
    name: 'it',
    fetch: () => {
      calls.push('fetch');
      return Promise.resolve(plan);
    },
    watch: (since, { onPlan }) => {
      calls.push(`watch since ${since}`);
      onPlan(plan);
      return () => void calls.push('end');
    },
  };
}

const listener = (heard: string[]): Parameters<NonNullable<PlanSource['watch']>>[1] => ({
  onPlan: ({ text }) => void heard.push(text),
  onFailure: () => undefined,
});

it('a source is neither fetched nor watched before Consul has the leader’s tag', async () => {
  const calls: string[] = [];
  const heard: string[] = [];
  const { promise, resolve } = Promise.withResolvers<undefined>();
  const announced = onceAnnounced(source(calls), () => promise.then(() => undefined));
  const fetched = announced.fetch(new AbortController().signal, null);
  const end = announced.watch!('0', listener(heard));
  await new Promise((turn) => setImmediate(turn));
  expect(calls).toEqual([]);
  resolve(undefined);
  expect(await fetched).toEqual(plan);
  expect([calls.sort(), heard]).toEqual([['fetch', 'watch since 0'], ['a plan']]);
  end();
  expect(calls).toContain('end');
});

it('a watch that ends before that never starts, and a source that cannot be watched still cannot', async () => {
  const calls: string[] = [];
  const { promise, resolve } = Promise.withResolvers<undefined>();
  const end = onceAnnounced(source(calls), () => promise.then(() => undefined)).watch!(null, listener([]));
  end();
  resolve(undefined);
  await new Promise((turn) => setImmediate(turn));
  expect(calls).toEqual([]);
  expect(onceAnnounced({ ...source(calls), watch: null }, () => promise.then(() => undefined)).watch).toBeNull();
});
