import { afterEach, describe, expect, it } from 'vitest';
import {
  PreJoinListener,
  type PreJoinListenerOptions,
} from '../../../../../node/src/consensus/transport/peers/pre-join-listener.ts';
import type { PeerIdentity } from '../../../../../node/src/consensus/transport/transport.ts';
import { systemClock } from '../../../../../node/src/lib/clock.ts';
import { silentLog } from '../../../../../node/src/lib/log.ts';
import { takePort } from '../../../../support/ports.ts';
import { TestAuthority } from '../support/certificates.ts';
import { identityOf, LoopbackCluster, networkTransports } from '../support/loopback.ts';
import { Recorder } from '../support/recorder.ts';

const opened: { close(): Promise<void> }[] = [];
afterEach(async () => {
  for (const each of opened.splice(0).reverse()) await each.close();
});

describe.each(networkTransports)('%s: pre-join listener', (name, create) => {
  function createListener(id: string, port: number, changes: Partial<PreJoinListenerOptions> = {}): PreJoinListener {
    const listener = new PreJoinListener({
      protocol: name === 'tcp' ? 'tcp' : 'grpc',
      self: () => identityOf(id),
      bind: { host: '127.0.0.1', port },
      address: `127.0.0.1:${port}`,
      security: { secret: null, tls: null },
      clock: systemClock,
      log: silentLog,
      ...changes,
    });
    opened.push(listener);
    return listener;
  }

  it('identifies itself and other nodes, and returns null if no node answers', async () => {
    const [portA, portB] = [takePort(), takePort()];
    const [a, b] = [createListener('a', portA), createListener('b', portB)];
    await a.listen();
    expect(await b.identify(`127.0.0.1:${portA}`)).toEqual(identityOf('a'));
    expect(await a.identify(`127.0.0.1:${portB}`)).toBeNull();
    expect(await a.identify('not an address:')).toBeNull();
    await a.close();
    expect(await b.identify(`127.0.0.1:${portA}`)).toBeNull();
  });

  it('identifies a node with a running transport, which reports nothing', async () => {
    const cluster = new LoopbackCluster(create, ['a', 'b']);
    opened.push(cluster);
    const a = cluster.make(0, 'a', { identity: { clusterId: 'x' } });
    const seen = new Recorder();
    await a.start(seen);
    const asking = createListener('c', takePort());
    const { port } = cluster.listed[0]!;
    expect(await asking.identify(`127.0.0.1:${port}`)).toMatchObject({ nodeId: 'a', clusterId: 'x' });
    expect(await asking.identify(`127.0.0.1:${port}`)).toMatchObject({ nodeId: 'a' });
    expect(seen.order).toEqual([]);
  });

  it('with mutual TLS, does not identify a node whose certificate is for another id', async () => {
    const [portB, portC] = [takePort(), takePort()];
    const authority = new TestAuthority();
    const secured = (id: string, keysOf = id): Partial<PreJoinListenerOptions> => {
      const identity = authority.keysOf(keysOf);
      return { self: () => identityOf(id), security: { secret: null, tls: () => identity } };
    };
    const asking = createListener('a', takePort(), secured('a'));
    await createListener('b', portB, secured('b')).listen();
    await createListener('c', portC, secured('c', 'd')).listen();
    expect(await asking.identify(`127.0.0.1:${portB}`)).toEqual(identityOf('b'));
    expect(await asking.identify(`127.0.0.1:${portC}`)).toBeNull();
    // An id that no certificate can contain is not identified either.
    const portD = takePort();
    await createListener('d', portD, { ...secured('d'), self: () => identityOf('d\0d') }).listen();
    expect(await asking.identify(`127.0.0.1:${portD}`)).toBeNull();
    // A node with the wrong certificate gets no answer itself.
    expect(await createListener('c', takePort(), secured('c', 'd')).identify(`127.0.0.1:${portB}`)).toBeNull();
  });

  it('admits no peer, reports a member that dials it, and lets the transport connect to that member at once', async () => {
    const cluster = new LoopbackCluster(create, ['a', 'b']);
    opened.push(cluster);
    const members: PeerIdentity[] = [];
    const { promise: reported, resolve } = Promise.withResolvers<PeerIdentity>();
    const onMember = (peer: PeerIdentity): void => {
      members.push(peer);
      resolve(peer);
    };
    const { port } = cluster.listed[1]!;
    const listener = createListener('b', port, { onMember });
    await listener.listen();
    const seen = new Recorder();
    await cluster.make(0, 'a', { identity: { clusterId: 'x' } }).start(seen);
    expect(await reported).toMatchObject({ nodeId: 'a', clusterId: 'x' });
    expect(seen.order).toEqual([]);
    await listener.close();
    await cluster.make(1, 'b').start(new Recorder());
    await seen.until(() => seen.up.length === 1);
    expect(seen.problems).toEqual([]);
  });
});
