import { readdirSync, readFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { RunReport } from '../../node/src/load/results/report.ts';
import { TestCluster } from './support/cluster.ts';

const token = 'n0body-may-see-this-token';
const authorizations = new Set<string | undefined>();
let server: Server;
let cluster: TestCluster;

beforeAll(async () => {
  server = createServer((request, response) => {
    authorizations.add(request.headers.authorization);
    response.end(JSON.stringify({ echo: request.headers.authorization }));
  });
  await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve));
  const target = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  cluster = await TestCluster.prepare(1);
  for (const { id } of cluster.members)
    cluster.startNode(id, { 'plan-env': 'TARGET,API_TOKEN' }, { TARGET: target, API_TOKEN: token });
  await cluster.formed();
});
afterAll(async () => {
  await cluster.stop();
  server.close();
});

const plan = (name: string): string => `
version: "1.0"
config: { baseUrl: "\${env.TARGET}", duration: 1s, customHeaders: "Authorization: Bearer \${env.${name}}" }
load: { model: rps, target: 30 }
scenarios:
  - name: a
    steps:
      - request: { method: GET, path: / }
        assertions: [{ type: jsonPath, path: $.echo, expected: "not \${env.${name}}" }]
`;

/** Everything that the nodes have written: their logs and their data directories. */
const written = (folder: string): readonly string[] =>
  readdirSync(folder, { withFileTypes: true, recursive: true }).flatMap((entry) =>
    entry.isFile() ? [readFileSync(join(entry.parentPath, entry.name), 'latin1')] : [],
  );

it('a token reaches the target, but no log, report or disk', async () => {
  await cluster.submit(plan('API_TOKEN'), 'one');
  await cluster.runReaches('finished');
  expect([...authorizations]).toEqual([`Bearer ${token}`]);
  const report = await cluster.client.get<RunReport>('/result');
  const text = JSON.stringify(report);
  expect(text).toContain('Bearer ***');
  expect(text).not.toContain(token);
  const files = written(cluster.directory);
  expect(files.join('')).toContain('env.API_TOKEN');
  expect(files.filter((content) => content.includes(token))).toEqual([]);
});

it('a plan that reads anything else is refused with the name of the setting', async () => {
  await expect(cluster.submit(plan('PATH'), 'two')).rejects.toMatchObject({
    code: 'NOT_SET_UP',
    message: expect.stringContaining('PLAN_ENV does not list PATH') as string,
  });
});
