import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import { hostname, networkInterfaces } from 'node:os';
import { deferred } from '../../../lib/async/deferred.ts';
import { TuttiError } from '../../../lib/errors.ts';
import { canonicalHost, formatAddress, isWildcard } from '../../../lib/net/address.ts';
import { isLoopback } from '../../../lib/net/loopback.ts';
import { advertisedAddress } from '../own-address.ts';
import type { Settings } from '../../../settings/schema.ts';
import { membersOf } from './member-list.ts';
import { findSelf, type OwnAddresses, parseClusterNodes } from '../../../consensus/network.ts';
import type { ListedPeer } from '../../../consensus/index.ts';

/** The longest that an unresponsive name server may delay the start. */
const lookupTimeoutMs = 3000;

/** The operator's list (CLUSTER_NODES), and which of its entries is this node. */
export interface ClusterNodes {
  readonly listed: readonly ListedPeer[];
  /** Returns the id that the list has for this machine's address, or null. */
  listedIdHere(): string | null;
  /**
   * Returns the index of the node with this id. Throws SETTINGS_INVALID with a message that says what was looked for
   * and what to set.
   */
  selfIndex(nodeId: string): number;
  /** Whether the list marks the node with this id as a learner. Throws SETTINGS_INVALID if CLUSTER_ROLE disagrees. */
  isLearner(nodeId: string): boolean;
  /** Returns a warning if this node listens on another port of this machine than its entry says, or null. */
  portProblem(selfIndex: number): string | null;
}

/** Reads CLUSTER_NODES and, if needed to check this node's entry, resolves its names. Rejects with SETTINGS_INVALID. */
export async function readClusterNodes(settings: Settings, resolveName = addressesOf): Promise<ClusterNodes> {
  const given = parseClusterNodes(settings.nodes ?? '');
  const listed = settings.elastic ? withSelf(given, settings) : given;
  // A list with learners is checked here, before anything is opened.
  if (settings.elastic || listed.some(({ isLearner }) => isLearner === true)) membersOf(listed, 'CLUSTER_NODES');
  // A name server may not know a new pod yet, and would repeat that answer to the pod's peers from its cache.
  const resolved = await resolveHosts(isListedByIdAndPort(listed, settings) ? [] : listed, resolveName);
  const own = {
    bind: settings.bindAddress,
    advertise: advertisedAddress(settings),
    interfaceAddresses: Object.values(networkInterfaces()).flatMap((addresses) =>
      (addresses ?? []).map(({ address }) => address),
    ),
    hostName: hostname(),
    resolved,
  };
  const selfIndex = (nodeId: string): number => {
    const found = findSelf(listed, { ...own, nodeId });
    if ('index' in found) return found.index;
    throw new TuttiError('SETTINGS_INVALID', found.reason);
  };
  return {
    listed,
    listedIdHere() {
      const found = findSelf(listed, { ...own, nodeId: null });
      return 'index' in found ? listed[found.index]!.id : null;
    },
    selfIndex,
    isLearner(nodeId) {
      const { isLearner = false } = listed[selfIndex(nodeId)]!;
      const problem = roleProblem(settings.role, isLearner);
      if (problem === null) return isLearner;
      throw new TuttiError('SETTINGS_INVALID', problem);
    },
    portProblem: (selfIndex) => portProblem(listed[selfIndex]!, own),
  };
}

function isListedByIdAndPort(listed: readonly ListedPeer[], settings: Settings): boolean {
  const own = advertisedAddress(settings) ?? settings.bindAddress;
  return listed.some(({ id, port }) => id !== null && id === settings.nodeId && port === own.port);
}

/** Adds this node as a learner, unless the list names it. */
function withSelf(listed: readonly ListedPeer[], settings: Settings): readonly ListedPeer[] {
  const { nodeId } = settings;
  if (nodeId === null || listed.some(({ id }) => id === nodeId)) return listed;
  const address = advertisedAddress(settings) ?? settings.bindAddress;
  if (!isWildcard(address.host)) return [...listed, { id: nodeId, ...address, isLearner: true }];
  const message = `CLUSTER_SELF_ADDR: required, because CLUSTER_NODES does not say where the others reach "${nodeId}"`;
  throw new TuttiError('SETTINGS_INVALID', message);
}

function roleProblem(role: Settings['role'], isLearner: boolean): string | null {
  if (role === null || (role === 'learner') === isLearner) return null;
  const remedy = isLearner
    ? 'leave CLUSTER_ROLE unset, or remove `/learner` from the list of every node'
    : 'mark this node with `/learner` in the list of every node';
  return `CLUSTER_ROLE is ${role}, but CLUSTER_NODES has this node as a ${isLearner ? 'learner' : 'voter'}: ${remedy}`;
}

/** Only entries with an address of this machine are checked, because another host may be a proxy or a port mapping. */
export function portProblem(listed: ListedPeer, own: Omit<OwnAddresses, 'nodeId'>): string | null {
  const { host, port } = own.bind;
  const ownPort = own.advertise?.port ?? port;
  const isHere = [listed.host, ...(own.resolved.get(listed.host) ?? [])]
    .map(canonicalHost)
    .some((name) => isLoopback(name) || own.interfaceAddresses.map(canonicalHost).includes(name));
  if (!isHere || listed.port === ownPort) return null;
  const entry = (listed.id === null ? '' : `${listed.id}=`) + formatAddress(listed.host, listed.port);
  return (
    `this node listens on ${formatAddress(host, port)} (CLUSTER_BIND_ADDR), but its entry in CLUSTER_NODES is ${entry}: other nodes ` +
    'cannot reach it unless a proxy or a port mapping forwards that address'
  );
}

async function resolveHosts(
  listed: readonly ListedPeer[],
  resolveName: typeof addressesOf,
): Promise<ReadonlyMap<string, readonly string[]>> {
  const names = [...new Set(listed.map(({ host }) => host))].filter((host) => isIP(host) === 0);
  const answers = await Promise.all(names.map(async (name) => [name, await resolveName(name)] as const));
  return new Map(answers);
}

/**
 * A name that does not resolve is not an error, because that peer's container may not be up yet; connections are
 * retried.
 */
async function addressesOf(name: string): Promise<readonly string[]> {
  const { promise: timedOut, resolve } = deferred<readonly string[]>();
  const timer = setTimeout(() => resolve([]), lookupTimeoutMs);
  const found = lookup(name, { all: true }).then(
    (all) => all.map(({ address }) => address),
    () => [],
  );
  return Promise.race([found, timedOut]).finally(() => clearTimeout(timer));
}
