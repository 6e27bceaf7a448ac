import { createServer, type Server } from 'node:http';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { tutti } from './support/tutti.ts';

/** The states of the cluster that a node reports, one for each request. The run ends after the last one. */
const looks = [
  { leader_id: 'b', problems: [] },
  {
    leader_id: null,
    problems: [{ address: 'b', reason: '', no_quorum: 'no leader can be elected: 2 of 3 members must vote' }],
  },
  { leader_id: 'c', problems: [] },
];
const run = { runId: 'run-1', state: 'running', elapsedMs: 0, durationMs: 1_000, percent: 0, iterations: { fired: 0 } };
const report = {
  run: { id: 'run-1', state: 'finished', ended: 'completed' },
  verdict: { kind: 'valid', reasons: [] },
  books: {},
  totals: { iterations: 1, failedIterations: 0 },
};

let server: Server;
let node: string;
beforeAll(async () => {
  let seen = 0;
  server = createServer((request, response) => {
    const answer = (body: object, status = 200): void => void response.writeHead(status).end(JSON.stringify(body));
    if (request.method === 'POST') return answer({ run_id: 'run-1', created: true, missing: [] });
    if (request.url === '/result') return answer(report);
    if (request.url === '/health/cluster')
      return answer({ node_id: 'a', term: 1, ...looks[Math.min(seen++, looks.length - 1)] });
    if (seen > looks.length) return answer({ ...run, state: 'finished' });
    answer({ error: { code: 'NO_LEADER', message: 'an election is on', retryable: true } }, 503);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  node = `http://127.0.0.1:${(server.address() as { port: number }).port}`;
});
afterAll(() => {
  server.closeAllConnections();
  server.close();
});

it('submit --wait --json reports a lost majority and the next leader on standard error', async () => {
  const ended = await tutti(['submit', 'examples/minimal.yaml', '--wait', '--json', '--node', node]);
  expect(ended.code).toBe(0);
  expect(JSON.parse(ended.stdout)).toEqual(report);
  const [lost, back, ...more] = ended.stderr.trimEnd().split('\n');
  expect(lost).toContain('no leader can be elected: 2 of 3 members must vote');
  expect(back).toMatch(/^c is now the leader, after \d+\.\d s/);
  expect(more).toEqual([]);
});
