import { beforeEach, describe, expect, it } from 'vitest';
import { PeerReconciler, dialUnknownMs } from '../../../../../node/src/consensus/member/peers/peer-reconciler.ts';
import { UnknownPeers } from '../../../../../node/src/consensus/member/peers/unknown-peers.ts';
import type { UnknownPeersOptions } from '../../../../../node/src/consensus/member/peers/unknown-peers.ts';
import type { PeerIdentity, PeerStatus } from '../../../../../node/src/consensus/transport/transport.ts';
import { ManualClock } from '../../../../support/manual-clock.ts';
import { peer as peerOf } from '../test-doubles.ts';
import { members } from '../../discovery/membership/situation.ts';

const trio = members(['a', 'b', 'c']);

const identity = (nodeId: string, clusterId: string | null): PeerIdentity => ({ ...peerOf(nodeId), clusterId });
const connected = (id: string, clusterId: string | null): PeerStatus => ({
  address: `${id}:7000`,
  expectedId: id,
  identity: identity(id, clusterId),
  state: 'connected',
  problem: null,
  lastHeardMs: 0,
});

let clock: ManualClock;
let dialled: string[];
let asked: string[];
beforeEach(() => {
  clock = new ManualClock();
  dialled = [];
  asked = [];
});

interface Known {
  readonly membership?: typeof trio | null;
  readonly leaderId?: string | null;
  readonly peers?: readonly PeerStatus[];
}

function peersOf(
  { membership = trio, leaderId = null, peers = [] }: Known,
  more: Partial<UnknownPeersOptions> = {},
): { readonly unknownPeers: UnknownPeers; readonly peerReconciler: PeerReconciler } {
  const transport = {
    addPeer: (id: string, address: string) => void dialled.push(`${id}=${address}`),
    dropPeer: (id: string) => void dialled.push(`no ${id}`),
    movePeer: () => undefined,
    peers: () => peers,
  };
  const peerReconciler = new PeerReconciler('a', transport, clock, membership);
  const request = (to: string, _method: string, body: Uint8Array): Promise<Uint8Array> => {
    asked.push(`${to}: ${Buffer.from(body).toString()}`);
    return Promise.reject(new Error('it is away'));
  };
  const core = { status: () => ({ id: 'a', leaderId, membership }) as never };
  return {
    peerReconciler,
    unknownPeers: new UnknownPeers({
      core,
      transport,
      peerReconciler,
      request,
      joins: false,
      readmits: false,
      ...more,
    }),
  };
}

describe('an unknown peer', () => {
  it('of this cluster is dialled at its address, for a while, and once', () => {
    const { unknownPeers } = peersOf({});
    unknownPeers.onConnected(identity('d', 'x'), 'host-d:7000');
    unknownPeers.onConnected(identity('d', 'x'), 'elsewhere:7000');
    expect(dialled).toEqual(['d=host-d:7000']);
    clock.advance(dialUnknownMs);
    expect(dialled).toEqual(['d=host-d:7000', 'no d']);
  });

  it.each([
    ['of another cluster', 'y', 'host-d:7000'],
    ['without a cluster', null, 'host-d:7000'],
    ['without a valid address', 'x', 'host d'],
  ])('%s is not dialled', (_what, clusterId, address) => {
    peersOf({}).unknownPeers.onConnected(identity('d', clusterId), address);
    expect(dialled).toEqual([]);
  });

  it('is judged by the connected peers if this log is empty, and accepted if this node waits for any cluster', () => {
    const peers = [connected('b', null), connected('c', 'x')];
    const met = (known: Known, clusterId: string, joins = false): number => {
      dialled = [];
      peersOf({ membership: null, ...known }, { joins }).unknownPeers.onConnected(
        identity('d', clusterId),
        'host-d:7000',
      );
      return dialled.length;
    };
    expect([met({ peers }, 'x'), met({ peers }, 'y', true), met({}, 'x'), met({}, 'x', true)]).toEqual([1, 0, 0, 1]);
  });

  it('is accepted only without a leader if discovery will add it again, since it need not be told of its removal', () => {
    peersOf({ leaderId: 'b' }, { readmits: true }).unknownPeers.onConnected(identity('d', 'x'), 'host-d:7000');
    expect(dialled).toEqual([]);
    peersOf({}, { readmits: true }).unknownPeers.onConnected(identity('d', 'x'), 'host-d:7000');
    expect(dialled).toEqual(['d=host-d:7000']);
  });

  it('that is a member is accepted, since a node that joined while a founder was away has no address of it', () => {
    peersOf({ leaderId: 'b' }, { readmits: true }).unknownPeers.onConnected(identity('c', 'x'), 'host-c:7000');
    expect(dialled).toEqual(['c=host-c:7000']);
  });

  it('that is connected is reported to the leader, which dials it too', () => {
    const peers = [connected('b', 'x'), connected('d', 'x'), connected('e', 'y')];
    peersOf({ leaderId: 'b', peers }).unknownPeers.observe({ kind: 'peerUp', peer: identity('d', 'x') });
    expect(asked).toEqual(['b: d d:7000']);
    void peersOf({ leaderId: 'a' }).unknownPeers.serve(Buffer.from('d d:7000'));
    expect(dialled).toEqual(['d=d:7000']);
  });

  it('is one of a few, so that a peer with the secret cannot make this node dial many addresses', () => {
    const { unknownPeers } = peersOf({});
    for (let at = 0; at < 100; at += 1) unknownPeers.onConnected(identity(`d${at}`, 'x'), 'host-d:7000');
    expect(dialled).toHaveLength(16);
  });

  it('may be one of a hundred while a new node waits for the log of its leader', () => {
    const { unknownPeers } = peersOf({ membership: null, leaderId: 'b' }, { joins: true, readmits: true });
    for (let at = 0; at < 100; at += 1) unknownPeers.onConnected(identity(`d${at}`, 'x'), 'host-d:7000');
    expect(dialled).toHaveLength(100);
  });

  it('stays while it is connected, and for good once the log names it', () => {
    const { unknownPeers, peerReconciler } = peersOf({});
    const peer = identity('d', 'x');
    unknownPeers.onConnected(peer, 'd:7000');
    peerReconciler.observe({ kind: 'peerUp', peer });
    clock.advance(dialUnknownMs);
    expect(dialled).toEqual(['d=d:7000']);
    const membership = { ...trio, learners: ['d'], addresses: { d: 'd:7000' } };
    peerReconciler.observe({
      kind: 'raft',
      event: { kind: 'membershipChanged', membership, index: 9, term: 1, reason: '' },
    });
    peerReconciler.observe({ kind: 'peerDown', peer, reason: 'reset' });
    expect(dialled).toEqual(['d=d:7000']);
    peerReconciler.observe({
      kind: 'raft',
      event: { kind: 'membershipChanged', membership: trio, index: 10, term: 1, reason: '' },
    });
    expect(dialled).toEqual(['d=d:7000', 'no d']);
  });
});
