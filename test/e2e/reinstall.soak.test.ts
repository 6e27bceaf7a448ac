import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { TestCluster } from './support/cluster.ts';

const program = `node_modules/node-${process.platform}-${process.arch}/bin/node`;

/** A plan that uses both packages that a generator loads. */
const plan = (port: number): string => `
version: "1.0"
config: { baseUrl: "http://127.0.0.1:${port}", duration: 10m }
load: { model: rps, target: 5 }
scenarios:
  - name: s
    steps:
      - request: { method: GET, path: / }
        assertions:
          - { type: jsonPath, path: "$.items[?@.id == 2].name", expected: two }
          - { type: bodyMatches, regex: "t[vw]o" }
`;

describe('while npm ci replaces node_modules under a running node', () => {
  const target = createServer((_request, response) => response.end('{"items":[{"id":1},{"id":2,"name":"two"}]}'));
  let cluster: TestCluster;
  let clone: string;

  beforeAll(async () => {
    await once(target.listen(0, '127.0.0.1'), 'listening');
    cluster = await TestCluster.prepare(1);
    clone = join(cluster.directory, 'clone');
    const found = execFileSync('npm', ['query', '#tutti-node *:not(.optional)'], { encoding: 'utf8', maxBuffer: 1e8 });
    const packages = (JSON.parse(found) as { readonly location: string }[]).map(({ location }) => location);
    for (const path of ['package.json', 'proto', 'node/package.json', 'node/bin', 'node/src', ...packages])
      cpSync(path, join(clone, path), { recursive: true });
    mkdirSync(dirname(join(clone, program)), { recursive: true });
    copyFileSync(process.execPath, join(clone, program));
    cluster.startNode('a', {}, {}, join(clone, 'node/bin/tutti'));
    await cluster.formed();
    // The thread that checks plans loads its code while the node starts, and answers only after that.
    const invalid = { headers: { 'content-type': 'application/yaml' }, body: 'version: 0' };
    expect((await cluster.postTo('a', '/validate', invalid)).status).toBe(400);
    rmSync(join(clone, 'node_modules'), { recursive: true });
  });
  afterAll(async () => {
    await cluster.stop();
    target.closeAllConnections();
    target.close();
  });

  async function expectCheckedResponses(key: string): Promise<void> {
    await cluster.submit(plan((target.address() as AddressInfo).port), key);
    // On a busy machine, a short run can end before its generator has read any response.
    await cluster.runReaches('running');
    await cluster.until('a response', async () => (await cluster.report()).books.answered > 0);
    const { books, scenarios } = await cluster.stopRun();
    expect(books).toMatchObject({ lost: 0, balanced: true });
    const { passed, failed } = scenarios[0]!.steps[0]!.assertions;
    expect(failed).toBe(0);
    expect(passed).toBeGreaterThanOrEqual(2 * books.answered);
  }

  it('a run succeeds without the files', () => expectCheckedResponses('gone'));

  it('a run succeeds with half-written files', async () => {
    for (const path of [program, 'node_modules/re2js/package.json', 'node_modules/css-select/package.json']) {
      mkdirSync(dirname(join(clone, path)), { recursive: true });
      writeFileSync(join(clone, path), '{', { mode: 0o755 });
    }
    await expectCheckedResponses('half');
  });

  it('the node stops in order', async () => {
    await cluster.processes.kill('a', 'SIGTERM');
    expect(cluster.log('a').at(-1)?.msg).toBe('node is down');
  });
});
