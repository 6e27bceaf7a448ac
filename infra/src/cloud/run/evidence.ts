import { maskOf, writeMasked } from '../../../../node/src/for-infra/nodes.ts';
import { visibleText } from '../../../../node/src/lib/escape/terminal.ts';
import type { StackConfig } from '../../config/schema.ts';
import { planCluster, type PlannedNode } from '../../plan/cluster-plan.ts';
import { poolNameOf } from '../../plan/pool-network.ts';
import type { CloudContext } from '../command.ts';
import type { Machine } from '../../google/compute.ts';
import type { LogEntry } from '../../google/logging.ts';
import type { ClusterReport } from '../../operations/stored-report.ts';
import { askCluster } from '../tunnel/cluster-report.ts';
import type { PreparedRun } from './prepare.ts';
import { type NodeEvidence, whatStandsOut } from './failure-summary.ts';

/** The stack costs money meanwhile. */
const timeoutMs = 60_000;
const linesPerNode = 200;
/** Cloud Logging allows a project 60 such requests a minute, with up to 1,000 entries each. */
const maxLogRequests = 20;

export interface FailedRun {
  readonly prepared: PreparedRun;
  readonly problem: string;
  /** When the command began to create the stack. Worker pools of an earlier run had the same names. */
  readonly since: Date;
  readonly file: string;
}

/**
 * Saves the state and the last log lines of each node to a file, with secrets masked, and prints what stands out. Needs
 * no outputs of the stack, which a failed `up` lacks. Returns whether it wrote the file. Never rejects: the teardown
 * must follow. The second interrupt cuts it short.
 */
export async function saveEvidence(interruptible: CloudContext, failed: FailedRun): Promise<boolean> {
  const context = interruptible.boundTo(AbortSignal.any([interruptible.secondSignal, AbortSignal.timeout(timeoutMs)]));
  const { printer } = context;
  const { prepared, problem, file } = failed;
  const { config } = prepared.definition;
  try {
    printer.progress('collecting the state and the logs of the nodes ...');
    const mask = maskOf(prepared.deployed.plan, prepared.values);
    const { nodes, gaps } = await collect(context, config, failed.since);
    if (nodes.length === 0) {
      printer.progress('  no node was created');
      return false;
    }
    for (const line of [...whatStandsOut(nodes, (text) => mask.text(text)), ...gaps.map((gap) => mask.text(gap))])
      for (const [at, part] of line.split(/\r?\n/).entries())
        printer.progress(`${at === 0 ? '  ' : '    '}${visibleText(part)}`);
    const lines = [`stack ${config.stack} in ${config.project}: ${problem}`, ...gaps, ...nodes.flatMap(linesOf)];
    writeMasked(file, lines, mask);
    printer.progress(`the state and the last log lines of each node are in ${file}`);
    return true;
  } catch (thrown) {
    printer.progress(`could not save the logs of the nodes: ${(thrown as Error).message}`);
    return false;
  }
}

/** Returns no nodes if none has a machine. `gaps` says what could not be read. */
async function collect(
  context: CloudContext,
  config: StackConfig,
  since: Date,
): Promise<{ readonly nodes: readonly NodeEvidence[]; readonly gaps: readonly string[] }> {
  const { compute, pools, logging } = context;
  const { project, stack, regions } = config;
  const isCloudRun = config.runtime.kind === 'cloudrun';
  const gaps = new Set<string>();
  const orGap = <Value>(what: string, asked: Promise<Value>): Promise<Value | null> =>
    asked.catch((thrown: unknown) => (gaps.add(`could not read ${what}: ${(thrown as Error).message}`), null));
  const listed = isCloudRun
    ? pools.list(project, stack, regions).then((items) => ({ items, unreachable: [] }))
    : compute.machines(project, stack);
  const machines = await orGap('the state of the nodes', listed);
  const isComplete = machines?.unreachable.length === 0;
  if (isComplete && machines.items.length === 0) return { nodes: [], gaps: [] };
  const placed = planCluster(config).nodes.map((node) => {
    const instance = isCloudRun ? poolNameOf(node) : node.name;
    const machine = machines?.items.find(({ name }) => name === instance);
    return { node, machine, logId: isCloudRun ? instance : machine?.id };
  });
  const ids = placed.flatMap(({ logId }) => logId ?? []);
  const perRequest = Math.ceil(ids.length / maxLogRequests);
  const groups = ids.flatMap((_, at) => (at % perRequest === 0 ? [ids.slice(at, at + perRequest)] : []));
  const logs = new Map(
    groups.flatMap((group) => {
      const query = { project, isCloudRun, ids: group, since: since.toISOString(), limit: linesPerNode * group.length };
      const asked = orGap('the logs', logging.entries(query));
      return group.map((id) => [id, asked] as const);
    }),
  );
  const running = placed.filter(({ machine }) => machine?.status === 'RUNNING').map(({ node }) => node.id);
  const report = orGap("the cluster's own state", askRunning(context, running));
  const nodes = placed.map(async ({ node, machine, logId = '' }): Promise<NodeEvidence> => {
    const place = { project, zone: machine?.zone ?? node.zone, instance: node.name };
    const hasPort = !isCloudRun && machine?.status === 'RUNNING';
    const serial = hasPort ? await orGap('a serial port', compute.serialPort(place)) : null;
    const entries = (await logs.get(logId)) ?? null;
    return {
      id: node.id,
      machine: stateOf(machine, isComplete),
      inCluster: standingOf(node, await report),
      // Entries of Google's audit log have no text.
      log: entries?.filter(({ machineId, text }) => machineId === logId && text !== '') ?? null,
      boot: serial?.trimEnd().split(/\r?\n/).slice(-linesPerNode) ?? [],
    };
  });
  return { nodes: await Promise.all(nodes), gaps: [...gaps] };
}

async function askRunning(context: CloudContext, ids: readonly string[]): Promise<ClusterReport | null> {
  const outputs = await context.engine.outputs();
  if (outputs === null) return null;
  const nodes = outputs.nodes.filter(({ id }) => ids.includes(id));
  return askCluster(context, outputs, nodes.slice(0, 3));
}

function stateOf(machine: Machine | undefined, isComplete: boolean): string {
  if (machine === undefined) return isComplete ? 'MISSING' : 'UNKNOWN';
  return machine.failure === undefined ? machine.status : `${machine.status}: ${machine.failure}`;
}

function standingOf({ id }: PlannedNode, report: ClusterReport | null): NodeEvidence['inCluster'] {
  if (report === null) return null;
  const { leader_id: leader, members, node_id: asked } = report.health;
  const member = members.find((one) => one.id === id);
  if (leader === id) return { isConnected: true, text: 'leader' };
  if (member?.connected === true) return { isConnected: true, text: 'connected' };
  return { isConnected: false, text: [`not connected to ${asked}`, member?.reason ?? []].flat().join(': ') };
}

function linesOf({ id, machine, inCluster, log, boot }: NodeEvidence): readonly string[] {
  const lineOf = ({ at, severity, text }: LogEntry): string => `${at} ${severity} ${text}`;
  return [
    '',
    `== ${id}: ${[machine, inCluster?.text ?? []].flat().join('; ')}`,
    ...(log ?? []).map(lineOf),
    ...(boot.length > 0 ? ['-- serial port', ...boot] : []),
  ];
}
