import { describe, expect, it } from 'vitest';
import { newestFormat } from '../../../../node/src/cluster/state/formats.ts';
import { agentKey } from '../../../../node/src/cluster/state/state.ts';
import type { ConsensusEvent, ObservedEvent } from '../../../../node/src/consensus/member/consensus.ts';
import { Presence } from '../../../../node/src/cluster/coordinator/presence.ts';
import type { PeerIdentity } from '../../../../node/src/consensus/transport/transport.ts';
import { observed } from '../../../support/observed.ts';

const self = { node: 'a', session: 's0', region: 'north' };
const peer = (nodeId: string, session: string): PeerIdentity => ({
  nodeId,
  session,
  incarnation: nodeId,
  clusterId: null,
  listedSize: 3,
  region: 'south',
  apiAddress: '',
  electionPriority: 0,
  isLearner: false,
});

function presence(): { presence: Presence; at(ms: number, event: ConsensusEvent): void; nowMs: number } {
  const listeners: ((event: ObservedEvent) => void)[] = [];
  const time = { nowMs: 0 };
  const consensus = {
    peers: () => [],
    subscribe: (listener: (event: ObservedEvent) => void) => {
      listeners.push(listener);
      return () => undefined;
    },
  };
  const clock = { nowMs: () => time.nowMs, at: () => () => undefined };
  return Object.assign(time, {
    presence: new Presence(consensus, self, clock),
    at(ms: number, event: ConsensusEvent) {
      time.nowMs = ms;
      for (const listener of listeners) listener(observed(event));
    },
  });
}

describe('Presence', () => {
  it('always counts this node as connected', () => {
    const { presence: seen } = presence();
    expect(seen.connected()).toEqual([self]);
    expect(seen.downForMs(agentKey(self))).toBe(0);
  });

  it('knows how long an agent has been connected or gone', () => {
    const time = presence();
    const key = agentKey({ node: 'b', session: 's1' });
    expect(time.presence.downForMs(key)).toBe(Infinity);
    time.at(100, { kind: 'peerUp', peer: peer('b', 's1') });
    time.nowMs = 350;
    expect(time.presence.upForMs(key)).toBe(250);
    expect(time.presence.downForMs(key)).toBe(0);
    time.at(400, { kind: 'peerDown', peer: peer('b', 's1'), reason: 'reset' });
    time.nowMs = 501;
    expect(time.presence.upForMs(key)).toBeNull();
    expect(time.presence.downForMs(key)).toBe(101);
    expect(time.presence.connected()).toEqual([self]);
  });

  it('treats a restarted node as a new agent, and the earlier one as gone for good', () => {
    const time = presence();
    time.at(0, { kind: 'peerUp', peer: peer('b', 's1') });
    time.at(10, { kind: 'peerDown', peer: peer('b', 's1'), reason: 'reset' });
    time.at(20, { kind: 'peerUp', peer: peer('b', 's2') });
    expect(time.presence.downForMs(agentKey({ node: 'b', session: 's1' }))).toBe(Infinity);
    expect(time.presence.connected()).toContainEqual({ node: 'b', session: 's2', region: 'south' });
  });

  it('remembers which format a node can read while it is down, and knows nothing about nodes that never connected', () => {
    const time = presence();
    expect(time.presence.readableFormat('a')).toBe(newestFormat);
    expect(time.presence.readableFormat('b')).toBeNull();
    time.at(0, { kind: 'peerUp', peer: { ...peer('b', 's1'), readableFormat: 7 } });
    time.at(10, { kind: 'peerDown', peer: { ...peer('b', 's1'), readableFormat: 7 }, reason: 'reset' });
    expect(time.presence.readableFormat('b')).toBe(7);
    time.at(20, { kind: 'peerUp', peer: peer('b', 's2') });
    expect(time.presence.readableFormat('b')).toBeNull();
  });
});
