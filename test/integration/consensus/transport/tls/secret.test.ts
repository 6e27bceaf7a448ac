import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { describe, expect, it, onTestFinished } from 'vitest';
import { keysFor, PreJoinListener } from '../../../../../node/src/consensus/network.ts';
import { namesInCertificate } from '../../../../../node/src/consensus/transport/tls/certificate-names.ts';
import type { Transport } from '../../../../../node/src/consensus/transport/transport.ts';
import { systemClock } from '../../../../../node/src/lib/clock.ts';
import { silentLog } from '../../../../../node/src/lib/log.ts';
import { takePort } from '../../../../support/ports.ts';
import { relayForTest } from '../../../../support/relay.ts';
import { TestAuthority } from '../support/certificates.ts';
import { identityOf, LoopbackCluster, networkTransports, type NodeChanges } from '../support/loopback.ts';
import { Recorder } from '../support/recorder.ts';
import { numbered } from '../support/transport-contract.ts';

const security = { secret: 'the secret of this cluster', tls: null };
const another = { secret: 'the secret of another cluster', tls: null };

describe('the keys from a secret', () => {
  it('have the same authority in every release', () => {
    const { publicKey } = new X509Certificate(keysFor('a', security)!().ca);
    // From Python's hashlib.scrypt and `openssl pkey`.
    expect(publicKey.export({ type: 'spki', format: 'der' }).toString('base64')).toBe(
      'MCowBQYDK2VwAyEAjw6tWA03GFTnaeq62iKSorqY/4UONef6UGc/1sf6iq0=',
    );
  });

  it.each(['a', 'Node_1', '7', '10.0.0.1', 'host.example.', 'a..b-', 'x'.repeat(255)])(
    'name only the node %s, and never expire',
    (id) => {
      const { cert, ca } = keysFor(id, security)!();
      const names = namesInCertificate(new X509Certificate(cert));
      expect([names.include(id), names.include('b'), names.text]).toEqual([true, false, `DNS:${id}`]);
      for (const each of [cert, ca]) expect(new X509Certificate(each).validTo).toBe('Dec 31 23:59:59 9999 GMT');
    },
  );
});

describe.each(networkTransports)('%s transport with a secret', (protocol, create) => {
  function prepare(): {
    cluster: LoopbackCluster;
    start: (id: 'a' | 'b', changes: NodeChanges) => Promise<{ transport: Transport; seen: Recorder }>;
  } {
    const cluster = new LoopbackCluster(create, ['a', 'b']);
    onTestFinished(() => cluster.close());
    return {
      cluster,
      async start(id, changes) {
        const side = { transport: cluster.make(id === 'a' ? 0 : 1, id, changes), seen: new Recorder() };
        await side.transport.start(side.seen);
        return side;
      },
    };
  }
  const reported = (seen: Recorder, pattern: RegExp): Promise<void> =>
    seen.until(() => seen.problems.some(({ reason }) => pattern.test(reason)));

  it.each([
    ['ends the connection', security, ['up a', 'down a']],
    ['goes unnoticed without the secret', { secret: null, tls: null }, ['up a', 'frame a']],
  ])('a changed byte %s', async (_, given, events) => {
    const { cluster, start } = prepare();
    const bind = { host: '127.0.0.1', port: takePort() };
    const relay = await relayForTest(cluster.listed[1]!.port, bind.port);
    const b = await start('b', { security: given, bind });
    const a = await start('a', { security: given });
    await Promise.all([a, b].map(({ seen }) => seen.until(() => seen.up.length === 1)));
    void relay.changeByte(1_000);
    a.transport.send('b', numbered(1, 2_000));
    await b.seen.until(() => b.seen.order.length >= 2);
    expect(b.seen.order.slice(0, 2)).toEqual(events);
    // Silence would end the connection too, but seconds later.
    for (const { reason } of b.seen.down) expect(reason).toMatch(/^reset/);
  });

  it('names a wrong secret on both sides', async () => {
    const { start } = prepare();
    const [a, b] = [await start('a', { security }), await start('b', { security: another })];
    await reported(a.seen, /node "b"\) failed: .*the cluster secrets differ/);
    await reported(b.seen, /node "a"\) failed: .*the cluster secrets differ/);
    expect([...a.seen.up, ...b.seen.up]).toEqual([]);
  });

  it('reports a wrong secret when a node only asks for a peer’s identity', async () => {
    const { cluster, start } = prepare();
    await start('a', { security });
    const warnings: string[] = [];
    const { identify } = new PreJoinListener({
      protocol,
      self: () => identityOf('c'),
      bind: { host: '127.0.0.1', port: 0 },
      address: '127.0.0.1:1',
      security: another,
      clock: systemClock,
      log: { ...silentLog, warn: (_, message) => void warnings.push(message) },
    });
    expect(await identify(`127.0.0.1:${cluster.listed[0]!.port}`)).toBeNull();
    expect(warnings).toEqual([expect.stringContaining('the cluster secrets differ')]);
  });

  it('names a missing secret on both sides', async () => {
    const { start } = prepare();
    const [a, b] = [await start('a', { security }), await start('b', {})];
    await reported(a.seen, /node "b"\) failed: it has no cluster secret.*0\.9\.0.*alert handshake/s);
    await reported(b.seen, /"a" .*requires TLS.*the same CLUSTER_SECRET/);
    expect([...a.seen.up, ...b.seen.up]).toEqual([]);
  });

  it('does not use it beside own certificates', async () => {
    const { start } = prepare();
    const own = new TestAuthority().keysOf('b');
    const [a, b] = [await start('a', { security }), await start('b', { security: { ...security, tls: () => own } })];
    await reported(a.seen, /unless it has its own certificate/);
    await reported(b.seen, /CLUSTER_TLS_CA_FILE/);
    expect([...a.seen.up, ...b.seen.up]).toEqual([]);
  });

  it('reports no problem if a peer ends during the TLS handshake, whichever side dials', async () => {
    const { cluster, start } = prepare();
    const ending = createServer((socket) => socket.on('error', () => undefined).once('data', () => socket.destroy()));
    await once(ending.listen(cluster.listed[1]), 'listening');
    const a = await start('a', { security });
    const caller = connect(cluster.listed[0]!).end(Buffer.from([0x16, 0x03, 0x01]));
    await once(caller.resume(), 'close');
    for (let calls = 0; calls < 4; calls += 1) await once(ending, 'connection');
    await once(ending.close(), 'close');
    await start('b', { security });
    await a.seen.until(() => a.seen.up.length === 1);
    expect(a.seen.problems).toEqual([]);
  });
});
