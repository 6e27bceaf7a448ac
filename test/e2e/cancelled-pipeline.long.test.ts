import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';
import { TestCluster } from './support/cluster.ts';
import { Started } from './support/started.ts';
import { tuttiPath } from '../support/tutti-path.ts';

/** Runs the scripts of examples/pipelines against a cluster, passes a secret, and cancels them as the CI systems do. */

/** Its line break must arrive unchanged, as those of a private key must. */
const secret = 'quiet marmalade\nfor the zebra';
const bodies: string[] = [];
const teardowns: ServerResponse[] = [];
const target = createServer((request, response) => {
  void text(request).then(
    (body) => {
      bodies.push(body);
      if (request.url === '/teardown') teardowns.push(response);
      else response.writeHead(500, { 'content-type': 'text/plain' }).end(`said ${body}`);
    },
    () => response.destroy(),
  );
});
let cluster: TestCluster;

beforeAll(async () => {
  await new Promise<void>((resolve) => target.listen(0, '127.0.0.1', resolve));
  cluster = await TestCluster.start(3, { 'log-level': 'debug' });
});
afterAll(async () => {
  await cluster.stop();
  target.close().closeAllConnections();
});

const steps = (path: string): string => `[{ request: { method: POST, path: ${path}, body: '\${env.PHRASE}' } }]`;
const plan = (): string => `version: '1.0'
config: { baseUrl: 'http://127.0.0.1:${(target.address() as AddressInfo).port}', duration: 10m, timeout: 2m, showBodies: true }
load: { model: rps, target: 20 }
scenarios: [{ name: one, steps: ${steps('/')} }]
`;
const jobIn = (name: string): unknown => parse(readFileSync(`examples/pipelines/${name}`, 'utf8'));
const contentsOf = (folder: string): string =>
  readdirSync(folder, { withFileTypes: true, recursive: true })
    .map((entry) => (entry.isFile() ? readFileSync(join(entry.parentPath, entry.name), 'latin1') : ''))
    .join('');

/** Starts the script in a new folder, and waits for the first request. */
async function startJob(script: string, planText: string): Promise<{ readonly job: Started; readonly cwd: string }> {
  const cwd = mkdtempSync(join(tmpdir(), 'tutti-cancelled-'));
  writeFileSync(join(cwd, 'plan.yaml'), planText);
  bodies.length = 0;
  const variables = [
    `PATH=${dirname(tuttiPath)}:${process.env.PATH ?? ''}`,
    `TUTTI_NODES=${cluster.members.map(({ api }) => api).join(',')}`,
    `PHRASE=${secret}`,
    'PLAN=plan.yaml',
    'PLAN_ENV=PHRASE',
  ];
  const job = new Started(['env', ...variables, 'bash', '-eo', 'pipefail', '-c', script], { cwd });
  onTestFinished(() => {
    job.killGroup();
    rmSync(cwd, { recursive: true });
  });
  await cluster.until('the first request', () => bodies.length > 0 || job.child.exitCode !== null);
  expect(job.child.exitCode, job.stderr).toBeNull();
  return { job, cwd };
}

it('GitLab: the secret survives the leader, reaches its new process, and is nowhere after the cancellation', async () => {
  const { script } = (jobIn('gitlab-ci.yml') as { 'load-test': { script: string[] } })['load-test'];
  const { job, cwd } = await startJob(script.join('\n'), plan());
  const leader = await cluster.leader();
  await cluster.runReaches('running', 2_000);
  await cluster.processes.kill(leader, 'SIGKILL');
  cluster.startNode(leader, { 'log-level': 'debug' }, { PLAN_ENV: 'PHRASE', PHRASE: 'the value of the node' });
  await cluster.until('load from the new process', async () => {
    const { nodes } = await cluster.report();
    return nodes.filter(({ books }) => books.answered + books.failed > 0).length === 4;
  });
  job.signalGroup('SIGTERM');
  expect(await job.closed, job.stderr).toBe(105);
  await cluster.runReaches('finished');
  expect((await cluster.report()).run.ended).toBe('stopped');
  expect(new Set(bodies)).toEqual(new Set([secret]));
  expect(readFileSync(join(cwd, 'result.json'), 'utf8')).toContain('said ***');
  expect(readdirSync(join(cwd, 'tutti-results'))).toEqual([]);
  await expect(cluster.submit(plan(), 'later')).rejects.toMatchObject({ code: 'NOT_SET_UP' });
  const written = contentsOf(cluster.directory) + contentsOf(cwd) + job.stdout + job.stderr;
  expect(/marmalade|zebra/.exec(written)?.[0]).toBeUndefined();
});

it('GitHub: a job writes its reports although the teardown outlasts it', async () => {
  const { jobs } = jobIn('github-actions.yml') as {
    jobs: { 'load-test': { steps: { name?: string; run: string }[] } };
  };
  const script = jobs['load-test'].steps.find(({ name }) => name === 'Run the plan')!.run;
  const { job, cwd } = await startJob(script, `${plan()}teardown: ${steps('/teardown')}\n`);
  job.child.kill('SIGINT');
  await job.says('is still ending');
  job.child.kill('SIGTERM');
  await job.closed;
  for (const file of ['result.json', 'result.md', 'report.html'])
    expect(existsSync(join(cwd, file)), job.stderr).toBe(true);
  expect(job.stderr).toMatch(/stopped \S+: its load (ends in \d\d? s|has ended)/);
  await expect(cluster.submit(plan().replace('${env.PHRASE}', 'a'), 'next')).rejects.toThrow('it is already ending');
  (await cluster.until('the teardown', () => teardowns[0] ?? false)).end();
  await cluster.runReaches('finished');
  expect(await cluster.report()).toMatchObject({ run: { ended: 'stopped' }, teardown: { state: 'succeeded' } });
  expect(new Set(bodies)).toEqual(new Set([secret]));
});
