import { expect } from 'vitest';
import type { RunProgress } from '../../../node/src/cluster/coordinator/run-service.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import type { ClusterHealth } from '../../../node/src/server/api/health.ts';
import { waitFor } from '../../../scripts/lib/wait-for.ts';
import type { Namespace } from '../../support/kubernetes/namespace.ts';
import { pipeThrough } from '../../support/kubernetes/tools.ts';
import { setTimeout as delay } from 'node:timers/promises';

/** The release "tutti" of the Helm chart, as the user of its namespace sees it. */
export class StandingCluster {
  readonly namespace: Namespace;

  constructor(namespace: Namespace) {
    this.namespace = namespace;
  }

  /** Runs shell commands as the user, and returns their output. Rejects at the first that fails. */
  shell(commands: string, input?: string): Promise<string> {
    return pipeThrough([...this.namespace.enter, 'sh', '-ec', commands], input);
  }

  /** Calls the API of the first pod, by the name that other namespaces use. With a body, the call is a POST. */
  async call<Answer>(path: string, body?: string): Promise<Answer> {
    const token = `$(kubectl get secret tutti -o jsonpath='{.data.api-token}' | base64 -d)`;
    const post = `-H 'Content-Type: application/yaml' --data-binary @-`;
    const commands = `address=$(kubectl get pod tutti-0 -o jsonpath='{.status.podIP}')
      curl -sSf --noproxy '*' --max-time 60 -H 'Host: tutti.${this.namespace.name}.svc.cluster.local' \
        -H "Authorization: Bearer ${token}" ${body === undefined ? '' : post} "http://\${address:?}:8080${path}"`;
    return JSON.parse(await this.shell(commands, body)) as Answer;
  }

  /** Repeats a check until it throws nothing. Rejects with the last lines of the pods. */
  async until<Value>(what: string, check: () => Promise<Value>): Promise<Value> {
    try {
      // Each call of kubectl takes processor time from the pods.
      return await waitFor(what, 240_000, () => delay(2_000).then(check));
    } catch (error) {
      const logs = 'kubectl get pods; kubectl logs -l app.kubernetes.io/name --prefix --tail=15 --ignore-errors';
      throw new Error(`${String(error)}\n${await this.shell(logs).catch(String)}`, { cause: error });
    }
  }

  /** Deletes pods or volumes that the StatefulSet creates again, and waits until the old ones are gone. */
  async replace(objects: string): Promise<void> {
    const uidsOf = async (selection: string): Promise<string[]> =>
      (await this.shell(`kubectl get ${selection} --no-headers -o custom-columns=:metadata.uid`)).trim().split(/\s+/);
    const old = await uidsOf(objects);
    // kubectl's own wait can mistake the new object for the old one, and then never ends (kubernetes#135562).
    await this.shell(`kubectl delete --wait=false ${objects}`);
    await this.until(`the deletion of ${objects}`, async () =>
      expect((await uidsOf('pods,pvc')).filter((uid) => old.includes(uid))).toEqual([]),
    );
  }

  /** Waits until the cluster has exactly so many members, and no problems. */
  hasMembers(peers: number): Promise<ClusterHealth> {
    return this.until(`${peers} members`, async () => {
      const health = await this.call<ClusterHealth>('/health/cluster');
      expect(health, JSON.stringify(health)).toMatchObject({ peers, cluster_formed: true, problems: [] });
      return health;
    });
  }

  /** Waits until the run has ended, and returns its report. */
  async result(): Promise<RunReport> {
    await this.until('the end of the run', async () =>
      expect((await this.call<RunProgress>('/run')).state).toMatch(/finished|aborted/),
    );
    return this.call('/result');
  }
}
