import { once } from 'node:events';
import http2 from 'node:http2';
import net from 'node:net';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import * as grpc from '@grpc/grpc-js';
import { loadSync } from '@grpc/proto-loader';
import { protoPath as healthProto } from 'grpc-health-check';
import { afterEach, describe, expect, it } from 'vitest';
import { customTimings } from '../../../../../node/src/consensus/index.ts';
import { freePorts } from '../../../../support/ports.ts';
import { TestAuthority } from '../../transport/support/certificates.ts';
import { eventually } from '../eventually.ts';
import {
  asLeader,
  closeMembersAfterEach,
  hasEnded,
  leader,
  type Node,
  nodes,
  open,
  stop,
  write,
} from '../open-members.ts';

const { status } = grpc;
const raftProto = fileURLToPath(new URL('../../../../../proto/tutti/raft/v1/raft_api.proto', import.meta.url));
const loaded = loadSync([raftProto, healthProto], { longs: Number, defaults: true, enums: String });
const RaftApi = grpc.makeClientConstructor(loaded['tutti.raft.v1.RaftApi'] as grpc.ServiceDefinition, 'RaftApi');
const Health = grpc.makeClientConstructor(loaded['grpc.health.v1.Health'] as grpc.ServiceDefinition, 'Health');

const raftApi = 'tutti.raft.v1.RaftApi';
const apiToken = 'a-token-for-this-test';
const clients: grpc.Client[] = [];
closeMembersAfterEach();
afterEach(() => {
  for (const client of clients.splice(0)) client.close();
});

interface CallOptions {
  readonly token?: string;
  readonly credentials?: grpc.ChannelCredentials;
}

type Answer = Readonly<Record<string, unknown>>;

/** Calls a method, and resolves with the response or rejects with the status. */
async function call(
  Service: grpc.ServiceClientConstructor,
  port: number,
  method: string,
  request: object,
  { token = apiToken, credentials = grpc.credentials.createInsecure() }: CallOptions = {},
): Promise<Answer> {
  // TLS does not allow an address as the name of the server.
  const client = new Service(`127.0.0.1:${port}`, credentials, { 'grpc.ssl_target_name_override': 'a' });
  clients.push(client);
  const metadata = new grpc.Metadata();
  if (token !== '') metadata.set('authorization', `Bearer ${token}`);
  const run = client[method]!.bind(client) as (
    request: object,
    metadata: grpc.Metadata,
    answer: (error: Error | null, response: Answer) => void,
  ) => void;
  return promisify(run)(request, metadata);
}

let ports: readonly number[];
const portOf = (id: string): number => ports[['a', 'b', 'c', 'd'].indexOf(id)]!;
const at = (id: string): string => `127.0.0.1:${portOf(id)}`;
const api = (id: string, method: string, request: object, options?: CallOptions): Promise<Answer> =>
  call(RaftApi, portOf(id), method, request, options);

/** The tests keep calling one leader, so a pause of a busy machine must not cause an election. */
const timings = customTimings(50, 1_500, 2_000);

async function openOne(options: Parameters<typeof open>[4] = { apiToken }): Promise<void> {
  ports = await freePorts(1);
  await open('a', `a=${at('a')}`, 'grpc', undefined, options);
  await leader();
}

async function openThree(): Promise<string> {
  ports = await freePorts(4);
  const list = ['a', 'b', 'c'].map((id) => `${id}=${at(id)}`).join();
  await Promise.all(['a', 'b', 'c'].map((id) => open(id, list, 'grpc', undefined, { apiToken, timings })));
  await eventually('all to be met', () => nodes.every(({ consensus }) => consensus.status().membership?.unmet === 0));
  return list;
}

const votersAt = ({ consensus }: Node): string[] =>
  consensus
    .status()
    .membership?.voters.map(({ id }) => id)
    .sort() ?? [];

describe('RaftApi', () => {
  it('tells where the leader is, on every member', async () => {
    await openThree();
    const { id } = await leader();
    await eventually('all to know it', () => nodes.every(({ consensus }) => consensus.status().leaderId === id));
    for (const node of nodes) {
      const { membershipIndex } = node.consensus.status();
      expect(await api(node.id, 'LeaderWithID', {})).toEqual({ id, address: at(id), membershipIndex });
    }
  });

  it('adds a voter, demotes it and removes it, and does nothing if that is already so', { tags: 'long' }, async () => {
    const list = await openThree();
    await write('1');
    const d = await open('d', list, 'grpc', at('d'), { timings });
    const { id } = await leader();
    for (let time = 0; time < 2; time += 1) await api(id, 'AddVoter', { id: 'd', address: at('d') });
    await eventually('d to vote', () => votersAt(d).includes('d'));
    for (let time = 0; time < 2; time += 1) await api(id, 'DemoteVoter', { id: 'd' });
    expect(votersAt(await leader())).toEqual(['a', 'b', 'c']);
    for (let time = 0; time < 2; time += 1) await api(id, 'RemoveServer', { id: 'd' });
    await eventually('d to end', () => hasEnded(d));
  });

  it('changes nothing if the members have changed since prevIndex', { tags: 'long' }, async () => {
    await openThree();
    const leading = await leader();
    const { membershipIndex } = leading.consensus.status();
    const follower = nodes.find((node) => node !== leading)!;
    await expect(
      api(leading.id, 'DemoteVoter', { id: follower.id, prevIndex: membershipIndex + 1 }),
    ).rejects.toMatchObject({ code: status.ABORTED });
    expect(votersAt(leading)).toEqual(['a', 'b', 'c']);

    const { index } = await api(leading.id, 'DemoteVoter', { id: follower.id, prevIndex: membershipIndex });
    expect(index).toBeGreaterThan(membershipIndex);
    expect(votersAt(leading)).not.toContain(follower.id);
    await api(leading.id, 'RemoveServer', { id: follower.id, prevIndex: index });
  });

  it('refuses changes on a follower, and a member at another address', { tags: 'long' }, async () => {
    await openThree();
    const leading = await leader();
    const follower = nodes.find((node) => node !== leading)!;
    const refused = api(follower.id, 'RemoveServer', { id: leading.id });
    await expect(refused).rejects.toMatchObject({ code: status.FAILED_PRECONDITION });
    const error = (await refused.catch((thrown: unknown) => thrown)) as grpc.ServiceError;
    expect(error.metadata.get('tutti-code')).toEqual(['NOT_LEADER']);
    await expect(api(leading.id, 'AddVoter', { id: follower.id, address: at('d') })).rejects.toMatchObject({
      code: status.FAILED_PRECONDITION,
      details: expect.stringContaining(at(follower.id)) as string,
    });
    expect(votersAt(leading)).toEqual(['a', 'b', 'c']);
  });

  it.each([
    ['no token', ''],
    ['another token', 'guess'],
  ])('refuses a client with %s', async (_, token) => {
    await openOne();
    await expect(api('a', 'LeaderWithID', {}, { token })).rejects.toMatchObject({ code: status.UNAUTHENTICATED });
  });

  it('refuses every client without a certificate if the member has no token', async () => {
    await openOne({});
    await expect(api('a', 'LeaderWithID', {})).rejects.toMatchObject({ code: status.UNAUTHENTICATED });
  });

  it('accepts a certificate of the cluster instead of a token', async () => {
    const authority = new TestAuthority();
    await openOne({ tls: authority.keysOf('a') });
    const { cert, key, ca } = authority.keysOf('operator');
    const credentials = grpc.credentials.createSsl(...([ca, key, cert].map((pem) => Buffer.from(pem)) as [Buffer]));
    const found = await api('a', 'LeaderWithID', {}, { token: '', credentials });
    expect(found).toMatchObject({ id: 'a', address: at('a') });
  });
});

describe('the health service', () => {
  it('needs no token, and reports RaftApi as serving on the leader alone', async () => {
    await openThree();
    const leading = await leader();
    await eventually('all to know it', () => nodes.every(({ consensus }) => consensus.status().leaderId !== null));
    const check = async (id: string, service: string): Promise<unknown> =>
      (await call(Health, portOf(id), 'Check', { service }, { token: '' })).status;
    for (const { id } of nodes) {
      expect(await check(id, '')).toBe('SERVING');
      expect(await check(id, raftApi)).toBe(id === leading.id ? 'SERVING' : 'NOT_SERVING');
    }
  });

  /** Opens a stream of health reports without credentials. */
  function watch(id: string): grpc.ClientReadableStream<Answer> {
    const client = new Health(at(id), grpc.credentials.createInsecure());
    clients.push(client);
    return (client.watch as (request: object) => grpc.ClientReadableStream<Answer>).call(client, { service: raftApi });
  }

  it(
    'reports every change to a client that watches it, for longer than a handshake may take',
    { tags: 'long' },
    async () => {
      // Without b there is no majority, so no election can change the status during the wait.
      ports = await freePorts(4);
      const [id, list] = ['a', `a=${at('a')},b=${at('b')}`];
      const { consensus } = await open(id, list, 'grpc');
      const reports: unknown[] = [];
      const stream = watch(id);
      stream.on('data', ({ status: reported }: Answer) => reports.push(reported));
      stream.on('error', ({ message }) => reports.push(message));
      await eventually('the first report', () => reports.length === 1);
      // A later connection that proves nothing is closed at the time limit.
      const silent = net.connect(portOf(id), '127.0.0.1');
      await once(silent, 'close');
      const other = await open('b', list, 'grpc');
      await asLeader(async (leading) => leading === consensus || leading.transferLeadership(id));
      await eventually('a second report', () => reports.length > 1);
      await stop(other);
      await eventually('a third report', () => reports.length > 2);
      expect(reports.slice(0, 3)).toEqual(['NOT_SERVING', 'SERVING', 'NOT_SERVING']);
    },
  );

  it('ends a call with thousands of empty messages, and lets a client send 16 KiB beyond its message', async () => {
    await openOne();
    const session = http2.connect(`http://${at('a')}`);
    const settings: http2.Settings[] = [];
    session.on('remoteSettings', (each: http2.Settings) => settings.push(each));
    const stream = session.request(
      {
        ':method': 'POST',
        ':path': '/grpc.health.v1.Health/Watch',
        'content-type': 'application/grpc',
        te: 'trailers',
      },
      { endStream: false },
    );
    stream.on('error', () => undefined).resume();
    stream.write(Buffer.alloc(3_000 * 5));
    const [headers] = (await once(stream, 'response')) as [http2.IncomingHttpHeaders];
    session.destroy();
    expect(headers['grpc-status']).toBe(String(status.RESOURCE_EXHAUSTED));
    expect(settings.at(-1)?.initialWindowSize).toBe(16 * 1024);
  });
});
