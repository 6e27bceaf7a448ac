import { createServer, type Server } from 'node:http';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { Started } from './support/started.ts';
import { variants } from '../support/depth.ts';
import { tuttiPath } from '../support/tutti-path.ts';

/** The progress of a run that does not end. */
const progress = {
  runId: 'run-1',
  state: 'running',
  elapsedMs: 1000,
  durationMs: 60_000,
  percent: 1,
  iterations: { fired: 1, answered: 1, failed: 0, dropped: 0, inFlight: 0 },
  requests: 1,
  failedRequests: 0,
  iterationsPerSecond: 1,
  responseMsP50: 1,
  responseMsP99: 1,
  nodes: [{ node: 'a', inStripes: true }],
};

let server: Server;
let node: string;
beforeAll(async () => {
  server = createServer((request, response) =>
    response.end(
      JSON.stringify(request.method === 'POST' ? { run_id: 'run-1', created: true, missing: [] } : progress),
    ),
  );
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  node = `http://127.0.0.1:${(server.address() as { port: number }).port}`;
});
afterAll(() => {
  server.closeAllConnections();
  server.close();
});

it.each(
  variants([
    ['interrupted', [tuttiPath], 'SIGINT'],
    ['left by npx', ['npx', '--no', 'tutti'], 'SIGTERM'],
  ] as const),
)(
  'submit --wait, %s, warns that the cluster continues to send load',
  { tags: 'long' },
  async (_how, program, signal) => {
    const command = new Started([...program, 'submit', 'examples/minimal.yaml', '--wait', '--node', node]);
    onTestFinished(() => command.killGroup());
    await command.says('running');
    command.child.kill(signal);
    const code = await command.closed;
    expect(command.stderr).toMatch(new RegExp(`run-1 .*: tutti stop --node ${node}\n`));
    if (signal === 'SIGINT') expect(code).toBe(130);
  },
);
