import { idsAt, named, replacedBy, selfLink } from './gcp-network.ts';
import type { Context, ResourceKind, Rule } from './resource-kind.ts';
import { textOf, textsAt, type Values } from './values.ts';

const registry = 'https://registry.terraform.io/providers/hashicorp/google/latest/docs/resources';
const runDocs = 'https://cloud.google.com/run/docs';
const natDocs = `${registry}/compute_router_nat`;
const jobDocs = `${registry}/cloud_scheduler_job`;

const accountsAt = ({ project, inputs }: Context, path: string): readonly string[] =>
  textsAt(inputs, path).map((email) => `projects/${project}/serviceAccounts/${email}`);
const subnetsOf = (inputs: Values): readonly string[] =>
  idsAt({ inputs }, 'template.vpcAccess.networkInterfaces.subnetwork');
const inRegion = ({ project, inputs }: Omit<Context, 'id'>): string =>
  `projects/${project}/regions/${textOf(inputs, 'region')}`;

const serviceOf = ({ project, inputs }: Omit<Context, 'id'>): string =>
  `projects/${project}/locations/${textOf(inputs, 'location')}/services/${textOf(inputs, 'name')}`;

/** A worker pool or a service. `collection` is its part of an id. */
function containerKind(module: string, docs: string, collection: string, rules: readonly Rule[]): ResourceKind {
  return {
    module: `cloudrunv2/${module}`,
    docs,
    api: 'run.googleapis.com',
    autonamed: 'name',
    uses: (context) => [...subnetsOf(context.inputs), ...accountsAt(context, 'template.serviceAccount')],
    holds: subnetsOf,
    hasRevisions: true,
    storesFailedUpdate: true,
    locations: (inputs) => [textOf(inputs, 'location')],
    rules: [
      { at: 'name', matches: /^[a-z]([-a-z0-9]{0,47}[a-z0-9])?$/, docs: `${runDocs}/deploy-worker-pools` },
      { at: 'template.containers.resources.limits.cpu', matches: /^[12468]$/, docs },
      { at: 'template.vpcAccess.egress', matches: /^(ALL_TRAFFIC|PRIVATE_RANGES_ONLY)$/, docs },
      ...rules,
      ...replacedBy(`${docs}#argument-reference`, 'name', 'location', 'project'),
    ],
    id: ({ project, inputs }) =>
      `projects/${project}/locations/${textOf(inputs, 'location')}/${collection}/${textOf(inputs, 'name')}`,
    computed: { project: ({ project }) => project },
    // It is on unless the program turns it off.
    deletionProblem: ({ deletionProtection }) => (deletionProtection === false ? null : 'deletion protection is on'),
  };
}

const notReserved = (names: RegExp): Rule => ({
  at: 'template.containers.envs.name',
  matches: new RegExp(`^(?!(${names.source})$)`),
  docs: `${runDocs}/container-contract#env-vars`,
});

/** Cloud Run, and what a stack needs only there. */
export const gcpRun: Readonly<Record<string, ResourceKind>> = {
  'gcp:cloudrunv2/workerPool:WorkerPool': containerKind(
    'workerPool',
    `${registry}/cloud_run_v2_worker_pool`,
    'workerPools',
    [notReserved(/CLOUD_RUN_\w+/)],
  ),
  'gcp:cloudrunv2/service:Service': {
    ...containerKind('service', `${registry}/cloud_run_v2_service`, 'services', [notReserved(/PORT|K_\w+/)]),
    computed: {
      project: ({ project }) => project,
      uri: ({ inputs }) => `https://${textOf(inputs, 'name')}.a.run.app`,
    },
    lookup: 'gcp:cloudrunv2/getService:getService',
    lookedUp: ({ template, ...others }) => ({ ...others, templates: [template!] }),
  },
  'gcp:cloudrunv2/serviceIamMember:ServiceIamMember': {
    module: 'cloudrunv2/serviceIamMember',
    docs: `${registry}/cloud_run_v2_service_iam`,
    uses: (context) => [serviceOf(context)],
    rules: replacedBy(`${registry}/cloud_run_v2_service_iam`, 'name', 'location', 'role', 'member'),
    id: (context) => [serviceOf(context), textOf(context.inputs, 'role'), textOf(context.inputs, 'member')].join('/'),
    computed: {},
  },
  'gcp:serviceaccount/iAMMember:IAMMember': {
    module: 'serviceaccount/iammember',
    docs: `${registry}/google_service_account_iam`,
    uses: ({ inputs }) => [textOf(inputs, 'serviceAccountId')],
    rules: replacedBy(`${registry}/google_service_account_iam`, 'serviceAccountId', 'role', 'member'),
    id: ({ inputs }) => ['serviceAccountId', 'role', 'member'].map((name) => textOf(inputs, name)).join('/'),
    computed: {},
  },
  'gcp:cloudscheduler/job:Job': {
    module: 'cloudscheduler/job',
    docs: jobDocs,
    api: 'cloudscheduler.googleapis.com',
    storesFailedUpdate: true,
    autonamed: 'name',
    uses: (context) =>
      ['oauth', 'oidc'].flatMap((kind) => accountsAt(context, `httpTarget.${kind}Token.serviceAccountEmail`)),
    locations: (inputs) => [textOf(inputs, 'region')],
    rules: [
      { at: 'schedule', matches: /^(\S+ ){4}\S+$/, docs: `${jobDocs}#schedule-1` },
      { at: 'retryConfig.retryCount', matches: /^[0-5]$/, docs: `${jobDocs}#retry_count-1` },
      { oneOf: ['httpTarget', 'pubsubTarget', 'appEngineHttpTarget'], docs: jobDocs },
      ...replacedBy(`${jobDocs}#argument-reference`, 'name', 'region', 'project'),
    ],
    id: ({ project, inputs }) =>
      `projects/${project}/locations/${textOf(inputs, 'region')}/jobs/${textOf(inputs, 'name')}`,
    computed: {},
  },
  'gcp:compute/router:Router': {
    module: 'compute/router',
    docs: `${registry}/compute_router`,
    api: 'compute.googleapis.com',
    autonamed: 'name',
    uses: (context) => idsAt(context, 'network'),
    rules: [
      named(`${registry}/compute_router`),
      ...replacedBy(`${registry}/compute_router`, 'name', 'region', 'network'),
    ],
    id: (context) => `${inRegion(context)}/routers/${textOf(context.inputs, 'name')}`,
    computed: { selfLink },
  },
  'gcp:compute/routerNat:RouterNat': {
    module: 'compute/routerNat',
    docs: natDocs,
    api: 'compute.googleapis.com',
    autonamed: 'name',
    uses: (context) => [
      `${inRegion(context)}/routers/${textOf(context.inputs, 'router')}`,
      ...idsAt(context, 'natIps'),
      ...idsAt(context, 'subnetworks.name'),
    ],
    rules: [named(natDocs), { unordered: 'natIps', docs: natDocs }, ...replacedBy(natDocs, 'name', 'region', 'router')],
    id: ({ project, inputs }) =>
      [project, ...['region', 'router', 'name'].map((name) => textOf(inputs, name))].join('/'),
    computed: {},
  },
};
