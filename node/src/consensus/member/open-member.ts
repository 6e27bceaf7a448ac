import { randomUUID } from 'node:crypto';
import { TuttiError } from '../../lib/errors.ts';
import { silentLog, type Log } from '../../lib/log.ts';
import { nodeIdProblem } from '../../lib/text/names.ts';
import { isWildcard, parseAddress } from '../../lib/net/address.ts';
import type { Discovery } from '../discovery/discovery.ts';
import type { LeaseOptions, RaftLimits } from '../raft/core.ts';
import { timingProfiles, type NodeId, type Timings } from '../raft/types.ts';
import { checkStorage } from '../storage/check-storage.ts';
import type { KeyValueStore } from '../storage/key-value/key-value-store.ts';
import { openStorage } from '../storage/open-stores.ts';
import type { StorageKind } from '../storage/storage-kinds.ts';
import { defaultClusterPort, parseClusterNodes } from '../transport/addresses.ts';
import { insecureBindProblem } from '../transport/bind-security.ts';
import type { TlsIdentity, TlsSource } from '../transport/options.ts';
import type { ListedPeer } from '../transport/transport.ts';
import type { Consensus, StateMachine } from './consensus.ts';
import { openByDiscovery } from './open-by-discovery.ts';
import { type DirectoryMemberOptions, openInDirectory } from './open-in-directory.ts';
import { defaultRaftLimits, type ConsensusOptions } from './options.ts';
import type { SnapshotPolicy } from './snapshots/policy.ts';

export interface MemberOptions<Result> {
  /** This member's id: one of those in `nodes`, or any other with `join`. */
  readonly id: NodeId;
  /**
   * The members that found the cluster, this one included: "a=host:port,b=host:port,...". Use the same text on each of
   * them.
   */
  readonly nodes: string;
  /**
   * The host:port where the others reach this node, whatever `nodes` says. The node then founds no cluster, and takes
   * part in an existing one once `addNode` has admitted it. Use it for a node that is not in `nodes`, and for a founder
   * that lost its disk, which could otherwise found a second cluster.
   */
  readonly join?: string;
  /**
   * The leader removes a voter that it has not heard from for this long, provided that the remaining voters have a
   * living majority. Default: never.
   */
  readonly removeDeadAfterMs?: number;
  /**
   * Created on the first start. It holds this member's votes and acknowledgements, so a member that loses it has to be
   * removed and added again. Optional with PostgreSQL or a store of your own: it then only gets a file that says where
   * the state is, so that a start with other storage is refused.
   */
  readonly dataDirectory?: string;
  /**
   * Where the log and the snapshots are kept: in files of tutti's own (`wal`, the default), in a database in the data
   * directory (`lmdb` or `level`), or on a server (`postgres`). You install the package of the database: `lmdb`,
   * `classic-level` or `pg`. It may also be a store of your own, which only this member uses. The members of a cluster
   * may use different kinds of storage.
   */
  readonly storage?: StorageKind | KeyValueStore;
  /** For `storage: 'postgres'`: postgres://user:password@host:port/database. */
  readonly postgresUrl?: string;
  readonly stateMachine: StateMachine<Result>;
  /** Where to listen, if not at the address in `nodes` (for example in a container, or on all interfaces). */
  readonly bind?: string;
  /**
   * A random secret that all members share, from which they derive their keys for mutual TLS. Required if other
   * machines can reach the port, unless `tls` is set, which takes its place.
   */
  readonly secret?: string;
  /** Your own keys for mutual TLS. A function is called for each new connection, so that keys can be renewed. */
  readonly tls?: TlsIdentity | TlsSource;
  /**
   * Lets observers learn of renewed `tls` keys. The member calls this with a callback; call the callback with the name
   * of what was reloaded. Return a function that ends the reports.
   */
  readonly reloads?: ConsensusOptions<Result>['reloads'];
  /**
   * Lets programs on this machine that send this bearer token use RaftApi, the gRPC service for membership changes on
   * this member's port (proto/tutti/raft/v1/raft_api.proto). With `tls`, a certificate of the cluster is enough.
   */
  readonly apiToken?: string;
  /** Lets anyone who can reach the port take part in the cluster. */
  readonly insecure?: boolean;
  /**
   * The protocol between the members, which must be the same on all of them: gRPC by default, or the same frames over
   * plain TCP or TLS, which takes less CPU time.
   */
  readonly transport?: 'grpc' | 'tcp';
  /** Default: `timingProfiles.lan`. `auto` follows the measured round trips. Use the same kind on every member. */
  readonly timings?: Timings | 'auto';
  /**
   * Among the voters that could lead, one with the highest priority is preferred. A whole number from 0 to 100; default
   * 0.
   */
  readonly electionPriority?: number;
  /** Limits in bytes on what is sent at once and what is kept. Default: `defaultRaftLimits`. */
  readonly limits?: RaftLimits;
  /** When to take snapshots, if the state machine has them. Missing values come from `defaultSnapshotPolicy`. */
  readonly snapshots?: Partial<SnapshotPolicy>;
  /**
   * Enables lease reads, on the promise that no clock drifts more than this. Must be the same on every member, and
   * requires fixed timings.
   */
  readonly lease?: LeaseOptions;
  /** Shown to the other members in `peers()`, for operators and redirects. */
  readonly region?: string;
  readonly apiAddress?: string;
  readonly log?: Log;
}

/** The options of a member that finds the others through discovery, instead of a list of founders. */
export interface DiscoveryMemberOptions<Result> extends Omit<MemberOptions<Result>, 'nodes' | 'join'> {
  /** The leader admits every node that is found here and passes the handshake, and gives it a vote. */
  readonly discovery: Discovery;
  /** The host:port where the others reach this node. */
  readonly address: string;
  /**
   * The id of the member that founds the cluster if no discovered node belongs to one. Use the same on every member.
   * Without it, this member only joins.
   */
  readonly founder?: NodeId;
  /** Ends the founder's wait for the discovered nodes; `openMember` then rejects with SHUTTING_DOWN. */
  readonly signal?: AbortSignal;
}

type AnyMemberOptions<Result> = MemberOptions<Result> | DiscoveryMemberOptions<Result>;

/**
 * Opens a member with everything it needs: data directory, write-ahead log, connections to the other members, the
 * system clock. Subscribe in the turn in which this resolves, as with `openConsensus`. Closing the member releases its
 * data directory. Fails with SETTINGS_INVALID, DATA_DIR_UNUSABLE, LOG_DAMAGED, SNAPSHOT_DAMAGED, APPLY_FAILED or
 * ADDRESS_IN_USE, and then leaves nothing open. With `discovery`, a founder without a log first waits until it knows
 * whether a cluster exists.
 */
export async function openMember<Result>(options: AnyMemberOptions<Result>): Promise<Consensus<Result>> {
  const { id, stateMachine, timings = timingProfiles.lan, limits = defaultRaftLimits, log = silentLog } = options;
  const { removeDeadAfterMs, reloads, snapshots } = options;
  checkStorage(options);
  const { founders, ...network } = hasDiscovery(options) ? readOwnAddress(options) : readNetwork(options);
  if (options.secret !== undefined && options.tls !== undefined) log.warn({}, 'secret is unused, because tls is set');
  const ids = { nodeId: id, fallbackNodeId: id };
  const { storage = 'wal', postgresUrl = '' } = options;
  const directory = await openStorage(options.dataDirectory ?? null, ids, storage, postgresUrl);
  try {
    const member: DirectoryMemberOptions<Result> = {
      directory,
      self: {
        session: randomUUID(),
        region: options.region ?? '',
        apiAddress: options.apiAddress ?? '',
        electionPriority: options.electionPriority ?? 0,
      },
      protocol: options.transport === 'tcp' ? 'tcp' : 'grpc',
      network: { ...network, security: { secret: options.secret ?? null, tls: tlsSourceOf(options.tls) } },
      listedSize: founders.length,
      listedIds: founders.flatMap(({ id: listedId }) => listedId ?? []),
      joins: !hasDiscovery(options) && options.join !== undefined,
      lease: options.lease ?? null,
      apiToken: () => options.apiToken ?? null,
      stateMachine,
      timings,
      limits,
      log,
      ...(removeDeadAfterMs !== undefined && { removeDeadAfterMs }),
      ...(reloads !== undefined && { reloads }),
      ...(snapshots !== undefined && { snapshots }),
    };
    return await (hasDiscovery(options) ? openByDiscovery(member, options) : openInDirectory(member));
  } finally {
    // Takes effect once the log has closed: when the member closes, or now if opening it failed.
    directory.close();
  }
}

function hasDiscovery<Result>(options: AnyMemberOptions<Result>): options is DiscoveryMemberOptions<Result> {
  return (options as Partial<DiscoveryMemberOptions<Result>>).discovery !== undefined;
}

type SharedOptions = Omit<MemberOptions<unknown>, 'stateMachine' | 'nodes' | 'join'>;

interface Network {
  readonly founders: readonly ListedPeer[];
  /**
   * The founders to dial, and this node itself. A joining node is left out, because its address in the list may belong
   * to another node by now.
   */
  readonly listed: readonly ListedPeer[];
  readonly selfIndex: number | ListedPeer;
  readonly bind: { readonly host: string; readonly port: number };
}

function readNetwork(options: Omit<MemberOptions<unknown>, 'stateMachine'>): Network {
  const { id, nodes } = options;
  const founders = parseClusterNodes(nodes, 'nodes');
  const nameless = founders.find((peer) => peer.id === null);
  if (nameless !== undefined) {
    throw invalid(`nodes: ${nameless.host}:${nameless.port} has no id; write id=${nameless.host}:${nameless.port}`);
  }
  const learner = founders.find((peer) => peer.isLearner === true);
  if (learner !== undefined) {
    throw invalid(
      `nodes: ${learner.id} is marked as a learner, but every founder votes; open it with join, and admit it with addNode`,
    );
  }
  const joins = options.join !== undefined;
  const selfIndex = joins ? parseClusterNodes(`${id}=${options.join}`, 'join')[0]! : indexOf(id, founders);
  const own = typeof selfIndex === 'number' ? founders[selfIndex]! : selfIndex;
  const listed = joins ? founders.filter((peer) => peer.id !== id) : founders;
  return { founders, listed, selfIndex, bind: readBind(own, options) };
}

/** With discovery, the list has only this member: one node founds the cluster, and the log names the others. */
function readOwnAddress(options: Omit<DiscoveryMemberOptions<unknown>, 'stateMachine'>): Network {
  const { id, founder = id, discovery } = options;
  // Programs without types may pass anything.
  const { nodes, join, address: ownAddress = '' } = options as Partial<MemberOptions<unknown> & { address: string }>;
  if (nodes !== undefined || join !== undefined) throw invalid('discovery replaces nodes and join: leave them out');
  if (typeof (discovery as Partial<Discovery> | null)?.watch !== 'function') {
    throw invalid('discovery has no method watch: pass the result of `await createDiscovery(...)`');
  }
  for (const [option, value] of Object.entries({ id, founder })) {
    const problem = nodeIdProblem(value);
    if (problem !== null) throw invalid(`${option}: ${problem}`);
  }
  const address = parseAddress(ownAddress, defaultClusterPort);
  if (typeof address === 'string') throw invalid(`address: ${address}; set it to the host:port of this member`);
  if (isWildcard(address.host))
    throw invalid(`address: others cannot reach ${address.host}; to listen there, set bind`);
  const listed = [{ id, ...address }];
  return { founders: listed, listed, selfIndex: 0, bind: readBind(address, options) };
}

function readBind(own: Network['bind'], options: SharedOptions): Network['bind'] {
  const bind = options.bind === undefined ? own : parseAddress(options.bind, own.port);
  if (typeof bind === 'string') throw invalid(`bind: ${bind}`);
  refuseInsecureBind(bind.host, options);
  return { host: bind.host, port: bind.port };
}

function indexOf(id: NodeId, listed: readonly ListedPeer[]): number {
  const index = listed.findIndex((peer) => peer.id === id);
  if (index >= 0) return index;
  const names = listed.map((peer) => `"${peer.id ?? ''}"`).join(', ');
  throw invalid(`nodes has no "${id}", only ${names}; to join their cluster, set join to the address of this node`);
}

function tlsSourceOf(tls: TlsIdentity | TlsSource | undefined): TlsSource | null {
  if (tls === undefined) return null;
  return typeof tls === 'function' ? tls : () => tls;
}

/** Applies the same rule as `tutti node`, with a message that names these options. */
function refuseInsecureBind(bindHost: string, options: SharedOptions): void {
  // Usually an unset variable; treating it as "no secret" would open the port by mistake.
  if (options.secret === '') throw invalid('the secret is empty');
  const hasSecret = options.secret !== undefined;
  const hasMutualTls = options.tls !== undefined;
  if (insecureBindProblem({ bindHost, hasSecret, hasMutualTls, insecure: options.insecure === true }) === null) return;
  throw invalid(
    `${bindHost} can be reached from other machines: set secret or tls, or set insecure: true to let anyone take part`,
  );
}

function invalid(message: string): TuttiError {
  return new TuttiError('SETTINGS_INVALID', message);
}
