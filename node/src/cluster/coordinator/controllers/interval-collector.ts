import type { IntervalMessage, ReceivedInterval } from '../../state/agent-messages.ts';
import { byAgent } from '../../state/by-agent.ts';
import { agentKey, type AgentRef, type Run, type StartQuality } from '../../state/state.ts';
import { TuttiError } from '../../../lib/errors.ts';
import { maxCollectedBytes, maxCollectedPerAgent } from '../timings.ts';

export type WhyNotFiring = 'shuttingDown' | 'noGenerator';

export interface CollectedInterval {
  readonly agent: AgentRef;
  readonly start: StartQuality | null;
  readonly interval: ReceivedInterval;
}

interface Collected {
  readonly agent: AgentRef;
  start: StartQuality | null;
  readonly intervals: Map<number, ReceivedInterval>;
  generators: number;
  isEnding: boolean;
  untilMs?: number;
  heardAtMs: number;
  /** The average size of the intervals that the agent sent last. */
  bytes: number;
}

/**
 * Holds the intervals that agents have sent to the leader and that have not been counted yet. They exist only in
 * memory: agents keep their copies until an interval is counted, so nothing is lost if the leader dies.
 */
export class IntervalCollector {
  #runId = '';
  readonly #agents = new Map<string, Collected>();
  #readingBytes = 0;

  /**
   * Reads a message of this many bytes. Rejects with BUSY if too much is waiting to be counted. Its agent keeps the
   * intervals and sends them again.
   */
  async read(bytes: number, decode: () => Promise<IntervalMessage>): Promise<IntervalMessage> {
    let heldBytes = this.#readingBytes;
    for (const each of this.#agents.values()) heldBytes += each.intervals.size * each.bytes;
    if (heldBytes + bytes > maxCollectedBytes)
      throw new TuttiError('BUSY', `${heldBytes} bytes of measurements are waiting to be counted`);
    this.#readingBytes += bytes;
    try {
      return await decode();
    } finally {
      this.#readingBytes -= bytes;
    }
  }

  /**
   * Takes a message of this many bytes. Returns false if too many intervals of the agent are waiting. The agent keeps
   * the rest and sends them again.
   */
  take(message: IntervalMessage, bytes: number, nowMs: number): boolean {
    this.forRun(message.runId);
    const key = agentKey(message.agent);
    const known: Collected = this.#agents.get(key) ?? {
      agent: message.agent,
      start: null,
      intervals: new Map(),
      generators: 0,
      isEnding: false,
      heardAtMs: 0,
      bytes: 0,
    };
    this.#agents.set(key, known);
    known.start = message.start;
    known.generators = message.generators;
    known.isEnding = message.isEnding;
    if (message.untilMs !== undefined) known.untilMs = message.untilMs;
    known.heardAtMs = nowMs;
    if (message.cuts.length > 0) known.bytes = Math.ceil(bytes / message.cuts.length);
    for (const interval of message.cuts) {
      if (known.intervals.size >= maxCollectedPerAgent && !known.intervals.has(interval.number)) return false;
      known.intervals.set(interval.number, interval);
    }
    return true;
  }

  lastHeardMs(key: string): number | null {
    return this.#agents.get(key)?.heardAtMs ?? null;
  }

  /** Returns why the agent cannot send load, as it reported itself, or null if it can. */
  whyNotFiring(key: string): WhyNotFiring | null {
    const known = this.#agents.get(key);
    if (known?.isEnding === true) return 'shuttingDown';
    return known?.generators === 0 ? 'noGenerator' : null;
  }

  /** Returns the agents of a run that are shutting down and have promised to start no iteration from `untilMs` on. */
  promises(runId: string): readonly { readonly key: string; readonly untilMs: number }[] {
    if (runId !== this.#runId) return [];
    return [...this.#agents].flatMap(([key, { untilMs }]) => (untilMs === undefined ? [] : [{ key, untilMs }]));
  }

  /**
   * Returns the intervals to count next, without gaps after the last one that the state shows for each agent. For an
   * agent without a counted interval, they start with the lowest number, because an agent's messages begin with its
   * first uncounted interval. Every agent gets one interval in turn, so that none falls behind the others. Drops
   * intervals that have been counted.
   */
  next(run: Run, limit: number): readonly CollectedInterval[] {
    this.forRun(run.id);
    let waiting = [...this.#agents].flatMap(([key, collected]) => {
      const number = nextNumber(collected.intervals, byAgent(run.agents).get(key));
      return number === null ? [] : [{ ...collected, number }];
    });
    const batch: CollectedInterval[] = [];
    for (let turn = 0; waiting.length > 0; turn++) {
      waiting = waiting.filter(({ intervals, number }) => intervals.has(number + turn));
      for (const { agent, start, intervals, number } of waiting) {
        if (batch.length >= limit) return batch;
        batch.push({ agent, start, interval: intervals.get(number + turn)! });
      }
    }
    return batch;
  }

  /** Drops an interval that cannot be counted. The agent sends it again. */
  drop({ agent, interval }: CollectedInterval): void {
    this.#agents.get(agentKey(agent))?.intervals.delete(interval.number);
  }

  /** Forgets what agents have reported in an earlier run. */
  forRun(runId: string): void {
    if (this.#runId === runId) return;
    this.#runId = runId;
    this.#agents.clear();
  }
}

/** Drops the intervals that have been counted. Returns the number of the next interval to count, or null. */
function nextNumber(
  intervals: Map<number, ReceivedInterval>,
  progress: Run['agents'][number] | undefined,
): number | null {
  for (const number of intervals.keys()) {
    if (progress !== undefined && (number <= progress.lastInterval || progress.final)) intervals.delete(number);
  }
  if (intervals.size === 0) return null;
  return progress === undefined ? Math.min(...intervals.keys()) : progress.lastInterval + 1;
}
