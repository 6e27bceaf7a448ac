import {
  all,
  ComponentResource,
  type ComponentResourceOptions,
  deferredOutput,
  interpolate,
  type Output,
  output,
  Resource,
  RunError,
  unknown,
} from '@pulumi/pulumi';
import { Service } from '@pulumi/gcp/projects/service.js';
import { nodeImageName, type StackSettings } from '../../node/src/for-infra/nodes.ts';
import type { PlanPayload } from '../../node/src/for-infra/google.ts';
import type { Bundle } from './bundle/bundle.ts';
import { ConfigBucket, configBucketOf, LiveBucket, ResultsBucket } from './components/buckets.ts';
import { findExistingNetwork } from './components/cloud-run/pool-network.ts';
import { derived } from './components/derived.ts';
import { accountKeyOf, existingAccount, Identities } from './components/identity.ts';
import { unsupportedOptions, StackConfigError } from './config/parse.ts';
import { triggersOf } from './config/gate.ts';
import type { StackConfig } from './config/schema.ts';
import { describeStack, type NodeOutput, type Outputs, type TestOutcome } from './describe-stack.ts';
import { createCredentials } from './create-credentials.ts';
import { metricsNeeds, nodeRoles } from './google-metrics.ts';
import { liveBucketOf } from './outputs.ts';
import { apisOf } from './plan/apis.ts';
import { planCluster } from './plan/cluster-plan.ts';
import { withRoles } from './plan/monitoring.ts';
import { poolNetworkOf } from './plan/pool-network.ts';
import { maxRunSecs, sleepsWhenIdle } from './plan/runtime.ts';
import { fullSecretName, keysSecretOf } from './plan/secrets.ts';
import { type DeployedPlan, overridesOf } from './plan-file.ts';
import { planObject, type RequestPlace, requestPlaces } from './plan/test-request.ts';
import type { Grants, LoadSources } from './args.ts';
import { resolveInputs } from './inputs.ts';
import { runOnPools } from './runtimes/cloud-run.ts';
import { runOnMachines } from './runtimes/gce.ts';
import { connectMachines } from './runtimes/gce-network.ts';
import type { Foundation, RevisionCheck } from './runtimes/runtime.ts';
import { findUserNetwork, type UserNetwork } from './user-network.ts';

/** What a stack takes from this machine and its program, besides its configuration. */
export interface StackContent {
  readonly plan: (Pick<DeployedPlan, 'text' | 'files'> & { readonly egress: DeployedPlan['egress'] | null }) | null;
  readonly planValues: PlanPayload;
  readonly makeBundle: () => Bundle;
  readonly grants?: Grants | undefined;
}

export interface Deployment {
  readonly outputs: Outputs;
  readonly sources: LoadSources;
}

/** Declares an object in the config bucket, and resolves once Pulumi has dealt with it. Call it at most once. */
export type DeclareObject = (name: string) => Promise<void>;

/** What runs during an update or a preview, besides the changes themselves. */
export interface DeployHooks {
  /** Resolves with the place of the request for the stack's test. Rejects to prevent all changes. */
  readonly beforeChanges: () => Promise<RequestPlace>;
  /** Resolves with whether the pools have stopped, and so need a new cluster. */
  readonly beforePools: () => Promise<boolean>;
  readonly beforeRevision: RevisionCheck;
  /** Runs once Pulumi has dealt with the request. `isPlanned` says whether a preview would write it. */
  readonly afterRequest?: (isPlanned: boolean) => void;
  /**
   * Runs once all resources exist. `request` is the object that asks for the test, if the stack has a plan. Resolves with
   * `unknown` if a preview cannot tell the outcome.
   */
  readonly afterChanges: (
    resultsBucket: string,
    request: string | null,
    declare?: DeclareObject,
  ) => Promise<TestOutcome | 'unknown' | null>;
}

/** Enables the APIs that a stack needs. `pulumi destroy` leaves them enabled, since other software may use them. */
class ProjectApis extends ComponentResource {
  constructor(name: string, { apis }: { readonly apis: readonly string[] }, options?: ComponentResourceOptions) {
    super('tutti:infra:ProjectApis', name, {}, options);
    for (const api of apis)
      new Service(`${name}-${api}`, { service: `${api}.googleapis.com`, disableOnDestroy: false }, { parent: this });
    this.registerOutputs();
  }
}

/**
 * Declares all resources of a stack, grouped into components. For unsupported options, rejects with StackConfigError
 * before it declares any resource.
 */
export async function deploy(
  config: StackConfig,
  content: StackContent,
  hooks?: DeployHooks,
  options: ComponentResourceOptions = {},
): Promise<Deployment> {
  const missing = unsupportedOptions(config);
  if (missing.length > 0) throw new StackConfigError(missing);
  const place = (await hooks?.beforeChanges()) ?? requestPlaces.usual;
  const { project, runtime, keys } = config;
  const userNetwork = await findUserNetwork(config, options.parent);
  const foundation = layFoundation(config, content, options, userNetwork, place);
  const { placeOf, clusterNodes, cloudRun, plan, resources } =
    runtime.kind === 'gce'
      ? runOnMachines(foundation, runtime)
      : runOnPools(
          foundation,
          runtime,
          await findExistingNetwork(project, poolNetworkOf(config), options.parent),
          (await hooks?.beforePools()) ?? false,
          hooks?.beforeRevision,
        );
  const nodes = foundation.cluster.nodes.map((node): NodeOutput => {
    const keysSecret = keys === 'none' ? null : fullSecretName(project, keysSecretOf(node));
    return { id: node.id, role: node.role, region: node.region, ...placeOf(node), keysSecret };
  });
  const addressesOf = (kind: 'externalIp' | 'internalIp'): Output<string[]> =>
    output(nodes.map((node) => node[kind])).apply((known) => known.filter((address) => address !== null));
  const sources = {
    accounts: foundation.emailsByKey,
    addresses: addressesOf('externalIp'),
    internalAddresses: addressesOf('internalIp'),
  };
  foundation.startPlanAfter(grantsOf(content, sources));
  const where = {
    clusterNodes,
    network: userNetwork.network,
    plan: interpolate`gs://${foundation.configBucket}/${planObject}`,
    results: interpolate`gs://${foundation.resultsBucket}`,
  };
  const marker = foundation.plans.markDeployed(resources);
  const announced =
    plan &&
    resolveInputs({ generation: plan.generation }).then(({ unknowns }) => hooks?.afterRequest?.(unknowns.length > 0));
  // The generation keeps the outcome unknown in a preview that replaces the request.
  const outcome = all([foundation.resultsBucket, plan?.name, plan?.generation, marker.id, announced]).apply(
    async ([bucket, request = null]) => {
      const known = (await hooks?.afterChanges(bucket, request, (name) => foundation.plans.markWaking(name))) ?? null;
      return known === 'unknown' ? (unknown as unknown as TestOutcome) : known;
    },
  );
  const egress = content.plan?.egress ?? null;
  return {
    outputs: describeStack(config, foundation.cluster, { ...where, nodes, cloudRun, egress, outcome }),
    sources,
  };
}

/** Calls the user's function. If it forgot to return its resources, the plan would start too early. */
function grantsOf({ grants = () => [] }: StackContent, sources: LoadSources): Output<Resource[]> {
  return output(grants(sources)).apply((made: unknown) => {
    if (Array.isArray(made) && made.every((one) => Resource.isInstance(one))) return made;
    throw new RunError('grants: must return the list of the resources that it declares');
  });
}

interface StackFoundation extends Foundation {
  readonly plans: ConfigBucket;
  readonly emailsByKey: LoadSources['accounts'];
  /** The plan waits for this call, because the user's grants need the addresses that the runtime declares. */
  readonly startPlanAfter: (grants: Output<Resource[]>) => void;
}

/** Declares the APIs, service accounts, buckets and secrets, and the network of machines. */
function layFoundation(
  config: StackConfig,
  { plan, planValues, makeBundle }: StackContent,
  options: ComponentResourceOptions,
  userNetwork: UserNetwork,
  place: RequestPlace,
): StackFoundation {
  const bundle = config.deploy.kind === 'bundle' ? makeBundle() : null;
  const cluster = planCluster(config);
  const { prefix, labels, nodes } = cluster;
  const metrics = metricsNeeds(config, planValues.settings);
  const apis = [...apisOf(config), ...metrics.apis];
  const afterApis = { ...options, dependsOn: new ProjectApis(`${prefix}-apis`, { apis }, options) };
  const identities = new Identities(config.project, afterApis);
  const accounts = new Map(
    nodes.map(({ id, name, accountId }) => [
      id,
      config.serviceAccount !== undefined
        ? existingAccount(config.serviceAccount)
        : identities.create(name, {
            accountId,
            displayName: `tutti node ${id}`,
            roles: [...nodeRoles, ...metrics.roles],
            signsTokens: config.signTokens === true,
            monitoredProjects: config.monitoredProjects,
          }),
    ]),
  );
  const distinct = [...new Map(nodes.map((node) => [accountKeyOf(config, node), accounts.get(node.id)!]))];
  const members = new Map(distinct.map(([id, { member }]) => [id, member]));
  const bucketArgs = { location: config.bucketLocation, labels, members };
  const bucketName = configBucketOf(config);
  const liveBucket = liveBucketOf(bucketName);
  const settings = settingsOf(config, liveBucket);
  const plans = new ConfigBucket(`${prefix}-config`, { ...bucketArgs, bucketName, bundle, settings }, afterApis);
  const live = new LiveBucket(`${prefix}-live`, { ...bucketArgs, bucketName: liveBucket }, afterApis);
  const results = new ResultsBucket(`${prefix}-results`, { ...bucketArgs, keep: config.keepResults }, afterApis);
  const emails = distinct.map(([, { email }]) => email);
  const base = { config, cluster, options, afterApis, emails, userNetwork };
  const machineNetwork = config.runtime.kind === 'gce' ? connectMachines(base) : null;
  const credentials = createCredentials(config, cluster, planValues, members, afterApis, ({ id }) =>
    machineNetwork === null ? [] : [machineNetwork.addresses.get(id)!.internal],
  );
  const [granted, startPlanAfter] = deferredOutput<Resource[]>();
  return {
    ...base,
    machineNetwork,
    identities,
    accounts,
    emailsByKey: Object.fromEntries(distinct.map(([key, account]) => [key, identities.propagatedEmailOf(account)])),
    startPlanAfter,
    bucketArgs,
    plans,
    configBucket: plans.bucketName,
    resultsBucket: results.bucketName,
    image: config.deploy.kind === 'image' ? config.deploy.image : nodeImageName,
    bundle: bundle === null ? null : `${bucketName}/${bundle.name}`,
    hasSecrets: credentials !== null,
    settingsVersion: credentials?.settingsVersion ?? null,
    needed: [...identities.created, ...plans.forNodes, results, live, ...(credentials?.secrets ?? [])],
    setupOf: (node) => {
      const setup = { node, nodes, configBucket: bucketName, planObject, secrets: credentials?.namesOf(node) ?? null };
      return all([results.bucketName, derived(config.settings)]).apply(([resultsBucket]) => ({
        ...setup,
        resultsBucket,
        given: withRoles(metrics.given, config),
      }));
    },
    requestTest: (after) => {
      const needed = all([granted, credentials?.delivered]).apply(([grants]) => [...after, ...grants]);
      return plan === null ? null : plans.requestTest({ ...plan, triggers: triggersOf(config) }, place, needed);
    },
  };
}

/** Returns what the stack tells its nodes. The lists are sorted, so that another order changes no resource. */
export const settingsOf = (config: StackConfig, liveBucket: string): StackSettings => ({
  profile: config.profile ?? null,
  uploadProfile: config.uploadProfile ?? null,
  variables: Object.fromEntries(overridesOf(config).var ?? []),
  ...(config.uploadVariables !== undefined && { uploadVariables: config.uploadVariables }),
  regions: config.regions.toSorted(),
  hasPlan: config.plan !== undefined,
  liveBucket,
  ...(config.runtime.kind === 'gce'
    ? { maxRunSecs: maxRunSecs(config.runtime) }
    : { stopsAtUnixMs: Date.now() + maxRunSecs(config.runtime) * 1000 }),
  ...(sleepsWhenIdle(config.runtime) && { idleMinutes: config.runtime.idleMinutes }),
});
