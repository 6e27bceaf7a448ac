import { describe, expect, it } from 'vitest';
import { freePorts } from '../../../../support/ports.ts';
import { eventually } from '../eventually.ts';
import {
  asLeader,
  closeMembersAfterEach,
  hasEnded,
  insist,
  leader,
  nodes,
  open,
  stop,
  write,
} from '../open-members.ts';

closeMembersAfterEach();

/** The host:port of each member, and the list of the founders among them. */
async function places(founders: string[], others: string[]): Promise<{ at: (id: string) => string; list: string }> {
  const ports = await freePorts(founders.length + others.length);
  const at = (id: string): string => `127.0.0.1:${ports[[...founders, ...others].indexOf(id)]}`;
  return { at, list: founders.map((id) => `${id}=${at(id)}`).join() };
}

const founders = ['a', 'b', 'c'];

describe.each(['grpc', 'tcp'] as const)('a member that another one does not know, over %s', (wire) => {
  it.each([
    ['where it was added', 'd'],
    ['at another address since', 'moved'],
  ])(
    'is accepted and becomes the leader if no other can, because the other was away since before; it is %s',
    async (_, place) => {
      const { at, list } = await places(founders, ['d', 'moved']);
      await Promise.all(founders.map((id) => open(id, list, wire)));
      await eventually('all to be met', () =>
        nodes.every(({ consensus }) => consensus.status().membership?.unmet === 0),
      );
      await write('of three');
      const [a, b, c] = founders.map((one) => nodes.find(({ id }) => id === one));
      await eventually('all to have that', () => nodes.every(({ ledger }) => ledger.applied.includes('of three')));
      await stop(c!);
      const joined = await open('d', list, wire, at('d'));
      await asLeader((consensus) => consensus.addNode('d', at('d')));
      await asLeader((consensus) => consensus.promote('d'));
      await stop(joined);
      const d = await open('d', list, wire, at(place));
      for (const { consensus } of [a!, b!]) consensus.movePeer('d', at(place));
      await asLeader((consensus) => consensus.removeNode('a'));
      await eventually('the removed one to end', () => hasEnded(a!));
      await stop(a!);
      await stop(b!);

      const back = await open('c', list, wire);
      expect((await leader()).id).toBe('d');
      await write('of two');
      await eventually('both to have all', () => back.ledger.applied.includes('of two'));
      expect(back.consensus.status().membership).toEqual(d.consensus.status().membership);
    },
  );

  it('brings up the other from an address where both lists still have a founder that is gone', async () => {
    const { at, list } = await places(founders, ['e']);
    await Promise.all(founders.map((id) => open(id, list, wire)));
    await eventually('all to be met', () => nodes.every(({ consensus }) => consensus.status().membership?.unmet === 0));
    await stop(nodes.find(({ id }) => id === 'c')!);
    const d = await open('d', list, wire, at('c'));
    await asLeader((consensus) => consensus.addNode('d', at('c')));
    await asLeader((consensus) => consensus.promote('d'));
    await asLeader((consensus) => consensus.removeNode('c'));

    const e = await open('e', list, wire, at('e'));
    await insist(async () => {
      await asLeader((consensus) => consensus.transferLeadership('d'));
      await d.consensus.addNode('e', at('e'));
    });
    await write('of four');
    await expect.poll(() => e.ledger.applied, { timeout: 30_000 }).toContain('of four');
  });

  it('and that was removed while it was away learns of that when it returns, even if it knows nothing of the leader', async () => {
    const { at, list } = await places(['a'], ['d', 'e']);
    await open('a', list, wire);
    const d = await open('d', list, wire, at('d'));
    await asLeader((consensus) => consensus.addNode('d', at('d')));
    await write('x');
    await eventually('it to have the log', () => d.ledger.applied.includes('x'));
    await stop(d);
    await asLeader((consensus) => consensus.removeNode('d'));
    const early = await open('d', list, wire, at('d'));
    await eventually('it to end', () => hasEnded(early));
    await stop(early);

    await open('e', list, wire, at('e'));
    await asLeader((consensus) => consensus.addNode('e', at('e')));
    await asLeader((consensus) => consensus.promote('e'));
    await asLeader((consensus) => consensus.transferLeadership('e'));
    const late = await open('d', list, wire, at('d'));
    await expect.poll(() => hasEnded(late), { timeout: 30_000 }).toBe(true);
  });
});
