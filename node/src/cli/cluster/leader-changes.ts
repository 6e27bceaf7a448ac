import type { ClusterHealth } from '../../server/api/health.ts';
import type { RunClient } from './client.ts';

/** A healthy node reports its own state at once, so slower nodes are left out. */
const pollTimes = { intervalMs: 500, timeoutMs: 1_000 };

type LeaderView = Pick<ClusterHealth, 'node_id' | 'leader_id' | 'term' | 'problems'>;

/** Calls `say` whenever the cluster loses its leader or gets a new one, until `signal` is aborted. */
export async function announceLeaderChanges(
  client: RunClient,
  say: (sentence: string) => void,
  signal: AbortSignal,
): Promise<void> {
  const changes = new LeaderChanges();
  for await (const views of client.poll<ClusterHealth>('/health/cluster', pollTimes, signal)) {
    const sentence = changes.observe(views, client.clock.nowMs());
    if (sentence !== null) say(sentence);
  }
}

/** Turns what the nodes say about their leader into one sentence for each change. */
export class LeaderChanges {
  #leader: string | null = null;
  #lostAtMs: number | null = null;
  #lastSentence = '';

  /** Returns a sentence if the nodes report a change, or else null. Returns null until a leader has been seen. */
  observe(answers: readonly LeaderView[], nowMs: number): string | null {
    const term = Math.max(0, ...answers.map((answer) => answer.term));
    // A node that is cut off may still name the leader of an earlier term.
    const leader = answers.find((answer) => answer.term === term && answer.leader_id !== null)?.leader_id ?? null;
    if (leader !== null) return this.#led(leader, nowMs);
    if (this.#leader === null) return null;
    this.#lostAtMs ??= nowMs;
    const sentence = sentenceOf(answers);
    if (sentence === this.#lastSentence) return null;
    this.#lastSentence = sentence;
    return sentence;
  }

  #led(leader: string, nowMs: number): string | null {
    const [before, lostAtMs] = [this.#leader, this.#lostAtMs];
    this.#leader = leader;
    this.#lostAtMs = null;
    this.#lastSentence = '';
    if (lostAtMs !== null)
      return `${leader} is now the leader, after ${((nowMs - lostAtMs) / 1_000).toFixed(1)} s without one`;
    return before === null || before === leader ? null : `${leader} is now the leader, in place of ${before}`;
  }
}

function sentenceOf(answers: readonly LeaderView[]): string {
  if (answers.length === 0) return 'no node answers';
  const problem = answers.flatMap(({ problems }) => problems).find(({ no_quorum }) => no_quorum !== undefined);
  const names = answers.map((answer) => answer.node_id).sort();
  const what = problem?.no_quorum ?? `no leader known to ${names.join(', ')}`;
  return `${what}; without a leader, the nodes soon stop sending load`;
}
