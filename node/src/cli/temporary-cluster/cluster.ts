import { type ExitCode, exitCodes } from '../../lib/exit-codes.ts';
import { onStopRequest } from '../../lib/process/stop-requests.ts';
import { googleRoleWaitSecs, metricsDelayMsOf } from '../../load/plan/monitoring.ts';
import type { Plan } from '../../load/plan/plan.ts';
import { needsSigning } from '../../load/plan/request-limit.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import type { ClusterClient } from '../cluster/client.ts';

/** A cluster that exists for one run. `tutti cloud run` and `tutti kube run` each provide one to `runOnce`. */
export interface TemporaryCluster {
  /** Whether `remove` leaves the cluster up, so that the user can examine it. */
  readonly isKept: boolean;
  /** Creates the nodes. If this fails or is interrupted, `remove` deletes the part that exists. */
  create(): Promise<void>;
  /** Waits until the nodes have formed a cluster, and gives it the plan. */
  submit(): Promise<RemoteRun>;
  /** Saves the logs of the nodes, and returns the file, or null if there is none. Never rejects. */
  saveLogs(problem: string): Promise<string | null>;
  /** Deletes the cluster, also after an interrupt. Never rejects; resolves with false if something may be left. */
  remove(result: ResultState): Promise<boolean>;
}

/**
 * What has become of the result. If it is `unsaved`, no file has it, so the cluster's copy must stay. If it is `missing`,
 * the final result has not come, or not reached every file of `--out`.
 */
export type ResultState = 'saved' | 'unsaved' | 'missing';

/** The run on a temporary cluster. */
export interface RemoteRun {
  readonly nodeCount: number;
  readonly pushesMetrics: boolean;
  /** Waits until the plan has become a run. From then on, the command shows and stops only that run. */
  awaitStart(): Promise<{ readonly run: { readonly runId: string } | null }>;
  /** Calls `use` with a client of the cluster. Each further `attempt` takes a new tunnel. */
  withClient<Value>(
    attempt: number,
    signal: AbortSignal,
    use: (client: ClusterClient) => Promise<Value>,
  ): Promise<Value>;
  /** Waits for the result, even while tunnels fail. Without `timeoutMs`, waits as long as the plan may take. */
  awaitResult(signal: AbortSignal, say: (line: string) => void, timeoutMs?: number): Promise<RunReport>;
  /** Returns as much of the result as the remaining nodes have, or null. Needs no leader. */
  survivorResult(signal: AbortSignal): Promise<RunReport | null>;
}

/** Aborted by the user's first and second request to stop. */
export interface Interrupts {
  readonly first: AbortSignal;
  readonly second: AbortSignal;
}

/** What a command needs from its process. */
export interface CommandHost {
  readonly interrupts: Interrupts;
  /** Prints a line of progress. */
  readonly say: (line: string) => void;
  /** Waits. Rejects when the signal aborts. */
  readonly pause: (ms: number, signal: AbortSignal) => Promise<void>;
}

/** Keeps interrupts from ending the process, which must first record or delete what it has created. */
export function listenForInterrupts(): Interrupts {
  const [first, second] = [new AbortController(), new AbortController()];
  // A closed terminal or a broken pipe must not end the process either.
  for (const stream of [process.stdout, process.stderr]) stream.on('error', () => undefined);
  onStopRequest({
    stop: () => first.abort(new Error('interrupted')),
    giveUp() {
      second.abort(new Error('interrupted'));
      const kill = process.platform === 'win32' ? 'taskkill /f /pid' : 'kill -9';
      process.stderr.write(
        `\nplease wait: exiting now could leave resources that cost money; to exit anyway: ${kill} ${process.pid}\n`,
      );
    },
  });
  return { first: first.signal, second: second.signal };
}

/**
 * A failure to show to the user. The message names the problem and the remedy, and the exit code gives the kind of
 * failure.
 */
export class CommandFailure extends Error {
  readonly exitCode: ExitCode;
  /** The message without `whileUp`. */
  readonly problem: string;

  /** `whileUp` is advice that helps only as long as the cluster exists. */
  constructor(
    problem: string,
    exitCode: ExitCode = exitCodes.unexpected,
    options?: ErrorOptions & { readonly whileUp?: string },
  ) {
    super(options?.whileUp === undefined ? problem : `${problem}; ${options.whileUp}`, options);
    this.problem = problem;
    this.name = new.target.name;
    this.exitCode = exitCode;
  }

  /** For a wrong flag, plan or configuration. */
  static input(message: string): CommandFailure {
    return new this(message, exitCodes.invalidInput);
  }
}

/** The time limit of a teardown. A setup has no limit, so the same time is allowed for it. */
const hookMs = 600_000;

/** Returns the time that the teardown of a plan may take, also after a stop. */
export const teardownMsOf = ({ teardown }: Plan): number => (teardown === undefined ? 0 : hookMs);

/** A run may wait for its new roles before its load. */
const roleWaitMsOf = (plan: Plan): number =>
  plan.monitoring?.googleProject !== undefined || needsSigning(plan) ? googleRoleWaitSecs * 1_000 : 0;

/** Returns the time to allow for a run, including its setup, its `gracefulStop`, its teardown and the target's metrics. */
export const allowedMsOf = (plan: Plan): number =>
  (plan.setup === undefined ? 0 : hookMs) +
  plan.durationMs +
  (plan.gracefulStopMs ?? 0) +
  teardownMsOf(plan) +
  roleWaitMsOf(plan) +
  metricsDelayMsOf(plan);
