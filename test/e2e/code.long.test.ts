import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import { selfSigned } from '../integration/load/generator/self-signed.ts';
import { expectCompleted } from './support/completed-run.ts';
import { clusterForTest } from './support/for-test.ts';
import { planFile } from './support/plan-file.ts';
import { tutti } from './support/tutti.ts';

let folder: string;
let baseUrl: string;
let paths: string[];
const allowed = { PLAN_ALLOW_CODE: 'true' };
const runFlags = ['--allow-code', '--json', '--metrics-addr', 'none', '--generators'];

/** What the code has noted, in any process. */
const notes = (): readonly string[] =>
  existsSync(join(folder, 'notes')) ? readFileSync(join(folder, 'notes'), 'utf8').trim().split('\n') : [];

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'tutti-code-'));
  paths = [];
  const target = createServer(selfSigned, ({ url }, response) => {
    paths.push(url!);
    setTimeout(() => response.end(), 10);
  });
  await once(target.listen(0, '127.0.0.1'), 'listening');
  baseUrl = `https://127.0.0.1:${(target.address() as AddressInfo).port}`;
  writeFileSync(
    join(folder, 'note.ts'),
    `import { appendFileSync } from 'node:fs';
    export const note = ({ text }: { text: string }) => appendFileSync('${folder}/notes', text + '\\n');
    note({ text: 'loaded' });`,
  );
  writeFileSync(
    join(folder, 'helpers.ts'),
    `export { note } from './note';
    export const salt = () => Buffer.from('salt');
    export function next(_: unknown, { user, state, record }) {
      record('tokens', 2);
      return user + '-' + (state.count = (state.count ?? 0) + 1);
    }
    export async function hash() {
      await 0;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 400);
      setTimeout(() => Promise.reject(new Error('forgotten')), 50);
    }
    export const hang = () => new Promise(() => {});`,
  );
  return () => {
    target.close();
    rmSync(folder, { recursive: true, force: true });
  };
});

const planWith = (rest: string, config = 'duration: 5m'): string =>
  planFile(
    folder,
    `version: "1.0"
config: { baseUrl: "${baseUrl}", skipTlsVerify: true, ${config} }
code: helpers.ts
metrics: { tokens: { type: count } }
${rest}`,
  );

const everywhere = (load: string, more = ''): string =>
  planWith(`load: ${load}
setup: [{ call: salt, as: salt }]
teardown: [{ call: note, with: { text: teardown } }]
thresholds: [{ metric: tokens, expect: count > 0 }]
scenarios:
  - name: s
    onStart: [{ call: next }]
    steps: [{ call: next, as: n, measured: true }, { request: { method: GET, path: '/\${string(salt)}/\${n}' } }]
    onStop: [{ call: next, as: n }, { call: note, with: { text: 'stop \${n}' } }]
${more}`);

it('no command runs code without the permission, and with it, code runs in every list of steps', async () => {
  let plan = everywhere('{ model: rps, target: 5 }');
  expect((await tutti(['validate', plan])).stdout).toContain('helpers.ts, note.ts; runs only with --allow-code');
  for (const command of [['run'], ['try'], ['capacity', '--max', '10']])
    expect((await tutti([...command, plan])).stderr).toContain('this machine does not allow code');
  expect([notes(), paths]).toEqual([[], []]);

  plan = everywhere('{ model: concurrent, users: 2, iterationsPerUser: 2 }');
  const report = expectCompleted(await tutti(['run', plan, ...runFlags, '2']));
  expect(paths.toSorted()).toEqual(['/salt/0-2', '/salt/0-3', '/salt/1-2', '/salt/1-3']);
  expect(notes().toSorted()).toEqual(['loaded', 'loaded', 'stop 0-4', 'stop 1-4', 'teardown']);
  expect(report.scenarios[0]!.steps).toMatchObject([{ kind: 'call', requests: 4 }, { requests: 4 }]);
  expect(report.thresholds).toMatchObject([{ actual: 16 }]);
  expect((await tutti(['try', '--allow-code', plan])).stdout).toContain('- call next: n = 0-3');
});

it('the result names the functions that block, leak and hang, and does not blame the target', async () => {
  const get = '{ request: { method: GET, path: / } }';
  const plan = planWith(
    `scenarios:
  - { name: slow, load: { model: concurrent, users: 1 }, steps: [{ call: hash }, ${get}] }
  - { name: stuck, load: { model: concurrent, users: 1 }, steps: [{ call: hang, timeout: 1s }, ${get}] }`,
    'duration: 2s',
  );
  const { stdout, stderr } = await tutti(['run', plan, ...runFlags, '1']);
  const { verdict, scenarios } = JSON.parse(stdout) as RunReport;
  expect(verdict.reasons.join()).toContain('the code of hash blocked the generators');
  expect(verdict.notes?.join()).toContain('the code of hash left');
  expect(stderr).toContain('hash (helpers.ts, line 10): forgotten');
  const { response, service } = scenarios[0]!.steps[0]!;
  expect(response.mean - service.mean).toBeGreaterThan(395);
  expect(scenarios[1]!.steps[0]!.errorReasons).toEqual({
    code_error: expect.stringContaining('hang did not return within') as string,
  });
});

it('a node without the permission gets no share if it joins late, and otherwise refuses the plan', async () => {
  const plan = everywhere(
    '{ model: rps, target: 20 }',
    `  - name: stuck
    load: { model: concurrent, users: 1 }
    steps: [{ call: hang, timeout: 5m }, { request: { method: GET, path: / } }]`,
  );
  const cluster = await clusterForTest(3);
  for (const id of ['a', 'b']) cluster.startNode(id, {}, allowed);
  await cluster.leader();
  const submit = ['submit', plan, '--node', `http://${cluster.member('a').api}`];
  expect((await tutti(submit)).code).toBe(0);
  await cluster.runReaches('running', 1_000);
  cluster.startNode('c');
  await cluster.until(
    'c to refuse twice',
    () => JSON.stringify(cluster.log('c')).split('does not allow code').length > 2,
  );
  expect(await cluster.firing()).not.toContain('c');
  const { scenarios, books, code } = await cluster.stopRun();
  expect(scenarios[0]!.steps.map(({ requests }) => requests)).toEqual([paths.length, paths.length]);
  expect(scenarios[1]!.steps[0]!.errorReasons).toEqual({ code_error: 'hang had not returned when the run ended' });
  expect(books).toMatchObject({ lost: 0, failed: 0 });
  const users = notes().filter((note) => note.startsWith('stop')).length;
  expect(code?.find(({ name }) => name === 'next')?.calls).toBe(paths.length + 2 * users);
  expect(notes().filter((note) => note === 'loaded')).toHaveLength(2);

  paths = [];
  const { stdout, stderr } = await tutti([...submit, '--wait']);
  expect((stdout + stderr).replace(/\s+/g, ' ')).toContain('node c does not allow code');
  expect(paths).toEqual([]);
});

it('a plan source delivers the code, which runs only with the permission', async () => {
  const source = {
    'config-source': 'file',
    'config-file': everywhere('{ model: concurrent, users: 1, iterations: 1 }'),
  };
  const refusing = await clusterForTest(1);
  refusing.startNode('a', source);
  expect(await refusing.endOfNode()).toContain('does not allow code');
  expect(notes()).toEqual([]);
  const cluster = await clusterForTest(1);
  cluster.startNode('a', source, allowed);
  await cluster.runReaches('finished');
  expect(paths).toEqual(['/salt/0-2']);
});
