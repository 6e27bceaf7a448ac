import { taskQueue } from '../lib/async/task-queue.ts';
import { TuttiError } from '../lib/errors.ts';
import { type AgentContext, connectedNodes } from './agent/context.ts';
import type { RunService, Stopped, StopRequest } from './coordinator/run-service.ts';
import type { FullReplica } from './replica-result.ts';
import { agentMethods, decodeBrake, encodeBrake, type BrakeMessage } from './state/agent-messages.ts';
import { agentOfKey, byAgent } from './state/by-agent.ts';
import { isOver, isStopped } from './state/reducer/transitions.ts';
import { standbyOf } from './state/standby.ts';
import { agentKey, type Run } from './state/state.ts';
import type { StopStore } from './stop-store.ts';
import { refuseEarlierRun, stopTarget } from './stop-target.ts';

/** A node that has not confirmed the brake by then is named in the response, and is asked again. */
const confirmWithinMs = 1_000;
/** A healthy leader commits a stop sooner, even across continents. */
const commitWithinMs = 2_000;
const retryEveryMs = 100;
/** A node that is behind may repeat the stop of an earlier run, which must not displace that of the current run. */
const maxStops = 16;

interface BrakeOptions extends Pick<AgentContext, 'consensus' | 'self' | 'clock' | 'log'> {
  readonly stops: StopStore;
  /** Has the run that a restarted node knows only from its log. */
  readonly replica: Pick<FullReplica, 'state' | 'known'>;
  readonly runMs: (runId: string) => number | null;
  /** Asks the leader to commit a stop. */
  readonly commit: RunService['stop'];
  readonly progress: RunService['progress'];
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
  /** The nodes that have braked and stored the stop. */
  readonly confirmedNodes: Set<string>;
  /** Resolves with whether this node has stored the stop. Null before an attempt, and after one that failed. */
  storing: Promise<boolean> | null;
  /** The response of a peer that knows a later run, which shows that this node is behind. */
  refusal: TuttiError | null;
  hasWarned: boolean;
  isCommitting: boolean;
}

/**
 * Stores the stop of a run, spreads it from node to node, and passes it on to each leader until it is committed. This
 * needs no consensus, because sending less can never send anything twice (ADR 133).
 */
export class Brake {
  readonly #options: BrakeOptions;
  /** By the id of the run, the latest last. */
  readonly #brakings = new Map<string, Braking>();
  readonly #inTurn = taskQueue();
  readonly #unsubscribe: () => void;
  /** Null unless a stop is being passed on. */
  #cancelTimer: (() => void) | null = null;
  #isClosed = false;

  constructor(options: BrakeOptions) {
    this.#options = options;
    const { consensus, replica, self, stops } = options;
    for (const message of stops.earlier) {
      const braking = this.#add(message, true);
      braking.storing = Promise.resolve(true);
      braking.confirmedNodes.add(self.node);
    }
    consensus.handle(agentMethods.brake, async (body) => {
      const message = await Promise.resolve(body).then(decodeBrake);
      // Voters repeat the brake for the nodes that its sender cannot reach.
      const storing = this.#engage(message, this.#voters().includes(self.node));
      refuseEarlierRun(await replica.state(), message.runId);
      this.#resume();
      if (await storing) return new Uint8Array();
      throw new TuttiError('DATA_DIR_UNUSABLE', 'this node has stopped its load, but cannot store the stop');
    });
    // A node that has restarted or is behind knows the stop before its replica has the run.
    this.#unsubscribe = consensus.subscribe(() => this.#resume());
    this.#resume();
  }

  /** Returns the brake of the run, if this node has heard of one. */
  of(runId: string): BrakeMessage | null {
    return this.#brakings.get(runId)?.message ?? null;
  }

  /** Brakes the current run on this node and its peers. Only the first brake of a run counts. */
  apply(runId: string, threshold?: number): void {
    void this.#engage({ runId, atMs: this.#options.runMs(runId), ...(threshold !== undefined && { threshold }) }, true);
  }

  /** Implements `RunService.stop`. If the request does not match this node's replica, the leader decides. */
  async stop(request: StopRequest, signal?: AbortSignal): Promise<Stopped> {
    const { clock, commit, log, progress, replica, self } = this.#options;
    const askedAtMs = clock.nowMs();
    const known = await replica.state();
    if (request.runId !== null) refuseEarlierRun(known, request.runId);
    const { run } = known;
    if (run === null || !mayHaveLoad(run) || !matches(request, run)) return commit(request, signal);
    this.apply(run.id);
    this.#resume();
    const braking = this.#brakings.get(run.id)!;
    const { requests, confirmedNodes } = braking;
    const answered = Promise.all(requests.values());
    try {
      await this.#untilSafe(commit({ ...request, runId: run.id }, signal), braking);
    } catch (thrown) {
      const { code, message } = TuttiError.from(thrown);
      if (code === 'RUN_NOT_FOUND' && request.runId === null) {
        const runId = stopTarget(await progress(), { runId: run.id, ageMs: clock.nowMs() - askedAtMs });
        return commit({ ...request, runId }, signal);
      }
      if (code !== 'NO_LEADER') throw thrown;
      const stopped = `${run.id}: the load has stopped on ${[...new Set([self.node, ...confirmedNodes])].sort().join(', ')}`;
      const unstored = confirmedNodes.has(self.node)
        ? ''
        : `; ${self.node} has not stored the stop, so repeat it if that node restarts`;
      throw new TuttiError(
        code,
        `${stopped}, but other nodes may still send load, so send the stop to them too: ${message}${unstored}`,
      );
    }
    await answered;
    const senders = sendersFrom(run, this.#options.runMs(run.id) ?? 0);
    const unconfirmed = senders.filter((node) => node !== self.node && !confirmedNodes.has(node));
    if (unconfirmed.length === 0) return { runId: run.id };
    log.warn(
      { run: run.id, nodes: unconfirmed },
      'some nodes have not confirmed the stop, and may send load for some more seconds',
    );
    return { runId: run.id, unconfirmed };
  }

  /** Resolves when no stop is being written. */
  close(): Promise<void> {
    this.#isClosed = true;
    this.#unsubscribe();
    this.#cancelTimer?.();
    return this.#inTurn(() => Promise.resolve());
  }

  /**
   * Waits for the commit, but not for an election if a majority has braked, because any new leader hears from it. Rejects
   * with NO_LEADER if no election is possible, so that the client learns what has stopped before it gives up.
   */
  #untilSafe(committed: Promise<unknown>, braking: Braking): Promise<unknown> {
    const { confirmedNodes, sinceMs } = braking;
    const { clock, consensus, self } = this.#options;
    const isMajority = (nodes: readonly string[]): boolean =>
      2 * this.#voters().filter((node) => nodes.includes(node)).length > this.#voters().length;
    return new Promise((resolve, reject) => {
      const cancel = clock.at(Math.max(clock.nowMs(), sinceMs + commitWithinMs), () => {
        if (braking.refusal !== null) reject(braking.refusal);
        else if (isMajority([...confirmedNodes])) resolve(undefined);
        else if (!isMajority([self.node, ...connectedNodes(consensus)]))
          reject(new TuttiError('NO_LEADER', 'this node reaches no majority of the voters'));
      });
      committed.finally(cancel).then(resolve, reject);
    });
  }

  #voters(): readonly string[] {
    return this.#options.consensus.status().membership?.voters.map(({ id }) => id) ?? [];
  }

  /** Brakes first, so that a slow disk delays only the confirmation. Resolves with whether the stop is stored. */
  #engage(message: BrakeMessage, tellsAll: boolean): Promise<boolean> {
    const { log, onBraked } = this.#options;
    const known = this.#brakings.get(message.runId);
    const braking = known ?? this.#add(message, tellsAll);
    if (known === undefined) {
      log.info({ run: message.runId }, 'stopping the load of this node');
      onBraked();
    }
    if (known === undefined || (tellsAll && !known.tellsAll)) {
      braking.tellsAll = tellsAll;
      this.#passOn();
    }
    return (braking.storing ??= this.#store(braking));
  }

  #add(message: BrakeMessage, tellsAll: boolean): Braking {
    const braking: Braking = {
      message,
      sinceMs: this.#options.clock.nowMs(),
      tellsAll,
      requests: new Map(),
      confirmedNodes: new Set(),
      storing: null,
      refusal: null,
      hasWarned: false,
      isCommitting: false,
    };
    this.#brakings.set(message.runId, braking);
    for (const runId of [...this.#brakings.keys()].slice(0, -maxStops)) this.#brakings.delete(runId);
    return braking;
  }

  async #store(braking: Braking): Promise<boolean> {
    const { log, self, stops } = this.#options;
    try {
      await this.#inTurn(() => stops.write([...this.#brakings.values()].map(({ message }) => message)));
      braking.confirmedNodes.add(self.node);
      return true;
    } catch (thrown) {
      const fields = { run: braking.message.runId, why: TuttiError.from(thrown).message };
      if (!braking.hasWarned) log.warn(fields, 'cannot store the stop; this node forgets it if it restarts');
      braking.hasWarned = true;
      braking.storing = null;
      return false;
    }
  }

  /** Returns the current run and its brake, if it has one and may still have load. */
  #pending(): { readonly run: Run; readonly braking: Braking } | null {
    const { run } = this.#options.replica.known();
    if (this.#isClosed || run === null) return null;
    const braking = this.#brakings.get(run.id);
    return braking !== undefined && mayHaveLoad(run) ? { run, braking } : null;
  }

  #resume(): void {
    const { clock } = this.#options;
    if (this.#pending() !== null) this.#cancelTimer ??= clock.at(clock.nowMs(), () => this.#passOn());
  }

  #passOn(): void {
    const { clock, consensus, self } = this.#options;
    this.#cancelTimer?.();
    this.#cancelTimer = null;
    const pending = this.#pending();
    if (pending === null) return;
    const { run, braking } = pending;
    this.#cancelTimer = clock.at(clock.nowMs() + retryEveryMs, () => this.#passOn());
    const { leaderId } = consensus.status();
    for (const { identity, state: link } of consensus.peers()) {
      if (link !== 'connected' || identity === null) continue;
      if (braking.tellsAll || identity.nodeId === leaderId) this.#tell(braking, identity.nodeId, identity.session);
    }
    // A leader that takes the brake commits the stop itself.
    if (leaderId === self.node && !isStopped(run.phase) && run.abortReason === undefined) void this.#commit(braking);
  }

  #tell(braking: Braking, node: string, session: string): void {
    const { message, requests, confirmedNodes } = braking;
    const { consensus, log } = this.#options;
    const key = agentKey({ node, session });
    if (requests.has(key)) return;
    const request = consensus.request(node, agentMethods.brake, encodeBrake(message), confirmWithinMs).then(
      () => void confirmedNodes.add(node),
      (thrown: unknown) => {
        const { code, message: why } = TuttiError.from(thrown);
        if (code === 'RUN_NOT_FOUND') return void (braking.refusal = new TuttiError(code, why));
        requests.delete(key);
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
