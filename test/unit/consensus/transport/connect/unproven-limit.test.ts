import { describe, expect, it } from 'vitest';
import { reconnectDelayMs } from '../../../../../node/src/consensus/transport/connect/backoff.ts';
import {
  connectionToDrop,
  maxUnknownHosts,
  spareConnections,
} from '../../../../../node/src/consensus/transport/connect/listener.ts';

/** With TLS, between distant regions: four round trips of 300 ms. */
const handshakeMs = 1_200;
const oneWayMs = 150;
const peerCount = 100;

/**
 * Simulates a minute in which peers dial a node that has just restarted, and dial again as they do when it closes their
 * connection. A stranger opens a connection every 10 ms, if there is one. Returns how many peers got through.
 */
function peersAdmitted(hostOf: (peer: number) => string, expectedPeers: number, stranger: string | null): number {
  // They have been dialling for a while, so their pauses are the longest, and spread evenly.
  const dialsAtMs = Array.from({ length: peerCount }, (_, peer) => 5 * peer);
  const open = new Map<string, { readonly peer: number | null; readonly sinceMs: number }>();
  let admitted = 0;
  let port = 0;
  const accept = (host: string, peer: number | null, nowMs: number): void => {
    open.set(`${host}:${++port}`, { peer, sinceMs: nowMs });
    const dropped = connectionToDrop([...open.keys()], expectedPeers);
    if (dropped === undefined) return;
    const evicted = open.get(dropped)!.peer;
    open.delete(dropped);
    if (evicted !== null) dialsAtMs[evicted] = nowMs + 2 * oneWayMs + reconnectDelayMs(1, () => (port * 0.618) % 1);
  };
  for (let nowMs = 0; nowMs < 60_000 && admitted < peerCount; nowMs += 5) {
    for (const [remote, { peer, sinceMs }] of open) {
      if (peer === null || nowMs - sinceMs < handshakeMs) continue;
      open.delete(remote);
      admitted += 1;
    }
    for (const [peer, atMs] of dialsAtMs.entries()) {
      if (atMs > nowMs) continue;
      dialsAtMs[peer] = Infinity;
      accept(hostOf(peer), peer, nowMs);
    }
    if (stranger !== null && nowMs % 10 === 0) accept(stranger, null, nowMs);
  }
  return admitted;
}

describe('a hundred distant peers all reach a node', () => {
  const ownHost = (peer: number): string => `10.0.0.${peer}`;
  it.each([
    ['that lists them', ownHost, peerCount, null],
    ['that lists them, from behind one address', () => '10.0.0.1', peerCount, null],
    ['that has just joined and knows only two', ownHost, 2, null],
    ['while a stranger keeps connecting', ownHost, 2, '10.9.9.9'],
  ])('%s', (_, hostOf, expectedPeers, stranger) => {
    expect(peersAdmitted(hostOf, expectedPeers, stranger)).toBe(peerCount);
  });
});

describe('strangers', () => {
  const remotes = (count: number, hostOf: (index: number) => string): string[] =>
    Array.from({ length: count }, (_, index) => `${hostOf(index)}:${index}`);

  it.each([
    ['one host', spareConnections + 2, () => '10.0.0.1'],
    ['any number of hosts', spareConnections + maxUnknownHosts, (index: number) => `fd00::${index}`],
  ])('on %s keep at most %i connections to a node with two peers', (_, most, hostOf) => {
    expect(connectionToDrop(remotes(most, hostOf), 2)).toBeUndefined();
    expect(connectionToDrop(remotes(most + 1, hostOf), 2)).toBe(`${hostOf(0)}:0`);
  });

  it('lose their own oldest connection, not an older one of another host', () => {
    expect(connectionToDrop(['10.0.0.1:7', ...remotes(100, () => '::1')], 2)).toBe('::1:0');
  });
});
