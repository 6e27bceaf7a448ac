import { type GoogleRest, isErrorResponse, mayRetry, type RestRequest } from './requests.ts';

/** A value, or null if the user may not see it or its API is not enabled. */
export type Known<Value> = Value | null;

/** What `doctor` asks Google about a project. */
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
      if (isErrorResponse(thrown) && !mayRetry(thrown) && (thrown.status === 403 || thrown.status === 404)) return null;
      throw thrown;
    }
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
  };
}
