import { expect } from 'vitest';
import type { StorageKind } from '../../../../node/src/consensus/index.ts';
import { freePorts } from '../../../support/ports.ts';
import { eventually } from './eventually.ts';
import { insist, type Node, nodes, open, stop, write } from './open-members.ts';

/** Returns a list of founders for these ids, each at a free port. */
export async function listOf(ids: readonly string[]): Promise<string> {
  const ports = await freePorts(ids.length);
  return ids.map((id, at) => `${id}=127.0.0.1:${ports[at]}`).join(',');
}

/** Checks that the members a to e, with this storage, keep every acknowledged write while two at a time are lost. */
export async function checkLosses(kinds: Readonly<Record<string, StorageKind>>, postgresUrl?: string): Promise<void> {
  const list = await listOf(Object.keys(kinds));
  const start = (id: string): Promise<Node> =>
    open(id, list, 'grpc', undefined, {
      storage: kinds[id]!,
      ...(kinds[id] === 'postgres' && postgresUrl !== undefined && { postgresUrl }),
    });
  await Promise.all(Object.keys(kinds).map(start));
  const written: string[] = [];
  for (const lost of ['ab', 'cd', 'ea', 'bc']) {
    written.push(`before ${lost}`, `without ${lost}`);
    await write(`before ${lost}`);
    await Promise.all(nodes.map(({ consensus }) => insist(() => consensus.snapshot())));
    for (const id of lost) await stop(nodes.find((node) => node.id === id)!);
    await write(`without ${lost}`);
    for (const id of lost) await start(id);
  }
  await write('all');
  for (const { id, ledger } of nodes) {
    await eventually(`${id} to have everything`, () => ledger.applied.includes('all'));
    expect(ledger.applied).toEqual([...written, 'all']);
  }
}
