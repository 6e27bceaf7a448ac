import { describe, expect, it, vi } from 'vitest';
import { defaultRaftLimits } from '../../../../../node/src/consensus/index.ts';
import { freeNodes, freePorts } from '../../../../support/ports.ts';
import { eventually } from '../eventually.ts';
import {
  areEven,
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
import type { Node } from '../open-members.ts';
import { byDepth } from '../../../../support/depth.ts';

closeMembersAfterEach();

/** Writes one number after another until told to stop, and repeats each until it is acknowledged. */
function writer(): { written: () => number; stop: () => Promise<number> } {
  let isStopped = false;
  let written = 0;
  const run = async (): Promise<number> => {
    while (!isStopped) {
      const { consensus } = await leader();
      const text = Buffer.from(`${written}`);
      const isWritten = await consensus.propose(text).then(
        () => true,
        () => false,
      );
      if (isWritten) written += 1;
      await new Promise(setImmediate);
    }
    return written;
  };
  const ended = run();
  return { written: () => written, stop: () => ((isStopped = true), ended) };
}

describe.each(byDepth<readonly ('grpc' | 'tcp')[]>({ all: ['grpc'], soak: ['grpc', 'tcp'] }))('over %s', (wire) => {
  it('a cluster of three adds a fourth member, and removes one member and its leader, while it is written to', async () => {
    const ports = await freePorts(4);
    const at = (id: string): string => `127.0.0.1:${ports[['a', 'b', 'c', 'd'].indexOf(id)]}`;
    const list = ['a', 'b', 'c'].map((id) => `${id}=${at(id)}`).join();
    await Promise.all(['a', 'b', 'c'].map((id) => open(id, list, wire)));
    await eventually('all to be met', () => nodes.every(({ consensus }) => consensus.status().membership?.unmet === 0));
    const writing = writer();
    const d = await open('d', list, wire, at('d'));
    expect(d.consensus.status().membership).toBeNull();

    await asLeader((consensus) => consensus.addNode('d', at('d')));
    await asLeader((consensus) => consensus.promote('d'));
    const idsOf = (node: Node): string[] => node.consensus.status().membership?.voters.map(({ id }) => id) ?? [];
    await eventually('the fourth to vote', () => idsOf(d).includes('d'));

    const removed = nodes.find((node) => node !== d && !node.consensus.status().leading)!;
    await asLeader((consensus) => consensus.removeNode(removed.id));
    await eventually('the removed one to end', () => hasEnded(removed));
    await stop(removed);

    const old = await leader();
    await asLeader((consensus) => consensus.removeNode(old.id));
    await eventually('the leader to end', () => hasEnded(old));
    await stop(old);

    const { id } = await leader();
    expect(id).not.toBe(old.id);
    await eventually('ten writes', () => writing.written() > 10);
    const written = await writing.stop();
    await eventually('both to have the same', areEven);
    const distinct = new Set(nodes[0]!.ledger.applied);
    expect([...Array(written).keys()].every((value) => distinct.has(`${value}`))).toBe(true);
    const rest = nodes.map((node) => node.id).sort();
    expect(rest).toHaveLength(2);
    await eventually('both to be all', () => nodes.every((node) => idsOf(node).sort().join() === rest.join()));
  });

  it('a member that joins after the start of the log was dropped gets the snapshot, and the rest of the log', async () => {
    const limits = { ...defaultRaftLimits, maxTrailingBytes: 100 };
    const [first, late] = await freePorts(2);
    const a = await open('a', `a=127.0.0.1:${first}`, wire, undefined, { limits });
    for (let value = 0; value < 20; value++) await write(`${value}`);
    await a.consensus.snapshot();
    await write('behind it');
    const d = await open('d', `a=127.0.0.1:${first}`, wire, `127.0.0.1:${late}`, { limits });
    await asLeader((consensus) => consensus.addNode('d', `127.0.0.1:${late}`));
    await asLeader((consensus) => consensus.promote('d'));
    await write('of two');
    await eventually('the newcomer to have all', () => d.ledger.applied.length >= 22 && areEven());
    expect(d.consensus.status().snapshotIndex).toBeGreaterThan(20);
    expect(d.events.map((event) => (event.kind === 'raft' ? event.event.kind : event.kind))).toContain(
      'snapshotInstalled',
    );
  });

  it('a founder that was given up, and added again at another address, is reached there, even by members with the old list', async () => {
    const [a, b, before, after, late] = await freePorts(5);
    const listed = (c: number): string => `a=127.0.0.1:${a},b=127.0.0.1:${b},c=127.0.0.1:${c}`;
    await Promise.all(['a', 'b'].map((id) => open(id, listed(before!), wire)));
    await asLeader((consensus) => consensus.removeNode('c'));
    await asLeader((consensus) => consensus.addNode('c', `127.0.0.1:${after}`));
    const c = await open('c', listed(after!), wire);
    await write('of three');
    await eventually('it to have the log', () => c.ledger.applied.includes('of three'));
    const d = await open('d', listed(before!), wire, `127.0.0.1:${late}`);
    await asLeader((consensus) => consensus.addNode('d', `127.0.0.1:${late}`));
    const isReached = (id: string): boolean =>
      d.consensus.peers().some(({ identity, state }) => identity?.nodeId === id && state === 'connected');
    await expect.poll(() => isReached('c'), { timeout: 30_000 }).toBe(true);
  });

  it('a removed learner ends, even if its id is added again at once for another machine', async () => {
    const [a, before, after] = await freePorts(3);
    const list = `a=127.0.0.1:${a}`;
    await open('a', list, wire);
    const old = await open('d', list, wire, `127.0.0.1:${before}`);
    await asLeader((consensus) => consensus.addNode('d', `127.0.0.1:${before}`));
    await eventually('it to get the log', () => old.consensus.status().membership !== null);
    await asLeader((consensus) => consensus.removeNode('d'));
    await asLeader((consensus) => consensus.addNode('d', `127.0.0.1:${after}`));
    await expect.poll(() => hasEnded(old), { timeout: 30_000 }).toBe(true);
  });

  it('a learner that belongs to another cluster is refused, and the refused promotion says so', async () => {
    const [first, second] = await freePorts(2);
    const a = await open('a', `a=127.0.0.1:${first}`, wire);
    await leader();
    const d = await open('d', `d=127.0.0.1:${second}`, wire);
    await eventually('two clusters', () => d.consensus.status().leading);
    await insist(() => a.consensus.addNode('d', `127.0.0.1:${second}`));
    await eventually('them to meet', () => a.consensus.peers().some(({ state }) => state === 'refused'));
    // Until then, the member may briefly not lead, or not know the answer yet.
    const isRefused = (): Promise<void> =>
      expect(a.consensus.promote('d')).rejects.toThrow(/d was refused: .* belongs to cluster/);
    await vi.waitFor(isRefused, 30_000);
  });

  it('a voter that is dead for long is removed by the leader, and learns of it when it returns', async () => {
    const list = await freeNodes('a', 'b', 'c');
    const start = (id: string): Promise<Node> => open(id, list, wire, undefined, { removeDeadAfterMs: 4_000 });
    // No member alone can found the cluster. With a lower limit, the first two would remove the third if its disk took
    // that long to create a log.
    for (const id of ['a', 'b', 'c']) await stop(await start(id));
    await Promise.all(['a', 'b', 'c'].map(start));
    await eventually('all to be met', () => nodes.every(({ consensus }) => consensus.status().membership?.unmet === 0));
    // Nothing was written, and a log that holds only the founding cannot say which cluster it belongs to.
    const dead = nodes.find(({ consensus }) => !consensus.status().leading)!;
    await stop(dead);
    const voters = ({ consensus }: Node): string[] => consensus.status().membership!.voters.map(({ id }) => id);
    await eventually('it to be removed', () => nodes.every((node) => !voters(node).includes(dead.id)));
    await write('of two');
    const back = await start(dead.id);
    await expect.poll(() => hasEnded(back), { timeout: 30_000 }).toBe(true);
  });
});
