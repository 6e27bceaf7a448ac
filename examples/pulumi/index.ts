// Deploys an image to a private staging service, tests it from inside its network, and promotes it if it passes.
import { Service } from '@pulumi/gcp/cloudrunv2/service.js';
import { ServiceIamMember } from '@pulumi/gcp/cloudrunv2/serviceIamMember.js';
import { Config, interpolate } from '@pulumi/pulumi';
import { LoadTest } from 'tutti-cloud/pulumi';

const config = new Config();
const region = config.require('region');
const subnet = config.require('subnet');
const image = config.require('image');

const service = new Service('shop', {
  location: region,
  ingress: 'INGRESS_TRAFFIC_INTERNAL_ONLY',
  deletionProtection: false,
  template: {
    containers: [{ image }],
    // Requests from a Shared VPC count as internal only if the service is attached to that network.
    vpcAccess: { networkInterfaces: [{ subnetwork: subnet }] },
  },
});

const test = new LoadTest('checkout', {
  regions: [region],
  nodesPerRegion: 3,
  // The fourth node only sends load, so it may be a Spot machine.
  loadNodesPerRegion: 1,
  // Between deployments, the machines power off. The next test or upload wakes them.
  runtime: { kind: 'gce', spot: true, idleMinutes: 20, maxRunHours: 8 },
  // The subnet needs Private Google Access.
  network: { subnets: { [region]: subnet } },
  externalAddresses: false,

  plan: 'plan.yaml',
  variables: { site: service.uri },
  uploadVariables: true,
  // A pipeline sets `attempt`, so that a repeated job tests again.
  triggers: [image, service.latestReadyRevision, config.get('attempt') ?? '1'],
  label: service.latestReadyRevision.apply((name) => name.split('/').at(-1)!),
  baseline: 'lastPassed',
  strictBaseline: true,
  wait: true,

  // The nodes may send identity tokens to the service, and the service admits their accounts.
  settings: { PLAN_GOOGLE_AUDIENCES: service.uri },
  grants: ({ accounts }) =>
    Object.entries(accounts).map(
      ([node, email]) =>
        new ServiceIamMember(`invoker-${node}`, {
          name: service.name,
          location: region,
          role: 'roles/run.invoker',
          member: interpolate`serviceAccount:${email}`,
        }),
    ),
});

// The image comes from the tested service, because an update with --target may have left that service out.
const testedImage = service.template.apply(({ containers }) => containers![0]!.image);
new Service('production', {
  location: region,
  ingress: 'INGRESS_TRAFFIC_INTERNAL_ONLY',
  deletionProtection: false,
  template: { containers: [{ image: test.passed.apply(() => testedImage) }] },
});

export const { verdict, exitCode, report, verdictLink, verdictSummary } = test;
// For `tutti cloud status --cwd .` and other commands.
export const tutti = test.outputs;
