import { TuttiError } from '../lib/errors.ts';
import { type AgentContext, connectedNodes, readsFormat } from './agent/context.ts';
import type { RunService, Stopped, StopRequest } from './coordinator/run-service.ts';
import { agentMethods, decodeBrake, encodeBrake, type BrakeMessage } from './state/agent-messages.ts';
import { agentOfKey, byAgent } from './state/by-agent.ts';
import { brakeFormat } from './state/compat/formats.ts';
import { isOver, isStopped } from './state/reducer/transitions.ts';
import { standbyOf } from './state/standby.ts';
import { agentKey, type Run } from './state/state.ts';

/** A node that has not confirmed the brake by then is named in the response, and is asked again. */
const confirmWithinMs = 1_000;
/** A healthy leader commits a stop sooner, even across continents. */
const commitWithinMs = 2_000;
const retryEveryMs = 100;

interface BrakeOptions extends Pick<AgentContext, 'consensus' | 'self' | 'state' | 'clock' | 'log'> {
  readonly runMs: (runId: string) => number | null;
  /** Asks the leader to commit a stop. */
  readonly commit: RunService['stop'];
  /** Ends the load of this node. */
  readonly onBraked: () => void;
}

interface Braking {
  readonly message: BrakeMessage;
  readonly sinceMs: number;
  /** Whether this node tells every peer. Otherwise it tells only the leader. */
  tellsAll: boolean;
  /** The pending and the confirmed requests, by agent key, so that a node that restarts is told again. */
  readonly requests: Map<string, Promise<void>>;
  readonly confirmedNodes: Set<string>;
  isCommitting: boolean;
}

/**
 * Spreads the stop of a run from node to node, and passes it on to each leader until it is committed. This needs no
 * consensus, because sending less can never send anything twice (ADR 133).
 */
export class Brake {
  readonly #options: BrakeOptions;
  #braking: Braking | null = null;
  #cancelTimer: () => void = () => undefined;
  #isClosed = false;

  constructor(options: BrakeOptions) {
    this.#options = options;
    options.consensus.handle(agentMethods.brake, async (body) => {
      const message = await Promise.resolve(body).then(decodeBrake);
      if (options.state().run?.id !== message.runId)
        throw new TuttiError('RUN_NOT_FOUND', `${message.runId} is not the current run of this node`);
      // Voters repeat the brake for the nodes that its sender cannot reach.
      this.#engage(message, this.#voters().includes(options.self.node));
      return new Uint8Array();
    });
  }

  /** Returns the brake of the run, if this node has heard of one. */
  of(runId: string): BrakeMessage | null {
    return this.#braking?.message.runId === runId ? this.#braking.message : null;
  }

  /** Brakes the current run on this node and its peers. Only the first brake of a run counts. */
  apply(runId: string, threshold?: number): void {
    this.#engage({ runId, atMs: this.#options.runMs(runId), ...(threshold !== undefined && { threshold }) }, true);
  }

  /** Implements `RunService.stop`. If the request does not match this node's replica, the leader decides. */
  async stop(request: StopRequest, signal?: AbortSignal): Promise<Stopped> {
    const { commit, log, state } = this.#options;
    const { run } = state();
    if (run === null || !mayHaveLoad(run) || !matches(request, run)) return commit(request, signal);
    this.apply(run.id);
    const { requests, confirmedNodes } = this.#braking!;
    const answered = Promise.all(requests.values());
    try {
      await this.#untilSafe(commit({ ...request, runId: run.id }, signal), this.#braking!);
    } catch (thrown) {
      const { code, message } = TuttiError.from(thrown);
      // The replica was behind, and another run has begun.
      if (code === 'RUN_NOT_FOUND' && request.runId === null) return commit(request, signal);
      if (code !== 'NO_LEADER') throw thrown;
      const stopped = `the load has stopped on ${[...confirmedNodes].sort().join(', ')}`;
      throw new TuttiError(code, `${stopped}, but other nodes may go on, so send the stop to them too: ${message}`);
    }
    await answered;
    const unconfirmed = sendersFrom(run, this.#options.runMs(run.id) ?? 0).filter((node) => !confirmedNodes.has(node));
    if (unconfirmed.length === 0) return { runId: run.id };
    log.warn(
      { run: run.id, nodes: unconfirmed },
      'some nodes have not confirmed the stop, and may send load for some more seconds',
    );
    return { runId: run.id, unconfirmed };
  }

  close(): void {
    this.#isClosed = true;
    this.#cancelTimer();
  }

  /**
   * Waits for the commit, but not for an election if a majority has braked, because any new leader hears from it. Rejects
   * with NO_LEADER if no election is possible, so that the client learns what has stopped before it gives up.
   */
  #untilSafe(committed: Promise<unknown>, { confirmedNodes, sinceMs }: Braking): Promise<unknown> {
    const { clock, consensus, self } = this.#options;
    const isMajority = (nodes: readonly string[]): boolean =>
      2 * this.#voters().filter((node) => nodes.includes(node)).length > this.#voters().length;
    return new Promise((resolve, reject) => {
      const cancel = clock.at(Math.max(clock.nowMs(), sinceMs + commitWithinMs), () => {
        if (isMajority([...confirmedNodes])) resolve(undefined);
        else if (!isMajority([self.node, ...connectedNodes(consensus)]))
          reject(new TuttiError('NO_LEADER', 'this node reaches no majority of the voters'));
      });
      committed.finally(cancel).then(resolve, reject);
    });
  }

  #voters(): readonly string[] {
    return this.#options.consensus.status().membership?.voters.map(({ id }) => id) ?? [];
  }

  #engage(message: BrakeMessage, tellsAll: boolean): void {
    const { clock, log, onBraked, self } = this.#options;
    if (this.#braking?.message.runId !== message.runId) {
      this.#braking = {
        message,
        sinceMs: clock.nowMs(),
        tellsAll,
        requests: new Map(),
        confirmedNodes: new Set([self.node]),
        isCommitting: false,
      };
      log.info({ run: message.runId }, 'stopping the load of this node');
      onBraked();
    } else if (tellsAll && !this.#braking.tellsAll) this.#braking.tellsAll = true;
    else return;
    this.#passOn(this.#braking);
  }

  #passOn(braking: Braking): void {
    const { clock, consensus, self, state } = this.#options;
    const { run } = state();
    this.#cancelTimer();
    if (this.#isClosed || run?.id !== braking.message.runId || !mayHaveLoad(run)) return;
    this.#cancelTimer = clock.at(clock.nowMs() + retryEveryMs, () => this.#passOn(braking));
    const { leaderId } = consensus.status();
    for (const { identity, state: link } of consensus.peers()) {
      if (link !== 'connected' || identity === null || (identity.readableFormat ?? 0) < brakeFormat) continue;
      if (braking.tellsAll || identity.nodeId === leaderId) this.#tell(braking, identity.nodeId, identity.session);
    }
    if (leaderId === null || isStopped(run.phase) || run.abortReason !== undefined) return;
    // A leader that takes the brake commits the stop itself.
    if (leaderId === self.node || !readsFormat(consensus, leaderId, brakeFormat)) void this.#commit(braking);
  }

  #tell({ message, requests, confirmedNodes }: Braking, node: string, session: string): void {
    const { consensus, log } = this.#options;
    const key = agentKey({ node, session });
    if (requests.has(key)) return;
    const request = consensus.request(node, agentMethods.brake, encodeBrake(message), confirmWithinMs).then(
      () => void confirmedNodes.add(node),
      (thrown: unknown) => {
        requests.delete(key);
        const { message: why } = TuttiError.from(thrown);
        log.debug({ run: message.runId, peer: node, why }, 'a node did not confirm the stop; retrying');
      },
    );
    requests.set(key, request);
  }

  async #commit(braking: Braking): Promise<void> {
    const { commit, log } = this.#options;
    const { runId } = braking.message;
    if (braking.isCommitting) return;
    braking.isCommitting = true;
    await commit({ tenant: null, runId }).catch((thrown: unknown) => {
      log.debug({ run: runId, why: TuttiError.from(thrown).message }, 'the stop was not committed; retrying');
    });
    braking.isCommitting = false;
  }
}

/** A node keeps its share until the next table takes effect, even if that table already leaves it out. */
function sendersFrom(run: Run, runMs: number): readonly string[] {
  if (isOver(run.phase)) return [];
  const tables = run.tables.filter((_, at) => (run.tables[at + 1]?.fromMs ?? Infinity) > runMs);
  const keys = tables.flatMap(({ slots }) => slots).filter((key) => byAgent(run.agents).get(key)?.final !== true);
  return [...new Set(keys.map((key) => agentOfKey(run, key).node))];
}

/** Returns whether the run is in progress, or is followed by standby load. */
export const mayHaveLoad = (run: Run): boolean => !isOver(run.phase) || standbyOf(run) !== null;

const matches = ({ runId, tenant }: StopRequest, { id, plan }: Run): boolean =>
  (runId === null || runId === id) && (tenant === null || tenant === plan.metadata.tenant);
