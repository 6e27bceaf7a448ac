import { type StatusRecord, versionOf } from '../../../node/src/for-infra/nodes.ts';
import { mapTexts, visibleText } from '../../../node/src/lib/escape/terminal.ts';
import { headlineOf } from '../../../node/src/load/judgement.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import type { NodeOutputs, StackOutputs } from '../outputs.ts';
import type { Machine } from '../google/compute.ts';
import type { Inventory } from '../google/inventory.ts';
import type { StoredObject } from '../google/storage.ts';
import { recordLines } from '../operations/status-log.ts';
import type { ClusterReport } from '../operations/stored-report.ts';
import { describeProgress } from '../../../node/src/for-infra/commands.ts';
import type { Printer } from './printer.ts';

/** What Compute Engine, the buckets and, if it can be reached, the cluster report about a stack. */
export interface StatusSources {
  readonly outputs: StackOutputs;
  readonly machines: Inventory<Machine>;
  /** The last operation on each stopped machine, by the name of the machine. */
  readonly lastOperations: ReadonlyMap<string, string>;
  /** The report of the cluster, or why there is none. */
  readonly cluster: ClusterReport | { readonly unknown: string };
  readonly plan: StoredObject | null;
  /** The status record that says where the plan stands. */
  readonly record: StatusRecord | null;
  readonly resultCount: number;
  readonly newest: { readonly name: string; readonly report: RunReport } | null;
}

interface NodeStatus {
  readonly id: string;
  readonly zone: string;
  readonly instance: string;
  /**
   * The status in Compute Engine; MISSING if the machine does not exist, UNKNOWN if it was not found and some zones
   * were unreachable.
   */
  readonly machine: string;
  /** How long the machine will run, or why it does not. */
  readonly remark: string | null;
  /** The node as the cluster sees it; null without a report of the cluster. */
  readonly inCluster: 'leader' | 'connected' | 'not connected' | 'not met' | null;
  readonly reason: string | null;
}

export interface CloudStatus {
  readonly stack: string;
  readonly project: string;
  readonly nodes: readonly NodeStatus[];
  /** Null if no node reported; `unknown` then says why. */
  readonly cluster: {
    readonly formed: boolean;
    readonly leader: string | null;
    readonly term: number;
    readonly asked: string;
    readonly problems: readonly string[];
  } | null;
  readonly unknown: string | null;
  readonly run: ClusterReport['run'];
  /** The plan in the config bucket. `submission` is its name and generation: gs://bucket/object#generation. */
  readonly plan: {
    readonly submission: string;
    readonly updated: string;
    readonly hasResult: boolean;
    /** Null until the leader has read the plan. */
    readonly status: StatusRecord | null;
  } | null;
  readonly results: {
    readonly bucket: string;
    readonly count: number;
    readonly newest: {
      readonly name: string;
      /** As in the headline of its reports, such as "Passed" or "Too slow". */
      readonly outcome: string;
      readonly verdict: string;
      readonly submission: string | null;
    } | null;
  };
}

/** Combines the reports. Pure. */
export function joinStatus(sources: StatusSources): CloudStatus {
  const { outputs, cluster, plan, record, newest } = sources;
  const report = 'unknown' in cluster ? null : cluster;
  const submission = plan === null ? null : `${outputs.plan}#${plan.generation}`;
  const newestSubmission = newest?.report.run.submission ?? null;
  const hasResult =
    record?.exitCode !== undefined || (newest !== null && versionOf(newest.report.run.submission ?? '') === submission);
  return {
    stack: outputs.stack,
    project: outputs.project,
    nodes: outputs.nodes.map((node) => ({ ...machineStatus(node, sources), ...memberStatus(node, report) })),
    cluster:
      report === null
        ? null
        : {
            formed: report.health.cluster_formed,
            leader: report.health.leader_id,
            term: report.health.term,
            asked: report.health.node_id,
            problems: report.health.problems.map(({ address, reason }) => `${address}: ${reason}`),
          },
    unknown: 'unknown' in cluster ? cluster.unknown : null,
    run: report?.run ?? null,
    plan: submission === null ? null : { submission, updated: plan!.updated, hasResult, status: record },
    results: {
      bucket: outputs.results,
      count: sources.resultCount,
      newest:
        newest === null
          ? null
          : {
              name: newest.name,
              outcome: headlineOf(newest.report).outcome,
              verdict: newest.report.verdict.kind,
              submission: newestSubmission,
            },
    },
  };
}

function machineStatus(
  { id, zone, instance }: NodeOutputs,
  { machines, lastOperations, outputs: { cloudRun, idleMinutes } }: StatusSources,
): Omit<NodeStatus, 'inCluster' | 'reason'> {
  const { items, unreachable } = machines;
  const machine = items.find(({ name }) => name === instance);
  const status = machine?.status ?? (unreachable.length > 0 ? 'UNKNOWN' : 'MISSING');
  const remark = (): string | null => {
    if (status === 'MISSING') return 'was it deleted by hand? run `pulumi refresh` in infra, then tutti cloud up';
    if (machine === undefined) return `Compute Engine could not reach ${unreachable.join(', ')}; try again later`;
    if (cloudRun !== null) return poolRemark(machine, cloudRun.stopsAt);
    if (status === 'RUNNING') return stopTime(machine);
    const last = lastOperations.get(instance);
    return idleMinutes && last?.includes('guestTerminate') ? 'asleep; an upload wakes it' : stopReason(machine, last);
  };
  return { id, zone, instance, machine: status, remark: remark() };
}

function poolRemark({ failure, status }: Machine, stopsAt: string): string {
  return (
    failure ??
    (status === 'TERMINATED' ? 'has no instance; to start a new cluster: tutti cloud up' : `until ${stopsAt}`)
  );
}

/** Google enforces `maxRunDuration` to within half a minute, and a machine may take two minutes to stop. */
const toleranceMs = 180_000;

function stopTime({ startedAt, maxRunSecs }: Machine): string | null {
  if (startedAt === null || maxRunSecs === null) return null;
  return `until ${new Date(Date.parse(startedAt) + maxRunSecs * 1000).toISOString()}`;
}

/**
 * Returns why a machine has stopped. Google lists no operation when a machine reaches `maxRunDuration`, so that case is
 * recognized by how long the machine ran.
 */
function stopReason({ status, startedAt, stoppedAt, maxRunSecs }: Machine, last: string | undefined): string | null {
  if (status !== 'TERMINATED' && status !== 'STOPPING' && status !== 'STOPPED') return null;
  if (last?.includes('preempted') === true) return 'preempted by Google';
  if (last?.includes('hostError') === true) return 'its host failed';
  if (startedAt !== null && stoppedAt !== null && maxRunSecs !== null) {
    const overMs = Date.parse(stoppedAt) - Date.parse(startedAt) - maxRunSecs * 1000;
    if (Math.abs(overMs) <= toleranceMs)
      return 'stopped after tutti:runtime.maxRunHours; to start it again: tutti cloud up';
  }
  return last === undefined ? null : `last operation: ${last}`;
}

function memberStatus({ id }: NodeOutputs, report: ClusterReport | null): Pick<NodeStatus, 'inCluster' | 'reason'> {
  if (report === null) return { inCluster: null, reason: null };
  if (report.health.leader_id === id) return { inCluster: 'leader', reason: null };
  const member = report.health.members.find((one) => one.id === id);
  if (member === undefined) return { inCluster: 'not met', reason: null };
  return { inCluster: member.connected ? 'connected' : 'not connected', reason: member.reason };
}

/** Formats a status for people. */
export function statusLines(given: CloudStatus, paint: Printer['paint']): readonly string[] {
  const status = mapTexts(given, visibleText);
  const { cluster, nodes, plan, results, run, unknown } = status;
  const width = (of: (node: NodeStatus) => string): number => Math.max(...nodes.map((node) => of(node).length));
  const [ids, zones, states] = [width(({ id }) => id), width(({ zone }) => zone), width(({ machine }) => machine)];
  const row = (node: NodeStatus): string =>
    [
      `  ${node.id.padEnd(ids)}`,
      node.zone.padEnd(zones),
      paint(node.machine === 'RUNNING' ? 'green' : 'red', node.machine.padEnd(states)),
      [node.inCluster, node.reason, node.remark].filter((text) => text !== null).join('; '),
    ]
      .join('  ')
      .trimEnd();
  // A message may have several lines, which `visibleText` would escape.
  const answer = given.plan?.status ? recordLines(given.plan.status).join('\n').split('\n') : [];
  const noResult = ['refused', 'superseded', 'ended'].includes(plan?.status?.state ?? '')
    ? 'no result'
    : 'no result yet';
  const standing = cluster === null ? '' : cluster.formed ? paint('green', 'formed') : paint('yellow', 'not formed');
  return [
    `stack    ${status.stack} in ${status.project}`,
    cluster === null
      ? `cluster  ${paint('yellow', 'unknown')}: ${unknown ?? ''}`
      : `cluster  ${standing}, leader ${cluster.leader ?? 'unknown'}, term ${cluster.term}, as reported by ${cluster.asked}`,
    ...nodes.map(row),
    ...(cluster?.problems ?? []).map((problem) => `  problem at ${problem}`),
    ...(cluster === null ? [] : [`run      ${run === null ? 'none yet' : `${run.runId}: ${describeProgress(run)}`}`]),
    `plan     ${plan === null ? 'none; to upload one: tutti cloud upload PLAN' : `${plan.submission}, uploaded ${plan.updated}, ${plan.hasResult ? 'result available' : noResult}`}`,
    ...answer.map((line) => `         ${line}`),
    `results  ${results.count} in ${results.bucket}${results.newest === null ? '' : `; newest: ${results.newest.name} (${results.newest.outcome})`}`,
  ];
}
