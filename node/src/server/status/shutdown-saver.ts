import { connectedNodes } from '../../cluster/agent/context.ts';
import { shutDownReason } from '../../cluster/coordinator/controllers/horizon.ts';
import { memberNames } from '../../cluster/coordinator/missing-members.ts';
import type { NodeRuntime } from '../../cluster/node-runtime.ts';
import type { CommandBody } from '../../cluster/state/commands.ts';
import { awaitsOnlyMetrics } from '../../cluster/state/views.ts';
import { unwrittenRecords, withChange } from '../../cluster/state/journal.ts';
import { mayResume } from '../../cluster/state/reducer/horizon.ts';
import { apply } from '../../cluster/state/reducer/reducer.ts';
import { isOver, isStopped } from '../../cluster/state/reducer/transitions.ts';
import type { ClusterState, Run } from '../../cluster/state/state.ts';
import type { Consensus } from '../../consensus/index.ts';
import { unlessAborted } from '../../lib/async/deferred.ts';
import { sleep } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import { firstJournal } from './leader-journal.ts';
import { stamped } from './records.ts';
import { saveResult, type SavingOptions, unsavedRuns } from './result-saver.ts';
import { untilWritten } from './writers.ts';

const noticeMethod = 'member.shuttingDown';
/** Limits the notice to the peers and the read of the marker, because both delay the hand-over of the load. */
const askWithinMs = 1_000;
const checkEveryMs = 50;
/**
 * The shares of the time after which the leader aborts the run, each node saves from its own replica, it leaves out the
 * remaining report formats, and it gives up.
 */
const shares = { abort: 0.55, saveAlone: 0.7, lastReport: 0.88, giveUp: 0.95 } as const;

export interface ShutdownOptions extends SavingOptions {
  readonly consensus: Pick<Consensus<unknown>, 'handle' | 'request' | 'peers' | 'status'>;
  readonly runtime: Pick<NodeRuntime, 'leading' | 'runs' | 'runMs' | 'handOverLoad'>;
  /** Reads the stack's marker. Undefined if the node belongs to no stack. */
  readonly isDeployed: ((signal: AbortSignal) => Promise<boolean>) | undefined;
  /** Returns whether this node is saving a result as the leader. */
  readonly isSaving: () => boolean;
  /** Ends that work for good. */
  readonly endSaving: () => void;
  /** Saves what this node has of a run that may go on without it. */
  readonly saveIncomplete?: () => Promise<void>;
  /** CLUSTER_SHUTDOWN_SECS. */
  readonly timeoutMs: number;
  readonly resumeWithinMs: number;
}

/**
 * Saves the run when the last nodes shut down (ADR 136). Each node tells its peers that it is going, so that the last
 * ones can tell the end of the cluster from a partition, after which the run would go on without them.
 */
export class ShutdownSaver {
  readonly #options: ShutdownOptions;
  /** The session of each peer that is shutting down or has done so. */
  readonly #gone = new Map<string, string | undefined>();
  #sinceMs = 0;
  #hadWork = false;
  #hasStoppedRun = false;

  constructor(options: ShutdownOptions) {
    this.#options = options;
    options.consensus.handle(noticeMethod, (_body, from) => {
      this.#gone.set(from, this.#sessionOf(from));
      return Promise.resolve(new Uint8Array());
    });
  }

  /** The first step of a shutdown. If the stack is being deleted, stops the run and waits for its result. Never rejects. */
  async begin(): Promise<void> {
    const { clock, consensus, isSaving, log, runtime } = this.#options;
    this.#sinceMs = clock.nowMs();
    this.#hadWork = isSaving() || !this.#isSaved();
    for (const peer of this.#connected())
      consensus
        .request(peer, noticeMethod, new Uint8Array(), askWithinMs)
        .catch(this.#logging('a peer did not confirm the notice of the shutdown'));
    const run = this.#runInProgress();
    if (run === null || !(await this.#isStackDeleted(run))) return;
    log.info({ run: run.id }, 'the stack is being deleted; stopping the run');
    this.#hasStoppedRun = true;
    runtime.runs.stop({ tenant: null, runId: run.id }).catch(this.#logging('the stop was not committed'));
    await this.#until(shares.abort, () => this.#isSaved() || !this.#hasMajority());
  }

  /**
   * Hands something over to the other nodes, unless or until it turns out that none remains. A transfer to a node that
   * exits would use up the time for saving.
   */
  async unlessLast(handOver: () => Promise<void>): Promise<void> {
    if (!this.#hadWork) return handOver();
    if (this.#isEndOfCluster()) return;
    let isDone = false;
    await Promise.race([
      handOver().finally(() => (isDone = true)),
      this.#until(Infinity, () => isDone || this.#isEndOfCluster()),
    ]);
  }

  /** Hands over this node's load. If no node remains, also ends the run and saves its result. */
  async finish(): Promise<void> {
    const { log, runtime } = this.#options;
    const handedOver = runtime.handOverLoad();
    await Promise.all([this.unlessLast(() => handedOver), this.#saveIfCutOff()]);
    if (!this.#hadWork || !this.#isEndOfCluster()) return handedOver;
    log.info({}, 'all nodes are shutting down; saving the result');
    await this.#until(shares.abort, () => !this.#isMeasuring() || !this.#hasMajority());
    const run = this.#runInProgress();
    if (run !== null)
      runtime.leading()?.propose(this.#endOf(run)).catch(this.#logging('the end of the run was not committed'));
    await this.#until(shares.saveAlone, () => this.#isSaved() || !this.#hasMajority());
    // A peer may have started again in the meantime.
    if (!this.#isEndOfCluster()) return handedOver;
    await this.#before(this.#atMs(shares.giveUp), (signal) => this.#saveAlone(signal)).catch((thrown: unknown) =>
      log.error({}, `shutting down before the result is saved: ${TuttiError.from(thrown).message}`),
    );
  }

  /** The voters that vanished without a word may never return, so this node may have the last copy of the run. */
  async #saveIfCutOff(): Promise<void> {
    const { log, saveIncomplete } = this.#options;
    if (saveIncomplete === undefined || this.#hasMajority() || this.#isEndOfCluster()) return;
    await this.#before(this.#atMs(shares.lastReport), saveIncomplete).catch((thrown: unknown) =>
      log.error({}, `shutting down before the incomplete result is saved: ${TuttiError.from(thrown).message}`),
    );
  }

  /** Saves from this node's replica whatever the cluster has not saved. */
  async #saveAlone(signal: AbortSignal): Promise<void> {
    const options = this.#options;
    options.endSaving();
    const state = options.state();
    let journal = state.journal ?? firstJournal(state);
    const ended = state.run === null ? state : withEndedRun(state, this.#endOf(state.run));
    const late = new AbortController();
    const cancel = options.clock.at(this.#atMs(shares.lastReport), () => late.abort());
    for (const run of state.journal === undefined ? [ended.run!] : unsavedRuns(ended, journal.marks.savedRun)) {
      const records = await saveResult(options, run, late.signal);
      // The leader may have recorded the end by now.
      journal = withChange(options.state().journal, journal);
      if (journal.records.some((each) => each.state === 'ended' && each.run === records[0]?.run)) continue;
      // With a time from the replicated state, nodes that save at once write the same record.
      const { startedAtUnixMs, horizonMovedAtMs, submittedAtUnixMs } = ended.run!;
      const unixMs = (startedAtUnixMs ?? submittedAtUnixMs) + horizonMovedAtMs;
      journal = withChange(journal, { ...journal, records: stamped(records, journal.records, unixMs) });
    }
    cancel();
    if (unwrittenRecords(journal).length > 0)
      await untilWritten('the status', () => options.writeStatus(journal, signal), { ...options, signal });
  }

  async #isStackDeleted(run: Run): Promise<boolean> {
    const { isDeployed, state } = this.#options;
    // The leader clears the mark when it stops the run for the missing marker.
    if (isDeployed === undefined || !(state().journal?.marks.isDeployed === true || isStopped(run.phase))) return false;
    const found = await this.#before(this.#sinceMs + askWithinMs, isDeployed).catch(
      this.#logging('could not read the marker of the stack'),
    );
    return found === false;
  }

  /** Returns whether every member in reach is going, the others are no majority, and the run cannot resume. */
  #isEndOfCluster(): boolean {
    const { consensus, resumeWithinMs, runtime } = this.#options;
    const run = this.#runInProgress();
    if (run !== null && resumeWithinMs > 0) {
      const runMs = Math.max(run.horizonMovedAtMs, runtime.runMs(run.id) ?? 0);
      if (!('start' in run.phase) || mayResume(run, runMs, resumeWithinMs)) return false;
    }
    const { nodeId } = consensus.status();
    const isGone = (node: string): boolean =>
      node === nodeId || (this.#gone.has(node) && [this.#gone.get(node), undefined].includes(this.#sessionOf(node)));
    return this.#connected().every(isGone) && !this.#isMajority((voter) => !isGone(voter));
  }

  #hasMajority(): boolean {
    const present = [this.#options.consensus.status().nodeId, ...this.#connected()];
    return this.#isMajority((voter) => present.includes(voter));
  }

  #isMajority(counts: (voter: string) => boolean): boolean {
    const voters = this.#options.consensus.status().membership?.voters ?? [];
    return 2 * voters.filter(({ id }) => counts(id)).length > voters.length;
  }

  #connected(): readonly string[] {
    const { consensus } = this.#options;
    const members = memberNames(consensus.status());
    return connectedNodes(consensus).filter((node) => members.includes(node));
  }

  #sessionOf(node: string): string | undefined {
    return this.#options.consensus.peers().find(({ identity }) => identity?.nodeId === node)?.identity?.session;
  }

  #runInProgress(): Run | null {
    const { run } = this.#options.state();
    return run === null || isOver(run.phase) ? null : run;
  }

  /** A run whose load is complete finishes without the target's metrics. Any other one is aborted. */
  #endOf(run: Run): Ending {
    if (!this.#awaitsOnlyMetrics(run)) return { kind: 'abortRun', runId: run.id, reason: this.#abortReason() };
    const missing = `${shutDownReason} before its values had arrived`;
    const readings = run.plan.monitoring!.queries.map(({ name }) => ({ name, series: [], missing }));
    return { kind: 'finishRun', runId: run.id, readings };
  }

  #awaitsOnlyMetrics(run: Run): boolean {
    const present = [this.#options.consensus.status().nodeId, ...this.#connected()];
    return awaitsOnlyMetrics(run, ({ node }) => present.includes(node));
  }

  /** A stopped run keeps the exit code of a stop, even if it has no time to drain. */
  #abortReason(): string {
    const run = this.#runInProgress();
    return this.#hasStoppedRun || (run !== null && isStopped(run.phase)) ? 'stopped' : shutDownReason;
  }

  #isMeasuring(): boolean {
    const run = this.#runInProgress();
    return run !== null && 'start' in run.phase && !this.#awaitsOnlyMetrics(run);
  }

  #isSaved(): boolean {
    const { journal, run } = this.#options.state();
    if (journal === undefined) return this.#runInProgress() === null;
    return journal.marks.savedRun === (run?.id ?? null) && unwrittenRecords(journal).length === 0;
  }

  #atMs(share: number): number {
    return this.#sinceMs + share * this.#options.timeoutMs;
  }

  async #until(share: number, isDone: () => boolean): Promise<void> {
    const { clock } = this.#options;
    while (!isDone() && clock.nowMs() < this.#atMs(share)) await sleep(clock, checkEveryMs);
  }

  /** Rejects with TIMEOUT at the deadline, even if the work ignores its signal. */
  #before<Result>(deadlineMs: number, work: (signal: AbortSignal) => Promise<Result>): Promise<Result> {
    const late = new AbortController();
    const cancel = this.#options.clock.at(deadlineMs, () => late.abort());
    return unlessAborted(work(late.signal), late.signal, () => new TuttiError('TIMEOUT', 'the time is up')).finally(
      cancel,
    );
  }

  #logging(message: string): (thrown: unknown) => void {
    return (thrown) => this.#options.log.debug({ why: TuttiError.from(thrown).message }, message);
  }
}

type Ending = Extract<CommandBody, { readonly kind: 'abortRun' | 'finishRun' }>;

/** Returns the state that the end of its run would lead to, for a node that can no longer commit that. */
function withEndedRun(state: ClusterState, ending: Ending): ClusterState {
  const run = apply(state, { ...ending, term: 0 }, { index: 0, term: 0 }).state.run!;
  if (isOver(run.phase) || ending.kind === 'finishRun') return { ...state, run };
  // A run that has had its setup would wait for a teardown, which no node is left to run.
  return { ...state, run: { ...run, phase: { name: 'aborted', reason: ending.reason, endMs: 0, lostSpans: [] } } };
}
