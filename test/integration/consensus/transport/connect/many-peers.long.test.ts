import { once } from 'node:events';
import net from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { createTcpTransport } from '../../../../../node/src/consensus/transport/create-transport.ts';
import { PeerEntries } from '../../../../../node/src/consensus/transport/peers/peer-entry.ts';
import { ManualClock } from '../../../../support/manual-clock.ts';
import { freePorts } from '../../../../support/ports.ts';
import { LoopbackCluster } from '../support/loopback.ts';
import { Recorder } from '../support/recorder.ts';
import { numbered } from '../support/transport-contract.ts';

const peerCount = 100;

/** Forwards connections to `port`, but holds back their bytes, as a long distance does, until all peers have dialled. */
function distantLink(port: number): net.Server {
  const waiting: (() => void)[] = [];
  return net.createServer((near) => {
    const far = net.connect(port, '127.0.0.1', () => {
      waiting.push(() => near.pipe(far).pipe(near));
      if (waiting.length === peerCount) for (const release of waiting) release();
    });
    near.on('error', () => undefined).on('close', () => far.destroy());
    far.on('error', () => undefined).on('close', () => near.destroy());
  });
}

it('admits a hundred peers that are in their handshakes at once, and sends without searching among them', async () => {
  const [linkPort, ...ports] = await freePorts(peerCount + 2);
  const listed = ports.map((port, index) => ({ id: `n${index}`, host: '127.0.0.1', port }));
  const link = distantLink(ports[0]!);
  await once(link.listen(linkPort, '127.0.0.1'), 'listening');
  const cluster = new LoopbackCluster(createTcpTransport, ['unused']);
  onTestFinished(() => cluster.close().then(() => void link.close()));
  // Time stands still, so no handshake reaches its time limit, and a peer that is cut off never dials again.
  const common = { clock: new ManualClock(), identity: { listedSize: listed.length } };
  const node = cluster.make(0, 'n0', { ...common, listed, bind: listed[0]! });
  const seen = new Recorder();
  await node.start(seen);
  for (const own of listed.slice(1)) {
    const itsList = [{ ...listed[0]!, port: linkPort! }, own];
    await cluster.make(0, own.id, { ...common, listed: itsList, selfIndex: 1, bind: own }).start(new Recorder());
  }
  await seen.until(() => seen.up.length === peerCount);

  const searches = vi.spyOn(PeerEntries.prototype, 'all', 'get');
  onTestFinished(() => searches.mockRestore());
  expect(seen.up.filter(({ nodeId }) => node.send(nodeId, numbered(1)))).toHaveLength(peerCount);
  expect(searches).not.toHaveBeenCalled();
});
