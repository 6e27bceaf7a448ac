import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { formatDurationMs } from '../../lib/text/units.ts';
import { ClusterClient } from '../cluster/client.ts';
import { openInBrowser } from '../open-in-browser.ts';
import type { RemoteRun, ResultState, TemporaryCluster } from '../temporary-cluster/cluster.ts';
import { maskOf, writeMasked } from '../temporary-cluster/node-values.ts';
import { mayBeSecret } from '../temporary-cluster/setting-kinds.ts';
import { waitUntilFormed } from './forming.ts';
import { JobRun, planMsOf } from './job-run.ts';
import { Job } from './job.ts';
import { ports } from './pod/layout.ts';
import type { RunRequest, Session } from './session.ts';
import { Tunnels } from './tunnels.ts';

const patienceMs = 10_000;

/** A temporary cluster whose nodes are the pods of one Job. */
export class JobCluster implements TemporaryCluster {
  readonly isKept = false;
  readonly #request: RunRequest;
  readonly #job: Job;
  #session: Session | null = null;

  constructor(request: RunRequest) {
    this.#request = request;
    this.#job = new Job(request.host, request.kubectl, request.spec);
  }

  async create(): Promise<void> {
    const { host, kubectl, spec, loaded, packTutti } = this.#request;
    const { first: signal } = host.interrupts;
    const job = this.#job;
    const where = `Job ${spec.name} in namespace ${kubectl.namespace}${kubectl.context === null ? '' : ` of context ${kubectl.context}`}`;
    const adopted = await job.adopt(planMsOf(loaded.plan), signal);
    host.say(
      adopted === null
        ? `creating ${where}: ${spec.nodes} × ${spec.cpu} CPU and ${spec.memoryMib}Mi ...`
        : `continuing with ${where}, which the same command has created earlier`,
    );
    const credentials = adopted ?? (await job.create(packTutti(), signal));
    const tunnels = new Tunnels((pod) => kubectl.forward(pod, ports.api));
    const nodes = await tunnels.listen();
    const client = new ClusterClient({ nodes, token: credentials.token, patienceMs });
    const pageUrl = `${nodes[0]!}/#token=${credentials.token}`;
    this.#session = { ...this.#request, job, credentials, tunnels, client, pageUrl };
  }

  async submit(): Promise<RemoteRun> {
    const session = this.#session!;
    const { host, spec, options, pageUrl } = session;
    if (!this.#job.isSubmitted) await waitUntilFormed(session);
    const run = new JobRun(session);
    await run.submit();
    host.say(
      `if this command is killed, repeat it within ${formatDurationMs(spec.ttlMs)} after the run to get the result` +
        (options.name === undefined ? ` (elsewhere, add --name ${spec.name})` : ''),
    );
    if (options.open) {
      host.say(`live page: ${pageUrl}`);
      openInBrowser(pageUrl, (problem) => host.say(`warning: ${problem}`));
    }
    return run;
  }

  async saveLogs(problem: string): Promise<string | null> {
    const { host, spec, loaded } = this.#request;
    if (this.#session === null || !this.#job.isOwned) return null;
    try {
      const lines = await this.#job.logs(host.interrupts.second);
      if (lines.length === 0) return null;
      const settings = Object.fromEntries(Object.entries(spec.values.settings).filter(([name]) => mayBeSecret(name)));
      const file = join(mkdtempSync(join(tmpdir(), `${spec.name}-`)), 'pods.log');
      writeMasked(file, [`Job ${spec.name}: ${problem}`, ...lines], maskOf(loaded.plan, { ...spec.values, settings }));
      host.say(`the last log lines of each pod are in ${file}`);
      return file;
    } catch (thrown) {
      host.say(`could not save the logs of the pods: ${(thrown as Error).message}`);
      return null;
    }
  }

  async remove(result: ResultState): Promise<boolean> {
    const { host, spec } = this.#request;
    const job = this.#job;
    this.#session?.tunnels.close();
    if (!job.isOwned) return true;
    const when = new Date(job.deadlineMs).toISOString().replace(/\.\d+/, '');
    const notDeleted = `NOT DELETED; Kubernetes deletes the Job at ${when}, or now with: ${job.deletionCommand()}`;
    if (result === 'unsaved') {
      host.say(
        `only the pods have the result; to save it, free some disk space and repeat this command\n${notDeleted}`,
      );
      return false;
    }
    try {
      host.say(`deleting Job ${spec.name} ...`);
      const isGone = await job.delete(host.interrupts.second);
      host.say(
        isGone ? 'deleted; nothing is left' : 'the pods are still stopping; Kubernetes will finish the deletion',
      );
      return true;
    } catch (thrown) {
      host.say(`${(thrown as Error).message}\n${notDeleted}`);
      return false;
    }
  }
}
