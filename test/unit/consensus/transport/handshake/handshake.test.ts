import { describe, expect, it } from 'vitest';
import { protocolVersion, type WireFrame } from '../../../../../node/src/consensus/transport/codec/frames.ts';
import {
  AcceptorHandshake,
  DiallerHandshake,
  type HandshakeSettings,
  type HandshakeStep,
} from '../../../../../node/src/consensus/transport/handshake/handshake.ts';
import type { PeerIdentity } from '../../../../../node/src/consensus/transport/transport.ts';

const identity = (nodeId: string, changes: Partial<PeerIdentity> = {}): PeerIdentity => ({
  nodeId,
  incarnation: `disk-${nodeId}`,
  session: `session-${nodeId}`,
  clusterId: null,
  listedSize: 3,
  region: 'local',
  apiAddress: `${nodeId}:8080`,
  electionPriority: 0,
  isLearner: false,
  ...changes,
});

interface Sides {
  readonly dialler?: Partial<HandshakeSettings>;
  readonly acceptor?: Partial<HandshakeSettings>;
  readonly diallerListsAs?: string | null;
  readonly acceptorListsAs?: string | null;
  readonly acceptorListsAt?: readonly string[];
}

const settings = (nodeId: string, changes: Partial<HandshakeSettings> = {}): HandshakeSettings => ({
  self: identity(nodeId),
  selfAddress: `host-${nodeId}:7000`,
  ...changes,
});

/** Runs a handshake to its end. `tamper` may change each frame on the wire. */
function shakeHands(
  { dialler, acceptor, diallerListsAs = 'b', acceptorListsAs = 'a', acceptorListsAt = ['host-a:7000'] }: Sides,
  tamper = (frame: WireFrame): WireFrame => frame,
): { readonly dialler: HandshakeStep; readonly acceptor: HandshakeStep } {
  const left = new DiallerHandshake(settings('a', dialler), 'host-b:7000', diallerListsAs);
  const right = new AcceptorHandshake(settings('b', acceptor), '10.0.0.1', {
    idAt: () => acceptorListsAs,
    addressesOf: () => acceptorListsAt,
    idsOnHost: () => [],
  });
  let atAcceptor = right.receive(tamper(left.hello));
  let atDialler: HandshakeStep = { kind: 'send', frame: left.hello };
  for (let turn = 0; turn < 4; turn += 1) {
    const answer = sent(atAcceptor);
    if (answer === null) break;
    atDialler = left.receive(tamper(answer));
    const reply = sent(atDialler);
    if (reply === null) break;
    atAcceptor = right.receive(tamper(reply));
  }
  return { dialler: atDialler, acceptor: atAcceptor };
}

function sent(step: HandshakeStep): WireFrame | null {
  if (step.kind === 'send') return step.frame;
  if (step.kind === 'proven') return step.frame;
  return step.tell ? { kind: 'refused', reason: step.reason } : null;
}

describe('handshake', () => {
  it('admits both sides when everything agrees', () => {
    const end = shakeHands({});
    expect(end.dialler).toMatchObject({ kind: 'proven', peer: { nodeId: 'b' } });
    expect(end.acceptor).toMatchObject({ kind: 'proven', peer: { nodeId: 'a' } });
  });

  it('accepts a peer without an expected id, and one that belongs to no cluster yet', () => {
    const end = shakeHands({
      dialler: { self: identity('a', { clusterId: 'x' }) },
      diallerListsAs: null,
      acceptorListsAs: null,
    });
    expect(end.acceptor.kind).toBe('proven');
    expect(end.dialler.kind).toBe('proven');
  });

  const otherAddresses: readonly (readonly [string, string, readonly string[]])[] = [
    ['at another port', '127.0.0.1:7001', ['127.0.0.1:7002']],
    ['at another host', '10.0.0.1:7001', ['10.0.0.2:7001']],
    ['at several other addresses', '10.0.0.1:7001', ['10.0.0.2:7001', '10.0.0.1:7002']],
  ];
  it.each(otherAddresses)(
    'admits a dialler that the acceptor lists %s, with a notice on both sides',
    (_, selfAddress, listedAt) => {
      const end = shakeHands({ dialler: { selfAddress }, acceptorListsAt: listedAt });
      const notice = expect.stringContaining(
        `node "a" is at ${selfAddress} according to its own CLUSTER_NODES, but at ${listedAt.join(' or ')} according to that of node "b"`,
      ) as string;
      expect(end.dialler).toMatchObject({ kind: 'proven', notice });
      expect(end.acceptor).toMatchObject({ kind: 'proven', notice });
    },
  );

  it.each([
    ['the same in another spelling', '[0:0::1]:7000', ['[::1]:7000']],
    ['a host name, which may have any address', '10.0.0.1:7000', ['host-a:7000']],
    ['one of several', '10.0.0.1:7000', ['10.0.0.2:7000', '10.0.0.1:7000']],
    ['nowhere', '10.0.0.1:7000', []],
    ['another address, if its own one is invalid', 'my desk', ['10.0.0.2:7000']],
  ])('has no notice for a dialler that the acceptor lists at %s', (_, selfAddress, acceptorListsAt) => {
    const end = shakeHands({ dialler: { selfAddress }, acceptorListsAt });
    expect(end.dialler).toMatchObject({ kind: 'proven', notice: null });
    expect(end.acceptor).toMatchObject({ kind: 'proven', notice: null });
  });

  const timed = (nodeId: string, heartbeatMs: number, electionTimeoutMinMs: number): { self: PeerIdentity } => ({
    self: identity(nodeId, { timings: { heartbeatMs, electionTimeoutMinMs } }),
  });

  it('admits a dialler whose heartbeats are too rare for the acceptor, with a notice on both sides', () => {
    const end = shakeHands({ dialler: timed('a', 250, 2_500), acceptor: timed('b', 50, 150) });
    const notice = expect.stringMatching(/node "a" .* 250 ms.* node "b" .* 150 ms.*CLUSTER_TIMINGS/) as string;
    expect(end.dialler).toMatchObject({ kind: 'proven', notice });
    expect(end.acceptor).toMatchObject({ kind: 'proven', notice });
  });

  it('combines the notices for an address and for timings', () => {
    const dialler = { ...timed('a', 250, 2_500), selfAddress: '10.0.0.1:7001' };
    const end = shakeHands({ dialler, acceptor: timed('b', 50, 150), acceptorListsAt: ['10.0.0.1:7002'] });
    expect(end.dialler).toMatchObject({
      notice: expect.stringMatching(/CLUSTER_NODES.*; .*CLUSTER_TIMINGS/) as string,
    });
  });

  it.each<[string, Sides]>([
    ['the same as ours', { dialler: timed('a', 50, 150), acceptor: timed('b', 50, 150) }],
    ['shorter, which the opposite stream reports', { dialler: timed('a', 50, 150), acceptor: timed('b', 250, 2_500) }],
    ['not sent', { acceptor: timed('b', 50, 150) }],
    ['sent to a node that adapts to the network', { dialler: timed('a', 250, 2_500) }],
  ])('has no notice for timings that are %s', (_, sides) => {
    expect(shakeHands(sides).acceptor).toMatchObject({ kind: 'proven', notice: null });
  });

  const founded = (nodeId: string, clusterId: string): { self: PeerIdentity } => ({
    self: identity(nodeId, { clusterId }),
  });
  const listing = (nodeId: string, listedHash: string | null): { self: PeerIdentity } => ({
    self: identity(nodeId, { listedHash }),
  });
  const refusals: readonly [string, Sides, readonly string[]][] = [
    [
      'a foreign cluster (M13)',
      { dialler: founded('a', 'X1'), acceptor: founded('b', 'Y2') },
      ['X1', 'Y2', '"a"', '"b"'],
    ],
    ['another list size', { acceptor: { self: identity('b', { listedSize: 5 }) } }, ['3 members', '5', '"a"', '"b"']],
    [
      'a list with another id at the address of the dialler',
      { dialler: listing('a', 'of a, b and c'), acceptor: listing('b', 'of x, b and c'), acceptorListsAs: 'x' },
      ['host-a:7000', '"x"', '"a"'],
    ],
    [
      'a list with the same number of members and different ids',
      { dialler: listing('a', 'of a, b and c'), acceptor: listing('b', 'of b, c and d') },
      ['3 members', '"a"', '"b"', 'different ids'],
    ],
    ['another id than the dialler lists', { diallerListsAs: 'c' }, ['host-b:7000', '"c"', '"b"']],
    ['another id than the acceptor lists', { acceptorListsAs: 'c' }, ['host-a:7000', '"c"', '"a"']],
    [
      'another process with the same id',
      { acceptor: { self: identity('a', { session: 's2' }) }, diallerListsAs: null },
      ['"a"', 'host-b:7000'],
    ],
    [
      'a connection of a node to itself',
      { acceptor: { self: identity('a') }, diallerListsAs: null },
      ['same process', 'host-b:7000'],
    ],
  ];
  it.each(refusals)('refuses %s, and reports the values of both sides on both sides', (_, sides, words) => {
    const end = shakeHands(sides);
    expect(end.dialler.kind).toBe('refused');
    expect(end.acceptor.kind).toBe('refused');
    for (const word of words) {
      expect(JSON.stringify(end.dialler)).toContain(JSON.stringify(word).slice(1, -1));
      expect(JSON.stringify(end.acceptor)).toContain(JSON.stringify(word).slice(1, -1));
    }
  });

  it('does not compare the listed ids within a cluster, because an operator may be changing the lists', () => {
    const member = (nodeId: string, listedHash: string): { self: PeerIdentity } => ({
      self: identity(nodeId, { clusterId: 'X1', listedHash }),
    });
    const end = shakeHands({ dialler: member('a', 'of a, b and c'), acceptor: member('b', 'of a, b and d') });
    expect([end.dialler.kind, end.acceptor.kind]).toEqual(['proven', 'proven']);
  });

  it('does not compare the listed ids with a node whose list has none', () => {
    const end = shakeHands({ dialler: listing('a', null), acceptor: listing('b', 'of a, b and c') });
    expect([end.dialler.kind, end.acceptor.kind]).toEqual(['proven', 'proven']);
  });

  it('refuses another protocol version at the first frame', () => {
    const end = shakeHands({}, (frame) => (frame.kind === 'hello' ? { ...frame, protocolVersion: 9 } : frame));
    expect(end.acceptor).toMatchObject({ kind: 'refused', reason: expect.stringContaining('version 9') as string });
    expect(end.dialler).toMatchObject({ reason: expect.stringContaining(`version ${protocolVersion}`) as string });
  });

  it('names a node of 0.9.0 or older, whichever side dials', () => {
    const old = { reason: expect.stringMatching(/runs tutti 0\.9\.0 or older: stop all nodes/) as string };
    const end = shakeHands({}, (frame) => (frame.kind === 'hello' ? { ...frame, protocolVersion: 6 } : frame));
    expect(end).toMatchObject({ acceptor: old, dialler: old });
    for (const reason of ['10.0.0.1 sent an invalid identity', '10.0.0.1 sent an identity that is not one']) {
      const dialler = new DiallerHandshake(settings('a'), 'host-b:7000', 'b');
      expect(dialler.receive({ kind: 'refused', reason })).toMatchObject(old);
    }
  });

  const newer = { self: identity('a', { readableFormat: 8, neededFormat: 8 }) };
  const older = { self: identity('b', { readableFormat: 7 }) };
  const first = { self: identity('b') };
  it.each([
    ['dialler', 'a node that reads only older ones', { dialler: newer, acceptor: older }],
    ['dialler', 'a node that does not send its formats', { dialler: newer, acceptor: first }],
  ] as const)('a %s whose data has a newer format refuses %s, with the remedy', (_, __, sides) => {
    const reason = expect.stringContaining('node "b" at host-b:7000 runs a version that is too old') as string;
    expect(shakeHands(sides).dialler).toMatchObject({ kind: 'refused', reason });
  });

  it('an acceptor whose data has a newer format refuses an old dialler that does not know about formats', () => {
    const acceptor = { self: identity('b', { readableFormat: 8, neededFormat: 8 }) };
    // The first release skips fields that it does not know.
    const end = shakeHands({ acceptor }, (frame) =>
      frame.kind === 'welcome' ? { ...frame, identity: { ...frame.identity, neededFormat: null } } : frame,
    );
    const reason = expect.stringContaining('node "a" at host-a:7000 runs a version that is too old') as string;
    expect(end.acceptor).toMatchObject({ kind: 'refused', reason, tell: true });
    expect(end.dialler).toMatchObject({ kind: 'refused', reason });
  });

  it('admits a peer that names no format while the data needs none', () => {
    const end = shakeHands({ dialler: { self: identity('a', { readableFormat: 8 }) } });
    expect([end.dialler.kind, end.acceptor.kind]).toEqual(['proven', 'proven']);
  });

  const laterFrames: readonly WireFrame[] = [
    { kind: 'confirm' },
    { kind: 'ping', sequence: 1, sentMs: 0, skipsWhenBusy: false },
    { kind: 'raft', message: { kind: 'heartbeat', from: 'a', to: 'b', term: 1, commitIndex: 0, round: 0, leaseMs: 0 } },
  ];
  it.each(laterFrames)('refuses a $kind frame before the handshake', (frame) => {
    const acceptor = new AcceptorHandshake(settings('b'), '10.0.0.1');
    expect(acceptor.receive(frame)).toMatchObject({ kind: 'refused', tell: true });
  });

  it.each(['', 'x'.repeat(300), 'a\u001b[31m', 'a\nb'])('refuses the invalid node id %j', (nodeId) => {
    const end = shakeHands({ dialler: { self: identity(nodeId) }, acceptorListsAs: null });
    expect(end.acceptor).toMatchObject({
      kind: 'refused',
      reason: expect.stringContaining('invalid identity') as string,
    });
    expect(JSON.stringify(end)).not.toMatch(/\\u001b|0\.9\.0/);
  });

  it('accepts a region whose letters have combining marks', () => {
    const self = { ...identity('a'), region: 'मुंबई' };
    expect(shakeHands({ dialler: { self } }).acceptor).toMatchObject({ kind: 'proven' });
  });

  it('replaces a reason or notice with control characters', () => {
    const dialler = new DiallerHandshake(settings('a'), 'host-b:7000', 'b');
    const step = dialler.receive({ kind: 'refused', reason: 'no\u001b[2Jway' });
    expect(step).toMatchObject({
      kind: 'refused',
      tell: false,
      reason: expect.stringContaining('unreadable') as string,
    });
    const end = shakeHands({}, (frame) => (frame.kind === 'admitted' ? { ...frame, notice: 'no\u001b[2Jway' } : frame));
    expect(end.dialler).toMatchObject({ kind: 'proven', notice: expect.stringContaining('unreadable') as string });
  });
});
