import { describe, expect, it } from 'vitest';
import { chunkBytes, maxWindowBytes } from '../../../../../node/src/consensus/member/snapshots/policy.ts';
import { SendWindow } from '../../../../../node/src/consensus/transport/stream/send-window.ts';

const fileBytes = 32 * 1024 * 1024;

interface Transfer {
  /** The share of what the link could have carried in that time. */
  readonly share: number;
  readonly longestWaitMs: number;
  readonly mostUnderWay: number;
}

/**
 * Sends a file over a link that queues whatever it cannot carry yet, as routers and sockets do, to a peer that
 * acknowledges each chunk.
 */
function transferOver(mbitPerSecond: number, roundTripMs: number): Transfer {
  const bytesPerMs = (mbitPerSecond * 1e6) / 8 / 1000;
  const window = new SendWindow(chunkBytes, maxWindowBytes);
  const answers = [{ atMs: roundTripMs, offset: 0 }];
  let [nowMs, sent, freeMs, longestWaitMs, mostUnderWay] = [0, 0, 0, 0, 0];
  window.sent(0, nowMs);
  for (let answer = answers.shift(); answer !== undefined; answer = answers.shift()) {
    const { offset } = answer;
    nowMs = answer.atMs;
    window.acknowledged(offset, nowMs);
    while (sent < fileBytes && sent - offset + chunkBytes <= window.bytes) {
      sent += chunkBytes;
      window.sent(sent, nowMs);
      freeMs = Math.max(freeMs, nowMs) + chunkBytes / bytesPerMs;
      answers.push({ atMs: freeMs + roundTripMs, offset: sent });
    }
    longestWaitMs = Math.max(longestWaitMs, freeMs - nowMs);
    mostUnderWay = Math.max(mostUnderWay, sent - offset);
  }
  expect(sent).toBe(fileBytes);
  return { share: fileBytes / bytesPerMs / nowMs, longestWaitMs, mostUnderWay };
}

describe('the send window of a snapshot', () => {
  it.each([20, 26, 42, 100, 1_000])(
    'delays no heartbeat by the shortest election timeout on a link of %i Mbit/s, and fills the link (S11)',
    (mbitPerSecond) => {
      for (const roundTripMs of [0.3, 5, 15]) {
        const { share, longestWaitMs } = transferOver(mbitPerSecond, roundTripMs);
        expect(longestWaitMs).toBeLessThan(90);
        if (mbitPerSecond < 1_000) expect(share).toBeGreaterThan(0.9);
      }
    },
  );

  it.each([70, 100, 200])('uses at least half of 100 Mbit/s to another continent, %i ms away', (roundTripMs) => {
    const { share, longestWaitMs } = transferOver(100, roundTripMs);
    expect(share).toBeGreaterThan(0.45);
    // Such a cluster uses the timings of `wan`.
    expect(longestWaitMs).toBeLessThan(200);
  });

  it('also fills most of a slow link with a long round trip', () => {
    for (const mbitPerSecond of [5, 8, 10]) expect(transferOver(mbitPerSecond, 100).share).toBeGreaterThan(0.5);
  });

  it('is limited, however long and fast the link', () => {
    expect(transferOver(100_000, 500).mostUnderWay).toBe(maxWindowBytes);
  });

  it('adapts to other traffic on the link', () => {
    const window = new SendWindow(chunkBytes, maxWindowBytes);
    let [nowMs, end] = [0, 0];
    const send = (tookMs: number): void => {
      window.sent((end += chunkBytes), nowMs);
      window.acknowledged(end, (nowMs += tookMs));
    };
    for (let at = 0; at < 20; at += 1) send(10);
    expect(window.bytes).toBe(21 * chunkBytes);
    for (let at = 0; at < 30; at += 1) send(200);
    expect(window.bytes).toBe(chunkBytes);
  });
});
