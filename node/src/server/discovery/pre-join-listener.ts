import { baseFormat, newestFormat } from '../../cluster/state/formats.ts';
import { systemClock } from '../../lib/clock.ts';
import { ClientServices } from '../../consensus/hosting.ts';
import { PreJoinListener } from '../../consensus/network.ts';
import type { PeerIdentity } from '../../consensus/index.ts';
import type { LocatedNode } from './founding.ts';
import type { NodeContext } from '../node-context.ts';

export interface OwnPreJoinListenerOptions {
  readonly self: LocatedNode;
  /** host:port of the HTTP API, as others reach it. */
  readonly apiAddress: string;
  readonly founderCount: () => number;
  readonly expectedPeers?: () => number;
  /** Called when a member of a founded cluster connects to this node. */
  readonly onMember: (peer: PeerIdentity) => void;
}

/** Tells other nodes this node's identity, and asks for theirs, while it does not know its cluster yet. */
export function createPreJoinListener(
  { settings, security, token, hooks }: Pick<NodeContext, 'settings' | 'security' | 'token' | 'hooks'>,
  { self, apiAddress, founderCount, expectedPeers = () => 0, onMember }: OwnPreJoinListenerOptions,
): PreJoinListener {
  const { nodeId, incarnation, session, address, isLearner } = self;
  return new PreJoinListener({
    protocol: settings.transport,
    self: () => ({
      nodeId,
      incarnation,
      session,
      region: settings.region,
      apiAddress,
      clusterId: null,
      electionPriority: 0,
      isLearner,
      listedSize: founderCount(),
      readableFormat: newestFormat,
      neededFormat: baseFormat,
    }),
    // Tells programs outside the cluster that the node is not ready to serve them yet.
    services: new ClientServices({ token, clock: systemClock }).addTo,
    bind: settings.bindAddress,
    address,
    clusterId: self.clusterId,
    security,
    clock: systemClock,
    log: hooks.log,
    expectedPeers,
    onMember,
  });
}
