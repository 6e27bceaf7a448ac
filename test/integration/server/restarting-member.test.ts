import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { PreJoinListener } from '../../../node/src/consensus/network.ts';
import { systemClock } from '../../../node/src/lib/clock.ts';
import { silentLog } from '../../../node/src/lib/log.ts';
import type { Flags } from '../../../node/src/settings/read.ts';
import { startConsul } from '../../e2e/support/consul.ts';
import { identityOf } from '../consensus/transport/support/loopback.ts';
import { LocalNodes } from './local-nodes.ts';

const secret = 'the secret of this cluster';
const elastic = { elastic: 'true', secret };
const patiently = { timeout: 40_000 };
const bindOfB = (nodes: LocalNodes) => ({ host: '127.0.0.1', port: Number(nodes.raft('b').split(':')[1]) });

/** Founds a cluster, and stops it once a has a snapshot, which proves the founding (ADR 40). */
async function stoppedCluster(flags: Flags): Promise<{ nodes: LocalNodes; clusterId: string | null }> {
  const nodes = await LocalNodes.prepare(3);
  onTestFinished(() => nodes.stopAll());
  await Promise.all(
    nodes.ids.map((id) => nodes.start(id, { ...flags, snapshotThreshold: '1', snapshotIntervalSecs: '1' })),
  );
  const health = await nodes.reports('a', 'a cluster', (each) => each.cluster_formed && each.applied_index > 0);
  const files = () => readdirSync(join(nodes.directory, 'a', 'snapshots')).join();
  await expect.poll(files, patiently).toMatch(/\.snapshot(,|$)/);
  for (const id of nodes.ids) await nodes.stop(id);
  return { nodes, clusterId: health.cluster_id };
}

/** Asks a who it is, as b would with a new disk. */
const identifyA = (nodes: LocalNodes) =>
  new PreJoinListener({
    protocol: 'grpc',
    self: () => identityOf('b'),
    bind: bindOfB(nodes),
    address: nodes.raft('b'),
    security: { secret, tls: null },
    clock: systemClock,
    log: silentLog,
  }).identify(nodes.raft('a'));

async function restartAsElastic(before: Flags): Promise<void> {
  const { nodes, clusterId } = await stoppedCluster(before);
  // A starting node asks the others who they are before it opens its log, so a silent one holds it at that point.
  const silent = createServer().listen(bindOfB(nodes));
  onTestFinished(() => void silent.close());
  const started = nodes.start('a', elastic);
  await once(silent, 'connection');
  expect((await identifyA(nodes))?.clusterId).not.toBeNull();
  await started;
  await expect.poll(() => identifyA(nodes), patiently).toMatchObject({ nodeId: 'a', clusterId });
}

describe('a restarting member never says that it has no cluster, which would let empty nodes found another', () => {
  it('in an elastic list', { tags: 'long' }, () => restartAsElastic(elastic));

  it('in a list that has just become elastic', { tags: 'long' }, () => restartAsElastic({ secret }));

  it('while it claims its name in Consul', { tags: 'long' }, async (context) => {
    const consul = await startConsul(context);
    const flags = { nodes: '', discoveryMode: 'consul', consulAddress: consul.address, expectNodes: '3', secret };
    // Without Consul, the claim never ends.
    const { nodes, clusterId } = await stoppedCluster(flags).finally(() => consul.stop());
    const started = nodes.start('a', flags).catch((thrown: unknown) => thrown);
    await expect.poll(() => identifyA(nodes), patiently).toMatchObject({ nodeId: 'a', clusterId });
    await expect(nodes.stop('a')).rejects.toMatchObject({ code: 'SHUTTING_DOWN' });
    await started;
  });
});
