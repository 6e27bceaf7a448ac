import { agentMethods, decodeRunTimeAnswer, encodeRunQuestion } from '../state/agent-messages.ts';
import { mayResume } from '../state/reducer/horizon.ts';
import type { StartInstant } from '../state/state.ts';
import { TuttiError } from '../../lib/errors.ts';
import { type AgentContext, connectedNodes } from './context.ts';
import { nodeSlew, SlewingClock, type StartMeasurement } from '../../load/schedule/slewing-clock.ts';

/** A later reply would be too imprecise, and an unreachable node must not delay the next request. */
const requestTimeoutMs = 1_000;
/** A clock that drifts by 50 ppm is off by 0.25 ms after this time, less than the uncertainty of a round trip. */
const syncIntervalMs = 5_000;
/** How long a leader asks the other nodes for the run time before it may use its wall clock. */
const wallClockAfterMs = 3_000;

/**
 * Determines the run time on this node. If the leader that scheduled the start still leads, this node converts the
 * start to its own clock. Otherwise it asks a node that knows the run time, beginning with the leader. After that, it
 * asks the leader every few seconds and corrects its own clock.
 */
export class RunTimeSync {
  readonly #context: AgentContext;
  readonly #runId: string;
  #clock: SlewingClock | null = null;
  #isRequesting = false;
  #turn = 0;
  #requestedAtMs = -Infinity;
  #leadingSinceMs: number | null = null;

  constructor(context: AgentContext, runId: string) {
    this.#context = context;
    this.#runId = runId;
  }

  get clock(): SlewingClock | null {
    return this.#clock;
  }

  /** Takes one step to learn the run time or to correct it, and schedules another `reconcile` when it becomes known. */
  reconcile(start: StartInstant): void {
    const { clock, scheduleReconcile } = this.#context;
    if (this.#clock === null) {
      const converted = this.#convert(start) ?? this.#fromWallClock();
      if (converted !== null) {
        this.#clock = new SlewingClock(converted, clock.nowMs(), nodeSlew);
        scheduleReconcile();
        return;
      }
    }
    const { leaderId, nodeId } = this.#context.consensus.status();
    const isReference = this.#clock !== null && leaderId === nodeId;
    const due = this.#clock === null || clock.nowMs() - this.#requestedAtMs >= syncIntervalMs;
    if (!this.#isRequesting && !isReference && due) void this.#request();
  }

  /** Converts the start to this node's clock. Returns null if the leader or the term has changed since it was set. */
  #convert(start: StartInstant): StartMeasurement | null {
    const { leaderId, nodeId, term } = this.#context.consensus.status();
    // If this node scheduled the start, it uses the time even after it has been deposed. If that happened before its
    // command was committed, no other node can tell the others when the run starts.
    if (start.leader === nodeId && this.#context.hasLed(start.term)) return { startMs: start.leaderMs, errorMs: 0 };
    if (leaderId !== start.leader || term !== start.term) return null;
    const offset = this.#context.consensus.clockOffset(start.leader);
    return offset === null ? null : { startMs: start.leaderMs - offset.offsetMs, errorMs: offset.errorMs };
  }

  /**
   * Returns the start by the leader's wall clock if all nodes have restarted and the run may go on. A wrong clock only
   * shifts the rest of the run: new stripes begin at the horizon, so nothing is sent twice.
   */
  #fromWallClock(): StartMeasurement | null {
    const { clock, consensus, log, resumeWithinMs, state, unixMs } = this.#context;
    const [nowMs, { run }] = [clock.nowMs(), state()];
    this.#leadingSinceMs = consensus.status().leading ? (this.#leadingSinceMs ?? nowMs) : null;
    if (nowMs - (this.#leadingSinceMs ?? nowMs) < wallClockAfterMs || run?.startedAtUnixMs == null) return null;
    const runMs = unixMs() - run.startedAtUnixMs;
    if (!mayResume(run, runMs, resumeWithinMs)) return null;
    log.warn({ run: run.id, runMs }, 'no node knows the run time; resuming the run by the wall clock');
    return { startMs: nowMs - runMs, errorMs: 0 };
  }

  async #request(): Promise<void> {
    const { clock, log, scheduleReconcile } = this.#context;
    const to = this.#nextNode();
    if (to === null) return;
    this.#isRequesting = true;
    this.#requestedAtMs = clock.nowMs();
    try {
      const measured = await this.#measure(to);
      const nowMs = clock.nowMs();
      if (this.#clock === null) {
        this.#clock = new SlewingClock(measured, nowMs, nodeSlew);
        scheduleReconcile();
      } else {
        this.#clock.observe(measured, nowMs);
      }
    } catch (thrown) {
      const { code, message } = TuttiError.from(thrown);
      log.debug({ run: this.#runId, peer: to, code, why: message }, 'a node did not return the run time; retrying');
    } finally {
      this.#isRequesting = false;
    }
  }

  /**
   * Returns the next node to ask: the leader and the others in turn until the run time is known, and only the leader
   * after that.
   */
  #nextNode(): string | null {
    const { nodeId, leaderId } = this.#context.consensus.status();
    if (this.#clock !== null) return leaderId === nodeId ? null : leaderId;
    const all = [...(leaderId === null ? [] : [leaderId]), ...connectedNodes(this.#context.consensus)];
    const candidates = [...new Set(all)].filter((id) => id !== nodeId);
    return candidates.length === 0 ? null : candidates[this.#turn++ % candidates.length]!;
  }

  async #measure(to: string): Promise<StartMeasurement> {
    const { clock, consensus } = this.#context;
    const sentMs = clock.nowMs();
    const body = await consensus.request(
      to,
      agentMethods.runTime,
      encodeRunQuestion({ runId: this.#runId }),
      requestTimeoutMs,
    );
    const receivedMs = clock.nowMs();
    const answer = decodeRunTimeAnswer(body);
    // The clock offset of the connection is usually more precise, because it is the best of many measurements.
    // Otherwise, use this round trip.
    const offset = consensus.clockOffset(to);
    const halfMs = (receivedMs - sentMs) / 2;
    if (offset !== null && offset.errorMs <= halfMs) {
      return { startMs: answer.nowMs - offset.offsetMs - answer.runMs, errorMs: offset.errorMs + answer.errorMs };
    }
    return { startMs: sentMs + halfMs - answer.runMs, errorMs: halfMs + answer.errorMs };
  }
}
