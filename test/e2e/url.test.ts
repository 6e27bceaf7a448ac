import { afterEach, beforeEach, expect, it } from 'vitest';
import type { PlanSubmission } from '../../node/src/cluster/coordinator/run-service.ts';
import { silentLog } from '../../node/src/lib/log.ts';
import { startApi } from '../../node/src/server/api/server.ts';
import { openTarget } from '../integration/load/run/target.ts';
import { fakeBackend } from '../unit/server/api/fake-backend.ts';
import { planOf } from '../unit/load/plan/a-plan.ts';
import { expectCompleted } from './support/completed-run.ts';
import { tutti } from './support/tutti.ts';

let target: Awaited<ReturnType<typeof openTarget>>;
beforeEach(async () => void (target = await openTarget()));
afterEach(() => target.close());

it('tutti run loads a URL without a plan file', async () => {
  const url = `http://127.0.0.1:${target.port}/a?b=c`;
  const options = [
    '--rate',
    '20',
    '--duration',
    '1',
    '--json',
    '--quiet',
    '--generators',
    '1',
    '--metrics-addr',
    'none',
  ];
  const ended = await tutti(['run', url, ...options]);
  expect(ended.stderr).toBe('');
  const { books } = expectCompleted(ended);
  expect(books).toMatchObject({ planned: 20, answered: books.fired });
  expect(target.requests()).toBe(books.answered);
});

it('tutti submit sends the same plan to a cluster', { tags: 'long' }, async () => {
  const submitted: PlanSubmission[] = [];
  const submit = (submission: PlanSubmission): ReturnType<ReturnType<typeof fakeBackend>['runs']['submit']> => {
    submitted.push(submission);
    return Promise.resolve({ runId: 'run-1', created: true, missing: [] });
  };
  const server = await startApi({
    backend: fakeBackend({ runs: { submit } }),
    host: '127.0.0.1',
    port: 0,
    token: () => null,
    ownNames: new Set<string>(),
    log: silentLog,
  });
  const node = `http://127.0.0.1:${server.address.port}`;
  const ended = await tutti(['submit', 'http://shop.example/a', '--users', '3', '--node', node]).finally(() =>
    server.close(),
  );
  expect(ended).toMatchObject({ code: 0, stdout: 'accepted as run-1\n' });
  expect(submitted.map(({ planText }) => planOf(planText))).toMatchObject([
    { baseUrl: 'http://shop.example', workers: 3, load: { model: 'concurrent' } },
  ]);
});

it('a URL can only have one kind of load', { tags: 'long' }, async () => {
  const ended = await tutti(['run', `http://127.0.0.1:${target.port}/`, '--users', '3', '--rate', '5']);
  expect(ended.code).toBe(104);
  expect(ended.stderr).toContain("'--rate <number>' cannot be used with option '--users <count>'");
  expect(target.requests()).toBe(0);
});
