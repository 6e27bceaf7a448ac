import { expect, it } from 'vitest';
import { chunkBytes } from '../../../../node/src/consensus/member/snapshots/policy.ts';
import { SnapshotRecipients } from '../../../../node/src/consensus/member/snapshots/recipients.ts';
import { SnapshotSender } from '../../../../node/src/consensus/member/snapshots/sender.ts';
import { systemClock } from '../../../../node/src/lib/clock.ts';
import { silentLog } from '../../../../node/src/lib/log.ts';
import { initialMembership } from '../../../../node/src/consensus/raft/state/membership.ts';
import type { SnapshotStore, StoredSnapshot } from '../../../../node/src/consensus/storage/snapshot-store.ts';
import type { PeerFrame, SnapshotAck, Transport } from '../../../../node/src/consensus/transport/transport.ts';
import { median } from '../../../support/quantile.ts';
import { ScriptedCore } from '../../../unit/consensus/member/test-doubles.ts';
import { networkTransports } from '../transport/support/loopback.ts';
import { connectOver } from '../transport/support/pair.ts';
import type { Recorder } from '../transport/support/recorder.ts';
import { numbered } from '../transport/support/transport-contract.ts';

const heartbeatMs = 50;
const membership = initialMembership({ clusterId: 'c', voters: [{ id: 'a', incarnation: '1' }], unmet: 0 });
const snapshot: StoredSnapshot = {
  metadata: { index: 9, term: 1, membership, membershipIndex: 1 },
  fileBytes: 100 * chunkBytes,
  checksum: 7,
};

function sendingBy(transport: Transport, onEnded: () => void): SnapshotSender {
  const read = (): Promise<Uint8Array> => Promise.resolve(new Uint8Array(chunkBytes));
  const store = { newest: () => snapshot, keep: () => undefined, read } as unknown as SnapshotStore;
  return new SnapshotSender({
    currentTerm: () => 1,
    store,
    transport,
    clock: systemClock,
    log: silentLog,
    maxBytesPerSecond: Infinity,
    onEnded,
    recipients: new SnapshotRecipients(new ScriptedCore(), store, systemClock),
    onDoubted: () => expect.unreachable('nobody refuses it'),
    onFailed: (error) => expect.unreachable(String(error)),
  });
}

function listen(recorder: Recorder, listener: (frame: PeerFrame) => void): void {
  const record = recorder.onFrame.bind(recorder);
  recorder.onFrame = (from, frame) => {
    listener(frame);
    record(from, frame);
  };
}

/** Acknowledges chunks like a member that has written them to disk. */
function receive(recorder: Recorder, transport: Transport): void {
  let offset = 0;
  listen(recorder, (frame) => {
    if (frame.kind !== 'snapshotChunk') return;
    if (frame.offset === offset) offset += frame.data.length;
    const isDone = offset === snapshot.fileBytes;
    const answer: SnapshotAck = { kind: 'snapshotAck', index: 9, checksum: 7, offset, isDone, refusal: null };
    expect(transport.send('a', answer)).toBe(true);
  });
}

it.each(networkTransports)(
  'heartbeats over %s do not wait for a snapshot on a link that carries 21 Mbit/s (S11)',
  async (_, create) => {
    const pair = await connectOver(create);
    const { a, b, atA, atB } = pair;
    pair.slowDown();
    let end: () => void = () => undefined;
    const isOver = new Promise<void>((resolve) => (end = resolve));
    const sending = sendingBy(a, end);
    listen(atA, (frame) => frame.kind === 'snapshotAck' && sending.onAck('b', frame));
    receive(atB, b);
    const sentMs: number[] = [];
    const tookMs: number[] = [];
    listen(atB, (frame) => frame.kind === 'request' && tookMs.push(performance.now() - sentMs[frame.requestId]!));
    const timer = setInterval(() => a.send('b', numbered(sentMs.push(performance.now()) - 1)), heartbeatMs);
    try {
      const fromMs = performance.now();
      sending.begin('b');
      await isOver;
      // The link was the bottleneck.
      expect(performance.now() - fromMs).toBeGreaterThan(2_000);
    } finally {
      clearInterval(timer);
      sending.stop();
      await pair.close();
    }
    expect(tookMs.length).toBeGreaterThan(20);
    expect(median(tookMs)).toBeLessThan(100);
  },
);
