import { setTimeout as delay } from 'node:timers/promises';
import type { DesiredState } from '../../api-server/desired-state/desired-state.ts';
import type { Host } from '../../api-server/hosts/host-provider.ts';
import { TuttiError } from '../../lib/errors.ts';
import { LastMessage } from '../../lib/log-throttle.ts';
import type { ClusterHealth } from '../../server/api/health.ts';
import type { ApiServerConnection } from './connect-api-server.ts';

const pollIntervalMs = 500;

/** What the api-server and the nodes say at one moment. */
export interface ClusterView {
  readonly desired: DesiredState;
  readonly hosts: readonly Host[];
  /** The health of each host's node; null if the node does not respond. */
  readonly health: readonly (ClusterHealth | null)[];
}

/** Says what the cluster still lacks, or returns null if it is as desired. */
export function whatIsMissing({ desired, hosts, health }: ClusterView): string | null {
  const { numberReplicas: wanted, runningSince } = desired;
  // On a virtual machine, a node can restart while its host keeps running, so take the later of the two start times.
  const startOf = ({ runningSince: host }: Host, node: ClusterHealth | null | undefined): string =>
    [host ?? '', node?.running_since ?? ''].sort().at(-1)!;
  // If all nodes run and still cannot elect a leader, waiting may not help.
  const stuck = health.flatMap((one) => one?.problems ?? []).find(({ no_quorum }) => no_quorum !== undefined);
  if (stuck !== undefined && health.every((one) => one !== null && one.state !== 'leader')) return stuck.reason;
  const due = hosts.filter((host, index) => runningSince !== null && startOf(host, health[index]) < runningSince);
  if (due.length > 0) return `${due.length} of ${hosts.length} nodes still have to restart`;
  if (hosts.length !== wanted) return `${hosts.length} hosts instead of ${wanted}`;
  const failed = hosts.find(({ problem }) => problem !== null);
  if (failed !== undefined) return `the node at ${failed.name} is not running: ${failed.problem}`;
  const members = health.filter((one) => one?.cluster_formed === true && one.peers === wanted).length;
  return members === wanted ? null : `${members} of ${wanted} nodes see the whole cluster`;
}

/**
 * Resolves with the hosts once the cluster has reached its desired state, even if that state changes meanwhile. Calls
 * `say` whenever the reason for waiting changes. Rejects with TIMEOUT.
 */
export async function reachDesiredState(
  { client, healthOf }: ApiServerConnection,
  { patienceMs, say }: { readonly patienceMs: number; readonly say: (line: string) => void },
): Promise<readonly Host[]> {
  const givingUpAt = performance.now() + patienceMs;
  const told = new LastMessage();
  for (;;) {
    const [desired, hosts] = await Promise.all([client.desiredState(), client.hosts()]);
    const health = await Promise.all(hosts.map(healthOf));
    const missing = whatIsMissing({ desired, hosts, health });
    if (missing === null) return hosts;
    if (told.changesTo(missing)) say(missing);
    if (performance.now() >= givingUpAt) {
      const message = `the cluster has not reached its desired state after ${patienceMs / 1_000} s: ${missing}. It keeps trying.`;
      throw new TuttiError('TIMEOUT', message);
    }
    await delay(pollIntervalMs);
  }
}
