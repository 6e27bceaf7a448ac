import { sleep } from '../../../lib/clock.ts';
import { agentOfKey, byAgent } from '../../state/by-agent.ts';
import { agentKey, type Run } from '../../state/state.ts';
import { TuttiError } from '../../../lib/errors.ts';
import { assignedAgents, type Controller, type LeaderContext } from '../context.ts';
import type { WorkSlices } from '../work-slices.ts';
import type { CollectedInterval, IntervalCollector } from './interval-collector.ts';
import { mergeBatch, type MergedBatch } from './merge-batch.ts';
import { batchIntervalMs, commandGapMs, maxIntervalsPerBatch, maxSteps } from '../timings.ts';

/**
 * Proposes the intervals of all agents in batches, one at a time, with the measurements merged by second and region.
 * Each batch continues from the last intervals that the state shows as counted, so a refused batch is followed by a
 * correct one.
 */
export class IntervalController implements Controller {
  readonly #context: LeaderContext;
  readonly #collector: IntervalCollector;
  readonly #slices: Pick<WorkSlices, 'run'>;
  #proposedAtMs = -Infinity;
  /** The most intervals in the next batch. It is lowered after a batch that was too large. */
  #limit = Infinity;

  constructor(context: LeaderContext, collector: IntervalCollector, slices: Pick<WorkSlices, 'run'>) {
    this.#context = context;
    this.#collector = collector;
    this.#slices = slices;
  }

  async reconcile(run: Run): Promise<void> {
    if (run.phase.name !== 'scheduled' && run.phase.name !== 'running' && run.phase.name !== 'draining') return;
    const { clock } = this.#context;
    if (clock.nowMs() - this.#proposedAtMs < batchIntervalMs) return;
    const usual = maxIntervalsPerBatch(run.acknowledgements.length);
    const batch = this.#collector.next(run, Math.min(this.#limit, usual));
    if (batch.length === 0) return;
    this.#proposedAtMs = clock.nowMs();
    await this.#propose(run, batch);
  }

  async #propose(run: Run, batch: readonly CollectedInterval[]): Promise<void> {
    const { log } = this.#context;
    const { commands, unreadable } = await mergeBatch(run, batch, this.#slices);
    for (const { of, why } of unreadable) {
      this.#collector.drop(of);
      log.warn(
        { run: run.id, peer: of.agent.node, interval: of.interval.number, why },
        'cannot count the measurements of a node; the node will resend them',
      );
    }
    try {
      await this.#proposeInOrder(run, commands);
      this.#limit = Infinity;
    } catch (thrown) {
      const error = TuttiError.from(thrown);
      if (error.code !== 'TOO_LARGE') throw error;
      // Fewer intervals may fit. If even a single one is too large, it can never be counted.
      if (batch.length === 1) {
        const reason = `the measurements of one second of node ${batch[0]!.agent.node} are too large: ${error.message}`;
        await this.#context.propose({ kind: 'abortRun', runId: run.id, reason });
      }
      this.#limit = Math.max(1, Math.floor(batch.length / 2));
    }
  }

  /**
   * Proposes the commands as fast as the paths to the nodes carry them. Waiting for each commit would fall behind over
   * long distances, and a queue of commands would delay the horizon, which travels in the same log.
   */
  async #proposeInOrder(run: Run, commands: MergedBatch['commands']): Promise<void> {
    const { clock, log, propose, transfers } = this.#context;
    const nodes = assignedAgents(run).map((key) => agentOfKey(run, key).node);
    const proposals: Promise<unknown>[] = [];
    const failures: unknown[] = [];
    for (const command of commands) {
      while (nodes.some((node) => transfers.isBacklogged(node))) await sleep(clock, commandGapMs);
      if (failures.length > 0) break;
      const proposal = propose(command).then(
        (result) => {
          if (result.ok) return;
          log.warn({ run: run.id, why: result.message }, 'a batch of intervals was refused; retrying with a new one');
        },
        (thrown: unknown) => failures.push(thrown),
      );
      proposals.push(proposal);
      // If an agent's first interval failed, the reducer would take its second for the first.
      const hasFirst = command.intervals.some(({ agent }) => byAgent(run.agents).get(agentKey(agent)) === undefined);
      await (hasFirst || command === commands.at(-1) ? proposal : Promise.race([proposal, sleep(clock, commandGapMs)]));
    }
    await Promise.all(proposals);
    if (failures.length > 0) throw failures[0];
  }
}

/** Halves the resolution of the run's time series when they have too many points. */
export class StepController implements Controller {
  readonly #context: LeaderContext;

  constructor(context: LeaderContext) {
    this.#context = context;
  }

  async reconcile(run: Run): Promise<void> {
    if (run.firedPerSecond.length < maxSteps) return;
    await this.#context.propose({ kind: 'widenSteps', runId: run.id, secondsPerStep: 2 * run.secondsPerStep });
  }
}
