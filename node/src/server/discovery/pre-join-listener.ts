import { newestFormat } from '../../cluster/state/formats.ts';
import { systemClock } from '../../lib/clock.ts';
import type { Log } from '../../lib/log.ts';
import type { Settings } from '../../settings/schema.ts';
import { ClientServices } from '../../consensus/member/raft-api/client-services.ts';
import { PreJoinListener } from '../../consensus/transport/peers/pre-join-listener.ts';
import type { PeerIdentity } from '../../consensus/transport/transport.ts';
import type { PeerSecurity } from '../security.ts';
import type { LocatedNode } from './founding.ts';

export interface OwnPreJoinListenerOptions {
  readonly settings: Settings;
  readonly security: PeerSecurity;
  /** Returns the API token, which programs on this machine can use for RaftApi. */
  readonly token: () => string | null;
  readonly self: LocatedNode;
  /** host:port of the HTTP API, as others reach it. */
  readonly apiAddress: string;
  readonly founderCount: () => number;
  /** Called when a member of a founded cluster connects to this node. */
  readonly onMember: (peer: PeerIdentity) => void;
  readonly log: Log;
}

/** Tells other nodes this node's identity, and asks for theirs, while it does not know its cluster yet. */
export function createPreJoinListener(options: OwnPreJoinListenerOptions): PreJoinListener {
  const { settings, security, token, self, apiAddress, founderCount, onMember, log } = options;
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
    }),
    // It answers programs outside the cluster that the node does not serve yet.
    services: new ClientServices({ token, clock: systemClock }).addTo,
    bind: settings.bindAddress,
    address,
    security,
    clock: systemClock,
    log,
    onMember,
  });
}
