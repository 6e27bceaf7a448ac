import { allPages } from '../../../node/src/for-infra/google.ts';
import { type GoogleRest, isErrorResponse, type RestRequest } from './requests.ts';

/** Whether Google refuses to count requests towards the project, because it does not exist or the user may not use it. */
export const isProjectDenied = (thrown: unknown): boolean =>
  isErrorResponse(thrown) && thrown.reason === 'USER_PROJECT_DENIED';

/** What `doctor` asks Google about a project. The methods reject with a GoogleFailure. */
export interface ProjectFacts {
  /** Returns why there is no login, or null if there is one. */
  loginProblem(): Promise<string | null>;
  /** Returns ACTIVE, DELETE_REQUESTED, ... */
  state(project: string): Promise<string>;
  billingEnabled(project: string): Promise<boolean>;
  /** Returns which of these services, such as "compute.googleapis.com", are enabled. */
  enabledServices(project: string, services: readonly string[]): Promise<readonly string[]>;
  /** Returns which of these permissions the user has. */
  grantedPermissions(project: string, permissions: readonly string[]): Promise<readonly string[]>;
  /** Returns the policy in effect for the project, including inherited rules. */
  policy(project: string, constraint: string): Promise<OrganizationPolicy>;
  /** Returns the limits of Cloud Run's quotas. Google does not say here how much of them is used. */
  cloudRunLimits(project: string): Promise<readonly QuotaLimit[]>;
  /** Returns the regions in which the project has a working service of Cloud Run. */
  cloudRunRegions(project: string): Promise<readonly string[]>;
}

export interface QuotaLimit {
  /** Such as "run.googleapis.com/cpu_allocation". */
  readonly metric: string;
  /** Null for the limit of the whole project, or of each region that has no limit of its own. */
  readonly region: string | null;
  readonly limit: number;
}

/** The part of google.api.serviceusage.v1beta1.ConsumerQuotaMetric that is used here. */
interface QuotaMetric {
  readonly metric?: string;
  readonly consumerQuotaLimits?: readonly {
    readonly quotaBuckets?: readonly {
      readonly effectiveLimit?: string;
      readonly dimensions?: { readonly region?: string };
    }[];
  }[];
}

/** A page of services in version 1 of Cloud Run's API. */
interface ServiceList {
  readonly metadata?: { readonly continue?: string };
  readonly items?: readonly {
    readonly metadata?: { readonly labels?: Readonly<Record<string, string>> };
    readonly status?: { readonly conditions?: readonly { readonly type?: string; readonly status?: string }[] };
  }[];
}

/** The part of google.cloud.orgpolicy.v2.Policy that is used here. */
export interface OrganizationPolicy {
  readonly rules: readonly {
    readonly enforce?: boolean;
    readonly allowAll?: boolean;
    readonly denyAll?: boolean;
    readonly values?: { readonly allowedValues?: readonly string[]; readonly deniedValues?: readonly string[] };
  }[];
}

export function projectFactsOf(rest: GoogleRest, login: () => Promise<unknown>): ProjectFacts {
  const listed = async <Item>(request: RestRequest, field: string): Promise<readonly Item[]> => {
    type Page = Readonly<Record<string, readonly Item[] | undefined>> & { readonly nextPageToken?: string };
    const pages = allPages((next) => rest<Page>({ ...request, query: { ...request.query, ...next } }));
    const items: Item[] = [];
    for await (const page of pages) items.push(...(page[field] ?? []));
    return items;
  };
  return {
    loginProblem: () =>
      login().then(
        () => null,
        (thrown: unknown) => (thrown as Error).message,
      ),
    async state(project) {
      const response = await rest<{ lifecycleState?: string }>({
        api: 'resourceManager',
        path: `projects/${project}`,
      });
      return response.lifecycleState ?? 'LIFECYCLE_STATE_UNSPECIFIED';
    },
    async billingEnabled(project) {
      const path = `projects/${project}/billingInfo`;
      const response = await rest<{ billingEnabled?: boolean }>({ api: 'billing', path });
      return response.billingEnabled ?? false;
    },
    async enabledServices(project, services) {
      // `names` occurs several times, which `query` cannot express.
      const names = services.map((name) => `names=${encodeURIComponent(`projects/${project}/services/${name}`)}`);
      const path = `projects/${project}/services:batchGet?${names.join('&')}`;
      const response = await rest<{ services?: { name: string; state?: string }[] }>({ api: 'serviceUsage', path });
      const on = (response.services ?? []).filter(({ state }) => state === 'ENABLED');
      return on.map(({ name }) => name.split('/').at(-1) ?? '');
    },
    async grantedPermissions(project, permissions) {
      const path = `projects/${project}:testIamPermissions`;
      const body = { permissions };
      const response = await rest<{ permissions?: string[] }>({
        api: 'resourceManager',
        method: 'POST',
        changesNothing: true,
        path,
        body,
      });
      return response.permissions ?? [];
    },
    async policy(project, constraint) {
      const path = `projects/${project}/policies/${constraint}:getEffectivePolicy`;
      const response = await rest<{ spec?: Partial<OrganizationPolicy> }>({ api: 'orgPolicy', path });
      return { rules: response.spec?.rules ?? [] };
    },
    async cloudRunLimits(project) {
      // Only this version of Service Usage has quotas. The newer Cloud Quotas API would have to be enabled first.
      const path = `../v1beta1/projects/${project}/services/run.googleapis.com/consumerQuotaMetrics`;
      const metrics = await listed<QuotaMetric>({ api: 'serviceUsage', path, query: { view: 'FULL' } }, 'metrics');
      return metrics.flatMap(limitsOf);
    },
    async cloudRunRegions(project) {
      // Version 2 does not allow the wildcard. gcloud lists the services of all regions with this request too.
      const path = `../v1/projects/${project}/locations/-/services`;
      const pages = allPages(async ({ pageToken }) => {
        const page = await rest<ServiceList>({ api: 'run', path, query: pageToken ? { continue: pageToken } : {} });
        return { items: page.items ?? [], nextPageToken: page.metadata?.continue ?? null };
      });
      const regions = new Set<string>();
      for await (const { items } of pages)
        for (const { metadata, status } of items) {
          const region = metadata?.labels?.['cloud.googleapis.com/location'];
          // A service that the quota of regions has refused stays in the list as a failed one.
          const hasFailed = status?.conditions?.some((one) => one.type === 'Ready' && one.status === 'False');
          if (region !== undefined && hasFailed !== true) regions.add(region);
        }
      return [...regions];
    },
  };
}

/** Google writes -1 for a quota without a limit. */
function limitsOf({ metric = '', consumerQuotaLimits = [] }: QuotaMetric): readonly QuotaLimit[] {
  return consumerQuotaLimits
    .flatMap(({ quotaBuckets = [] }) => quotaBuckets)
    .filter(({ effectiveLimit }) => effectiveLimit !== undefined)
    .map(({ dimensions, effectiveLimit }) => ({
      metric,
      region: dimensions?.region ?? null,
      limit: effectiveLimit === '-1' ? Infinity : Number(effectiveLimit),
    }));
}
