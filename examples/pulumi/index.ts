// Deploys an image to a private staging service, tests it from inside its network, and promotes it if it passes.
import { Service } from '@pulumi/gcp/cloudrunv2/service.js';
import { ServiceIamMember } from '@pulumi/gcp/cloudrunv2/serviceIamMember.js';
import { Config, interpolate, RunError } from '@pulumi/pulumi';
import { LoadTest, servedImage } from 'tutti-cloud/pulumi';

const config = new Config();
const region = config.require('region');
const subnet = config.require('subnet');
// In the stack's file, the image would soon be out of date, and an update from a fresh checkout would bring it back.
const image = process.env.IMAGE;
if (!image) throw new RunError('set IMAGE to the image that this update is to deploy: IMAGE=... pulumi up');
// A pipeline sets this for each job, so that a repeated job rolls out and tests again.
const attempt = process.env.ATTEMPT || '1';

const service = new Service('shop', {
  location: region,
  ingress: 'INGRESS_TRAFFIC_INTERNAL_ONLY',
  deletionProtection: false,
  template: {
    containers: [{ image }],
    annotations: { attempt },
    // Requests from a Shared VPC count as internal only if the service is attached to that network.
    vpcAccess: { networkInterfaces: [{ subnetwork: subnet }] },
  },
});

// After a failed rollout, Cloud Run goes on serving the old image. This then fails the update before any test starts.
const staged = servedImage(service, image);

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
  revision: staged,
  triggers: [attempt],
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

const production = new Service('production', {
  location: region,
  ingress: 'INGRESS_TRAFFIC_INTERNAL_ONLY',
  deletionProtection: false,
  template: { containers: [{ image: test.passed.apply(() => staged) }], annotations: { attempt } },
});
// The update must not succeed while production still serves an older image.
servedImage(production, image);

export const { verdict, exitCode, report, verdictLink, verdictSummary } = test;
// For `tutti cloud status --cwd .` and other commands.
export const tutti = test.outputs;
