import { beforeAll, describe, expect, it } from 'vitest';
import { cloudInit } from '../../../infra/src/boot/cloud-init.ts';
import { nodeImageName } from '../../../node/src/cli/temporary-cluster/node-image.ts';
import { outputsSchema } from '../../../infra/src/outputs.ts';
import { type ClusterPlan, clusterNodesOf, planCluster } from '../../../infra/src/plan/cluster-plan.ts';
import type { Graph, Registered } from './mock-engine.ts';
import { bundle, image, isMadeBefore, ofType, seven, stackOf, three, valuesOf } from './stack.ts';
import { violations } from '../../../infra/policy/rules.ts';
import { byDepth } from '../../support/depth.ts';

/** The component of each kind of resource. The program must not declare other kinds. */
const homes: Readonly<Record<string, string>> = {
  'gcp:projects/service:Service': 'ProjectApis',
  'gcp:compute/network:Network': 'Network',
  'gcp:compute/subnetwork:Subnetwork': 'Network',
  'gcp:compute/firewall:Firewall': 'Firewall',
  'gcp:serviceaccount/account:Account': 'Identity',
  'gcp:projects/iAMMember:IAMMember': 'Identity',
  'gcp:compute/address:Address': 'NodeAddresses',
  'gcp:compute/disk:Disk': 'NodeVm',
  'gcp:compute/instance:Instance': 'NodeVm',
  'gcp:artifactregistry/repositoryIamMember:RepositoryIamMember': 'ImageReaders',
  'tls:index/selfSignedCert:SelfSignedCert': 'Authority',
  'tls:index/certRequest:CertRequest': 'NodeKeys',
  'tls:index/locallySignedCert:LocallySignedCert': 'NodeKeys',
};
/** The kinds of resources of which each node has one, and the API token another. */
const ofSecrets = [
  'gcp:secretmanager/secret:Secret',
  'gcp:secretmanager/secretVersion:SecretVersion',
  'gcp:secretmanager/secretIamMember:SecretIamMember',
  'tls:index/privateKey:PrivateKey',
];
const inEitherBucket = ['gcp:storage/bucket:Bucket', 'gcp:storage/bucketIAMMember:BucketIAMMember'];
const object = 'gcp:storage/bucketObject:BucketObject';

const shapes = [
  [3, three, 1],
  [1, ['europe-west1'], 3],
  [7, seven, 1],
] as const;

describe.each(shapes.slice(0, byDepth({ quick: 1, all: 3, soak: 3 })))(
  'a stack of %d region(s)',
  (_, regions, nodesPerRegion) => {
    let graph: Graph;
    let plan: ClusterPlan;
    beforeAll(async () => {
      graph = await stackOf(valuesOf(regions, nodesPerRegion));
      plan = planCluster({ stack: 'dev', regions, nodesPerRegion, loadNodesPerRegion: 0 });
    });

    it('has every resource in the right component, under a unique name', () => {
      for (const { type, parent } of graph.resources) {
        if (type.startsWith('tutti:infra:')) expect([type, parent]).toEqual([type, null]);
        else if (type === object) expect(parent).toMatch(/^tutti:infra:(ConfigBucket|Founding)$/);
        else if (inEitherBucket.includes(type)) expect(parent).toMatch(/^tutti:infra:(Config|Live|Results)Bucket$/);
        else if (ofSecrets.includes(type))
          expect(parent).toMatch(/^tutti:infra:(Authority|NodeKeys|ApiToken|PlanValues)$/);
        else expect([type, parent]).toEqual([type, `tutti:infra:${homes[type] ?? 'no component'}`]);
      }
      expect(new Set(graph.resources.map(({ type, name }) => `${type} ${name}`)).size).toBe(graph.resources.length);
    });

    it('gives every machine its own addresses, subnet, account, disk and settings, and all machines the same list of nodes', () => {
      for (const node of plan.nodes) {
        const { inputs } = ofType(graph, 'compute/instance:Instance').find(({ name }) => name === node.name)!;
        expect(inputs).toMatchObject({
          name: node.name,
          zone: node.zone,
          attachedDisks: [{ source: `link of ${node.name}-data`, deviceName: 'tutti-data' }],
          networkInterfaces: [
            {
              subnetwork: `id of tutti-dev-${node.region}`,
              networkIp: node.internalIp,
              accessConfigs: [{ natIp: `external address of ${node.name}-external` }],
            },
          ],
          serviceAccount: { email: `${node.accountId}@my-project.iam.gserviceaccount.com`, scopes: ['cloud-platform'] },
          scheduling: { maxRunDuration: { seconds: 86_400 }, instanceTerminationAction: 'STOP' },
          shieldedInstanceConfig: { enableSecureBoot: true, enableVtpm: true, enableIntegrityMonitoring: true },
          metadata: {
            'user-data': cloudInit({ image, isBundled: false, registryHost: null, hasCredentials: true }),
            'tutti-credentials': expect.stringContaining(`=projects/my-project/secrets/${node.name}-keys\n`) as unknown,
            'cluster-nodes': clusterNodesOf(plan.nodes),
            'tutti-settings': expect.stringMatching(
              `^CLUSTER_NODE_ID=${node.id}\n[^]*GCS_RESULTS_BUCKET=tutti-dev-results-1a2b3c4\n[^]*=gs://my-project-tutti-dev-config/founders.txt\n`,
            ) as unknown,
            'enable-oslogin': 'TRUE',
          },
        });
        // The provider replaces the machine when this changes.
        expect(inputs).not.toHaveProperty('metadataStartupScript');
      }
      expect(graph.outputs.clusterNodes).toBe(clusterNodesOf(plan.nodes));
      expect((graph.outputs.nodes as unknown[]).length).toBe(plan.nodes.length);
    });

    it('breaks no rule of the policy pack', () => {
      const found = graph.resources.flatMap(({ type, name, inputs }) =>
        violations({ type, name, props: inputs }).map((text) => `${type} ${name}: ${text}`),
      );
      expect(found).toEqual([]);
      expect(graph.resources.length).toBeGreaterThan(30);
    });

    it('has exactly the outputs that scripts/cloud reads', () => {
      expect(outputsSchema.strict().parse(graph.outputs)).toEqual(graph.outputs);
      expect(graph.outputs).toMatchObject({
        project: 'my-project',
        stack: 'dev',
        results: 'gs://tutti-dev-results-1a2b3c4',
        apiToken: 'projects/my-project/secrets/tutti-dev-api-token',
        next: 'tutti cloud result --wait --test --stack dev',
        keys: 'state',
      });
    });

    it('admits only the service accounts of the nodes on one port, and SSH through Identity-Aware Proxy', () => {
      const emails = plan.nodes.map(({ accountId }) => `${accountId}@my-project.iam.gserviceaccount.com`);
      const rules = ofType(graph, 'compute/firewall:Firewall').map(({ inputs }) => inputs);
      const network = { network: 'id of tutti-dev', direction: 'INGRESS', targetServiceAccounts: emails };
      expect(rules).toEqual([
        { ...network, priority: 65_000, denies: [{ protocol: 'all' }], sourceRanges: ['0.0.0.0/0'] },
        {
          ...network,
          allows: [{ protocol: 'tcp', ports: ['7000'] }],
          sourceServiceAccounts: emails,
        },
        { ...network, allows: [{ protocol: 'tcp', ports: ['22'] }], sourceRanges: ['35.235.240.0/20'] },
      ]);
    });

    it('grants every service account exactly eight roles, before its machine starts', () => {
      const rights = graph.resources.filter(({ type }) => /IAMMember$/i.test(type));
      for (const { accountId, name } of plan.nodes) {
        const own = rights.filter(
          ({ inputs }) => inputs.member === `serviceAccount:${accountId}@my-project.iam.gserviceaccount.com`,
        );
        expect(
          own.map(({ inputs }) => [inputs.role, inputs.bucket ?? inputs.project ?? inputs.secretId]).sort(),
        ).toEqual(
          [
            ['roles/logging.logWriter', 'my-project'],
            ['roles/monitoring.metricWriter', 'my-project'],
            ['roles/secretmanager.secretAccessor', 'id of tutti-dev-api-token'],
            ['roles/secretmanager.secretAccessor', `id of ${name}-keys`],
            ['roles/secretmanager.secretAccessor', 'id of tutti-dev-plan-values'],
            ['roles/storage.objectCreator', 'tutti-dev-results-1a2b3c4'],
            ['roles/storage.objectUser', 'my-project-tutti-dev-live'],
            ['roles/storage.objectViewer', 'my-project-tutti-dev-config'],
          ].sort(),
        );
      }
      expect(rights).toHaveLength(8 * plan.nodes.length);
      isMadeBefore(rights, ofType(graph, 'compute/instance:Instance'));
    });

    it('creates keys, token and firewall before a machine, and deletes a machine or address before its replacement is created', () => {
      const machines = ofType(graph, 'compute/instance:Instance');
      const first = [
        ofType(graph, 'secretmanager/secretVersion:SecretVersion'),
        ofType(graph, 'compute/firewall:Firewall'),
      ];
      for (const needed of first) isMadeBefore(needed, machines);
      for (const { isDeletedFirst } of [...machines, ...ofType(graph, 'compute/address:Address')])
        expect(isDeletedFirst).toBe(true);
    });

    it('also runs in a preview, where computed values are unknown', async () => {
      const { resources } = await stackOf(valuesOf(regions, nodesPerRegion), { preview: true });
      expect(resources).toHaveLength(graph.resources.length);
    });
  },
);

describe('the buckets', () => {
  it('are private, and the results bucket is kept unless keepResults is false', async () => {
    for (const keep of [true, false]) {
      const graph = await stackOf({ ...valuesOf(three), keepResults: String(keep) });
      const [plans, live, results] = ofType(graph, 'storage/bucket:Bucket');
      for (const { inputs } of [plans!, live!, results!])
        expect(inputs).toMatchObject({
          uniformBucketLevelAccess: true,
          publicAccessPrevention: 'enforced',
          location: 'US',
        });
      expect([plans!.isRetained, plans!.inputs.forceDestroy]).toEqual([false, true]);
      // Earlier plans are kept as versions.
      expect(plans!.inputs.versioning).toEqual({ enabled: true });
      expect([results!.isRetained, results!.inputs.forceDestroy]).toEqual([keep, !keep]);
      // A fixed name would be taken if the bucket was kept before.
      expect(results!.inputs).not.toHaveProperty('name');
    }
  });
});

describe('a fourth region', () => {
  it('changes only the metadata of existing machines and the firewall', { tags: 'long' }, async () => {
    const mayChange = (one: Registered): object => {
      const { metadata, sourceServiceAccounts, targetServiceAccounts, ...inputs } = one.inputs;
      // The real engine ignores changes to the founders (see below), but the mock does not.
      if (one.name === 'tutti-dev-founding-list') delete inputs.content;
      // The stack's settings list the regions.
      if (one.name === 'tutti-dev-config-profiles') delete inputs.content;
      const lists = [metadata, sourceServiceAccounts, targetServiceAccounts].map((value) => value !== undefined);
      return {
        ...one,
        askedAt: 0,
        madeAt: 0,
        inputs,
        lists,
        userData: (metadata as Record<string, string> | undefined)?.['user-data'],
      };
    };
    const before = await stackOf(valuesOf(three));
    const after = await stackOf(valuesOf([three[0]!, 'us-west1', ...three.slice(1)]));
    const later = after.resources.map(mayChange);
    for (const one of before.resources) expect(later).toContainEqual(mayChange(one));
    expect(after.resources.length).toBeGreaterThan(before.resources.length);
  });
});

describe('an image in Artifact Registry of the project', () => {
  it('is readable for the nodes before they start, and no other repository is', async () => {
    const own = `europe-docker.pkg.dev/my-project/images/tutti@sha256:${'0'.repeat(64)}`;
    const graph = await stackOf({ ...valuesOf(three), deploy: JSON.stringify({ kind: 'image', image: own }) });
    const rights = ofType(graph, 'artifactregistry/repositoryIamMember:RepositoryIamMember');
    expect(rights).toHaveLength(3);
    for (const { inputs, parent } of rights) {
      const where = { project: 'my-project', location: 'europe', repository: 'images' };
      expect(inputs).toMatchObject({ ...where, role: 'roles/artifactregistry.reader' });
      expect(parent).toBe('tutti:infra:ImageReaders');
    }
    const machines = ofType(graph, 'compute/instance:Instance');
    expect(Math.min(...machines.map(({ askedAt }) => askedAt))).toBeGreaterThan(
      Math.max(...rights.map(({ madeAt }) => madeAt)),
    );
    for (const { inputs } of machines)
      expect((inputs.metadata as Record<string, string>)['user-data']).toContain('europe-docker.pkg.dev":"gcr"');
  });
});

describe('the founders', () => {
  it('are the voters, written once all machines exist', async () => {
    const graph = await stackOf({ ...valuesOf(three), loadNodesPerRegion: '2' });
    const founders = 'asia-northeast1-1=10.67.0.10:7000,europe-west1-1=10.80.0.10:7000,us-central1-1=10.97.0.10:7000';
    const list = graph.resources.find(({ name }) => name === 'tutti-dev-founding-list')!;
    expect(list.inputs).toMatchObject({ name: 'founders.txt', content: expect.anything() as unknown });
    expect(JSON.stringify(list.inputs.content)).toContain(JSON.stringify(`${founders}\n`));
    expect(list.ignored).toEqual(['content']);
    const machines = ofType(graph, 'compute/instance:Instance');
    expect(machines).toHaveLength(9);
    expect(list.askedAt).toBeGreaterThan(Math.max(...machines.map(({ madeAt }) => madeAt)));
  });
});

describe('load-only nodes', () => {
  it('have everything that a node has, and each firewall rule names ten accounts', { tags: 'long' }, async () => {
    const graph = await stackOf({ ...valuesOf(three), loadNodesPerRegion: '3' });
    const rules = ofType(graph, 'compute/firewall:Firewall').flatMap(({ name, inputs }) =>
      name.includes('raft')
        ? [[name, ...[inputs.targetServiceAccounts, inputs.sourceRanges].map((list) => (list as string[]).length)]]
        : [],
    );
    expect(rules).toEqual([
      ['tutti-dev-raft', 10, 12],
      ['tutti-dev-raft-2', 2, 12],
    ]);
    const roles = ofType(graph, 'compute/instance:Instance').map(
      ({ inputs }) => /CLUSTER_ROLE=(\w+)/.exec((inputs.metadata as Record<string, string>)['tutti-settings']!)![1],
    );
    expect(roles.filter((role) => role === 'learner')).toHaveLength(9);
  });
});

describe('the bundle', () => {
  it('is an object in the config bucket, and a new build changes only it and the attribute that names it', async () => {
    const graph = await stackOf({ ...valuesOf(three), deploy: JSON.stringify({ kind: 'bundle' }) });
    const uploaded = graph.resources.find(({ name }) => name === `tutti-dev-config-${bundle.name.slice(0, 15)}`)!;
    expect(uploaded.inputs).toMatchObject({ name: bundle.name, contentType: 'application/gzip' });
    for (const { inputs, askedAt } of ofType(graph, 'compute/instance:Instance')) {
      expect(inputs.metadata).toMatchObject({
        'tutti-bundle': `my-project-tutti-dev-config/${bundle.name}`,
        'user-data': cloudInit({ image: nodeImageName, isBundled: true, registryHost: null, hasCredentials: true }),
      });
      expect(askedAt).toBeGreaterThan(uploaded.madeAt);
    }
    expect(nodeImageName).toMatch(/^docker\.io\/library\/node:24\.\d+\.\d+-bookworm-slim@sha256:[0-9a-f]{64}$/);
  });
});
