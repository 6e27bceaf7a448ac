import { expect, it } from 'vitest';
import { chunkBytes } from '../../../../../node/src/consensus/member/snapshots/policy.ts';
import { SnapshotRecipients } from '../../../../../node/src/consensus/member/snapshots/recipients.ts';
import { SnapshotSender } from '../../../../../node/src/consensus/member/snapshots/sender.ts';
import { silentLog } from '../../../../../node/src/lib/log.ts';
import { initialMembership } from '../../../../../node/src/consensus/raft/state/membership.ts';
import type { SnapshotStore, StoredSnapshot } from '../../../../../node/src/consensus/storage/snapshot-store.ts';
import type { SnapshotAck, SnapshotChunk } from '../../../../../node/src/consensus/transport/transport.ts';
import { ManualClock } from '../../../../support/manual-clock.ts';
import { ScriptedCore } from '../test-doubles.ts';

const membership = initialMembership({ clusterId: 'c', voters: [{ id: 'a', incarnation: '1' }], unmet: 0 });
const snapshot: StoredSnapshot = {
  metadata: { index: 9, term: 1, membership, membershipIndex: 1 },
  fileBytes: 80 * chunkBytes,
  checksum: 7,
};
const inAll = snapshot.fileBytes / chunkBytes;
const answer = (offset: number, refusal: string | null = null): SnapshotAck => {
  return { kind: 'snapshotAck', index: 9, checksum: 7, offset, isDone: false, refusal };
};

interface Begun {
  readonly sending: SnapshotSender;
  readonly clock: ManualClock;
  readonly chunks: SnapshotChunk[];
  readonly ended: string[];
}

/** A leader that has begun to send to a peer, which has taken the first two chunks. */
async function begun(): Promise<Begun> {
  const clock = new ManualClock();
  const chunks: SnapshotChunk[] = [];
  const ended: string[] = [];
  const read = (): Promise<Uint8Array> => Promise.resolve(new Uint8Array(chunkBytes));
  const store = { newest: () => snapshot, keep: () => undefined, read } as unknown as SnapshotStore;
  const sending = new SnapshotSender({
    store,
    clock,
    log: silentLog,
    maxBytesPerSecond: Infinity,
    currentTerm: () => 4,
    recipients: new SnapshotRecipients(new ScriptedCore(), store, clock),
    transport: { send: (_to, frame) => chunks.push(frame as SnapshotChunk) > 0 },
    onEnded: (to) => ended.push(to),
    onDoubted: () => expect.unreachable('who refuses it in the middle has not seen what is in it'),
    onFailed: (error) => expect.unreachable(String(error)),
  });
  sending.begin('b');
  sending.onAck('b', answer(0));
  await settled();
  sending.onAck('b', answer(2 * chunkBytes));
  await settled();
  expect(chunks.length).toBeGreaterThan(3);
  return { sending, clock, chunks, ended };
}

const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

it('every chunk carries the current term of its sender', async () => {
  const { chunks } = await begun();
  expect(new Set(chunks.map(({ leaderTerm }) => leaderTerm))).toEqual(new Set([4]));
});

it('a peer that refuses is left alone for a while, though it still answers earlier chunks (W8)', async () => {
  const { sending, clock, chunks, ended } = await begun();
  const sent = chunks.length;
  sending.onAck('b', answer(0, 'its disk has no room for it'));
  for (let late = 0; late < 5; late += 1) sending.onAck('b', answer(0));
  await settled();
  clock.advance(9_000);
  await settled();
  expect([chunks.length, ended]).toEqual([sent, []]);
  clock.advance(1_000);
  expect(ended).toEqual(['b']);
});

/** The link takes this long for each chunk, and the peer answers them in order, except those that are lost. */
async function bringAll(
  { sending, clock, chunks }: Begun,
  chunkMs: number,
  isLost = (_at: number): boolean => false,
): Promise<number> {
  let arrived = 2 * chunkBytes;
  for (let at = 3; arrived < snapshot.fileBytes && at < 10 * inAll; at += 1) {
    while (at >= chunks.length) clock.advance(100);
    const { offset, data } = chunks[at]!;
    if (data.length > 0) clock.advance(chunkMs);
    if (isLost(at)) continue;
    if (offset === arrived) arrived += data.length;
    sending.onAck('b', answer(arrived));
    await settled();
  }
  return chunks.filter(({ data }) => data.length > 0).length;
}

it.each([1_100, 3_500, 12_000])('on a link that takes %i ms per chunk, each chunk is sent once', async (chunkMs) => {
  expect(await bringAll(await begun(), chunkMs)).toBe(inAll);
});

it.each([1, 3_500])('a lost chunk is sent again, on a link that takes %i ms per chunk', async (chunkMs) => {
  const sent = await bringAll(await begun(), chunkMs, (at) => at === 20);
  expect(sent).toBeGreaterThan(inAll);
  expect(sent).toBeLessThan(inAll + 32);
});
