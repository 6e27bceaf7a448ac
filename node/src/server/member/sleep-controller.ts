import type { LeaderContext } from '../../cluster/coordinator/context.ts';
import { missingMembers } from '../../cluster/coordinator/missing-members.ts';
import type { NodeRuntime } from '../../cluster/node-runtime.ts';
import type { FullReplica } from '../../cluster/replica-result.ts';
import { latestAnswer, unwrittenRecords } from '../../cluster/state/journal.ts';
import { isFallingAsleep } from '../../cluster/state/reducer/sleep.ts';
import { standbyOf } from '../../cluster/state/standby.ts';
import { agentKey, type AgentRef, type ClusterState } from '../../cluster/state/state.ts';
import type { Consensus } from '../../consensus/index.ts';
import { type Clock, waitUntil } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import { LastMessage } from '../../lib/log-throttle.ts';
import type { Log } from '../../lib/log.ts';
import type { PlanSource } from '../plan-source/source.ts';
import { firstJournal, unlessDeposed } from '../status/leader-journal.ts';
import { unsavedRuns } from '../status/result-saver.ts';
import type { Saving } from '../status/start-saving.ts';

/** Only a node that can power off its machine answers this. */
const canSleepMethod = 'member.canSleep';
const answerWithinMs = 5_000;
const checkEveryMs = 5_000;
const minuteMs = 60_000;
/** The shortest idle time while a member or the leader is missing, because its machine may still be booting. */
const incompleteMinutes = 10;
/** How long a node that is falling asleep stays for the record of that. */
const recordWithinMs = 30_000;

export interface SleepOptions {
  readonly consensus: Pick<Consensus<unknown>, 'handle' | 'request' | 'peers' | 'status'>;
  readonly runtime: Pick<NodeRuntime, 'leading'>;
  readonly self: AgentRef;
  readonly state: () => ClusterState;
  readonly replica: Pick<FullReplica, 'state'>;
  readonly saving: Pick<Saving, 'journal' | 'pendingResult'>;
  readonly source: Pick<PlanSource, 'idleMinutes' | 'stopRequests'>;
  /** Shuts the node down, and then its machine. Called at most once. */
  readonly powerOff: () => void;
  readonly clock: Clock;
  readonly log: Log;
}

/** Powers off the machine of a node once its stack has been idle for `idleMinutes` (ADR 155). */
export class SleepController {
  readonly #options: SleepOptions;
  readonly #closed = new AbortController();
  readonly #problem = new LastMessage();
  #activity = '';
  #activeAtMs = 0;
  #triedAtMs = -Infinity;

  constructor(options: SleepOptions) {
    this.#options = options;
    options.consensus.handle(canSleepMethod, () => Promise.resolve(new Uint8Array()));
    void this.#run();
  }

  close(): void {
    this.#closed.abort();
  }

  async #run(): Promise<void> {
    const { clock, log, self, state } = this.#options;
    while (!isFallingAsleep(state(), self)) {
      if (!(await this.#pause())) return;
      await this.#check().catch((thrown: unknown) => {
        const { message } = TuttiError.from(thrown);
        if (this.#problem.changesTo(message) && !this.#closed.signal.aborted) log.warn({}, `staying awake: ${message}`);
      });
    }
    // The pause also gives the other nodes time to learn of the decision.
    const untilMs = clock.nowMs() + recordWithinMs;
    while (await this.#pause())
      if (!hasUnwrittenRecords(state()) || clock.nowMs() >= untilMs) this.#powerOff('the stack is idle');
  }

  #pause(): Promise<boolean> {
    const { clock } = this.#options;
    return waitUntil(clock, clock.nowMs() + checkEveryMs, this.#closed.signal);
  }

  #powerOff(why: string): void {
    if (this.#closed.signal.aborted) return;
    this.close();
    this.#options.log.info({}, `powering off, because ${why}`);
    this.#options.powerOff();
  }

  async #check(): Promise<void> {
    const { clock, consensus, replica, runtime, self, source } = this.#options;
    const leader = runtime.leading();
    const isFollower = leader === null && consensus.status().leaderId !== null;
    if (!this.#isIdleFor(1) || isFollower || clock.nowMs() < this.#triedAtMs + minuteMs) return;
    this.#triedAtMs = clock.nowMs();
    const minutes = await source.idleMinutes?.(this.#closed.signal);
    if (minutes === undefined || !this.#isIdleFor(minutes)) return;
    if (leader !== null) return this.#putToSleep(leader, minutes);
    if (!hasWork(await replica.state(), [agentKey(self)]) && this.#isIdleFor(minutes))
      this.#powerOff('this node is idle and has no leader');
  }

  async #putToSleep(context: LeaderContext, minutes: number): Promise<void> {
    const { saving, source, state } = this.#options;
    const agents = context.members();
    await this.#checkAllCanSleep(agents);
    const stored = await source.stopRequests?.storedPlan(this.#closed.signal, null);
    const journal = saving.journal();
    if (journal === null || (stored != null && journal.isOpen(stored.version))) return;
    if (hasUnwrittenRecords(state()) || saving.pendingResult() !== null || !this.#isIdleFor(minutes)) return;
    if (!(await context.propose({ kind: 'sleep', agents })).ok) return;
    const message = `the nodes power off, because they have been idle for ${minutes} min; an upload wakes them`;
    journal.record([{ state: 'asleep', message }]).catch(unlessDeposed);
  }

  async #checkAllCanSleep(agents: readonly AgentRef[]): Promise<void> {
    const { consensus, self } = this.#options;
    const peers = agents.map(({ node }) => node).filter((node) => node !== self.node);
    const answers = await Promise.allSettled(
      peers.map((node) => consensus.request(node, canSleepMethod, new Uint8Array(), answerWithinMs)),
    );
    const unable = peers.filter((_, at) => answers[at]!.status === 'rejected').sort();
    if (unable.length === 0) return;
    const remedy = 'restart the machines with the stack’s current settings: tutti cloud roll --no-up';
    throw new TuttiError('UPGRADE_NEEDED', `${unable.join(', ')} cannot power off; ${remedy}`);
  }

  /** Takes note of any activity first. Nodes that come and go count too, so that no sleep interrupts a rolling restart. */
  #isIdleFor(minutes: number): boolean {
    const { clock, consensus, self } = this.#options;
    const state = this.#options.state();
    const hasLeader = consensus.status().leaderId !== null;
    const peers = consensus
      .peers()
      .flatMap(({ identity, state: link }) =>
        identity !== null && link === 'connected' ? agentKey({ node: identity.nodeId, session: identity.session }) : [],
      );
    const activity = JSON.stringify([hasLeader, peers.sort(), state.run?.id, state.journal?.records.at(-1)?.time]);
    // Without a leader, the state may be that of an old snapshot.
    if (activity !== this.#activity || (hasLeader && hasWork(state, [agentKey(self), ...peers])))
      [this.#activity, this.#activeAtMs] = [activity, clock.nowMs()];
    const isComplete = hasLeader && missingMembers(consensus).length === 0;
    return clock.nowMs() - this.#activeAtMs >= Math.max(minutes, isComplete ? 0 : incompleteMinutes) * minuteMs;
  }
}

/** Whether there is a run that is in progress or not saved, a queued plan, or standby load from one of these agents. */
function hasWork(state: ClusterState, agents: readonly string[]): boolean {
  const { marks, records } = state.journal ?? firstJournal(state);
  return (
    unsavedRuns(state, marks.savedRun).length > 0 ||
    latestAnswer(records)?.state === 'queued' ||
    standbyOf(state.run)?.slots.some((slot) => agents.includes(slot)) === true
  );
}

const hasUnwrittenRecords = ({ journal }: ClusterState): boolean =>
  journal !== undefined && unwrittenRecords(journal).length > 0;
