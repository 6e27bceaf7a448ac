import type { CommandResult } from '../cluster/state/commands.ts';
import type { ReplicatedState } from '../cluster/replicated-state.ts';
import type { Consensus } from '../consensus/member/consensus.ts';
import { openInDirectory } from '../consensus/member/open-in-directory.ts';
import { defaultRaftLimits } from '../consensus/member/options.ts';
import type { ClusterBootstrap, NodeContext } from './node-context.ts';
import { maxRequestBytes } from '../consensus/member/requests/request-client.ts';
import { timingsOf } from './timings.ts';

/** Opens this node's consensus member as the settings specify. */
export function openOwnConsensus(
  { settings, security, token, hooks, directory, self, isLearner }: NodeContext,
  { listed, selfIndex, apiAddress, listedSize, listedIds, joins, readmits, contacts }: ClusterBootstrap,
  replicated: ReplicatedState,
): Promise<Consensus<CommandResult>> {
  const { region, electionPriority, removeDeadAfterSecs } = settings;
  return openInDirectory<CommandResult>({
    directory,
    self: { session: self.session, region, apiAddress, electionPriority, isLearner },
    protocol: settings.transport,
    apiToken: token,
    network: { bind: settings.bindAddress, listed, selfIndex, security },
    listedSize,
    listedIds,
    joins,
    readmits,
    contacts,
    stateMachine: replicated.stateMachine,
    formats: () => replicated.formats(),
    snapshots: {
      intervalMs: settings.snapshotIntervalSecs * 1_000,
      entries: settings.snapshotThreshold,
      logBytes: settings.snapshotLogMib * 1024 * 1024,
    },
    timings: timingsOf(settings),
    reloads: (onReloaded) => security.keys?.onRenewed(() => onReloaded('keys')) ?? (() => undefined),
    ...(removeDeadAfterSecs !== null && { removeDeadAfterMs: removeDeadAfterSecs * 1_000 }),
    // A plan with files needs the largest entries that the transport carries.
    limits: { ...defaultRaftLimits, maxProposalBytes: maxRequestBytes },
    log: hooks.log,
  });
}
