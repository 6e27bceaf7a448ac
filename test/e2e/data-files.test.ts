import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { TestCluster } from './support/cluster.ts';
import { expectCompleted } from './support/completed-run.ts';
import { type Recorder, startRecorder } from './support/recorder.ts';
import { tutti } from './support/tutti.ts';

const firstRow = 5_000;
const folder = mkdtempSync(join(tmpdir(), 'tutti-data-'));
let cluster: TestCluster;
let recorder: Recorder;
beforeAll(async () => {
  recorder = await startRecorder();
  cluster = await TestCluster.start(3);
});
afterAll(async () => {
  await cluster.stop();
  await recorder.stop();
  rmSync(folder, { recursive: true });
});

const plan = (duration: string, strategy: string): string => `
version: "1.0"
config: { baseUrl: "${recorder.baseUrl}", duration: ${duration} }
load: { model: rps, target: 40 }
scenarios:
  - name: log in
    dataFile: { path: ./data/users.csv, strategy: ${strategy} }
    steps: [{ request: { method: GET, path: "/hit/\${id}" } }]
`;

/** Nearly as large as the files of a plan may be. */
const users = (rows: number, bytes: number): string => {
  const note = 'x'.repeat(Math.floor(bytes / rows) - 6);
  return `id,note\n${Array.from({ length: rows }, (_row, index) => `${firstRow + index},${note}\n`).join('')}`;
};

it('the nodes share the rows of a large file that comes with the plan, and use none twice', async () => {
  mkdirSync(join(folder, 'data'));
  writeFileSync(join(folder, 'plan.yaml'), plan('3s', 'unique'));
  writeFileSync(join(folder, 'data', 'users.csv'), users(4_000, 4 * 1024 * 1024 - 10_000));
  const node = cluster.members.map(({ api }) => `http://${api}`).join(',');
  const ended = await tutti(['submit', join(folder, 'plan.yaml'), '--wait', '--json', '--node', node]);
  const { totals, books } = expectCompleted(ended);
  expect(totals.failedRequests).toBe(0);
  const { numbers } = await recorder.hits();
  expect(numbers).toHaveLength(books.fired);
  // An arrival that was not sent leaves its row unused.
  const rows = numbers.toSorted((a, b) => a - b);
  expect(new Set(rows).size).toBe(rows.length);
  expect(rows[0]).toBeGreaterThanOrEqual(firstRow);
  expect(rows.at(-1)).toBeLessThan(firstRow + 120);
});

it('a client sends a plan and its files as a form', async () => {
  const form = new FormData();
  form.set('plan', new Blob([plan('1s', 'cycle')]), 'plan.yaml');
  const send = (): ReturnType<TestCluster['postTo']> =>
    cluster.postTo('a', '/config', { headers: { 'idempotency-key': 'form' }, body: form });
  const earlier = (await recorder.hits()).numbers.length;
  expect(await send()).toMatchObject({ status: 400, text: expect.stringContaining('dataFile.path') as string });
  form.set('users', new Blob(['id\n7\n']), 'users.csv');
  const { status, text } = await send();
  // The status is 200 if an election made the client send the form again.
  expect([200, 202], text).toContain(status);
  const { run_id: runId } = JSON.parse(text) as { readonly run_id: string };
  // A node that is behind still reports the run before.
  const { books } = await cluster.until('the run to finish', async () => {
    const report = await cluster.report();
    return report.run.id === runId && report.run.state === 'finished' && report;
  });
  expect(books.fired).toBeGreaterThan(0);
  expect((await recorder.hits()).numbers.slice(earlier)).toEqual(Array.from({ length: books.fired }, () => 7));
});
