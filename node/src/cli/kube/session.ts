import { exitCodes } from '../../lib/exit-codes.ts';
import type { LoadedPlan } from '../../load/editing.ts';
import type { ClusterClient } from '../cluster/client.ts';
import { CommandFailure, type CommandHost } from '../temporary-cluster/cluster.ts';
import type { KubeOptions } from './options.ts';
import type { Job } from './job.ts';
import type { Kubectl } from './kubectl.ts';
import type { Credentials, JobSpec } from './objects.ts';
import { isReady, isRunning, type Pod, type PodProblem } from './pod-problems.ts';
import type { Tunnels } from './tunnels.ts';

/** What the command knows before it creates anything. */
export interface RunRequest {
  readonly host: CommandHost;
  readonly kubectl: Kubectl;
  readonly spec: JobSpec;
  readonly loaded: LoadedPlan;
  readonly options: KubeOptions;
  readonly packTutti: () => Buffer;
}

/** The command's connection to a Job that exists. */
export interface Session extends RunRequest {
  readonly job: Job;
  readonly credentials: Credentials;
  readonly tunnels: Tunnels;
  readonly client: ClusterClient;
  readonly pageUrl: string;
}

export interface Observation {
  /** Whether Kubernetes has responded. If not, there are no pods, and a problem says why. */
  readonly isReachable: boolean;
  readonly pods: readonly Pod[];
  readonly problems: readonly PodProblem[];
}

/**
 * Looks at the pods, and keeps the tunnels on those that work. Rejects with a CommandFailure if the Job is gone, or if
 * Kubernetes has not responded until the Job's deadline.
 */
export async function observe({ job, spec, tunnels }: Session, signal: AbortSignal): Promise<Observation> {
  let seen: Awaited<ReturnType<Job['observe']>>;
  try {
    seen = await job.observe(signal);
  } catch (thrown) {
    if (!(thrown instanceof CommandFailure)) throw thrown;
    const text = `cannot reach Kubernetes: ${thrown.message}`;
    if (Date.now() > job.deadlineMs) throw new CommandFailure(text, exitCodes.noCluster);
    return {
      isReachable: false,
      pods: [],
      problems: [{ kind: 'api', text: `${text}; retrying`, patienceMs: Infinity }],
    };
  }
  if (seen === null)
    throw new CommandFailure(`Job ${spec.name} was deleted, by a user or at the end of its --ttl`, exitCodes.noCluster);
  const { pods, problems } = seen;
  const names = (test: (pod: Pod) => boolean): readonly string[] =>
    pods.filter(test).map(({ metadata }) => metadata.name);
  tunnels.update(names(isRunning), names(isReady));
  const own = Object.entries({
    lease: job.renewalProblem && `cannot extend the deadline of the Job: ${job.renewalProblem}`,
    tunnel: job.isSubmitted ? null : tunnels.problem,
  }).flatMap(([kind, text]) => (text ? { kind, text, patienceMs: Infinity } : []));
  return { isReachable: true, pods, problems: [...problems, ...own] };
}
