import { expect, it } from 'vitest';
import { DurabilityQueue } from '../../../../../node/src/consensus/member/driver/durability-queue.ts';
import type { Message } from '../../../../../node/src/consensus/raft/messages.ts';
import type { LogStore } from '../../../../../node/src/consensus/storage/log-store.ts';
import { batch, entry } from '../../storage/wal/log-model.ts';

const acknowledgement = (index: number, term = 1): Message => ({
  kind: 'appendResponse',
  from: 'n1',
  to: 'n2',
  term,
  success: true,
  index,
  hintIndex: 0,
  hintTerm: 0,
});

/** Returns the messages that are sent once a hanging disk responds. */
async function heldBack(promised: readonly (readonly Message[])[]): Promise<readonly Message[]> {
  let answer!: () => void;
  const hang = new Promise<void>((resolve) => (answer = resolve));
  const left = new Promise<readonly Message[]>((resolve, reject) => {
    const store = { append: () => hang } as unknown as LogStore;
    const hooks = { onBatch: () => undefined, onFailed: reject };
    const queue = new DurabilityQueue(store, { ...hooks, onDurable: (_, messages) => resolve(messages) });
    queue.add(batch(1, [entry(1, 1, 'one')]), [], 0);
    const early = promised.flatMap((messages) => queue.add(null, messages, 0));
    expect(early).toEqual([]);
  });
  answer();
  return left;
}

it('keeps one answer for a leader that keeps asking while the disk hangs (W8)', async () => {
  const asked = Array.from({ length: 200_000 }, (_, at) => [acknowledgement(at % 3 === 0 ? 1 : 2)]);
  expect(await heldBack(asked)).toEqual([acknowledgement(2)]);
});

it('keeps messages to other peers or in other terms', async () => {
  const vote: Message = {
    kind: 'voteResponse',
    from: 'n1',
    to: 'n3',
    term: 2,
    requestTerm: 2,
    granted: true,
    preVote: false,
    reason: '',
  };
  const promised = [acknowledgement(1), vote, acknowledgement(1, 2), { ...acknowledgement(2, 2), to: 'n3' }];
  expect(await heldBack([promised])).toEqual(promised);
});

it('reports all batches of one sync together', async () => {
  const synced: (() => void)[] = [];
  const store = { append: () => new Promise<void>((resolve) => synced.push(resolve)) } as unknown as LogStore;
  const told: number[] = [];
  const hooks = {
    onBatch: () => undefined,
    onFailed: (error: unknown) => expect.unreachable(String(error)),
    onDurable: (ticket: number) => void told.push(ticket),
  };
  const queue = new DurabilityQueue(store, hooks);
  for (const ticket of [1, 2, 3, 4]) queue.add(batch(ticket, []), [], 0);
  for (const resolve of synced.slice(0, 3)) resolve();
  await new Promise(setImmediate);
  expect(told).toEqual([3]);
  synced[3]!();
  await new Promise(setImmediate);
  expect(told).toEqual([3, 4]);
});
