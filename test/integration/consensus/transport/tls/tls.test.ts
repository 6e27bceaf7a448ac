import tls from 'node:tls';
import { afterEach, describe, expect, it } from 'vitest';
import type { TlsIdentity } from '../../../../../node/src/consensus/transport/options.ts';
import type { Transport } from '../../../../../node/src/consensus/transport/transport.ts';
import { TestAuthority } from '../support/certificates.ts';
import { LoopbackCluster, networkTransports } from '../support/loopback.ts';
import { Recorder } from '../support/recorder.ts';
import { numbered, transportContract } from '../support/transport-contract.ts';

const authority = new TestAuthority();
const foreign = new TestAuthority('another ca');
const [ours, ofB] = [authority.keysOf('a'), authority.keysOf('b')];

for (const [name, create] of networkTransports)
  transportContract(`${name} with mutual TLS`, () => {
    const mutual = new LoopbackCluster(create, ['a', 'b']);
    return Promise.resolve({
      make: (id, identity = {}) => {
        const security = { secret: `the unused secret of ${id}`, tls: () => (id === 'a' ? ours : ofB) };
        return mutual.make(id === 'a' ? 0 : 1, id, { identity, security });
      },
      cut: (transport) => transport.close(),
      close: () => mutual.close(),
    });
  });

describe.each(networkTransports)(
  '%s transport: a peer with the wrong TLS settings is reported on both sides',
  (_, create) => {
    let cluster: LoopbackCluster;
    afterEach(() => cluster.close());

    const start = async (
      index: number,
      id: string,
      identity: TlsIdentity | null,
    ): Promise<{ readonly transport: Transport; readonly seen: Recorder }> => {
      const transport = cluster.make(index, id, {
        security: { secret: null, tls: identity === null ? null : () => identity },
      });
      const seen = new Recorder();
      await transport.start(seen);
      return { transport, seen };
    };
    const reported = (seen: Recorder, pattern: RegExp): Promise<void> =>
      seen.until(() => seen.problems.some(({ reason }) => pattern.test(reason)));

    it('without TLS', async () => {
      cluster = new LoopbackCluster(create, ['a', 'b']);
      const secured = await start(0, 'a', ours);
      const plain = await start(1, 'b', null);
      await Promise.all([
        reported(secured.seen, /"a" .*requires TLS/),
        reported(secured.seen, /TLS handshake with 127\.0\.0\.1:\d+ .*failed/),
        reported(plain.seen, /"a" .*requires TLS/),
        reported(plain.seen, /connected with TLS, but this node has no cluster secret and no certificate/),
      ]);
      expect([...secured.seen.up, ...plain.seen.up]).toEqual([]);
      expect(plain.transport.peers()[0]?.state).toBe('refused');
      expect(secured.transport.peers()[0]?.state).toBe('refused');
    });

    it('with a certificate from another authority', async () => {
      cluster = new LoopbackCluster(create, ['a', 'b']);
      const a = await start(0, 'a', ours);
      const b = await start(1, 'b', foreign.keysOf('b', { ca: authority.pem }));
      await Promise.all([
        reported(a.seen, /TLS handshake with 127\.0\.0\.1 .*failed: .*(SIGNATURE|SELF_SIGNED|CERT)/),
        reported(b.seen, /TLS handshake.* failed/),
      ]);
      expect([...a.seen.up, ...b.seen.up]).toEqual([]);
    });

    it('without a certificate, before the handshake of the transport', async () => {
      cluster = new LoopbackCluster(create, ['a', 'b']);
      const { seen } = await start(0, 'a', ours);
      const { port } = cluster.listed[0]!;
      const ended = new Promise<void>((resolve) => {
        const socket = tls.connect({ host: '127.0.0.1', port, ca: ours.ca, ALPNProtocols: ['h2'] });
        socket.on('error', () => socket.destroy());
        socket.on('data', () => undefined);
        socket.on('close', () => resolve());
      });
      await Promise.all([ended, reported(seen, /PEER_DID_NOT_RETURN_A_CERTIFICATE/)]);
      expect(seen.up).toEqual([]);
    });

    it('with a certificate for another address, by the dialler', async () => {
      cluster = new LoopbackCluster(create, ['a', 'b']);
      const a = await start(0, 'a', ours);
      await start(1, 'b', authority.keysOf('b', { address: 'IP:127.0.0.2' }));
      await reported(a.seen, /node "b"\) failed: .*another address.*altnames: IP: 127\.0\.0\.1 is not in /);
      expect(a.seen.up).toEqual([]);
    });

    it('with the key of another node, whichever node dials', async () => {
      cluster = new LoopbackCluster(create, ['a', 'b']);
      const a = await start(0, 'a', ours);
      const b = await start(1, 'b', authority.keysOf('c'));
      const mismatch = /certificate of node "b" at .* is for DNS:c, .*not for "b"/;
      await Promise.all([reported(a.seen, mismatch), reported(b.seen, mismatch)]);
      expect([...a.seen.up, ...b.seen.up]).toEqual([]);
      // This problem is found by a itself, not only caused by an incoming connection.
      await a.seen.until(() => a.transport.peers()[0]?.state === 'refused');
    });

    it.each<[string, TlsIdentity, RegExp, RegExp]>([
      [
        'that has expired',
        authority.keysOf('b', { days: -1 }),
        /node "b"\) failed: its certificate has expired: renew.*\(CERT_HAS_EXPIRED\)/,
        /node "b"\) failed: its certificate has expired: renew.*\(.*certificate has expired/,
      ],
      [
        'from another authority',
        foreign.keysOf('b', { ca: authority.pem }),
        /node "b"\) failed: .*CLUSTER_TLS_CA_FILE.*\([A-Z_]+\)/,
        /node "b"\) failed: .*CLUSTER_TLS_CA_FILE.*\(.* /,
      ],
    ])('with a certificate %s, by its id and with the remedy', async (_what, identity, accepting, dialling) => {
      cluster = new LoopbackCluster(create, ['a', 'b']);
      const a = await start(0, 'a', ours);
      const b = await start(1, 'b', identity);
      const refused = /handshake with 127\.0\.0\.1:\d+ \(listed as node "a"\) failed: .*may not accept our certificate/;
      await Promise.all([reported(a.seen, accepting), reported(a.seen, dialling), reported(b.seen, refused)]);
      expect([...a.seen.up, ...b.seen.up]).toEqual([]);
    });

    it('while the other peers connect', async () => {
      cluster = new LoopbackCluster(create, ['a', 'b', 'c']);
      const a = await start(0, 'a', ours);
      const c = await start(2, 'c', null);
      const b = await start(1, 'b', ofB);
      await Promise.all([a, b].map(({ seen }) => seen.until(() => seen.up.length === 1)));
      expect(a.transport.send('b', numbered(1))).toBe(true);
      await b.seen.until(() => b.seen.frames.length === 1);
      await reported(c.seen, /requires TLS/);
      expect(c.seen.up).toEqual([]);
    });
  },
);

describe.each(networkTransports)('%s transport: renewed keys', (_, create) => {
  let cluster: LoopbackCluster;
  afterEach(() => cluster.close());

  /** Connects two nodes whose keys the test can replace. */
  async function start(keys: {
    a: TlsIdentity;
    b: TlsIdentity;
  }): Promise<{ a: Recorder; b: Recorder; send: () => boolean }> {
    cluster = new LoopbackCluster(create, ['a', 'b']);
    const [a, b] = [new Recorder(), new Recorder()];
    const security = (id: 'a' | 'b'): { secret: null; tls: () => TlsIdentity } => ({
      secret: null,
      tls: () => keys[id],
    });
    const transport = cluster.make(0, 'a', { security: security('a') });
    await transport.start(a);
    await cluster.make(1, 'b', { security: security('b') }).start(b);
    await Promise.all([a, b].map((seen) => seen.until(() => seen.up.length === 1)));
    return { a, b, send: () => transport.send('b', numbered(1)) };
  }

  it('apply to new streams, while open streams continue', async () => {
    const [before, after] = [new TestAuthority('before'), new TestAuthority('after')];
    const keys = { a: before.keysOf('a'), b: before.keysOf('b') };
    const { a, b, send } = await start(keys);
    keys.a = after.keysOf('a');
    keys.b = after.keysOf('b');
    expect(send()).toBe(true);
    await b.until(() => b.frames.length === 1);
    expect([...a.down, ...b.down]).toEqual([]);
    // A node with the old keys is refused now, and one with the new keys is admitted.
    const late = cluster.make(1, 'b', {
      identity: { session: 'late' },
      security: { secret: null, tls: () => before.keysOf('b') },
    });
    await cluster.closeAt(1);
    await late.start(new Recorder());
    await a.until(() => a.problems.some(({ reason }) => /node "b"\) failed: .*CLUSTER_TLS_CA_FILE/.test(reason)));
    await late.close();
    const right = cluster.make(1, 'b', {
      identity: { session: 'right' },
      security: { secret: null, tls: () => keys.b },
    });
    await right.start(new Recorder());
    await a.until(() => a.up.length === 2);
  });

  it('are ignored if the function throws or returns keys that do not belong together', async () => {
    let ofA = (): TlsIdentity => ours;
    const { a } = await start({
      get a() {
        return ofA();
      },
      b: ofB,
    });
    const failing = (): never => {
      throw new Error('the vault is sealed');
    };
    const mixed = { ...ours, key: ofB.key };
    for (const [at, source] of [failing, () => mixed].entries()) {
      ofA = source;
      await cluster.closeAt(at + 1);
      const again = { identity: { session: `again ${at}` }, security: { secret: null, tls: () => ofB } };
      await cluster.make(1, 'b', again).start(new Recorder());
      await a.until(() => a.up.length === at + 2);
    }
    expect(a.up).toHaveLength(3);
  });

  it('may come from another authority while both are trusted', async () => {
    const [before, after] = [new TestAuthority('before'), new TestAuthority('after')];
    const ca = before.pem + after.pem;
    const { a } = await start({ a: before.keysOf('a', { ca }), b: after.keysOf('b', { ca }) });
    expect(a.up).toHaveLength(1);
  });
});
