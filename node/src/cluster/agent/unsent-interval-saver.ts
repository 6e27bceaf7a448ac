import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { ReceivedInterval } from '../state/agent-messages.ts';
import type { AgentRef, Run } from '../state/state.ts';
import { TuttiError } from '../../lib/errors.ts';
import type { AgentContext } from './context.ts';
import type { Generators } from '../../load/running.ts';
import { maxUnsentBytesAfterStop, type Outbox } from './outbox.ts';
import type { SlewingClock } from '../../load/schedule/slewing-clock.ts';

/** How long a cluster may commit nothing after the end of the plan before a node gives up and saves its intervals. */
const quorumLostAfterMs = 60_000;
/**
 * Generators report their last interval at once when they are told to end. A generator that hangs must not keep the
 * intervals of the other generators from being saved.
 */
const lastIntervalMs = 5_000;

/**
 * Stops the generators and saves the uncounted intervals to a file if the cluster does not regain its quorum, or if the
 * intervals take up too much memory. They also stay in memory, so a cluster that recovers even later still counts them.
 * The cluster then records the rest of this node's load as lost, because only the log can tell which stripes the node
 * had in the meantime.
 */
export class UnsentIntervalSaver {
  readonly #context: AgentContext;
  readonly #runId: string;
  readonly #outbox: Outbox;
  #appliedIndex = -1;
  #progressAtMs = -Infinity;
  #endedAtMs: number | null = null;
  #isWritten = false;

  constructor(context: AgentContext, runId: string, outbox: Outbox) {
    this.#context = context;
    this.#runId = runId;
    this.#outbox = outbox;
  }

  /**
   * Whether the generators have been stopped. After that, no interval counts as the agent's last one, because the log
   * may have given the agent more load.
   */
  get hasStoppedGenerators(): boolean {
    return this.#endedAtMs !== null;
  }

  /** `horizonMs` is the horizon that the generators know, up to which they can account for arrivals. */
  reconcile(run: Run, runClock: SlewingClock | null, generators: Generators | null, horizonMs: number): void {
    const nowMs = this.#context.clock.nowMs();
    const { appliedIndex } = this.#context.consensus.status();
    if (appliedIndex !== this.#appliedIndex) {
      this.#appliedIndex = appliedIndex;
      this.#progressAtMs = nowMs;
    }
    if (runClock === null || generators === null || this.#isWritten) return;
    const planEndMs = runClock.startMs(nowMs) + run.plan.durationMs;
    const isQuorumLost = nowMs - Math.max(planEndMs, this.#progressAtMs) > quorumLostAfterMs;
    if (!isQuorumLost && this.#outbox.bytes < maxUnsentBytesAfterStop) return;
    if (this.#endedAtMs === null) {
      this.#endedAtMs = nowMs;
      generators.drain(Math.min(run.plan.durationMs, horizonMs), Math.max(horizonMs, runClock.runMs(nowMs)));
    }
    if (nowMs - this.#endedAtMs < lastIntervalMs) return;
    this.#isWritten = true;
    void this.#write(run, generators);
  }

  async #write(run: Run, generators: Generators): Promise<void> {
    const { log, self, writeUnsent } = this.#context;
    const intervals = this.#outbox.size;
    const head = JSON.stringify({ run: run.id, planHash: run.planHash, agent: self });
    const text = `${head.slice(0, -1)},"cuts":[${this.#outbox.all().join(',')}]}\n`;
    try {
      const path = await writeUnsent(run.id, text);
      log.error(
        { run: this.#runId, intervals, path },
        'the cluster has stopped counting this node’s intervals: stopped the generators and saved the intervals to a file',
      );
    } catch (thrown) {
      const { message } = TuttiError.from(thrown);
      log.error(
        { run: this.#runId, intervals, why: message },
        'could not save the intervals that the cluster has not counted',
      );
    }
    await generators.close();
  }
}

/** What `tutti result --data-dir` reads from the file. */
export interface UnsentIntervals {
  readonly agent: AgentRef;
  readonly cuts: readonly ReceivedInterval[];
}

export const unsentIntervalsPath = (folder: string, runId: string): string => join(folder, `unsent-${runId}.json`);

/** Returns a function that saves uncounted intervals in a folder, and resolves with the path of the file. */
export function unsentIntervalWriter(folder: string): (runId: string, text: string) => Promise<string> {
  return async (runId, text) => {
    await mkdir(folder, { recursive: true });
    const path = unsentIntervalsPath(folder, runId);
    await writeFile(path, text);
    return path;
  };
}
