import { unlessAborted } from '../../lib/async/deferred.ts';
import { TuttiError } from '../../lib/errors.ts';
import { exitCodes } from '../../lib/exit-codes.ts';
import { planLimits } from '../../load/plan/limits.ts';
import type { Plan } from '../../load/plan/plan.ts';
import type { RunProgress } from '../../load/result/progress.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import type { ClusterClient } from '../cluster/client.ts';
import { runOfKey } from '../cluster/find-run.ts';
import { currentRun, followRun } from '../cluster/follow-run.ts';
import { notesOn, sendPlan } from '../cluster/submit.ts';
import { survivorResult } from '../cluster/survivors.ts';
import { allowedMsOf, CommandFailure, type RemoteRun } from '../temporary-cluster/cluster.ts';
import { isRunning, ProblemTracker } from './pod-problems.ts';
import { observe, type Session } from './session.ts';
import { tunnelCount } from './tunnels.ts';

const pollMs = 1_000;
const observeEveryMs = 5_000;
/** A survivor is deleted next, so a busy pod or a slow tunnel must not be mistaken for a dead one. */
const survivorProbeMs = 20_000;
/** Each attempt takes ten seconds, so containers that have crashed together get time to restart. */
const maxAttempts = 18;

type Say = (line: string) => void;

/** Returns the time that a plan may take. For a plan without a duration, only the lease keeps the Job alive. */
export const planMsOf = (plan: Plan): number =>
  allowedMsOf(plan) - (plan.durationMs >= planLimits.durationMs ? plan.durationMs : 0);

/** The run on the pods of a Job. Its result exists only in the nodes, so it comes through the tunnels too. */
export class JobRun implements RemoteRun {
  readonly nodeCount: number;
  readonly pushesMetrics: boolean;
  readonly #session: Session;
  readonly #tracker = new ProblemTracker();
  /** The live page can start other runs on the same pods. */
  #runId: string;
  #observedAtMs = -Infinity;
  #running: readonly string[] | null = null;

  /** Without a `runId`, call `submit` first. */
  constructor(session: Session, runId = '') {
    this.#runId = runId;
    this.#session = session;
    this.nodeCount = session.spec.nodes;
    this.pushesMetrics = session.spec.pushesMetrics;
  }

  /** Submits the plan, unless an earlier command has. Rejects with the error of a node, or with a CommandFailure. */
  async submit(): Promise<void> {
    const { host, job, client, loaded, spec } = this.#session;
    const { first: signal } = host.interrupts;
    const current = job.isSubmitted ? await this.#ask(() => currentRun(client), signal, host.say) : null;
    if (current !== null) {
      this.#runId = (await this.#ask(() => runOfKey(client, spec.name), signal, host.say)) ?? current.runId;
      return;
    }
    await job.markSubmitted(planMsOf(loaded.plan));
    const accepted = await this.#ask(() => sendPlan(client, loaded, spec.name), signal, host.say);
    for (const note of notesOn(accepted)) host.say(note);
    this.#runId = accepted.run_id;
  }

  awaitStart(): ReturnType<RemoteRun['awaitStart']> {
    return Promise.resolve({ run: { runId: this.#runId } });
  }

  /** The client tries all tunnels in turn, so every attempt gets the same one. */
  withClient<Value>(
    _attempt: number,
    _signal: AbortSignal,
    use: (client: ClusterClient) => Promise<Value>,
  ): Promise<Value> {
    const { client, host } = this.#session;
    return unlessInterrupted(use(client), host.interrupts.second);
  }

  async awaitResult(signal: AbortSignal, say: Say, timeoutMs = Infinity): Promise<RunReport> {
    const { job, client, loaded } = this.#session;
    const endMs = performance.now() + timeoutMs;
    const retrying = <Answer>(request: () => Promise<Answer>): Promise<Answer> => this.#ask(request, signal, say);
    const onProgress = ({ durationMs, elapsedMs }: RunProgress): void => {
      // The live page can change the duration.
      job.planEndMs = Date.now() + planMsOf({ ...loaded.plan, durationMs }) - elapsedMs;
      if (performance.now() >= endMs)
        throw new CommandFailure(`the run has not ended within ${timeoutMs / 1000} s`, exitCodes.noCluster);
    };
    try {
      return await followRun(client, this.#runId, { cancelled: signal, retrying, onProgress });
    } catch (thrown) {
      if (TuttiError.from(thrown).code !== 'RUN_NOT_FOUND' || (await retrying(() => currentRun(client))) !== null)
        throw thrown;
      throw new CommandFailure(
        'the run was lost, because its voters were replaced at the same time',
        exitCodes.noCluster,
      );
    }
  }

  /** A pod without a leader is not ready, so it has no tunnel yet. Pods that have replaced others know nothing. */
  async survivorResult(signal: AbortSignal): Promise<RunReport | null> {
    const { client, host, job, tunnels } = this.#session;
    const ask = (): Promise<RunReport | null> =>
      unlessInterrupted(survivorResult(client, this.#runId, survivorProbeMs), signal);
    const { pods = [] } = (await job.observe(signal)) ?? {};
    const unasked = pods.filter(isRunning).map(({ metadata }) => metadata.name);
    while (unasked.length > 0) {
      await unlessInterrupted(tunnels.moveTo(unasked.splice(0, tunnelCount)), signal);
      // The first request may take a connection that the move has just closed, or meet a tunnel that reopens.
      const report = (await ask()) ?? (await host.pause(pollMs, signal).then(ask));
      if (report !== null) return report;
    }
    return null;
  }

  /** Repeats a request through new tunnels until a leader responds. Attempts count only while Kubernetes responds. */
  async #ask<Answer>(request: () => Promise<Answer>, signal: AbortSignal, say: Say): Promise<Answer> {
    const { tunnels } = this.#session;
    if (performance.now() - this.#observedAtMs >= observeEveryMs) await this.#observe(signal, say);
    for (let attempts = 0; attempts < maxAttempts;) {
      signal.throwIfAborted();
      try {
        return await unlessInterrupted(request(), signal);
      } catch (thrown) {
        if (!['NO_LEADER', 'OUTCOME_UNKNOWN', 'PEER_LOST', 'BUSY'].includes(TuttiError.from(thrown).code)) throw thrown;
        tunnels.reset();
        if (await this.#observe(signal, say)) attempts += 1;
      }
    }
    const why =
      tunnels.problem ??
      'if two of the first three pods were lost together, use --node-selector to choose machines that are not preempted';
    throw new CommandFailure(`the nodes have no leader that responds; ${why}`, exitCodes.noCluster);
  }

  /** Says what has happened to the pods. Resolves with whether Kubernetes has responded. */
  async #observe(signal: AbortSignal, say: Say): Promise<boolean> {
    const { isReachable, pods, problems } = await observe(this.#session, signal);
    this.#observedAtMs = performance.now();
    for (const { text } of this.#tracker.update(problems, this.#observedAtMs).added) say(text);
    if (!isReachable) return false;
    const running = pods.filter(isRunning).map(({ metadata }) => metadata.name);
    const before = this.#running ?? running;
    for (const name of before)
      if (!running.includes(name)) say(`${name} was evicted or deleted; Kubernetes replaces it`);
    for (const name of running) if (!before.includes(name)) say(`${name} has started`);
    this.#running = running;
    return true;
  }
}

const unlessInterrupted = <Value>(promise: Promise<Value>, signal: AbortSignal): Promise<Value> =>
  unlessAborted(promise, signal, () => new Error('interrupted'));
