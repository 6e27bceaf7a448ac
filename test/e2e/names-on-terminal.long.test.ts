import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { buildReport } from '../../node/src/load/aggregate/build-report.ts';
import { input, node } from '../unit/load/result/sample.ts';
import { tutti } from './support/tutti.ts';

/** Clears the screen, begins a line and colours it. */
const name = 'x\u001b[2J\r\n\u009b32mVALID';
const shown = 'x\\u001b[2J\\r\\n\\u009b32mVALID';

const health = {
  node_id: name,
  leader_id: name,
  cluster_id: name,
  term: 1,
  cluster_formed: true,
  members: [{ id: name, connected: false, reason: name }],
  problems: [{ address: name, reason: name }],
};
const progress = {
  runId: name,
  state: name,
  elapsedMs: 0,
  durationMs: 1000,
  percent: 0,
  nodesFiring: 0,
  responseMsP50: null,
  iterations: { fired: 0 },
};
const accepted = { run_id: name, created: true, missing: [name], status: 'accepted' };
const { run } = input();
const answers: Readonly<Record<string, object>> = {
  '/health/cluster': health,
  '/run': progress,
  '/result': buildReport(input({ run: { ...run, planName: name }, nodes: [node(name, {})], missing: [name] })),
  '/config': accepted,
  '/reload': accepted,
  '/stop': { run_id: name },
};

/** A node whose answers have this name in every text. */
let server: Server;
beforeAll(async () => {
  server = createServer((request, response) => {
    const answer = answers[request.url!.split('?')[0]!];
    const error = { error: { code: 'PLAN_INVALID', message: name } };
    request.resume().on('end', () => response.writeHead(answer ? 200 : 400).end(JSON.stringify(answer ?? error)));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
});
afterAll(() => {
  server.closeAllConnections();
  server.close();
});

it.each([['status'], ['result'], ['reload'], ['stop'], ['submit', 'examples/minimal.yaml']])(
  'names that a node sends cannot control the terminal of `tutti %s`',
  async (...command) => {
    const at = ['--node', `http://127.0.0.1:${(server.address() as AddressInfo).port}`];
    const [forPeople, forPrograms] = await Promise.all([
      tutti([...command, ...at]),
      tutti([...command, ...at, '--json']),
    ]);
    expect(forPeople.stdout).toContain(shown);
    for (const { stdout, stderr } of [forPeople, forPrograms]) expect(/(?!\n)\p{Cc}/u.exec(stdout + stderr)).toBeNull();
    expect(JSON.stringify(JSON.parse(forPrograms.stdout))).toContain(JSON.stringify(name).slice(1, -1));
  },
);

it('nor can the name of a file', async () => {
  const { stderr } = await tutti(['validate', `${name}.yaml`]);
  expect(stderr).toBe(`${shown}.yaml: cannot be read: there is no such file\n`);
});
