import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { queueLimitBytes } from '../../../../node/src/consensus/transport/stream/peer-stream.ts';
import { maxFrameBytes } from '../../../../node/src/consensus/transport/stream/wire.ts';
import { type Pair, pairs } from './support/pair.ts';
import { numbered } from './support/transport-contract.ts';

describe.each(pairs)('%s transport: limits', (_, connect) => {
  let pair: Pair;
  beforeEach(async () => {
    pair = await connect();
  });
  afterEach(() => pair.close());

  it('drops an oversized frame in the sender, and keeps the connection', async () => {
    const { a, atA, atB } = pair;
    expect(a.send('b', numbered(9, maxFrameBytes + 1))).toBe(false);
    expect(a.send('b', numbered(1))).toBe(true);
    await atB.until(() => atB.frames.length === 1);
    expect([...atA.down, ...atB.down]).toEqual([]);
  });

  it('delivers a frame of nearly the largest size', { tags: 'long' }, async () => {
    const { a, atB } = pair;
    expect(a.send('b', numbered(9, maxFrameBytes - 100))).toBe(true);
    await atB.until(() => atB.frames.length === 1);
  });

  it('limits the bytes queued for a slow peer, and continues when it reads again', { tags: 'long' }, async () => {
    const { a, atA, atB } = pair;
    const size = 1024 * 1024;
    let accepted = 0;
    // This loop blocks the event loop of both ends, so nothing is read meanwhile.
    while (accepted < 1_000 && a.send('b', numbered(accepted, size))) accepted += 1;
    expect(accepted * size).toBeLessThanOrEqual(queueLimitBytes + size);
    expect(accepted).toBeGreaterThan(1);
    await atB.until(() => atB.frames.length === accepted);
    expect(a.send('b', numbered(0))).toBe(true);
    await atB.until(() => atB.frames.length === accepted + 1);
    expect(atA.down).toEqual([]);
  });
});
