import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { delimiter, dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { GitHub } from '../simulation/pipelines/github.ts';
import { GitLab } from '../simulation/pipelines/gitlab.ts';
import { type Job, type Pipeline, Repository } from '../simulation/pipelines/repository.ts';
import { marker } from '../simulation/pipelines/service.ts';
import { tuttiPath } from '../support/tutti-path.ts';

/** Runs examples/pipelines with the real command, each job in a new checkout that has only what the cache restores. */

const machine = {
  PATH: `${dirname(tuttiPath)}${delimiter}${process.env.PATH ?? ''}`,
  GENERATORS: '1',
  METRICS_ADDR: 'none',
};
const slowMs = 1_500;

async function openService(): Promise<{ delayMs: number; requests: number; planWith(step: string): string }> {
  const server = createServer((_, response) => {
    service.requests++;
    setTimeout(() => response.end('ok'), service.delayMs);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const service = {
    delayMs: 100,
    requests: 0,
    // Users that wait for their responses never send late. They can still read late, so this file runs alone.
    planWith: (step: string) => `version: '1.0'
metadata: { name: shop }
config: { baseUrl: 'http://127.0.0.1:${(server.address() as AddressInfo).port}', timeout: 60s }
load: { model: concurrent, users: 3, iterations: 3 }
scenarios: [{ name: visit, steps: [{ name: ${step}, request: { method: GET, path: / } }] }]
thresholds: [{ metric: responseTime, step: ${step}, expect: p50 < baseline + 700ms }]
`,
  };
  return service;
}

it.each([
  ['GitHub', GitHub, []],
  ['GitLab', GitLab, ['comparison.md', 'junit.xml']],
])(
  'on %s, a slowdown or a changed plan fails until somebody accepts it',
  { timeout: 600_000 },
  async (_, Platform, ownArtifacts) => {
    const [service, platform] = [await openService(), new Platform()];
    const repository = new Repository(platform, machine);
    const [plan, renamed] = [service.planWith('home'), service.planWith('start')];
    const run = async (pipeline: Pipeline, code: number, { isKept = false } = {}): Promise<Job> => {
      const before = platform.cached;
      const job = await repository.run(pipeline);
      expect(job.code, job.log).toBe(code);
      if (isKept) expect(platform.cached['tutti-results/latest.json']).toBe(job.artifacts['result.json']);
      else expect(platform.cached).toEqual(before);
      expect(job.summary.includes(marker), job.summary).toBe(code !== 0);
      return job;
    };

    const first = await run(repository.push(plan, 'Begin'), 0, { isKept: true });
    expect(first.summary).toContain('there was no baseline yet');
    const second = await run(repository.push(plan, 'Work'), 0, { isKept: true });
    expect(Object.keys(second.artifacts).sort()).toEqual(
      ['comparison.html', 'report.html', 'result.json', ...ownArtifacts].sort(),
    );

    service.delayMs = slowMs;
    const slow = await run(repository.push(plan, 'Check passwords properly'), 99);
    expect(slow.log).toContain('the baseline is the median of');
    expect(slow.artifacts['comparison.md'] ?? slow.summary).toContain('<!-- tutti.comparison/1 -->');
    const next = repository.push(plan, 'Fix a typo');
    await run(next, 99);
    await run(next, 99);

    const { requests } = service;
    const refused = await run(repository.request(renamed, 'Rename a step'), 104);
    expect(refused.log).toContain('this run cannot be compared');
    expect(service.requests).toBe(requests);

    // This setting would fail any job that got it.
    repository.settings = { TUTTI_NODES: 'not an address' };
    const fork = await run(repository.request(renamed, 'Rename a step', { isFork: true }), 0);
    expect(fork.summary).toContain('comes from a fork, so it is not compared');
    expect(fork.artifacts).not.toHaveProperty(['comparison.html']);
    repository.settings = {};

    await run(repository.request(renamed, `Rename a step ${marker}`), 0);
    const merge = repository.push(renamed, `Merge a branch\n\nRename a step ${marker}`, 'Fix another typo');
    expect((await run(merge, 0, { isKept: true })).summary).toContain('this run is accepted');
    const after = await run(repository.push(renamed, 'Work'), 0, { isKept: true });
    expect(after.summary).toContain('in the last accepted run');
  },
);

it('a job needs no history, and one that cannot be written changes nothing', async () => {
  const plan = (await openService()).planWith('home');
  const repository = new Repository(new GitLab(), machine);
  const state = join(repository.folder, 'state');
  repository.settings = { HISTORY_MAX_RUNS: '0' };
  expect(await repository.run(repository.push(plan, 'Begin'))).toMatchObject({ code: 0 });
  expect(existsSync(state)).toBe(false);
  repository.settings = {};
  writeFileSync(state, '');
  const { code, log } = await repository.run(repository.push(plan, 'Work'));
  expect(code, log).toBe(0);
  expect(log).toContain(`warning: the result is not kept in ${join(state, 'tutti', 'runs')}: ENOTDIR`);
});
