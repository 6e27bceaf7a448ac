import type { NodeUsage } from '../measure/node-usage.ts';
import { formatCount, formatCounted, formatShare } from '../../lib/text/format-number.ts';

/** A generator is often saturated for a moment at the start, while it compiles its code and opens connections. */
const maxSaturatedShare = 0.1;
const minSaturatedMs = 1_500;
/** Above this share of a core, a generator's own queue begins to show in the response times. */
const comfortableShare = 0.75;
/** The verdict names only this many nodes. The JSON result has the usage of all nodes. */
const maxNodesNamed = 3;

export interface ProcessorInput {
  /** `name` is how a sentence refers to the node, such as "node a". */
  readonly nodes: readonly { readonly name: string; readonly usage: NodeUsage }[];
  /** Whether the verdict has another reason that a lack of processor time can cause. */
  readonly fellBehind: boolean;
  /** Whether the users start each request as soon as they can, so that no number of cores is enough. */
  readonly isUnpaced: boolean;
}

/** Names the nodes whose processor limited the load, and how many cores they needed. Empty if there are none. */
export function processorReasons({ nodes, fellBehind, isUnpaced }: ProcessorInput): readonly string[] {
  const limited = nodes
    .filter(({ usage }) => isOftenSaturated(usage) || (fellBehind && usage.saturatedMs > 0))
    .sort((one, other) => other.usage.saturatedMs - one.usage.saturatedMs);
  const named = limited.slice(0, maxNodesNamed).map(({ name, usage }) => {
    const share = formatShare(Math.min(usage.saturatedMs, usage.elapsedMs), usage.elapsedMs);
    const remedy = isUnpaced ? unpacedRemedy : remedyFor(usage);
    return `the processor was the limit on ${name}, whose generators were saturated for ${share} of the time: ${remedy}`;
  });
  const more = limited.length - named.length;
  return more > 0 ? [...named, `the processor was also the limit on ${formatCounted(more, 'more node')}`] : named;
}

export function isOftenSaturated({ saturatedMs, elapsedMs }: NodeUsage): boolean {
  return saturatedMs >= minSaturatedMs && saturatedMs > elapsedMs * maxSaturatedShare;
}

const unpacedRemedy =
  'users without think time send as fast as they can, so more cores and generators (GENERATORS) would send more ' +
  'load; for a fixed load, add think time or set a rate';

function remedyFor({ peakDemandMs, cpuMs, elapsedMs, generators }: NodeUsage): string {
  const usedCores = (cpuMs / Math.max(1, elapsedMs)) * generators;
  const cores = Math.max(Math.ceil(peakDemandMs / 1_000 / comfortableShare), Math.floor(usedCores) + 1);
  const enough = `${formatCounted(cores, 'core')} would have been enough`;
  return cores > generators
    ? `${enough}; add cores or machines, and run a generator on each core (GENERATORS was ${formatCount(generators)})`
    : `${enough}, if nothing else had used ${cores === 1 ? 'it' : 'them'} (the generators got ${usedCores.toFixed(1)} on average)`;
}
