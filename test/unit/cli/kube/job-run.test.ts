import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { ClusterClient } from '../../../../node/src/cli/cluster/client.ts';
import { JobRun } from '../../../../node/src/cli/kube/job-run.ts';
import { Kubectl } from '../../../../node/src/cli/kube/kubectl.ts';
import type { Session } from '../../../../node/src/cli/kube/session.ts';
import { Tunnels } from '../../../../node/src/cli/kube/tunnels.ts';
import { CommandFailure } from '../../../../node/src/cli/temporary-cluster/cluster.ts';
import { systemClock } from '../../../../node/src/lib/clock.ts';
import { TuttiError } from '../../../../node/src/lib/errors.ts';

const result = { runId: 'run-1', state: 'finished', run: { id: 'run-1' } };
const offline = (): Promise<never> => Promise.reject(new CommandFailure('no route to host'));

/** Waits for a result while no node responds to the first 100 requests. */
function follow(observe: () => Promise<unknown>, deadlineMs = Infinity, said: string[] = []): Promise<unknown> {
  let requests = 0;
  const session = {
    spec: { name: 'load' },
    job: { observe, deadlineMs },
    tunnels: { reset: () => undefined, update: () => undefined },
    client: {
      clock: systemClock,
      get: () => (++requests > 100 ? Promise.resolve(result) : Promise.reject(new TuttiError('NO_LEADER', ''))),
    },
  };
  return new JobRun(session as unknown as Session, 'run-1').awaitResult(new AbortController().signal, (line) =>
    said.push(line),
  );
}

describe('a run on Kubernetes whose nodes do not respond', () => {
  it('is awaited while the laptop is offline, but not beyond the deadline of the Job', async () => {
    const said: string[] = [];
    expect(await follow(offline, Infinity, said)).toBe(result);
    expect(said).toEqual(['cannot reach Kubernetes: no route to host; retrying']);
    await expect(follow(offline, 0)).rejects.toMatchObject({ exitCode: 122 });
  });

  it('fails if Kubernetes responds, or has deleted the Job', async () => {
    await expect(follow(() => Promise.resolve({ pods: [], problems: [] }))).rejects.toThrow('no leader');
    await expect(follow(() => Promise.resolve(null))).rejects.toThrow('Job load was deleted');
  });
});

it('a repeated command gets the result of its own run, although the live page has started another', async () => {
  const client = {
    clock: systemClock,
    get: () => Promise.resolve({ runId: 'run-2', state: 'running' }),
    post: () => Promise.resolve({ result: { submissions: [{ submissionId: 'key:load', runId: 'run-1' }] } }),
    anyNode: ({ path }: { path: string }) => Promise.resolve(path === '/runs/run-1' ? result : null),
  };
  const { signal } = new AbortController();
  const host = { interrupts: { first: signal }, say: () => undefined };
  const job = { isSubmitted: true, observe: offline, deadlineMs: Infinity };
  const run = new JobRun({ spec: { name: 'load' }, host, job, client } as unknown as Session);
  await run.submit();
  expect(await run.awaitResult(signal, host.say)).toBe(result);
});

it('says how to install a missing kubectl', async () => {
  vi.stubEnv('PATH', import.meta.dirname);
  onTestFinished(() => void vi.unstubAllEnvs());
  await expect(Kubectl.connect({}, new AbortController().signal)).rejects.toThrow('kubectl was not found');
});

it.each([
  ['v1.34.1-gke.1829001', true],
  ['v1.34.1-eks-113cf36', false],
])('tells from the version %s of the server whether it is GKE', async (gitVersion, expected) => {
  const versions = { clientVersion: { gitVersion: 'v1.34.0-gke.100' }, serverVersion: { gitVersion } };
  const run = vi.spyOn(Kubectl.prototype, 'run').mockResolvedValue(JSON.stringify(versions));
  onTestFinished(() => run.mockRestore());
  const { signal } = new AbortController();
  const [kubectl, say] = [await Kubectl.connect({}, signal), vi.fn()];
  expect(await kubectl.isGke(signal, say)).toBe(expected);
  run.mockRejectedValue(new CommandFailure('server version error'));
  expect(await kubectl.isGke(signal, say)).toBe(false);
  expect(say.mock.calls).toEqual([[expect.stringContaining('server version error')]]);
});

it('finds a slow survivor behind new pods, although no pod is ready', { tags: 'long' }, async () => {
  const survivor = createServer(({ url }, response) => {
    const body = JSON.stringify({ ...result, node_id: 'e', books: {} });
    setTimeout(() => response.end(body), url === '/health' ? 4_000 : 0);
  });
  const empty = createServer((_request, response) => response.writeHead(503).end());
  const tunnels = new Tunnels((pod) => ({
    port: Promise.resolve(((pod === 'e' ? survivor : empty).address() as AddressInfo).port),
    ended: new Promise(() => undefined),
    close: () => undefined,
  }));
  onTestFinished(() => tunnels.close());
  for (const server of [survivor, empty]) {
    await once(server.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => server.close().closeAllConnections());
  }
  const pods = ['a', 'b', 'c', 'd', 'e'].map((name) => ({ metadata: { name }, status: { phase: 'Running' } }));
  const client = new ClusterClient({ nodes: await tunnels.listen(), token: null, patienceMs: 0 });
  const host = { pause: () => Promise.resolve() };
  const session = { spec: {}, host, job: { observe: () => Promise.resolve({ pods }) }, tunnels, client };
  expect(
    await new JobRun(session as unknown as Session, 'run-1').survivorResult(new AbortController().signal),
  ).toMatchObject(result);
});
