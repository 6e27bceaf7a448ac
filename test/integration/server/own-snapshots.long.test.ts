import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { createReplicatedState } from '../../../node/src/cluster/replicated-state.ts';
import { silentLog } from '../../../node/src/lib/log.ts';
import type { ClusterBootstrap, NodeContext } from '../../../node/src/server/node-context.ts';
import { openOwnConsensus } from '../../../node/src/server/own-consensus.ts';
import { readSettings } from '../../../node/src/settings/read.ts';
import { openDataDirectory } from '../../../node/src/consensus/storage/data-dir/data-dir.ts';
import { freePorts } from '../../support/ports.ts';
import { eventually } from '../consensus/member/eventually.ts';
import { Ledger } from '../consensus/member/real-node.ts';

/** With these timings a busy disk costs no leadership, which would add an entry to the log. */
const steady = { CLUSTER_TIMINGS: 'custom', CLUSTER_HEARTBEAT_MS: '50', CLUSTER_ELECTION_TIMEOUT_MS: '1500' };

it.each([
  [{ CLUSTER_SNAPSHOT_LOG_MIB: '1' }, 400 * 1024],
  [{ CLUSTER_SNAPSHOT_INTERVAL_SECS: '1', CLUSTER_SNAPSHOT_THRESHOLD: '4' }, 1],
])('a node takes its snapshots according to %j', async (environment, bytes) => {
  const parent = mkdtempSync(join(tmpdir(), 'tutti-own-snapshots-'));
  const directory = await openDataDirectory(join(parent, 'data'), { nodeId: 'a', fallbackNodeId: 'a' });
  const [port] = (await freePorts(1)) as [number];
  const context = {
    settings: readSettings({ ...environment, ...steady, CLUSTER_BIND_ADDR: `127.0.0.1:${port}` }),
    security: { secret: null, tls: null, keys: null },
    hooks: { log: silentLog },
    directory,
    isLearner: false,
    self: { node: 'a', session: 's', region: 'r' },
  } as unknown as NodeContext;
  const cluster = {
    listed: [{ id: 'a', host: '127.0.0.1', port }],
    selfIndex: 0,
    listedSize: 1,
    listedIds: ['a'],
    joins: false,
    readmits: false,
    contacts: {},
    apiAddress: '',
  } as unknown as ClusterBootstrap;
  const consensus = await openOwnConsensus(context, cluster, {
    ...createReplicatedState(),
    stateMachine: new Ledger(),
  } as never);
  try {
    await eventually('a leader', () => consensus.status().leading);
    // All at once, because the check that finds enough entries could otherwise come before the last one.
    await Promise.all(Array.from({ length: 3 }, () => consensus.propose(Buffer.alloc(bytes))));
    await eventually('a snapshot', () => consensus.status().snapshotIndex > 0);
    expect(consensus.status().snapshotIndex).toBe(consensus.status().lastIndex);
  } finally {
    await consensus.close();
    directory.close();
    rmSync(parent, { recursive: true });
  }
});
