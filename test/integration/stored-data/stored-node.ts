import { expect } from 'vitest';
import { replicaResult } from '../../../node/src/cluster/replica-result.ts';
import { createReplicatedState } from '../../../node/src/cluster/replicated-state.ts';
import { encodeCommand } from '../../../node/src/cluster/state/codec.ts';
import type { CommandBody } from '../../../node/src/cluster/state/commands.ts';
import { snapshotPieces } from '../../../node/src/cluster/state/snapshot.ts';
import type { ClusterState } from '../../../node/src/cluster/state/state.ts';
import { replayMember } from '../../../node/src/consensus/hosting.ts';
import { findNewest } from '../../../node/src/consensus/member/snapshots/open-snapshots.ts';
import { writeSnapshot } from '../../../node/src/consensus/member/snapshots/write-snapshot.ts';
import { MembershipHistory } from '../../../node/src/consensus/raft/state/membership-history.ts';
import { createStores, openStorage } from '../../../node/src/consensus/storage/open-stores.ts';
import { type Log, silentLog } from '../../../node/src/lib/log.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import type { Storage } from './recording.ts';

/** A node that is not running. */
export interface StoredNode {
  readonly id: string;
  readonly directory: string;
  readonly storage: Storage;
  readonly postgresUrl?: string;
}

/** A node only warns of a snapshot that it cannot read, and goes on with an older one. */
const strictLog: Log = { ...silentLog, warn: (_fields, message) => expect.unreachable(message) };

/** Returns the state that today's source makes of the node's snapshot and log. */
export async function stateOf({ id, directory, postgresUrl }: StoredNode): Promise<ClusterState> {
  const replicated = createReplicatedState();
  await replayMember(postgresUrl === undefined ? directory : { postgresUrl, id }, replicated.stateMachine, strictLog);
  return replicated.state();
}

export const resultOf = (state: Pick<ClusterState, 'run'>, id: string): Promise<RunReport> =>
  replicaResult(state, id, () => Promise.resolve());

/** Opens the node's storage as `tutti node` does, and adds a command to its log. */
export function appendCommand(node: StoredNode, command: CommandBody): Promise<void> {
  return withStores(node, async ({ store }) => {
    const { hardState, base, entries } = await store.open();
    const [index, term] = [base.index + entries.length + 1, hardState.term + 1];
    const entry = { index, term, kind: 'command', data: encodeCommand({ ...command, term }) } as const;
    await store.append({
      ticket: 1,
      hardState: { ...hardState, term },
      truncateFrom: null,
      base: null,
      entries: [entry],
    });
  });
}

/** Opens the node's storage as `tutti node` does, and replaces its whole log by a snapshot of this state. */
export function replaceBySnapshot(node: StoredNode, state: ClusterState): Promise<void> {
  return withStores(node, async ({ store, snapshots }) => {
    const { hardState, base, entries } = await store.open();
    const earlier = (await findNewest(snapshots, base, strictLog))?.metadata ?? null;
    const later = entries.filter(({ index }) => index > (earlier?.index ?? 0));
    const { index, term } = entries.at(-1)!;
    const membership = MembershipHistory.recovered(earlier, later).current!;
    const membershipIndex = later.findLast(({ kind }) => kind === 'membership')?.index ?? earlier!.membershipIndex;
    await writeSnapshot({ index, term, membership, membershipIndex }, snapshotPieces(state), {
      store: snapshots,
      maxBytes: Infinity,
      turn: () => Promise.resolve(),
      onDisk: (action) => action(),
    });
    await store.append({ ticket: 1, hardState, truncateFrom: null, base: { index, term }, entries: [] });
  });
}

async function withStores(
  { id, directory, storage, postgresUrl = '' }: StoredNode,
  use: (stores: ReturnType<typeof createStores>) => Promise<void>,
): Promise<void> {
  const opened = await openStorage(directory, { nodeId: id, fallbackNodeId: id }, storage, postgresUrl);
  const stores = createStores(opened, strictLog);
  try {
    await use(stores);
  } finally {
    await stores.store.close();
    opened.close();
  }
}
