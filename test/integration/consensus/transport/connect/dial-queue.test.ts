import { once } from 'node:events';
import net from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { createTcpTransport } from '../../../../../node/src/consensus/transport/create-transport.ts';
import { ManualClock } from '../../../../support/manual-clock.ts';
import { freePorts } from '../../../../support/ports.ts';
import { LoopbackCluster } from '../support/loopback.ts';
import { Recorder } from '../support/recorder.ts';

it('dials the two founders and two more of a hundred busy peers, waits for them, and meanwhile connects to a peer that dials', async () => {
  const [own, busy, last] = (await freePorts(3)).map((port, at) => ({ id: `n${at}`, host: '127.0.0.1', port }));
  let hellos = 0;
  const server = net.createServer((socket) => socket.on('error', () => undefined).once('data', () => (hellos += 1)));
  await once(server.listen(busy!.port, busy!.host), 'listening');
  const cluster = new LoopbackCluster(createTcpTransport, ['unused']);
  onTestFinished(() => cluster.close().then(() => void server.close()));
  // The node knows only some of its peers yet.
  const listed = [own!, ...Array.from({ length: 9 }, (_, at) => ({ ...busy!, id: `busy${at}` })), last!];
  const [clock, seen] = [new ManualClock(), new Recorder()];
  const common = {
    clock,
    random: () => 0,
    expectedPeers: () => 100,
    passiveLearners: true,
    identity: { isLearner: true, listedSize: 2 },
  };
  const node = cluster.make(0, 'n0', { ...common, listed, bind: own! });
  const failures = (): number => node.peers().filter(({ problem }) => problem !== null).length;
  await node.start(seen);
  await vi.waitUntil(() => hellos >= 4, 60_000);

  clock.advance(9_000);
  await cluster.make(0, 'n2', { ...common, listed: [last!, own!], bind: last! }).start(new Recorder());
  await seen.until(() => seen.up.length === 1);
  expect([hellos, failures()]).toEqual([4, 0]);

  clock.advance(1_000);
  expect(failures()).toBe(4);
  await vi.waitUntil(() => hellos === 8, 60_000);
});
