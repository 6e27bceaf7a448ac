import { allPages } from '../../../../node/src/for-infra/google.ts';
import { type GoogleRest, isErrorResponse, mayRetry, type RestRequest, unlessRefused } from './requests.ts';

/** A value, or null if the user may not see it or its API is not enabled. */
export type Known<Value> = Value | null;

/** Whether Google refuses to count requests towards the project, because it does not exist or the user may not use it. */
export const isProjectDenied = (thrown: unknown): boolean =>
  isErrorResponse(thrown) && thrown.reason === 'USER_PROJECT_DENIED';

/** What `doctor` asks Google about a project. The methods may reject with a failure that `isProjectDenied`. */
export interface ProjectFacts {
  /** Returns why there is no login, or null if there is one. */
  loginProblem(): Promise<string | null>;
  /** Returns ACTIVE, DELETE_REQUESTED, ...; null also if the project does not exist. */
  state(project: string): Promise<Known<string>>;
  billingEnabled(project: string): Promise<Known<boolean>>;
  /** Returns which of these services, such as "compute.googleapis.com", are enabled. */
  enabledServices(project: string, services: readonly string[]): Promise<Known<readonly string[]>>;
  /** Returns which of these permissions the user has. */
  grantedPermissions(project: string, permissions: readonly string[]): Promise<Known<readonly string[]>>;
  /** Returns the policy in effect for the project, including inherited rules. */
  policy(project: string, constraint: string): Promise<Known<OrganizationPolicy>>;
  /** Returns the limits of Cloud Run's quotas. Google does not say here how much of them is used. */
  cloudRunLimits(project: string): Promise<Known<readonly QuotaLimit[]>>;
  /** Returns the regions in which the project has a working service of Cloud Run. */
  cloudRunRegions(project: string): Promise<Known<readonly string[]>>;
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

interface Service {
  readonly name: string;
  readonly terminalCondition?: { readonly state?: string };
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
  const known = async <Result>(request: RestRequest): Promise<Known<Result>> => {
    try {
      return await rest<Result>(request);
    } catch (thrown) {
      if (isProjectDenied(thrown)) throw thrown;
      if (isErrorResponse(thrown) && !mayRetry(thrown) && (thrown.status === 403 || thrown.status === 404)) return null;
      throw thrown;
    }
  };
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
      const response = await known<{ lifecycleState?: string }>({
        api: 'resourceManager',
        path: `projects/${project}`,
      });
      return response?.lifecycleState ?? null;
    },
    async billingEnabled(project) {
      const path = `projects/${project}/billingInfo`;
      const response = await known<{ billingEnabled?: boolean }>({ api: 'billing', path });
      return response === null ? null : (response.billingEnabled ?? false);
    },
    async enabledServices(project, services) {
      // `names` occurs several times, which `query` cannot express.
      const names = services.map((name) => `names=${encodeURIComponent(`projects/${project}/services/${name}`)}`);
      const path = `projects/${project}/services:batchGet?${names.join('&')}`;
      const response = await known<{ services?: { name: string; state?: string }[] }>({ api: 'serviceUsage', path });
      if (response === null) return null;
      const on = (response.services ?? []).filter(({ state }) => state === 'ENABLED');
      return on.map(({ name }) => name.split('/').at(-1) ?? '');
    },
    async grantedPermissions(project, permissions) {
      const path = `projects/${project}:testIamPermissions`;
      const body = { permissions };
      const response = await known<{ permissions?: string[] }>({
        api: 'resourceManager',
        method: 'POST',
        changesNothing: true,
        path,
        body,
      });
      return response === null ? null : (response.permissions ?? []);
    },
    async policy(project, constraint) {
      const path = `projects/${project}/policies/${constraint}:getEffectivePolicy`;
      const response = await known<{ spec?: Partial<OrganizationPolicy> }>({ api: 'orgPolicy', path });
      return response === null ? null : { rules: response.spec?.rules ?? [] };
    },
    async cloudRunLimits(project) {
      // Only this version of Service Usage has quotas. The newer Cloud Quotas API would have to be enabled first.
      const path = `../v1beta1/projects/${project}/services/run.googleapis.com/consumerQuotaMetrics`;
      const metrics = await unlessRefused(
        listed<QuotaMetric>({ api: 'serviceUsage', path, query: { view: 'FULL' } }, 'metrics'),
      );
      return metrics?.flatMap(limitsOf) ?? null;
    },
    async cloudRunRegions(project) {
      const path = `projects/${project}/locations/-/services`;
      const services = await unlessRefused(listed<Service>({ api: 'run', path }, 'services'));
      // A service that the quota of regions has refused stays in the list as a failed one.
      const working = services?.filter(({ terminalCondition }) => terminalCondition?.state !== 'CONDITION_FAILED');
      return working === undefined ? null : [...new Set(working.map(({ name }) => name.split('/')[3] ?? ''))];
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
