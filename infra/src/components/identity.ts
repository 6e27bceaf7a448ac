import { IAMMember } from '@pulumi/gcp/projects/iammember.js';
import { Account } from '@pulumi/gcp/serviceaccount/account.js';
import { IAMMember as AccountMember } from '@pulumi/gcp/serviceaccount/iammember.js';
import { all, ComponentResource, type ComponentResourceOptions, type Output } from '@pulumi/pulumi';
import type { StackConfig } from '../config/schema.ts';
import { signingRole } from '../plan/apis.ts';
import type { PlannedNode } from '../plan/cluster-plan.ts';
import { monitoringRole } from '../plan/monitoring.ts';
import { derived } from './derived.ts';

/** Google responds with 429 if a project creates more service accounts than this in a minute. */
const accountsPerMinute = 5;

/** The account of a node, whether or not the stack has created it. */
export type NodeAccount = Pick<Account, 'email' | 'member' | 'name'>;

/** Returns the name of a node's account among those of the stack. A shared account gets each role only once. */
export const accountKeyOf = ({ serviceAccount }: StackConfig, { id }: PlannedNode): string =>
  serviceAccount === undefined ? id : 'nodes';

/** Describes the account with the address NAME@PROJECT.iam.gserviceaccount.com, without asking Google. */
export const existingAccount = (email: string): NodeAccount => ({
  email: derived(email),
  member: derived(`serviceAccount:${email}`),
  name: derived(`projects/${email.split(/[@.]/)[1] ?? ''}/serviceAccounts/${email}`),
});

export interface IdentityArgs {
  readonly accountId: string;
  readonly displayName: string;
  /** Its roles in the project. */
  readonly roles: readonly string[];
  /** Whether it may sign tokens as itself. */
  readonly signsTokens?: boolean;
  /** The projects whose metrics it may read. */
  readonly monitoredProjects?: readonly string[] | undefined;
}

/** A service account without keys, and its project roles. The buckets and secrets grant their own roles to it. */
class Identity extends ComponentResource {
  readonly account: Account;
  readonly grants: readonly IAMMember[];
  readonly signingGrant?: AccountMember;

  constructor(
    name: string,
    args: IdentityArgs & { readonly project: string; readonly after: readonly Account[] },
    options?: ComponentResourceOptions,
  ) {
    super('tutti:infra:Identity', name, {}, options);
    const { project, accountId, displayName, roles, after, monitoredProjects = [] } = args;
    this.account = new Account(name, { accountId, displayName }, { parent: this, dependsOn: [...after] });
    const { email, member } = this.account;
    this.grants = roles.map(
      (role) => new IAMMember(`${name}-${role.split('.')[1]!}`, { project, role, member }, { parent: this }),
    );
    for (const monitored of monitoredProjects) {
      const reading = { project: monitored, role: monitoringRole, member };
      new IAMMember(`${name}-reads-${monitored}`, reading, { parent: this, dependsOn: [...this.grants] });
    }
    if (args.signsTokens === true) {
      // The role is granted on this account alone, because on the project it would let a node act as any account.
      const signing = { serviceAccountId: this.account.name, role: signingRole, member };
      // Google accepts the grants on the project only once the account has propagated.
      this.signingGrant = new AccountMember(`${name}-signing`, signing, { parent: this, dependsOn: [...this.grants] });
    }
    this.registerOutputs({ email });
  }
}

/**
 * Creates the service accounts of a stack: the first five at once, and the rest one after the other. The provider
 * retries a refused request for two minutes, which is enough for one account but not for a queue of them.
 */
export class Identities {
  /** What must exist before an account is used. */
  readonly created: Identity[] = [];
  readonly #project: string;
  readonly #options: ComponentResourceOptions;

  constructor(project: string, options: ComponentResourceOptions) {
    this.#project = project;
    this.#options = options;
  }

  create(name: string, args: IdentityArgs): Account {
    const earlier = this.created.map(({ account }) => account);
    const after = earlier.length < accountsPerMinute ? [] : earlier.slice(-accountsPerMinute);
    const identity = new Identity(name, { ...args, project: this.#project, after }, this.#options);
    this.created.push(identity);
    return identity.account;
  }

  /** Returns the address of an account once Google has accepted grants to it, which shows that it has propagated. */
  propagatedEmailOf(account: NodeAccount): Output<string> {
    const { grants = [] } = this.created.find((identity) => identity.account === account) ?? {};
    return all([account.email, all(grants.map(({ urn }) => urn))]).apply(([email]) => email);
  }
}
