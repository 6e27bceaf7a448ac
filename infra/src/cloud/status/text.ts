import { describeProgress } from '../../../../node/src/cli/terminal/progress-line.ts';
import { mapTexts, visibleText } from '../../../../node/src/lib/escape/terminal.ts';
import type { Printer } from '../printer.ts';
import type { CloudStatus, NodeStatus } from './status.ts';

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
  const standing = cluster === null ? '' : cluster.formed ? paint('green', 'formed') : paint('yellow', 'not formed');
  return [
    `stack    ${status.stack} in ${status.project}`,
    cluster === null
      ? `cluster  ${paint('yellow', 'unknown')}: ${unknown ?? ''}`
      : `cluster  ${standing}, leader ${cluster.leader ?? 'unknown'}, term ${cluster.term}, as reported by ${cluster.asked}`,
    ...nodes.map(row),
    ...(cluster?.problems ?? []).map((problem) => `  problem at ${problem}`),
    ...(cluster === null ? [] : [`run      ${run === null ? 'none yet' : `${run.runId}: ${describeProgress(run)}`}`]),
    `plan     ${plan === null ? 'none; to upload one: tutti cloud upload PLAN' : `${plan.submission}, uploaded ${plan.updated}, ${plan.hasResult ? 'result available' : 'no result yet'}`}`,
    `results  ${results.count} in ${results.bucket}${results.newest === null ? '' : `; newest: ${results.newest.name} (${results.newest.verdict})`}`,
  ];
}
