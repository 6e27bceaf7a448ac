import { sumBy } from '../../lib/sum.ts';
import type { NodeReport, RunReport } from '../result/schema/report.ts';

/**
 * Returns those of `expectedRegions` that should have sent load and sent none, sorted. It reads only what the results of
 * every release have. A region need not send load if the plan confines all loads to other regions, or if its nodes were
 * there, but the plan had too few users or iterations to give them any.
 */
export function regionsWithoutLoad(
  { nodes, loads }: Pick<RunReport, 'nodes' | 'loads'>,
  expectedRegions: readonly string[],
): string[] {
  const longestMs = Math.max(0, ...nodes.map(({ countedMs }) => countedMs));
  const isPlanned = (region: string): boolean =>
    loads?.some(({ regions }) => regions?.some(({ name }) => name === region) ?? true) ?? true;
  const isMissing = (region: string): boolean => {
    const own = nodes.filter((node) => node.region === region);
    if (own.some(({ books }) => books.fired > 0)) return false;
    // A node that came at the very end, or left at once, got no share either, but not for lack of load.
    const wasPresent = own.length > 0 && sumBy(own, ({ countedMs }) => countedMs) >= longestMs / 2;
    return !wasPresent || own.some(hadShare);
  };
  return [...new Set(expectedRegions)].filter((region) => isPlanned(region) && isMissing(region)).sort();
}

function hadShare({ books, lost }: NodeReport): boolean {
  const hasLostLoad = lost !== null && (lost.arrivals ?? lost.toMs - lost.fromMs) > 0;
  return hasLostLoad || books.dropped + books.notFired + books.lost > 0;
}
