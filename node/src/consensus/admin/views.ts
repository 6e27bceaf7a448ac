import type { Clock } from '../../lib/clock.ts';
import { parseAddress } from '../../lib/net/address.ts';
import type { Consensus } from '../member/consensus.ts';
import { clusterInfo, type ClusterNode } from '../member/service.ts';
import { defaultClusterPort } from '../transport/addresses.ts';
import type { Role } from '../raft/types.ts';

/** This member's view of the cluster, for the GET endpoints. Names and units follow other consensus services. */
export interface View {
  readonly member: Consensus<unknown>;
  readonly clock: Clock;
  readonly unixMs: () => number;
}

const nanosecondsPerMs = 1e6;

const roleName = (role: Role): string => (role === 'preCandidate' ? 'candidate' : role);

export function leaderView({ member }: View): object {
  const { leaderId, leading, role, term } = member.status();
  return { leader_id: leaderId, is_leader: leading, current_role: roleName(role), term };
}

export function nodesView(view: View): { readonly nodes: readonly object[] } & Record<string, unknown> {
  const { nodes, totalNodes, reachedNodes, hasQuorum } = clusterInfo(view.member);
  return {
    nodes: [...nodes].sort((a, b) => (a.id < b.id ? -1 : 1)).map((node) => nodeView(view, node)),
    total: totalNodes,
    active: reachedNodes,
    has_quorum: hasQuorum,
  };
}

function nodeView({ member, clock, unixMs }: View, node: ClusterNode): object {
  const { nodeId, role, term } = member.status();
  const parsed = node.address === null ? null : parseAddress(node.address, defaultClusterPort);
  const { host, port } = parsed === null || typeof parsed === 'string' ? { host: node.address, port: null } : parsed;
  const heardMs = node.id === nodeId ? clock.nowMs() : node.lastHeardMs;
  return {
    id: node.id,
    address: host,
    port,
    term,
    role: node.id === nodeId ? roleName(role) : (node.role ?? 'follower'),
    status: node.isReached ? 'active' : 'inactive',
    last_heartbeat: heardMs === null ? null : new Date(unixMs() - (clock.nowMs() - heardMs)).toISOString(),
    metadata: { region: node.region, is_voter: node.isVoter },
  };
}

export function statusView(view: View): object {
  const { member, unixMs } = view;
  const { id, leader, term, totalNodes, reachedNodes, hasQuorum, commitIndex, appliedIndex } = clusterInfo(member);
  const { nodeId, role, leading, problems } = member.status();
  const { uptimeMs } = member.stats();
  const { nodes } = nodesView(view);
  return {
    stats: {
      node_id: nodeId,
      cluster_id: id,
      role: roleName(role),
      status: 'active',
      leader_id: leader,
      ...metrics(view),
      has_quorum: hasQuorum,
      is_leader: leading,
      uptime: Math.round(uptimeMs * nanosecondsPerMs),
      start_time: new Date(unixMs() - uptimeMs).toISOString(),
    },
    cluster: {
      id,
      leader,
      term,
      nodes,
      total_nodes: totalNodes,
      active_nodes: reachedNodes,
      has_quorum: hasQuorum,
      commit_index: commitIndex,
      last_applied: appliedIndex,
    },
    problems: problems.map(({ address, reason }) => ({ address, reason })),
  };
}

/** Returns this member's metrics. Booleans are 0 or 1. Operations are commands that were proposed on this member. */
export function metrics({ member }: View): Readonly<Record<string, number>> {
  const { leading, term, lastIndex, commitIndex, appliedIndex, snapshotIndex } = member.status();
  const { totalNodes, reachedNodes, hasQuorum } = clusterInfo(member);
  const { proposals, elections, uptimeMs } = member.stats();
  const failed = proposals.refused + proposals.unknown;
  const total = proposals.committed + failed;
  return {
    cluster_size: totalNodes,
    healthy_nodes: reachedNodes,
    has_quorum: Number(hasQuorum),
    is_leader: Number(leading),
    term,
    commit_index: commitIndex,
    last_applied: appliedIndex,
    // What a restart would read after the newest snapshot.
    last_log_index: lastIndex,
    log_entries: lastIndex - snapshotIndex,
    elections_total: elections.started,
    elections_failed: elections.lost,
    operations_total: total,
    operations_failed: failed,
    operations_per_sec: uptimeMs === 0 ? 0 : (proposals.committed / uptimeMs) * 1_000,
    average_latency_ms: proposals.latency.meanMs,
    error_rate: total === 0 ? 0 : failed / total,
  };
}

/** Returns the metrics in the text format of Prometheus. */
export function prometheusText(all: Readonly<Record<string, number>>): string {
  return Object.entries(all)
    .map(([name, value]) => {
      const type = /_(total|failed)$/.test(name) ? 'counter' : 'gauge';
      return `# TYPE consensus_${name} ${type}\nconsensus_${name} ${value}\n`;
    })
    .join('');
}

interface HealthCheck {
  readonly name: string;
  readonly healthy: boolean;
  readonly message: string;
}

export interface HealthView {
  readonly healthy: boolean;
  readonly status: 'healthy' | 'degraded' | 'unhealthy';
  readonly [field: string]: unknown;
}

/** A member is healthy if it can serve requests: it knows a leader and reaches a majority. */
export function healthView({ member, unixMs }: View): HealthView {
  const { leading, leaderId, problems } = member.status();
  const { totalNodes, reachedNodes, hasQuorum } = clusterInfo(member);
  const needed: readonly HealthCheck[] = [
    {
      name: 'leader',
      healthy: leaderId !== null,
      message: leaderId === null ? 'no leader is known' : `"${leaderId}" leads`,
    },
    {
      name: 'quorum',
      healthy: hasQuorum,
      message: hasQuorum ? 'a majority of the voters is connected' : 'too few voters are connected for a majority',
    },
  ];
  const transport: HealthCheck = {
    name: 'transport',
    healthy: reachedNodes === totalNodes,
    message: `${reachedNodes} of ${totalNodes} members are connected`,
  };
  const healthy = needed.every((check) => check.healthy);
  const now = new Date(unixMs()).toISOString();
  const details = [...needed, transport];
  return {
    healthy,
    status: !healthy ? 'unhealthy' : transport.healthy && problems.length === 0 ? 'healthy' : 'degraded',
    leader: leading,
    has_quorum: hasQuorum,
    total_nodes: totalNodes,
    active_nodes: reachedNodes,
    details: details.map((check) => ({ ...check, checked_at: now })),
    last_check: now,
    checks: Object.fromEntries(details.map((check) => [check.name, check.healthy])),
  };
}

/** Returns why the member is not healthy, or null. */
export function unhealthyReason(view: View): string | null {
  const { healthy, details } = healthView(view);
  const failed = (details as readonly HealthCheck[]).filter((check) => !check.healthy);
  return healthy ? null : failed.map(({ message }) => message).join('; ');
}
