import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import fastify from 'fastify';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { checkAccess } from '../../../node/src/consensus/admin/api.ts';
import {
  type AdminApiOptions,
  type Consensus,
  type ConsensusService,
  createAdminApi,
  createService,
  customTimings,
  openMember,
} from '../../../node/src/consensus/index.ts';
import { memoryFolder } from '../../support/memory-folder.ts';
import { freeNodes } from '../../support/ports.ts';

let dataDir: string;
let member: Consensus<string>;

beforeAll(async () => {
  dataDir = await mkdtemp(join(memoryFolder(), 'tutti-admin-'));
  const stateMachine = { apply: (command: Buffer): string => command.toString() };
  const nodes = await freeNodes('a');
  const timings = customTimings(50, 3_000);
  member = await openMember({ id: 'a', nodes, dataDirectory: join(dataDir, 'a'), stateMachine, timings });
  await new Promise<void>((resolve) => member.subscribe(({ kind }) => kind === 'leadershipGained' && resolve()));
});

afterAll(async () => {
  await member.close();
  await rm(dataDir, { recursive: true });
});

/** A service for one API, since each member has only one. */
function service(): ConsensusService<string> {
  const apply = async (command: Uint8Array): Promise<string> => (await member.propose(command)).result;
  const withoutHandlers = new Proxy(member, {
    get(target, name) {
      const value: unknown = name === 'handle' ? () => undefined : Reflect.get(target, name, target);
      return typeof value === 'function' ? (value.bind(target) as unknown) : value;
    },
  });
  return createService<string>(withoutHandlers, { apply });
}

interface Reply {
  readonly status: number;
  readonly body: unknown;
}

type Ask = (path: string, init?: RequestInit) => Promise<Reply>;

async function served(options: AdminApiOptions, use: (ask: Ask) => Promise<void>): Promise<void> {
  const api = createAdminApi(service(), options);
  const server = createServer((request, response) => {
    if (!api.handle(request, response)) response.writeHead(418).end('{}');
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  try {
    await use(asking((server.address() as AddressInfo).port));
  } finally {
    server.closeAllConnections();
    server.close();
  }
}

const asking =
  (port: number): Ask =>
  async (path, init) => {
    const response = await fetch(`http://127.0.0.1:${port}${path}`, init);
    return { status: response.status, body: await response.json() };
  };

const post = (body: unknown, headers: Record<string, string> = {}): RequestInit => ({
  method: 'POST',
  headers,
  body: typeof body === 'string' ? body : JSON.stringify(body),
});

describe('the admin API', () => {
  it('answers below its prefix, and leaves other paths to the program', () =>
    served({ prefix: '/raft/' }, async (ask) => {
      expect(await ask('/raft/leader?x=1')).toMatchObject({ status: 200, body: { leader_id: 'a', is_leader: true } });
      for (const path of ['/', '/raft', '/rafts/leader', '/consensus/leader'])
        expect((await ask(path)).status).toBe(418);
      expect(await ask('/raft/leaders')).toMatchObject({ status: 404, body: { code: 'BAD_REQUEST' } });
      expect(await ask('/raft/apply')).toMatchObject({ status: 405 });
    }));

  it('lists the member that answers with its address', () =>
    served({}, async (ask) => {
      const own = { id: 'a', address: '127.0.0.1', port: expect.any(Number) as number };
      expect((await ask('/consensus/nodes')).body).toMatchObject({ nodes: [own] });
    }));

  it('gives Prometheus its text format, and others JSON', () =>
    served({}, async (ask) => {
      expect((await ask('/consensus/metrics')).body).toMatchObject({ cluster_size: 1, is_leader: 1 });
      const api = createAdminApi(service());
      const server = createServer((request, response) => void api.handle(request, response)).listen(0, '127.0.0.1');
      await once(server, 'listening');
      const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/consensus/metrics`;
      const response = await fetch(url, { headers: { accept: 'text/plain;version=0.0.4;q=0.5,*/*;q=0.1' } });
      expect(await response.text()).toContain('# TYPE consensus_cluster_size gauge\nconsensus_cluster_size 1\n');
      server.closeAllConnections();
      server.close();
    }));

  it('refuses what is not a request, without repeating it', () =>
    served({ query: (query) => query }, async (ask) => {
      const bad = [
        ['/consensus/apply', '{"type": "hunter2"'],
        ['/consensus/apply', { payload: { password: 'hunter2' } }],
        ['/consensus/apply', '"hunter2"'],
        ['/consensus/nodes/add', { node_id: 'd' }],
        ['/consensus/nodes/add', { node_id: 'd', address: '10.0.0.4', port: 'hunter2' }],
        ['/consensus/leadership/transfer', {}],
        ['/consensus/leadership/transfer', { target_node_id: 'a', hunter2: 1 }],
        ['/consensus/leadership/stepdown', { nodeId: 'hunter2' }],
        ['/consensus/leadership/stepdown', '"hunter2"'],
        ['/consensus/snapshot', { node_id: 'hunter2' }],
        ['/consensus/nodes/add', { node_id: 'd', address: '127.0.0.1', Port: 1 }],
        ['/consensus/nodes/remove', { node_id: 'd', hunter2: 1 }],
        ['/consensus/apply', { type: 'set', data: 'hunter2' }],
      ] as const;
      for (const [path, body] of bad) {
        const reply = await ask(path, post(body));
        expect(reply).toMatchObject({ status: 400, body: { code: 'BAD_REQUEST', retryable: false } });
        expect(JSON.stringify(reply.body)).not.toContain('hunter2');
      }
      expect(await ask('/consensus/apply', post('x'.repeat(8 * 1024 * 1024 + 1)))).toMatchObject({ status: 413 });
      expect(await ask('/consensus/read', post('\ufeff["é"]'))).toEqual({ status: 200, body: { result: ['é'] } });
    }));

  it('passes on why the program refuses a command or a query, and says what is not set up', async () => {
    const refuse = (): never => {
      throw new TypeError('only "set" is known');
    };
    await served({ encode: refuse, query: refuse }, async (ask) => {
      for (const path of ['/consensus/apply', '/consensus/read']) {
        const reply = await ask(path, post({ type: 'get' }));
        expect(reply).toMatchObject({ status: 400, body: { error: 'only "set" is known' } });
      }
    });
    await served({ query: () => Promise.resolve().then(refuse) }, async (ask) => {
      expect(await ask('/consensus/read', post({}))).toMatchObject({
        status: 400,
        body: { error: 'only "set" is known' },
      });
    });
    await served({ query: () => 1n }, async (ask) => {
      expect(await ask('/consensus/read', post({}))).toMatchObject({ status: 500, body: { code: 'INTERNAL' } });
    });
    await served({}, async (ask) => {
      const command = { type: 'set', payload: { key: 'k' } };
      expect(await ask('/consensus/apply', post(command))).toMatchObject({ body: { result: JSON.stringify(command) } });
      expect(await ask('/consensus/read', post({}))).toMatchObject({ status: 409, body: { code: 'NOT_SET_UP' } });
      // The API of this test has not been added to the member itself.
      const snapshot = await ask('/consensus/snapshot', post({}));
      expect(snapshot).toMatchObject({ status: 409, body: { code: 'NOT_SET_UP' } });
    });
  });

  it('requires the token for every POST, and without one refuses web pages and other machines', async () => {
    const command = { type: 'x' };
    await served({ token: 'correct-horse' }, async (ask) => {
      expect(await ask('/consensus/apply', post(command))).toMatchObject({
        status: 401,
        body: { code: 'UNAUTHORIZED' },
      });
      const wrong = { authorization: 'Bearer wrong' };
      expect(await ask('/consensus/apply', post(command, wrong))).toMatchObject({ status: 401 });
      const right = { authorization: 'Bearer correct-horse', origin: 'https://example.org' };
      expect(await ask('/consensus/apply', post(command, right))).toMatchObject({ status: 200 });
      expect(await ask('/consensus/nodes')).toMatchObject({ status: 200 });
    });
    const from = (remoteAddress: string, headers = {}): IncomingMessage =>
      ({ headers, socket: { remoteAddress } }) as unknown as IncomingMessage;
    expect(() => checkAccess(from('::ffff:127.0.0.1'), null, false)).not.toThrow();
    expect(() => checkAccess(from('10.0.0.9'), null, true)).not.toThrow();
    expect(() => checkAccess(from('10.0.0.9'), null, false)).toThrow('only programs on this machine');
    expect(() => checkAccess(from('127.0.0.1', { 'x-forwarded-for': '1.2.3.4' }), null, false)).toThrow('this machine');
    expect(() => checkAccess(from('127.0.0.1', { origin: 'https://example.org' }), null, true)).toThrow('web pages');
    expect(() => createAdminApi(service(), { token: '' })).toThrow('is empty');
  });

  it('is a plugin of fastify, which runs its own hooks first', async () => {
    const app = fastify();
    app.addHook('onRequest', async (request, reply) => {
      if (request.headers['x-team'] !== 'ops') await reply.code(403).send({});
    });
    await app.register(createAdminApi(service(), { prefix: '/ops' }).plugin, { prefix: '/v1' });
    app.get('/own', () => ({ own: true }));
    await app.listen({ port: 0, host: '127.0.0.1' });
    const ask = asking((app.server.address() as AddressInfo).port);
    const ops = { 'x-team': 'ops', 'content-type': 'application/json' };
    try {
      expect(await ask('/v1/ops/leader')).toMatchObject({ status: 403 });
      expect(await ask('/v1/ops/leader', { headers: ops })).toMatchObject({ status: 200, body: { leader_id: 'a' } });
      expect(await ask('/v1/ops/apply', post({ type: 'x' }, ops))).toMatchObject({ status: 200 });
      expect(await ask('/own', { headers: ops })).toEqual({ status: 200, body: { own: true } });
    } finally {
      await app.close();
    }
  });
});
