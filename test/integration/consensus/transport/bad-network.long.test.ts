import { describe, expect, it, vi } from 'vitest';
import { silentAfterMs } from '../../../../node/src/consensus/transport/stream/liveness.ts';
import { progressIntervalMs } from '../../../../node/src/consensus/transport/stream/peer-stream.ts';
import { networkTransports } from './support/loopback.ts';
import { connectOver, pairs } from './support/pair.ts';
import { numbered } from './support/transport-contract.ts';

// These tests run concurrently because they mostly wait.
describe.concurrent.each(pairs)('%s transport on a bad network', (_, connect) => {
  it('a hanging connection takes the peer down on both sides, although the opposite one works (L7)', async ({
    onTestFinished,
  }) => {
    const pair = await connect();
    onTestFinished(() => pair.close());
    const { a, atA, atB } = pair;
    pair.hang();
    await Promise.all([atA, atB].map((seen) => seen.until(() => seen.down.length === 1)));
    expect([atA, atB].some(({ down }) => down[0]?.reason.startsWith('silent'))).toBe(true);
    expect(a.send('b', numbered(1))).toBe(false);
    // A new connection works again.
    await Promise.all([atA, atB].map((seen) => seen.until(() => seen.up.length === 2)));
    expect(a.send('b', numbered(2))).toBe(true);
    await atB.until(() => atB.frames.length === 1);
  });
});

/** Connects a pair, and waits until it has measured a short round trip, after which it sends large frames whole. */
const connectNear: typeof connectOver = async (create) => {
  const pair = await connectOver(create);
  const { a, atB } = pair;
  a.send('b', numbered(0, 16 * 1024));
  await atB.until(() => atB.frames.length === 1);
  await vi.waitUntil(() => a.clockOffset('b')!.roundTripMs < 10, 120_000);
  atB.frames.length = atB.parts.length = 0;
  return pair;
};

describe.concurrent.each(networkTransports)('%s transport on a slow network', (_, create) => {
  it('a peer stays up while it receives bulk data for longer than the silence limit', async ({ onTestFinished }) => {
    const slow = await connectNear(create);
    onTestFinished(() => slow.close());
    const { a, atA, atB } = slow;
    slow.slowDown();
    const beforeMs = performance.now();
    let sent = 0;
    // This fills the queue to its limit.
    while (sent < 8 && a.send('b', numbered(sent, 1024 * 1024))) sent += 1;
    expect(sent).toBe(8);
    await atB.until(() => atB.frames.length === sent);
    expect(performance.now() - beforeMs).toBeGreaterThan(silentAfterMs + 500);
    expect([...atA.down, ...atB.down]).toEqual([]);
  });

  it('a long frame is reported while it arrives, because all later frames wait behind it', async ({
    onTestFinished,
  }) => {
    const slow = await connectNear(create);
    onTestFinished(() => slow.close());
    const { a, atB } = slow;
    slow.slowDown();
    const beforeMs = performance.now();
    for (const bytes of [2 * 1024 * 1024, 10]) a.send('b', numbered(1, bytes));
    await atB.until(() => atB.frames.length === 2);
    const tookMs = performance.now() - beforeMs;
    const [parts = 0, ...behind] = atB.parts;
    // It arrives in 32 pieces, some of them together if this process has to wait.
    expect(parts).toBeGreaterThan(5);
    expect(parts).toBeLessThanOrEqual(tookMs / progressIntervalMs + 1);
    expect(behind).toEqual([]);
  });

  it('a frame of 200 KiB needs no answer on its way, which a distant peer would wait for', async ({
    onTestFinished,
  }) => {
    const distant = await connectNear(create);
    onTestFinished(() => distant.close());
    const { a, atA, atB } = distant;
    distant.holdAnswers();
    expect(a.send('b', numbered(1, 200 * 1024))).toBe(true);
    await Promise.race([atB.until(() => atB.frames.length === 1), atA.until(() => atA.down.length === 1)]);
    expect(atB.frames).toHaveLength(1);
  });

  it('a frame of 1 MiB arrives over a link with 1 Mbit/s, although no answer can overtake it', async ({
    onTestFinished,
  }) => {
    const slow = await connectNear(create);
    onTestFinished(() => slow.close());
    const { a, atA, atB } = slow;
    slow.slowDown(128 * 1024);
    expect(a.send('b', numbered(1, 1024 * 1024))).toBe(true);
    await Promise.race([atB.until(() => atB.frames.length === 1), atA.until(() => atA.down.length === 1)]);
    expect([...atA.down, ...atB.down]).toEqual([]);
    expect(atB.frames).toHaveLength(1);
  });

  it('neither side mistakes one frame of the largest size for silence', async ({ onTestFinished }) => {
    const slow = await connectNear(create);
    onTestFinished(() => slow.close());
    const { a, atA, atB } = slow;
    slow.slowDown();
    expect(a.send('b', numbered(1, 15 * 1024 * 1024))).toBe(true);
    await Promise.race([atB.until(() => atB.frames.length === 1), atA.until(() => atA.down.length === 1)]);
    expect([...atA.down, ...atB.down]).toEqual([]);
    expect(atB.frames).toHaveLength(1);
  });
});
