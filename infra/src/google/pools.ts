import { type Machine, releaseIn } from './compute.ts';
import { lastPart } from './inventory.ts';
import { allPages } from '../../../node/src/for-infra/google.ts';
import type { GoogleRest } from './requests.ts';

export interface PoolMachine extends Machine {
  /** The cluster that its template names. Absent until the revision with that template has become ready. */
  readonly clusterId?: string | undefined;
}

/** The worker pools of Cloud Run. Each has one instance, so the commands treat it as a machine whose zone is its region. */
export interface Pools {
  /** Lists the pools in these regions that carry the labels of a stack. */
  list(project: string, stack: string, regions: readonly string[]): Promise<readonly PoolMachine[]>;
}

interface Pool {
  readonly name: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly scaling?: { readonly manualInstanceCount?: number };
  readonly template?: {
    readonly containers?: readonly { readonly env?: readonly { readonly name: string; readonly value?: string }[] }[];
  };
  readonly latestCreatedRevision?: string;
  readonly latestReadyRevision?: string;
  readonly reconciling?: boolean;
  readonly terminalCondition?: { readonly state?: string; readonly message?: string };
}

interface PoolList {
  readonly workerPools?: readonly Pool[];
  readonly nextPageToken?: string;
}

/** Uses the REST API of Cloud Run (cloud.google.com/run/docs/reference/rest/v2/projects.locations.workerPools). */
export function poolsOf(rest: GoogleRest): Pools {
  return {
    async list(project, stack, regions) {
      const inRegion = async (region: string): Promise<readonly PoolMachine[]> => {
        const found: Pool[] = [];
        const path = `projects/${project}/locations/${region}/workerPools`;
        for await (const page of allPages((next) => rest<PoolList>({ api: 'run', path, query: { ...next } })))
          found.push(...(page.workerPools ?? []));
        return found
          .filter(({ labels }) => labels?.['application'] === 'tutti' && labels['stack'] === stack)
          .map((pool) => machineOf(pool, region));
      };
      return (await Promise.all([...new Set(regions)].map(inRegion))).flat();
    },
  };
}

function machineOf(pool: Pool, zone: string): PoolMachine {
  const { reconciling, scaling, terminalCondition } = pool;
  const name = lastPart(pool.name);
  const known = { name, id: name, zone, startedAt: null, stoppedAt: null, maxRunSecs: null, ...releaseIn(pool.labels) };
  if (terminalCondition?.state === 'CONDITION_FAILED')
    return { ...known, status: 'FAILED', failure: terminalCondition.message ?? 'Cloud Run gives no reason' };
  if ((scaling?.manualInstanceCount ?? 0) === 0) return { ...known, status: 'TERMINATED' };
  return { ...known, status: reconciling === true ? 'STAGING' : 'RUNNING', clusterId: clusterIdOf(pool) };
}

const clusterIdOf = ({ latestCreatedRevision, latestReadyRevision, template }: Pool): string | undefined =>
  latestReadyRevision === latestCreatedRevision
    ? template?.containers?.[0]?.env?.find(({ name }) => name === 'CLUSTER_ID')?.value
    : undefined;
