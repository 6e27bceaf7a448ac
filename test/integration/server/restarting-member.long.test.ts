import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { PreJoinListener } from '../../../node/src/consensus/network.ts';
import { systemClock } from '../../../node/src/lib/clock.ts';
import { silentLog } from '../../../node/src/lib/log.ts';
import { identityOf } from '../consensus/transport/support/loopback.ts';
import { LocalNodes } from './local-nodes.ts';

it('a restarting member never says that it has no cluster, which would let empty nodes found another', async () => {
  const nodes = await LocalNodes.prepare(3);
  onTestFinished(() => nodes.stopAll());
  const flags = { elastic: 'true', secret: 'the secret of this cluster' };
  await Promise.all(nodes.ids.map((id) => nodes.start(id, flags)));
  await nodes.reports('a', 'a cluster', (health) => health.cluster_formed);
  for (const id of nodes.ids) await nodes.stop(id);

  // A starting node asks the others who they are before it opens its log, so a silent one holds it at that point.
  const bind = { host: '127.0.0.1', port: Number(nodes.raft('b').split(':')[1]) };
  const silent = createServer().listen(bind);
  onTestFinished(() => void silent.close());
  const { identify } = new PreJoinListener({
    protocol: 'grpc',
    self: () => identityOf('b'),
    bind,
    address: nodes.raft('b'),
    security: { secret: flags.secret, tls: null },
    clock: systemClock,
    log: silentLog,
  });
  const started = nodes.start('a', flags);
  await once(silent, 'connection');
  expect((await identify(nodes.raft('a')))?.clusterId).not.toBeNull();
  await started;
  await expect.poll(() => identify(nodes.raft('a')), { timeout: 40_000 }).toMatchObject({ nodeId: 'a' });
});
