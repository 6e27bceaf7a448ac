import { readdirSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { freePorts } from '../../../support/ports.ts';
import { eventually } from './eventually.ts';
import { inspectMember, recoverMember } from '../../../../node/src/consensus/index.ts';
import { Ledger } from './real-node.ts';
import {
  asLeader,
  closeMembersAfterEach,
  dataOf,
  hasEnded,
  leader,
  nodes,
  open,
  stop,
  wipe,
  write,
} from './open-members.ts';

closeMembersAfterEach();

async function addresses(...ids: string[]): Promise<(id: string) => string> {
  const ports = await freePorts(ids.length);
  return (id) => `127.0.0.1:${ports[ids.indexOf(id)]}`;
}

describe.each(['grpc', 'tcp'] as const)('a founder that lost its disk returns with `join`, over %s', (wire) => {
  const grow = async (id: string, list: string, address: string): Promise<void> => {
    await open(id, list, wire, address);
    await asLeader((consensus) => consensus.addNode(id, address));
    await asLeader((consensus) => consensus.promote(id));
  };

  it.each([
    ['where it was', 'a'],
    ['elsewhere', 'moved'],
  ])('to a cluster that it founded alone, and founds no other: %s', async (_, place) => {
    const at = await addresses('a', 'b', 'c', 'moved');
    const list = `a=${at('a')}`;
    const a = await open('a', list, wire);
    for (const id of ['b', 'c']) await grow(id, list, at(id));
    await write('precious');
    await stop(a);
    await wipe('a');

    const back = await open('a', list, wire, at(place));
    await asLeader((consensus) => consensus.removeNode('a'));
    await asLeader((consensus) => consensus.addNode('a', at(place)));
    await asLeader((consensus) => consensus.promote('a'));
    await eventually('it to have the log', () => back.ledger.applied.includes('precious'));
    const clusters = nodes.map(({ consensus }) => consensus.status().membership?.clusterId);
    expect(new Set(clusters).size).toBe(1);
  });

  it('to a cluster without any other founder', async () => {
    const at = await addresses('a', 'b', 'c');
    const list = `a=${at('a')}`;
    const a = await open('a', list, wire);
    for (const id of ['b', 'c']) await grow(id, list, at(id));
    await asLeader((consensus) => consensus.removeNode('a'));
    await eventually('it to end', () => hasEnded(a));
    await stop(a);
    await wipe('a');
    expect((await leader()).id).not.toBe('a');
    await grow('a', list, at('a'));
  });
});

it('the survivor of three members is recovered, and the others take part again with new disks', async () => {
  const at = await addresses('a', 'b', 'c');
  const list = ['a', 'b', 'c'].map((id) => `${id}=${at(id)}`).join(',');
  const founders = await Promise.all(['a', 'b', 'c'].map((id) => open(id, list, 'grpc')));
  await write('precious');
  await eventually('c to have it', () => founders[2]!.ledger.applied.includes('precious'));
  // Two founders can commit before they have met the third, which changes the membership once more.
  await eventually('c to know all founders', () => founders[2]!.consensus.status().membership?.unmet === 0);
  await expect(inspectMember(dataOf('c'))).rejects.toMatchObject({ code: 'DATA_DIR_UNUSABLE' });
  const before = founders[2]!.consensus.status();
  for (const node of founders) await stop(node);
  for (const id of ['a', 'b']) await wipe(id);

  const survivor = await inspectMember(dataOf('c'));
  expect(survivor).toMatchObject({ nodeId: 'c', membership: before.membership });
  expect(survivor.last.index).toBeGreaterThanOrEqual(before.lastIndex);
  const clusterId = await recoverMember({ dataDirectory: dataOf('c'), stateMachine: new Ledger() });
  expect(clusterId).not.toBe(before.membership?.clusterId);

  const c = await open('c', list, 'grpc');
  await write('more');
  for (const id of ['a', 'b']) {
    await open(id, list, 'grpc');
    await asLeader((consensus) => consensus.promote(id));
  }
  await stop(c);
  await write('without c');
  const { consensus, ledger } = await leader();
  expect(ledger.applied).toEqual(['precious', 'more', 'without c']);
  expect(consensus.status().membership).toMatchObject({ clusterId, learners: [] });
});

it.each([
  ['does not exist', 'nowhere'],
  ['holds no member', '.'],
])('a directory that %s is not recovered, and nothing is created there', async (why, name) => {
  const options = { dataDirectory: dataOf(name), stateMachine: new Ledger() };
  await expect(recoverMember(options)).rejects.toMatchObject({
    code: 'DATA_DIR_UNUSABLE',
    message: expect.stringContaining(why) as string,
  });
  expect(readdirSync(dataOf('.'))).toEqual([]);
});
