import type { ClusterHealth } from '../../node/src/server/api/health.ts';
import type { NodeReport } from '../../node/src/load/result/schema/report.ts';

/**
 * Sentences of the demo for people who see a cluster for the first time. They have no side effects, so tests can check
 * them.
 */

type Leading = Pick<ClusterHealth, 'leader_id' | 'term'>;

/** Reports each change of the leader once. On a busy machine the leader may also change by itself. */
export class LeaderStory {
  #told: string | null = null;
  #term = 0;

  /** Returns a sentence about a new leader, or null if there is none or the node is behind. */
  seen({ leader_id: leader, term }: Leading): string | null {
    if (leader === null || leader === this.#told || term < this.#term) return null;
    const before = this.#told;
    this.#told = leader;
    this.#term = term;
    if (before === null) return `${leader} was elected leader (term ${term})`;
    return `${leader} leads now, in place of ${before} (term ${term})`;
  }
}

/**
 * Describes what the killed node's load lacks: first iterations whose results were lost, then iterations that no node
 * sent. Times are run times.
 */
export function lossSentence(killed: string, killedAtMs: number, lost: NonNullable<NodeReport['lost']>): string {
  const { fromMs, toMs, arrivals } = lost;
  const count = arrivals === null ? '' : ` (${arrivals} iterations)`;
  const missing = `The result lacks the share of ${killed} from ${seconds(fromMs)} to ${seconds(toMs)}${count}.`;
  const notSent = `From then on, nobody sent its share until the others took it over at ${seconds(toMs)}.`;
  if (killedAtMs <= fromMs) return `${missing} ${killed} was killed at about ${seconds(killedAtMs)}. ${notSent}`;
  // A node reports its measurements once a second, so those of its last moments are lost with it.
  return `${missing} ${killed} was killed at about ${seconds(killedAtMs)}, before it could report its last measurements. ${notSent}`;
}

function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(1)} s`;
}
