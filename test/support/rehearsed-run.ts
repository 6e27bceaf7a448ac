import { strict as assert } from 'node:assert';
import type { RunProgress } from '../../node/src/cluster/coordinator/run-service.ts';
import type { RunReport } from '../../node/src/load/result/schema/report.ts';
import type { ClusterHealth } from '../../node/src/server/api/health.ts';

/** Returns the node that leads, if any. A deposed leader may not know it yet, so the highest term counts. */
export function leaderAmong<Node extends { readonly health: ClusterHealth }>(nodes: readonly Node[]): Node | undefined {
  const term = Math.max(...nodes.map(({ health }) => health.term));
  return nodes.find(({ health }) => health.state === 'leader' && health.term === term);
}

/** Returns the earliest `performance.now()` at which the load can end, given when its progress was requested. */
export const earliestEndMs = ({ durationMs, elapsedMs }: RunProgress, askedAtMs: number): number =>
  askedAtMs + durationMs - elapsedMs;

/** A node process that a rehearsal has ended. */
export interface Loss {
  readonly node: string;
  /**
   * False if the report may also be complete: the kill may have come after the load, or the node has warned that it
   * shut down before all its measurements were counted. Only a very busy machine causes either.
   */
  readonly isCertain: boolean;
}

/** Asserts that the report shows every certain loss, and no loss besides the given ones. */
export function assertLosses({ nodes }: Pick<RunReport, 'nodes'>, losses: readonly Loss[]): void {
  const unexplained = nodes.filter(({ lost }) => lost !== null).map(({ node }) => node);
  for (const { node, isCertain } of losses) {
    const at = unexplained.indexOf(node);
    if (at >= 0) unexplained.splice(at, 1);
    else assert.ok(!isCertain, `${node} was killed during the run, but the report shows no loss`);
  }
  assert.deepEqual(unexplained, [], 'only a killed node may lose anything');
}
