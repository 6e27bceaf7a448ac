import { Client } from 'pg';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { openMember } from '../../../../node/src/consensus/index.ts';
import { PostgresServer } from '../../../support/postgres/server.ts';
import { checkLosses, listOf } from './changing-members.ts';
import { eventually } from './eventually.ts';
import { asLeader, closeMembersAfterEach, hasEnded, leader, open, stop, wipe, write } from './open-members.ts';
import { Ledger } from './real-node.ts';

let server: PostgresServer;
beforeAll(async () => void (server = await PostgresServer.start()));
afterAll(() => server.close());
closeMembersAfterEach();

it('five members, two of them with PostgreSQL, are lost and return, and keep every acknowledged write', () =>
  checkLosses({ a: 'wal', b: 'lmdb', c: 'level', d: 'postgres', e: 'postgres' }, server.url));

const postgres = (): { storage: 'postgres'; postgresUrl: string } => ({ storage: 'postgres', postgresUrl: server.url });

it('a member is refused without its storage, and has its state with it', async () => {
  const list = await listOf(['forgot']);
  const first = await open('forgot', list, 'grpc', undefined, postgres());
  await write('one');
  await stop(first);
  await expect(open('forgot', list, 'grpc')).rejects.toMatchObject({
    code: 'SETTINGS_INVALID',
    message: expect.stringMatching(/set it to postgres.*DELETE FROM tutti_storage WHERE node = 'forgot'/) as string,
  });
  await open('forgot', list, 'grpc', undefined, postgres());
  expect((await leader()).ledger.applied).toContain('one');
});

it('a member needs no data directory', async () => {
  const options = { id: 'bare', nodes: await listOf(['bare']), stateMachine: new Ledger(), ...postgres() };
  const member = await openMember(options);
  await eventually('it to lead', () => member.status().leading).finally(() => member.close());
});

it('a removed member is told which rows to delete, and can then return', async () => {
  const list = await listOf(['p', 'q', 'r']);
  const [, , removed] = await Promise.all(['p', 'q', 'r'].map((id) => open(id, list, 'grpc', undefined, postgres())));
  await write('one');
  await eventually('r to be a voter', () => removed!.consensus.status().membership?.unmet === 0);
  await asLeader((consensus) => consensus.removeNode('r'));
  await eventually('r to end', () => hasEnded(removed!));
  await stop(removed!);
  const [message] = removed!.events.flatMap((event) => (event.kind === 'fatal' ? [event.error.message] : []));
  const client = new Client(server.url);
  await client.connect();
  await client.query(/\((DELETE FROM .*?)\)/.exec(message!)![1]!).finally(() => client.end());
  await wipe('r');

  const address = list.split('r=')[1]!;
  const again = await open('r', list, 'grpc', address, postgres());
  await asLeader((consensus) => consensus.addNode('r', address));
  await eventually('r to have the state', () => again.ledger.applied.includes('one'));
});
