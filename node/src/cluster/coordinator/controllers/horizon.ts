import { byAgent, store } from '../../state/by-agent.ts';
import { shuttingDownText } from '../../state/events.ts';
import { mayChangeLoad, mayResume } from '../../state/reducer/horizon.ts';
import { awaitsTeardown } from '../../state/reducer/setup-teardown.ts';
import type { Run } from '../../state/state.ts';
import { assignedAgents, maxAgents, readyAgents, type Controller, type LeaderContext } from '../context.ts';
import {
  firstJoinAfterMs,
  horizonIntervalMs,
  goneAfterMs,
  lossCountsForMs,
  runTimeWaitMs,
  minHorizonStepMs,
  minRemainingToJoinMs,
  stableBeforeJoinMs,
} from '../timings.ts';
import type { WhyNotFiring } from './interval-collector.ts';

/** Why a run is aborted when its last nodes shut down. */
export const shutDownReason = 'all nodes were shut down';

/** How long those nodes wait for responses, out of the ten seconds that a shutdown may take. */
const lastResponsesMs = 1_500;

const notFiringTexts = { shuttingDown: shuttingDownText, noGenerator: 'has no generator left' };

/**
 * Keeps the horizon ahead of the run, and assigns the stripes to agents that can send load. It takes stripes from lost
 * agents before it moves the horizon, so the load of a lost node is missing only up to the old horizon.
 */
export class HorizonController implements Controller {
  readonly #context: LeaderContext;
  /** Returns why a connected agent cannot send load, or null if it can. */
  readonly #whyNotFiring: (key: string) => WhyNotFiring | null;
  readonly #leaderSinceMs: number;
  #extendedAtMs = -Infinity;
  #runTimeUnknownSinceMs: number | null = null;

  constructor(context: LeaderContext, whyNotFiring: (key: string) => WhyNotFiring | null) {
    this.#context = context;
    this.#whyNotFiring = whyNotFiring;
    this.#leaderSinceMs = context.clock.nowMs();
  }

  async reconcile(run: Run): Promise<void> {
    const runMs = this.#context.runMs(run.id);
    if (runMs === null && mayChangeLoad(run)) return this.#waitForRunTime(run);
    this.#runTimeUnknownSinceMs = null;
    const { clock, exclusively, horizonLengthMs, propose, state } = this.#context;
    const isDue = clock.nowMs() - this.#extendedAtMs >= horizonIntervalMs;
    if (run.phase.name !== 'running' || runMs === null || !isDue || run.horizonMs >= run.plan.durationMs) return;
    this.#extendedAtMs = clock.nowMs();
    await exclusively(async () => {
      const latest = state().run;
      if (latest?.id !== run.id || latest.phase.name !== 'running') return;
      // Nodes that the brake does not reach send up to the horizon.
      if (this.#context.brakeOf(run.id) !== null) return;
      const assignment = this.#nextAssignment(latest, runMs);
      if (assignment === null) return this.#awaitsRestart(latest) ? undefined : this.#abortWithoutAgents(latest);
      if (assignment.reason !== null) {
        this.#context.log.warn(
          { run: run.id, reason: assignment.reason, nodes: assignment.next.length },
          'redistributing the load',
        );
        await propose({ kind: 'assignStripes', runId: run.id, slots: assignment.next, reason: assignment.reason });
      }
      const nowRunMs = Math.max(0, this.#context.runMs(run.id) ?? runMs);
      // Use `latest`, because a change of the load may have shortened the run in the meantime.
      const horizonMs = Math.min(latest.plan.durationMs, nowRunMs + horizonLengthMs);
      const isLast = horizonMs === latest.plan.durationMs;
      if (horizonMs > latest.horizonMs + (isLast ? 0 : minHorizonStepMs(horizonLengthMs, assignment.next.length)))
        await propose({ kind: 'extendHorizon', runId: run.id, horizonMs, runMs: nowRunMs });
    });
  }

  /** Returns whether to hold the horizon until nodes are back. One that has lost its generators will not restart. */
  #awaitsRestart(run: Run): boolean {
    const { resumeWithinMs, runMs } = this.#context;
    return !this.#hasNodeWithoutGenerators(run) && mayResume(run, runMs(run.id) ?? Infinity, resumeWithinMs);
  }

  #hasNodeWithoutGenerators(run: Run): boolean {
    return readyAgents(run).some((key) => this.#whyNotFiring(key) === 'noGenerator');
  }

  /**
   * Aborts the run. It drains first if a node that has lost its generators can start one for the teardown, or if the
   * nodes that are shutting down stay to have their last measurements counted.
   */
  async #abortWithoutAgents(run: Run): Promise<void> {
    const { propose, savesAtShutdown = false } = this.#context;
    const { horizonMs: atMs, id: runId } = run;
    const isShutdown = savesAtShutdown && assignedAgents(run).some((key) => this.#whyNotFiring(key) === 'shuttingDown');
    const reason = isShutdown ? shutDownReason : 'no node is left that can send load';
    if (isShutdown || (awaitsTeardown(run) && this.#hasNodeWithoutGenerators(run))) {
      const deadlineMs = atMs + (isShutdown ? lastResponsesMs : 0);
      const stop = { reason: 'stopped', atMs, deadlineMs, abortReason: reason } as const;
      await propose({ kind: 'beginDraining', runId, stop });
    } else await propose({ kind: 'abortRun', runId, reason });
  }

  /**
   * Returns the agents that should have stripes, and the reason for a change. Returns null if load is left to send but
   * no agent can send it.
   */
  #nextAssignment(
    run: Run,
    runMs: number,
  ): { readonly next: readonly string[]; readonly reason: string | null } | null {
    const { presence } = this.#context;
    const current = assignedAgents(run);
    // No load is left to send, so generators that have ended by now (UnsentIntervalSaver) are no reason to abort.
    if (runMs >= run.plan.durationMs) return { next: current, reason: null };
    const gone = new Set(current.filter((key) => presence.downForMs(key) > goneAfterMs));
    const broken = new Set(current.filter((key) => !gone.has(key) && this.#whyNotFiring(key) !== null));
    const stay = current.filter((key) => !gone.has(key) && !broken.has(key));
    const room = Math.max(0, maxAgents(run) - stay.length);
    const isLate = run.plan.durationMs - runMs < this.#context.horizonLengthMs + minRemainingToJoinMs;
    const isEarly = this.#context.clock.nowMs() - this.#leaderSinceMs < firstJoinAfterMs;
    // `#mayJoin` doubles this time whenever the node leaves again. If no agent is left, there is no time to wait for a
    // stable one.
    const stableMs = stay.length === 0 ? 0 : stableBeforeJoinMs;
    const assigned = new Set(current);
    const joining =
      room === 0 || ((isLate || isEarly) && stay.length > 0)
        ? []
        : readyAgents(run)
            .filter((key) => !assigned.has(key) && this.#mayJoin(run, key, stableMs))
            .slice(0, room);
    if (stay.length + joining.length === 0) return null;
    const names = (keys: Iterable<string>): string => [...keys].map((key) => nodeOf(run, key)).join(', ');
    const reasons = [
      ...(gone.size > 0 ? [`${names(gone)} ${gone.size === 1 ? 'is' : 'are'} gone`] : []),
      ...[...broken].map((key) => `${names([key])} ${notFiringTexts[this.#whyNotFiring(key)!]}`),
      ...(joining.length > 0 ? [`${names(joining)} joined`] : []),
    ];
    return { next: [...stay, ...joining].sort(), reason: reasons.length === 0 ? null : reasons.join('; ') };
  }

  #mayJoin(run: Run, key: string, stableMs: number): boolean {
    if (this.#whyNotFiring(key) !== null || byAgent(run.agents).get(key)?.final === true) return false;
    const upMs = this.#context.presence.upForMs(key);
    if (upMs === null || upMs < stableMs) return false;
    return upMs >= stableMs * 2 ** Math.max(0, timesLost(run, key) - 1);
  }

  /**
   * Waits while this leader's agent asks other nodes for the run time. If none answers in time, no node knows it, and
   * the run is aborted.
   */
  async #waitForRunTime(run: Run): Promise<void> {
    const nowMs = this.#context.clock.nowMs();
    this.#runTimeUnknownSinceMs ??= nowMs;
    if (nowMs - this.#runTimeUnknownSinceMs < runTimeWaitMs) return;
    const reason = 'none of the remaining nodes knows when the run began';
    this.#context.log.error({ run: run.id, reason }, 'aborting the run');
    await this.#context.propose({ kind: 'abortRun', runId: run.id, reason });
  }
}

/**
 * Returns how often the node has lost its stripes lately, in any of its processes. Each loss after the first doubles how long
 * the node must stay connected before it gets new stripes. Otherwise a node that keeps failing would disturb the others
 * each time, and add two stripe tables, which are kept for the whole run. Every leader gets the same number, because
 * the number is derived from these tables.
 */
function timesLost(run: Run, key: string): number {
  const node = nodeOf(run, key);
  const isIn = run.tables.map(({ slots }) => nodesOf(run, slots).has(node));
  const losses = run.tables.filter((_, at) => isIn[at - 1] === true && !isIn[at]);
  // Measured from the last loss, so that a node that still fails does not get a new chance merely by waiting.
  return losses.filter(({ fromMs }) => losses.at(-1)!.fromMs - fromMs < lossCountsForMs).length;
}

/** The nodes of each stripe table, by its list of agents. */
const nodesByTable = new WeakMap<readonly string[], ReadonlySet<string>>();

function nodesOf(run: Run, slots: readonly string[]): ReadonlySet<string> {
  return nodesByTable.get(slots) ?? store(nodesByTable, slots, new Set(slots.map((key) => nodeOf(run, key))));
}

function nodeOf(run: Run, key: string): string {
  return byAgent(run.acknowledgements).get(key)?.agent.node ?? key;
}
