import { expect } from 'vitest';
import type { Discovery } from '../../../../node/src/consensus/index.ts';
import { freePorts } from '../../../support/ports.ts';
import { eventually } from '../member/eventually.ts';
import { discover, nodes, stop, write } from '../member/open-members.ts';

export const withinMs = 60_000;

export async function freeAddresses(count: number): Promise<string[]> {
  return (await freePorts(count)).map((port) => `127.0.0.1:${port}`);
}

/** Waits until every open member knows exactly these voters, and has applied a write that is made after that. */
export async function expectCluster(ids: string): Promise<void> {
  const hasVoters = (): boolean =>
    nodes.every(({ consensus }) => {
      const voters = consensus.status().membership?.voters ?? [];
      return (
        voters
          .map(({ id }) => id)
          .sort()
          .join('') === ids
      );
    });
  await eventually(`the voters ${ids}`, hasVoters, withinMs);
  const text = `write ${Math.max(...nodes.map(({ ledger }) => ledger.applied.length))}`;
  await write(text);
  await eventually(text, () => nodes.every(({ ledger }) => ledger.applied.includes(text)), withinMs);
  expect(new Set(nodes.map(({ consensus }) => consensus.status().membership?.clusterId)).size).toBe(1);
}

/**
 * Checks that three members form a cluster, and that it admits two more, one of them without its founder. Each member
 * gets its own discovery. `list` tells the source which nodes there are, unless they register themselves.
 */
export async function checkGrowth(
  create: () => Promise<Discovery>,
  list: (addresses: readonly string[]) => void,
): Promise<void> {
  const addresses = await freeAddresses(5);
  const start = async (id: string, at: number): Promise<unknown> =>
    discover(id, { address: addresses[at]!, discovery: await create() });
  list(addresses.slice(0, 3));
  await Promise.all(['a', 'b', 'c'].map(start));
  await expectCluster('abc');
  list(addresses);
  await start('d', 3);
  await expectCluster('abcd');
  await stop(nodes.find(({ id }) => id === 'a')!);
  await start('e', 4);
  await expectCluster('abcde');
  for (const { ledger } of nodes) expect(ledger.applied[0]).toBe('write 0');
}
