import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { silentLog } from '../../../node/src/lib/log.ts';
import type { RunningNode } from '../../../node/src/server/node-context.ts';
import { startNode } from '../../../node/src/server/start.ts';
import { readSettings } from '../../../node/src/settings/read.ts';
import { freePorts } from '../../support/ports.ts';
import { type ReceivedRequest, FakeConsul, kvBody } from '../../unit/integrations/consul/fake-consul.ts';

/**
 * This Consul takes so long to register a leader. A node that did not wait for it would ask for the plan within
 * milliseconds.
 */
const registrationMs = 300;
/** The leader asks for its plan after two seconds even if Consul does not have its tag yet, as on a busy machine. */
const longestWaitMs = 1_900;
const patience = { timeout: 40_000, interval: 10 };

let consul: FakeConsul;
let node: RunningNode | null = null;
let directory: string;
beforeEach(async () => {
  consul = await FakeConsul.start();
  directory = mkdtempSync(join(tmpdir(), 'tutti-announced-'));
});
afterEach(async () => {
  await node?.close();
  await consul.stop();
  rmSync(directory, { recursive: true });
  node = null;
});

/** Answers like the Consul of a cluster with one node: a key holds what was written, and a query for a change waits. */
function answerAs(keys: Map<string, string>, request: ReceivedRequest, hold: (request: ReceivedRequest) => void): void {
  const { path, query, method, body } = request;
  if (!path.startsWith('/v1/kv/'))
    return method === 'PUT' || query.get('index') === '0' ? request.answer(200, 1, '[]') : hold(request);
  if (method === 'PUT') keys.set(path, body);
  if (method !== 'GET') return request.answer(200, null, 'true');
  const value = keys.get(path);
  if (Number(query.get('index') ?? 0) >= (value === undefined ? 1 : 2)) return hold(request);
  return value === undefined ? request.answer(404, 1, '') : request.answer(200, 2, kvBody(value, 2));
}

/** Returns whether the leader asked for its plan only after Consul had its tag, or after it had waited for the tag long enough. */
async function hasWaitedForTag(): Promise<boolean> {
  const keys = new Map<string, string>();
  let held: ReceivedRequest[] = [];
  let isAnnounced = false;
  let registeredAtMs = Infinity;
  const hasWaited: boolean[] = [];
  consul.onRequest = (request) => {
    const isLeaders = request.path.endsWith('/register') && request.body.includes('"leader"');
    if (isLeaders) registeredAtMs = Math.min(registeredAtMs, performance.now());
    if (request.path === '/v1/kv/loadtest/config')
      hasWaited.push(isAnnounced || performance.now() - registeredAtMs >= longestWaitMs);
    const answer = (): void => {
      if (isLeaders) isAnnounced = true;
      answerAs(keys, request, (each) => held.push(each));
      if (request.method === 'GET' || !request.path.startsWith('/v1/kv/')) return;
      const waiting = held;
      held = [];
      for (const each of waiting) answerAs(keys, each, (still) => held.push(still));
    };
    if (isLeaders) setTimeout(answer, registrationMs);
    else answer();
  };
  const [raft, api] = await freePorts(2);
  const settings = readSettings(
    {},
    {
      discoveryMode: 'consul',
      expectNodes: '1',
      configSource: 'consul-kv',
      nodeId: 'a',
      generators: '1',
      consulAddress: consul.address.url.host,
      dataDirectory: join(directory, 'data'),
      bindAddress: `127.0.0.1:${raft}`,
      healthAddress: `127.0.0.1:${api}`,
    },
  );
  node = await startNode(settings, {
    log: silentLog,
    identify: () => undefined,
    stopped: new AbortController().signal,
    isRestarting: () => false,
    onFatal: (error) => expect.fail(String(error)),
  });
  await vi.waitFor(() => expect(hasWaited).not.toEqual([]), patience);
  return hasWaited[0]!;
}

it('a leader asks for its plan only once Consul has its tag', async () => {
  expect(await hasWaitedForTag()).toBe(true);
});
