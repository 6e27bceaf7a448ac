import { once } from 'node:events';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterAll, describe, expect, it } from 'vitest';
import { ClusterClient } from '../../../../node/src/cli/cluster/client.ts';

const servers: Server[] = [];
afterAll(() => {
  for (const server of servers) {
    server.closeAllConnections();
    server.close();
  }
});

interface FakeNode {
  readonly url: string;
  /** The method and path of every request so far. */
  readonly requests: string[];
}

async function serve(listener: RequestListener): Promise<FakeNode> {
  const requests: string[] = [];
  const server = createServer((request, response) => {
    requests.push(`${request.method ?? ''} ${request.url ?? ''}`);
    listener(request, response);
  });
  servers.push(server.listen(0, '127.0.0.1'));
  await once(server, 'listening');
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, requests };
}

const answering = (body: object, status = 200): RequestListener => {
  return (_request, response) => void response.writeHead(status).end(JSON.stringify(body));
};
const refusal = (code: string, status: number): RequestListener =>
  answering({ error: { code, message: `says ${code}`, retryable: true } }, status);
const healthy = answering({ node_id: 'b', leader_id: 'b', runId: 'run-1', run_id: 'run-1', books: {} });
/** Like a stopped process: the kernel accepts the connection, but no answer comes. */
const hanging: RequestListener = () => undefined;
const html: RequestListener = (_request, response) => void response.end('<!doctype html><p>It works!</p>');
const cutting: RequestListener = (_request, response) => {
  response.writeHead(200, { 'content-length': 100 }).write('{"runId":', () => response.destroy());
};

const clientOf = (patienceMs: number, ...nodes: readonly FakeNode[]): ClusterClient =>
  new ClusterClient({ nodes: nodes.map(({ url }) => url), token: null, patienceMs });

/** Returns the error of a request that is expected to fail. */
async function failureOf(answer: Promise<object>): Promise<{ readonly code: string; readonly message: string }> {
  const outcome = await answer.then(
    () => null,
    (error: unknown) => error,
  );
  expect(outcome).toMatchObject({ name: 'TuttiError' });
  return outcome as { code: string; message: string };
}

// Concurrent, because most of these tests wait for nodes that hang.
describe.concurrent('the cluster client', () => {
  it('tries the next node soon after one hangs, and tries that one last from then on', { tags: 'long' }, async () => {
    const tried: string[] = [];
    const named =
      (name: string, listener: RequestListener): RequestListener =>
      (request, response) => {
        tried.push(name);
        listener(request, response);
      };
    let answer: RequestListener = healthy;
    const hung = await serve(named('hung', hanging));
    const follower = await serve(named('follower', refusal('NO_LEADER', 503)));
    const good = await serve(named('good', (request, response) => answer(request, response)));
    const client = clientOf(3_000, hung, follower, good);
    const startedAtMs = performance.now();
    expect(await client.get('/run')).toMatchObject({ runId: 'run-1' });
    // The hanging node gets a third of the 3 s.
    expect(performance.now() - startedAtMs).toBeLessThan(10_000);
    await client.get('/run');
    expect(tried).toEqual(['hung', 'follower', 'good', 'good']);
    answer = refusal('SHUTTING_DOWN', 503);
    await failureOf(client.get('/run'));
    expect(tried.slice(4, 7)).toEqual(['good', 'follower', 'hung']);
  });

  it('gives a node the time that a change needs, although that is more than its share of the patience', async () => {
    const slow = await serve((request, response) => void setTimeout(() => healthy(request, response), 1_500));
    const others = Array.from({ length: 59 }, (_, at) => ({ url: `${slow.url}/${at}`, requests: [] }));
    await clientOf(60_000, slow, ...others).post('/config', {}, null, { timeoutMs: 60_000, neededMs: 60_000 });
    expect(slow.requests).toEqual(['POST /config']);
  });

  it('tries every node at least once, even without any patience', async () => {
    const [hung, good] = [await serve(hanging), await serve(healthy)];
    expect(await clientOf(0, hung, good).get('/run')).toMatchObject({ runId: 'run-1' });
    expect(hung.requests).toEqual(['GET /run']);
  });

  it('repeats a submission with the same idempotency key, so that it starts only one run', async () => {
    const keys: unknown[] = [];
    const [hung, good] = [
      await serve((request) => void keys.push(request.headers['idempotency-key'])),
      await serve((request, response) => {
        keys.push(request.headers['idempotency-key']);
        healthy(request, response);
      }),
    ];
    await clientOf(1_000, hung, good).post('/config', { 'idempotency-key': 'k' }, 'plan');
    expect(keys).toEqual(['k', 'k']);
  });

  it('gives up when its patience has run out, and says what each node waits for', { tags: 'long' }, async () => {
    const hung = await serve(hanging);
    const leaderless = await serve((request, response) => {
      if (request.url === '/health/cluster') answering({ node_id: 'c', leader_id: null })(request, response);
    });
    const waiting = await serve((request, response) => {
      const problems = [{ address: 'plan source', reason: 'no answer within 5 s' }];
      if (request.url === '/health/cluster') answering({ node_id: 'd', leader_id: 'd', problems })(request, response);
    });
    const startedAtMs = performance.now();
    const { code, message } = await failureOf(clientOf(1_000, hung, leaderless, waiting).get('/run'));
    // One second for each node, and one more to find out the reasons.
    expect(performance.now() - startedAtMs).toBeLessThan(10_000);
    expect(code).toBe('NO_LEADER');
    expect(message).toMatch(new RegExp(`${hung.url}: no answer .* hangs`));
    expect(message).toMatch(new RegExp(`${leaderless.url}: no answer .* no leader`));
    expect(message).toMatch(new RegExp(`${waiting.url}: no answer .* plan source: no answer within 5 s`));
  });

  it('rejects with OUTCOME_UNKNOWN if a change may have arrived before the node failed', async () => {
    const post = async (...nodes: readonly FakeNode[]): Promise<string> =>
      (await failureOf(clientOf(0, ...nodes).post('/stop', {}, null))).code;
    expect(await post(await serve(hanging))).toBe('OUTCOME_UNKNOWN');
    expect(await post(await serve(cutting))).toBe('OUTCOME_UNKNOWN');
    expect(await post(await serve(refusal('NO_LEADER', 503)))).toBe('NO_LEADER');
    expect(await post({ url: 'http://127.0.0.1:1', requests: [] })).toBe('NO_LEADER');
  });

  it.each([
    ['breaks off its response', cutting, 'broke off'],
    ['answers with HTML', html, 'status 200'],
    ['answers with other JSON', answering({ items: [] }), 'status 200'],
    ['answers with null', answering(null as unknown as object), 'status 200'],
    ['answers with another form of error', answering({ error: 'nothing at /run' }, 404), 'status 404'],
    ['answers with an empty error', answering({ error: null }, 500), 'status 500'],
    ['redirects', (_, response) => void response.writeHead(302, { location: '/login' }).end(), 'status 302'],
  ] satisfies readonly [string, RequestListener, string][])(
    'takes a server that %s for another program, and tries the next node',
    async (_, listener, reason) => {
      const [foreign, good] = [await serve(listener), await serve(healthy)];
      expect(await clientOf(1_000, foreign, good).get('/run')).toMatchObject({ runId: 'run-1' });
      const { code, message } = await failureOf(clientOf(0, foreign).get('/run'));
      expect(code).toBe('NO_LEADER');
      expect(message).toContain(foreign.url);
      expect(message).toContain(reason);
    },
  );

  it('does not try another node if that would give the same answer', async () => {
    const other = await serve(healthy);
    const ofCode = async (code: string, status: number): Promise<object> =>
      failureOf(clientOf(1_000, await serve(refusal(code, status)), other).get('/run'));
    expect(await ofCode('RUN_NOT_FOUND', 404)).toMatchObject({ code: 'RUN_NOT_FOUND', message: 'says RUN_NOT_FOUND' });
    expect(await ofCode('FORBIDDEN', 403)).toMatchObject({ code: 'UNAUTHORIZED', message: 'says FORBIDDEN' });
    // These are not bugs of the command line, so they must not become INTERNAL, which prints a stack.
    for (const [code, status] of [
      ['BAD_REQUEST', 400],
      ['INTERNAL', 500],
    ] as const)
      expect(await ofCode(code, status)).toMatchObject({
        code: 'PEER_FAILED',
        message: expect.stringContaining(`${status} ${code}: says ${code}`) as string,
      });
    expect(other.requests).toEqual([]);
  });
});
