import { describe, expect, it, type TestContext, vi } from 'vitest';
import type { PeerIdentity, Transport } from '../../../../../node/src/consensus/transport/transport.ts';
import { silentLog } from '../../../../../node/src/lib/log.ts';
import { type CreateTransport, LoopbackCluster, networkTransports, type NodeChanges } from '../support/loopback.ts';
import { Recorder } from '../support/recorder.ts';

interface Side {
  readonly transport: Transport;
  readonly seen: Recorder;
}

interface Fixture {
  readonly cluster: LoopbackCluster;
  readonly start: (index: number, id: string, changes?: NodeChanges) => Promise<Side>;
}

/** The cluster is closed when the test has ended. */
function createCluster(
  { onTestFinished }: TestContext,
  create: CreateTransport,
  ids: readonly (string | null)[],
): Fixture {
  const cluster = new LoopbackCluster(create, ids);
  onTestFinished(() => cluster.close());
  return {
    cluster,
    async start(index, id, changes = {}) {
      const side = { transport: cluster.make(index, id, changes), seen: new Recorder() };
      await side.transport.start(side.seen);
      return side;
    },
  };
}

const reported = async ({ transport, seen }: Side, ...words: string[]): Promise<void> => {
  // The peer may be refused here before our own dialler has reached it. Wait for both.
  await seen.until(
    () =>
      seen.problems.some(({ reason }) => words.every((word) => reason.includes(word))) &&
      transport.peers()[0]?.state === 'refused',
  );
  expect(transport.peers()[0]?.problem).toEqual(expect.any(String));
  expect(seen.up).toEqual([]);
};

// These tests run concurrently because they mostly wait for another attempt.
describe.concurrent.each(networkTransports)('%s transport: a refused peer is reported on both sides', (_, create) => {
  it('from another cluster (M13)', async (context) => {
    const { start } = createCluster(context, create, ['a', 'b']);
    const a = await start(0, 'a', { identity: { clusterId: 'cluster-one' } });
    const b = await start(1, 'b', { identity: { clusterId: 'cluster-two' } });
    await Promise.all([reported(a, 'cluster-one', 'cluster-two'), reported(b, 'cluster-one', 'cluster-two')]);
  });

  it('with another id than listed', async (context) => {
    const { start } = createCluster(context, create, ['a', 'b']);
    const a = await start(0, 'a');
    const c = await start(1, 'c');
    const address = a.transport.peers()[0]!.address;
    await Promise.all([reported(a, address, '"b"', '"c"'), reported(c, '"b"', '"c"')]);
  });

  it('at the address of another peer, whichever node dials', async (context) => {
    const { cluster, start } = createCluster(context, create, ['a', 'b']);
    const own = cluster.listed.map((peer, index) => (index === 1 ? { ...peer, id: 'z' } : peer));
    const z = await start(1, 'z', { listed: own });
    const a = await start(0, 'a');
    const { address } = a.transport.peers()[0]!;
    // Each side has dialled the other, and is refused again and again.
    await Promise.all([a, z].map(({ seen }) => seen.until(() => seen.repeated.length >= 2)));
    expect(new Set([...a.seen.problems, ...a.seen.repeated].map((problem) => problem.address))).toEqual(
      new Set([address]),
    );
  });

  it('with a list of another size', async (context) => {
    const { start } = createCluster(context, create, ['a', 'b']);
    const a = await start(0, 'a');
    const b = await start(1, 'b', { identity: { listedSize: 5 } });
    await Promise.all([reported(a, '2 members', '5'), reported(b, '2', '5')]);
  });

  it('with the id of this node', async (context) => {
    const { start } = createCluster(context, create, [null, null]);
    const first = await start(0, 'a', { identity: { session: 's1' } });
    const second = await start(1, 'a', { identity: { session: 's2' } });
    await Promise.all([reported(first, 'two processes', '"a"'), reported(second, 'two processes', '"a"')]);
  });

  it('with the id of a peer that is up, which stays up', async (context) => {
    const { start } = createCluster(context, create, ['a', 'b', null]);
    const a = await start(0, 'a');
    const b = await start(1, 'b');
    await a.seen.until(() => a.seen.up.length === 1);
    const impostor = await start(2, 'b', { identity: { session: 'impostor' } });
    await Promise.all(
      [a, impostor].map(({ seen }) => seen.until(() => seen.problems.some(({ reason }) => reason.includes('"b"')))),
    );
    expect(a.seen.down).toEqual([]);
    expect(b.transport.peers()[0]?.state).toBe('connected');
    expect(a.transport.send('b', { kind: 'response', requestId: 1, body: new Uint8Array() })).toBe(true);
  });

  it('once, even if it tries again', async (context) => {
    const { start } = createCluster(context, create, ['a', 'b']);
    const a = await start(0, 'a', { identity: { clusterId: 'cluster-one' } });
    const b = await start(1, 'b', { identity: { clusterId: 'cluster-two' } });
    await Promise.all([reported(a, 'cluster-one'), reported(b, 'cluster-one')]);
    await b.transport.close();
    // A new process makes the same mistake.
    const again = await start(1, 'b', { identity: { clusterId: 'cluster-two', session: 'later' } });
    await reported(again, 'cluster-one');
    await again.transport.close();
    // When the correct process is up, all earlier attempts have been handled.
    const right = await start(1, 'b', { identity: { clusterId: 'cluster-one', session: 'last' } });
    await Promise.all([a, right].map(({ seen }) => seen.until(() => seen.up.length === 1)));
    const reasons = a.seen.problems.map(({ reason }) => reason);
    expect(new Set(reasons).size).toBe(reasons.length);
  });

  // Only some attempts get far enough on both sides, and each takes two seconds.
  it(
    'with one connected and one lost message, if it is refused each time it is up',
    { tags: 'soak' },
    async (context) => {
      const { cluster, start } = createCluster(context, create, ['a', 'b']);
      const logged: Record<string, string[]> = { a: [], b: [] };
      const logOf = (id: string): NodeChanges => ({
        log: { ...silentLog, info: (_fields: object, message: string) => void logged[id]!.push(message) },
      });
      const b = await start(1, 'b', logOf('b'));
      const transport = cluster.make(0, 'a', logOf('a'));
      class Refusing extends Recorder {
        override onPeerUp(peer: PeerIdentity): void {
          super.onPeerUp(peer);
          transport.refuse(peer.nodeId, 'its disk was replaced');
        }
      }
      const seen = new Refusing();
      await transport.start(seen);
      await Promise.all([seen, b.seen].map((each) => each.until(() => each.down.length === 2)));
      const lost = expect.stringMatching(/^lost: refused: .*its disk was replaced/) as string;
      expect(logged).toEqual({ a: ['connected', lost], b: ['connected', lost] });
    },
  );

  it('until it is corrected, without a restart of the others', async (context) => {
    const { start } = createCluster(context, create, ['a', 'b']);
    const a = await start(0, 'a');
    const wrong = await start(1, 'c');
    await reported(a, '"c"');
    await wrong.transport.close();
    const right = await start(1, 'b');
    await Promise.all([a, right].map(({ seen }) => seen.until(() => seen.up.length === 1)));
    expect(a.transport.peers()[0]).toMatchObject({ state: 'connected', problem: null });
  });

  it('with a constant message if no process is listening at its address', async (context) => {
    const { cluster, start } = createCluster(context, create, ['a', 'b']);
    const { transport } = await start(0, 'a');
    const { port } = cluster.listed[1]!;
    await vi.waitFor(
      () =>
        expect(transport.peers()[0]?.problem).toMatch(new RegExp(`^nothing [^:]*: connect ECONNREFUSED \\S*:${port}$`)),
      10_000,
    );
  });
});
