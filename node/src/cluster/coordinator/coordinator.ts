import type { Consensus } from '../../consensus/index.ts';
import type { Clock } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import type { Log } from '../../lib/log.ts';
import {
  agentMethods,
  decodeAcknowledge,
  decodeHookEnded,
  decodeInterval,
  decodeIterations,
  decodeVisits,
} from '../state/agent-messages.ts';
import { isReady } from '../state/by-agent.ts';
import { encodeCommand } from '../state/codec.ts';
import type { CommandBody, CommandResult } from '../state/commands.ts';
import { isOver } from '../state/reducer/transitions.ts';
import { agentKey, type AgentRef, type ClusterState } from '../state/state.ts';
import { Transfers } from './transfers.ts';
import type { LeaderContext } from './context.ts';
import { checkAllCanRead, type FormatReader } from '../state/format-readers.ts';
import { formatOf } from '../state/formats.ts';
import { LeaderControllers } from './leader-controllers.ts';
import { memberNames, whenAllConnected } from './missing-members.ts';
import { Presence } from './presence.ts';
import { timingsAdvice } from './timings-advice.ts';
import { horizonLengthMs, memberWaitMs } from './timings.ts';

export interface CoordinatorOptions extends Pick<
  LeaderContext,
  | 'checkPlan'
  | 'monitor'
  | 'shareValues'
  | 'shareDigestKey'
  | 'brake'
  | 'brakeOf'
  | 'resumeWithinMs'
  | 'savesAtShutdown'
> {
  readonly consensus: Consensus<CommandResult>;
  readonly self: AgentRef;
  readonly state: () => ClusterState;
  /** Returns the run time as this node's agent knows it. */
  readonly runMs: (runId: string) => number | null;
  /** Returns the log format that a member announced before this node started, or null if that is unknown. */
  readonly rememberedFormat: (node: string) => number | null;
  readonly clock: Clock;
  /** The wall clock, for labels only. */
  readonly unixMs: () => number;
  readonly log: Log;
  /** The total time for all attempts to prepare a run. */
  readonly configTimeoutMs: number;
  readonly electionTimeoutMaxMs: () => number;
  /** Called with an error that shows a bug in tutti. The process must then end. */
  readonly onBug: (error: unknown) => void;
}

/** Runs on every node. While this node leads, it runs the controllers and answers the agents that report to them. */
export class Coordinator {
  readonly #options: CoordinatorOptions;
  readonly #presence: Presence;
  readonly #transfers: Transfers;
  readonly #unsubscribe: () => void;
  #controllers: LeaderControllers | null = null;

  constructor(options: CoordinatorOptions) {
    this.#options = options;
    const { clock, consensus, self } = options;
    this.#presence = new Presence(consensus, self, clock);
    this.#transfers = new Transfers(consensus, clock);
    consensus.handle(agentMethods.acknowledge, (body) =>
      this.#propose(() => ({ kind: 'acknowledge', ...decodeAcknowledge(body) })),
    );
    consensus.handle(agentMethods.onceEnded, (body) =>
      this.#propose(() => ({ kind: 'endOnce', ...decodeHookEnded(body) })),
    );
    consensus.handle(agentMethods.iterations, (body) =>
      this.#propose(() => ({ kind: 'dealIterations', ...decodeIterations(body) })),
    );
    consensus.handle(agentMethods.visits, (body) =>
      this.#propose(() => ({ kind: 'reportVisits', ...decodeVisits(body) })),
    );
    consensus.handle(agentMethods.interval, (body) => this.#takeInterval(body));
    this.#unsubscribe = consensus.subscribe(() => this.#followLeadership());
    this.#followLeadership();
  }

  /** The context of the controllers while this node is the leader, else null. */
  get leading(): LeaderContext | null {
    this.#followLeadership();
    return this.#controllers?.context ?? null;
  }

  get presence(): Presence {
    return this.#presence;
  }

  close(): void {
    this.#unsubscribe();
    this.#presence.close();
    this.#controllers?.close();
    this.#controllers = null;
  }

  /** Starts or stops the controllers. Only the current role and term matter, not the events in between. */
  #followLeadership(): void {
    const { leading, term } = this.#options.consensus.status();
    if (this.#controllers !== null && (!leading || this.#controllers.context.term !== term)) {
      this.#controllers.close();
      this.#controllers = null;
    }
    if (leading && this.#controllers === null) {
      this.#controllers = new LeaderControllers(this.#contextOf(term), this.#options.onBug);
      return;
    }
    this.#controllers?.scheduleReconcile();
  }

  #contextOf(term: number): LeaderContext {
    const { checkPlan, clock, configTimeoutMs, consensus, electionTimeoutMaxMs, log, runMs, self, state, unixMs } =
      this.#options;
    let tail: Promise<unknown> = Promise.resolve();
    const electedAtMs = clock.nowMs();
    return {
      self,
      term,
      state,
      presence: this.#presence,
      transfers: this.#transfers,
      timingsAdvice: () => timingsAdvice(consensus),
      members: () => {
        const members = new Set(memberNames(consensus.status()));
        return this.#presence.connected().filter(({ node }) => node === self.node || members.has(node));
      },
      lastAgentOf: (node) => this.#presence.lastAgentOf(node),
      waitForMembers: (isNeeded) => {
        const untilMs = (isNeeded ? clock.nowMs() : electedAtMs) + memberWaitMs;
        return new Promise((resolve) => void whenAllConnected(consensus, clock, untilMs, resolve));
      },
      readers: () => this.#readers(),
      propose: async (body: CommandBody) => {
        checkAllCanRead(formatOf(body), state(), () => this.#readers());
        const { result } = await consensus.propose(encodeCommand({ term, ...body }));
        // If this node was elected again meanwhile, the log refuses the command for its term alone, so a retry can succeed.
        if (!result.ok && result.code === 'STALE_COMMAND' && consensus.status().term !== term)
          throw new TuttiError('NOT_LEADER', `this node's leadership of term ${term} has ended`);
        return result;
      },
      exclusively: (step) => {
        const turn = tail.then(step);
        tail = turn.catch(() => undefined);
        return turn;
      },
      runMs,
      checkPlan,
      ...(this.#options.monitor && { monitor: this.#options.monitor }),
      brake: this.#options.brake,
      brakeOf: this.#options.brakeOf,
      shareValues: this.#options.shareValues,
      shareDigestKey: this.#options.shareDigestKey,
      slowestRoundTripMs: () =>
        Math.max(0, ...this.#presence.connected().map(({ node }) => consensus.clockOffset(node)?.roundTripMs ?? 0)),
      clock,
      unixMs,
      log,
      configTimeoutMs,
      resumeWithinMs: this.#options.resumeWithinMs ?? 0,
      savesAtShutdown: this.#options.savesAtShutdown ?? false,
      // With `auto`, the timings may change during a term.
      get horizonLengthMs() {
        return horizonLengthMs(electionTimeoutMaxMs());
      },
    };
  }

  /** Returns the members and all other connected nodes, which may be about to become members. */
  #readers(): readonly FormatReader[] {
    const connected = this.#presence.connected().map(({ node }) => node);
    const { consensus, rememberedFormat } = this.#options;
    return [...new Set([...memberNames(consensus.status()), ...connected])].map((node) => ({
      node,
      readableFormat: this.#presence.readableFormat(node) ?? rememberedFormat(node),
    }));
  }

  #requireControllers(): LeaderControllers {
    this.#followLeadership();
    if (this.#controllers !== null) return this.#controllers;
    const { leaderId } = this.#options.consensus.status();
    throw new TuttiError('NOT_LEADER', `this node is not the leader; the leader is ${leaderId ?? 'not known yet'}`);
  }

  /** Proposes what an agent has sent. */
  async #propose(decode: () => CommandBody): Promise<Uint8Array> {
    const command = await Promise.resolve().then(decode);
    const { context } = this.#requireControllers();
    const result = await context.propose(command);
    if (!result.ok) throw new TuttiError(result.code, result.message);
    return new Uint8Array();
  }

  async #takeInterval(body: Uint8Array): Promise<Uint8Array> {
    const { collector, slices } = this.#requireControllers();
    const message = await collector.read(body.length, () => slices.run(() => decodeInterval(body)));
    const controllers = this.#requireControllers();
    const { run } = this.#options.state();
    if (run?.id !== message.runId || isOver(run.phase)) {
      throw new TuttiError('RUN_NOT_FOUND', `run ${message.runId} is not in progress`);
    }
    const key = agentKey(message.agent);
    // The reducer refuses a batch as a whole, so the interval of an unknown agent must not join others in a batch.
    if (!isReady(run, key)) throw new TuttiError('STALE_COMMAND', `${key} has not acknowledged the run`);
    if (!controllers.collector.take(message, body.length, this.#options.clock.nowMs())) {
      throw new TuttiError('BUSY', 'too many intervals from this node are waiting to be counted');
    }
    controllers.scheduleReconcile();
    return new Uint8Array();
  }
}
