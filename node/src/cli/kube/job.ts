import { randomBytes } from 'node:crypto';
import { CommandFailure, type CommandHost } from '../temporary-cluster/cluster.ts';
import { issueCertificate, makeAuthority } from '../../lib/net/certificates.ts';
import { createFromInput, type Kubectl, listOf } from './kubectl.ts';
import {
  containerName,
  type Credentials,
  dependentsOf,
  digestAnnotation,
  hostsOf,
  jobLabel,
  jobOf,
  type JobSpec,
  type KubeObject,
  nodeIdsOf,
  secretTextsOf,
  type Texts,
} from './objects.ts';
import { isReady, type KubeEvent, type Pod, type PodProblem, problemsOf, refusalProblem } from './pod-problems.ts';

const submittedAnnotation = 'tutti/submitted';
const uploadTimeoutMs = 600_000;
const deletionTimeoutMs = 120_000;
const maxRenewalIntervalMs = 60_000;

interface StoredJob {
  readonly metadata: Pod['metadata'] & { readonly creationTimestamp: string; readonly annotations?: Texts };
  readonly spec: { readonly parallelism: number };
  readonly status: { readonly conditions?: readonly { readonly type: string }[] };
}

const isEnding = ({ metadata, status }: StoredJob): boolean =>
  metadata.deletionTimestamp !== undefined || (status.conditions ?? []).some(({ type }) => type.startsWith('Fail'));

/**
 * The Job of a run. Its deadline is a lease: while this process lives, it keeps the deadline `ttlMs` beyond the end of
 * the plan. Times are on the wall clock, which goes on while a laptop sleeps. All methods reject with a CommandFailure.
 */
export class Job {
  /** Whether this process has created or adopted the Job, and so has to delete it. */
  isOwned = false;
  /** Whether this or an earlier command has begun to submit the plan. */
  isSubmitted = false;
  /** When the plan ends at the latest. */
  planEndMs = 0;
  /** When Kubernetes deletes the Job, unless the lease is renewed. */
  deadlineMs = 0;
  /** Why the last renewal has failed, or null. */
  renewalProblem: string | null = null;
  readonly #host: CommandHost;
  readonly #kubectl: Kubectl;
  readonly #spec: JobSpec;
  readonly #selector: string;
  #uid = '';
  #createdMs = 0;
  #renewal: NodeJS.Timeout | undefined;

  constructor(host: CommandHost, kubectl: Kubectl, spec: JobSpec) {
    this.#host = host;
    this.#kubectl = kubectl;
    this.#spec = spec;
    this.#selector = `--selector=${jobLabel}=${spec.name}`;
  }

  /** Takes over the Job that the same command has left. Resolves with null if there is none that can be used. */
  async adopt(planMs: number, signal: AbortSignal): Promise<Credentials | null> {
    const { name, digest } = this.#spec;
    const jobs = await this.#kubectl.list<StoredJob>('jobs', `--selector=${jobLabel}`, signal);
    const found = jobs.find(({ metadata }) => metadata.name === name);
    for (const { metadata } of jobs.filter((job) => job !== found && !isEnding(job)))
      this.#host.say(`warning: another run may be sending load; to end it: ${this.deletionCommand(metadata.name)}`);
    if (found === undefined) return null;
    const { uid, creationTimestamp, annotations = {} } = found.metadata;
    if (annotations[digestAnnotation] !== digest && !isEnding(found))
      throw CommandFailure.input(
        `Job ${name} was started with a different plan or different pods. To get its result, repeat the plan and all flags that started it. For a new run, choose another --name, or end that one: ${this.deletionCommand()}`,
      );
    if (isEnding(found) || found.spec.parallelism === 0) {
      this.#host.say(`deleting what an earlier command has left of Job ${name} ...`);
      await this.delete(signal);
      return null;
    }
    const credentials = await this.#readCredentials(signal);
    this.isSubmitted = submittedAnnotation in annotations;
    if (this.isSubmitted) this.planEndMs = Date.now() + planMs;
    this.#createdMs = Date.parse(creationTimestamp);
    await this.#renew();
    this.#own(uid);
    return credentials;
  }

  /** Creates the Job first, without pods, so that every other object has an owner with a deadline from the start. */
  async create(archive: Buffer, signal: AbortSignal): Promise<Credentials> {
    const spec = this.#spec;
    // The pods share their Secret, and so one certificate. It ends with the Job, and the authority's key is dropped.
    const authority = makeAuthority('tutti authority', Infinity);
    const names = [...nodeIdsOf(spec), ...hostsOf(spec)].map((name) => `DNS:${name}`);
    const { key, certificate } = issueCertificate(authority, names, Infinity);
    const credentials = { ca: authority.certificate, cert: certificate, key, token: randomBytes(24).toString('hex') };
    try {
      this.#createdMs = Date.now();
      // An interrupt during this call would leave it unknown whether there is a Job to delete.
      const args = [...createFromInput, '--output=jsonpath={.metadata.uid}'];
      this.#own(await this.#kubectl.run(args, { input: jobOf(spec, archive, 0) }));
      this.deadlineMs = this.#createdMs + spec.ttlMs;
      const input = listOf(await this.#dependents(archive, credentials, signal));
      await this.#kubectl.run(createFromInput, { input, signal, timeoutMs: uploadTimeoutMs });
      await this.#patch({ spec: { parallelism: spec.nodes } });
      return credentials;
    } catch (thrown) {
      if (!(thrown instanceof CommandFailure)) throw thrown;
      // A quota refuses each further ConfigMap in the same words.
      const { text, patienceMs } = refusalProblem(thrown.message.split('\nconfigmaps ')[0]!);
      throw patienceMs === 0 ? CommandFailure.input(text) : thrown;
    }
  }

  /** Extends the lease by the plan's time. Call it before submitting, since this process may not live any longer. */
  async markSubmitted(planMs: number): Promise<void> {
    this.planEndMs = Date.now() + planMs;
    this.isSubmitted = true;
    await this.#renew();
  }

  /** Returns the pods and their problems, or null if the Job is gone. */
  async observe(
    signal: AbortSignal,
  ): Promise<{ readonly pods: readonly Pod[]; readonly problems: readonly PodProblem[] } | null> {
    const { nodes } = this.#spec;
    const all = await this.#kubectl.list<StoredJob | Pod>('jobs,pods', this.#selector, signal);
    const job = all.find(({ metadata }) => metadata.uid === this.#uid) as StoredJob | undefined;
    // Another command may create a Job of this name from now on.
    if (job === undefined) this.#disown();
    if (job === undefined || isEnding(job)) return null;
    const pods = (all.filter((each) => each !== job) as Pod[]).filter(({ status }) => status.phase !== 'Failed');
    const uids = new Set([this.#uid, ...pods.filter((pod) => !isReady(pod)).map(({ metadata }) => metadata.uid)]);
    // A shared namespace may have thousands of events, and most of them are routine.
    const routine = [
      'Scheduled',
      'Pulling',
      'Pulled',
      'Created',
      'Started',
      'Killing',
      'Unhealthy',
      'SuccessfulCreate',
    ];
    const selector = `--field-selector=${routine.map((reason) => `reason!=${reason}`).join()}`;
    const isWaiting = pods.length < nodes || pods.some(({ status }) => status.phase === 'Pending');
    const events = isWaiting ? await this.#kubectl.list<KubeEvent>('events', selector, signal) : [];
    const own = events.filter(({ involvedObject }) => uids.has(involvedObject.uid ?? ''));
    return { pods, problems: problemsOf(nodes, pods, own) };
  }

  /** Returns the last log lines of all pods, each with the name of its pod. */
  async logs(signal: AbortSignal): Promise<readonly string[]> {
    const args = ['logs', this.#selector, `--container=${containerName}`, '--prefix', '--tail=200', '--ignore-errors'];
    return (await this.#kubectl.run(args, { signal })).split('\n').filter((line) => line.startsWith('[pod/'));
  }

  /** Deletes the Job with all that it owns. Resolves with false if Kubernetes is still at it when the wait ends. */
  async delete(skipWaiting: AbortSignal): Promise<boolean> {
    this.#disown();
    const job = [`job/${this.#spec.name}`, '--ignore-not-found', '--output=name'];
    await this.#kubectl.run(['delete', ...job, '--cascade=foreground', '--wait=false']);
    for (const endMs = Date.now() + deletionTimeoutMs; Date.now() < endMs && !skipWaiting.aborted;) {
      if ((await this.#kubectl.run(['get', ...job])) === '') return true;
      await this.#host.pause(1_000, new AbortController().signal);
    }
    return false;
  }

  deletionCommand(name = this.#spec.name): string {
    return `kubectl delete job ${name} ${this.#kubectl.flags.join(' ')}`;
  }

  /**
   * `delete` can only watch the Job, so its objects should hold it back until they are gone. Some clusters, such as
   * OpenShift, allow that only with a further right. There, the objects may outlive the Job by a moment.
   */
  async #dependents(archive: Buffer, credentials: Credentials, signal: AbortSignal): Promise<readonly KubeObject[]> {
    const uid = this.#uid;
    const blocking = dependentsOf(this.#spec, archive, credentials, { uid, blockOwnerDeletion: true });
    try {
      await this.#kubectl.run([...createFromInput, '--dry-run=server'], { input: blocking[0]!, signal });
      return blocking;
    } catch (thrown) {
      if (!(thrown instanceof CommandFailure && thrown.message.includes('blockOwnerDeletion'))) throw thrown;
      return dependentsOf(this.#spec, archive, credentials, { uid });
    }
  }

  /** Other values for the plan are only a warning, because a renewed token must not cost the user the result. */
  async #readCredentials(signal: AbortSignal): Promise<Credentials> {
    const output = await this.#kubectl.run(['get', 'secret', this.#spec.name, '--output=json'], { signal });
    const { data } = JSON.parse(output) as { readonly data: Texts };
    const read = (key: string): string => Buffer.from(data[key] ?? '', 'base64').toString();
    const credentials = { ca: read('ca'), cert: read('cert'), key: read('key'), token: read('token') };
    const wanted = secretTextsOf(this.#spec, credentials);
    const changed = Object.keys({ ...data, ...wanted }).filter((key) => read(key) !== wanted[key]);
    const names = changed.map((key) => key.split('.')[1]).join(', ');
    if (changed.length > 0)
      this.#host.say(
        `warning: the run keeps its earlier values of ${names}; for a new run, press Ctrl-C and start again`,
      );
    return credentials;
  }

  #own(uid: string): void {
    this.#uid = uid;
    this.isOwned = true;
    const renew = (): void =>
      void this.#renew().catch((thrown: unknown) => (this.renewalProblem = (thrown as Error).message));
    this.#renewal = setInterval(renew, Math.min(maxRenewalIntervalMs, this.#spec.ttlMs / 4)).unref();
  }

  #disown(): void {
    this.isOwned = false;
    clearInterval(this.#renewal);
  }

  async #renew(): Promise<void> {
    const deadlineMs = Math.max(Date.now(), this.planEndMs) + this.#spec.ttlMs;
    await this.#patch({
      ...(this.isSubmitted && { metadata: { annotations: { [submittedAnnotation]: 'true' } } }),
      spec: { activeDeadlineSeconds: Math.ceil((deadlineMs - this.#createdMs) / 1000) },
    });
    this.deadlineMs = deadlineMs;
    this.renewalProblem = null;
  }

  #patch(change: object): Promise<unknown> {
    return this.#kubectl.run(['patch', 'job', this.#spec.name, '--type=merge', `--patch=${JSON.stringify(change)}`]);
  }
}
