import { createHash } from 'node:crypto';
import { all, interpolate, type Output, type Resource } from '@pulumi/pulumi';
import { healthObject } from '../../../node/src/for-infra/nodes.ts';
import { launcherProgram } from '../boot/launcher.ts';
import { poolSettings } from '../boot/settings.ts';
import { type Container, containerOf } from '../components/cloud-run/container.ts';
import { DiscoveryBucket, discoveryBucketOf } from '../components/cloud-run/discovery-bucket.ts';
import { allowStopping, NodePool, type PoolStop } from '../components/cloud-run/node-pool.ts';
import { type ExistingNetwork, PoolNetwork } from '../components/cloud-run/pool-network.ts';
import { Relay } from '../components/cloud-run/relay.ts';
import { ImageReaders } from '../components/image-readers.ts';
import { type CloudRunRuntime, maxRunSecs } from '../plan/runtime.ts';
import { poolNameOf, poolNetworkOf } from '../plan/pool-network.ts';
import { schedulerRegionOf } from '../plan/regions.ts';
import { registryOf } from '../plan/registry.ts';
import type { Foundation, RevisionCheck, RunningNodes } from './runtime.ts';

const minuteMs = 60_000;

/**
 * Declares the network, a Cloud Run worker pool for each node, the discovery bucket, and the relay. Google's documentation
 * does not confirm that a pool accepts the variable PORT, that other regions reach it on two ports, or that its CPU limit
 * leaves heartbeats on time, so suspect these first if a real cluster does not form or keeps electing.
 */
export function runOnPools(
  foundation: Foundation,
  runtime: CloudRunRuntime,
  existing: ExistingNetwork,
  isWaking: boolean,
  checkRevision?: RevisionCheck,
): RunningNodes {
  const { config, cluster, options, afterApis, identities, accounts, image, bundle, needed, setupOf } = foundation;
  const { project } = config;
  const { prefix, labels, nodes } = cluster;
  const planned = poolNetworkOf(config);
  const reserved = foundation.userNetwork.addresses;
  const network = new PoolNetwork(planned.name, { planned, existing, nodes, reserved }, afterApis);
  const relay = { service: `${prefix}-relay`, region: planned.relaySubnet.region };
  const relayIdentity = { accountId: relay.service, displayName: 'tutti relay', roles: [] };
  const relayAccount = identities.create(relay.service, relayIdentity);

  const bucketName = discoveryBucketOf(config);
  const containers = nodes.map((node) =>
    all([setupOf(node), foundation.settingsVersion]).apply(([setup, version]) => {
      const variables = {
        ...poolSettings(setup, runtime, bucketName),
        ...(bundle !== null && { TUTTI_BUNDLE: bundle }),
        // A node reads its settings only when it starts, so a new version has to replace the instances.
        ...(version !== null && { TUTTI_SETTINGS_VERSION: version }),
      };
      return containerOf(image, launcherProgram, variables);
    }),
  );
  const shared = config.serviceAccount === undefined ? null : accounts.get(nodes[0]!.id)!;
  const digest = digestOf(containers, runtime, shared === null ? [] : [shared.email]).apply(async (known) => {
    if (!isWaking) await checkRevision?.(bucketName, known);
    return known;
  });
  const discovery = new DiscoveryBucket(
    `${prefix}-nodes`,
    { ...foundation.bucketArgs, bucketName, relay: relayAccount.member, digest, isWaking },
    afterApis,
  );
  const { clusterId } = discovery;
  const dependsOn = [network, discovery, ...needed];
  const health = interpolate`${bucketName}/${clusterId.apply(healthObject)}`;
  const ofRelay = { region: relay.region, network: network.id, subnet: network.relaySubnet, labels, health };
  // A component gets its URN once all its dependencies exist. The pools have the same dependencies as the relay, so
  // `ready` resolves when they can be created.
  const { urn: ready } = new Relay(
    relay.service,
    { ...ofRelay, serviceAccount: relayAccount.email },
    { ...options, dependsOn },
  );
  const { stop, rights } = planStop(foundation, runtime, ready);
  const sharedGrant = shared && allowStopping(`${prefix}-nodes`, shared, stop, options);
  const pools = nodes.map((node, index) => {
    const container = all([containers[index]!, clusterId]).apply(([own, value]) => ({
      ...own,
      envs: [...own.envs, { name: 'CLUSTER_ID', value }],
    }));
    const place = { network: network.id, subnet: network.subnets.get(node.region)! };
    const args = { project, node, runtime, account: accounts.get(node.id)!, container, ...place, stop, sharedGrant };
    return new NodePool(node.name, args, { ...options, dependsOn: [...dependsOn, ...rights] });
  });
  // Before the pools have changed, the old cluster would start the test, and the run would be lost with that cluster.
  const plan = foundation.requestTest(pools);

  return {
    resources: plan === null ? pools : [...pools, plan],
    plan,
    // Nodes on Cloud Run have no fixed addresses.
    clusterNodes: '',
    placeOf: (node) => ({
      zone: node.region,
      instance: poolNameOf(node),
      internalIp: null,
      externalIp: network.addresses.get(node.id)!,
    }),
    cloudRun: all([health, stop.at]).apply(([path, stopsAt]) => ({
      health: `gs://${path}`,
      relay,
      network: planned.name,
      subnets: [...planned.subnets, planned.relaySubnet].map(({ name, region }) => ({ name, region })),
      stopsAt,
    })),
  };
}

/**
 * Creates the account that stops the pools. The time limit starts only once the account exists and the stack is `ready`
 * for the pools, because getting there may take longer than the limit.
 */
function planStop(
  { config, cluster, options, identities, image }: Foundation,
  runtime: CloudRunRuntime,
  ready: Output<string>,
): { readonly stop: PoolStop; readonly rights: readonly Resource[] } {
  const accountId = `${cluster.prefix}-stop`;
  // The role is granted on the project. A role on a pool could only be granted after the pool exists, and an `up` that
  // fails in between would leave the pool running forever.
  const roles = ['roles/run.developer'];
  const account = identities.create(accountId, { accountId, displayName: 'stops the pools of tutti', roles });
  // Changing a pool requires the permission to read its image. The pools themselves pull it through Google's service
  // agent.
  const registry = registryOf(image);
  const members = new Map([['stop', account.member]]);
  const readers =
    registry === null ? [] : [new ImageReaders(`${cluster.prefix}-image`, { registry, members }, options)];
  const at = all([account.email, ready]).apply(() => {
    const endMs = Date.now() + maxRunSecs(runtime) * 1000;
    return new Date(Math.ceil(endMs / minuteMs) * minuteMs).toISOString();
  });
  const stop = { at, account, region: schedulerRegionOf(config.bucketLocation) };
  return { stop, rights: [...identities.created, ...readers] };
}

/** Covers everything whose change makes Cloud Run replace instances, but not the time limit or the order of regions. */
function digestOf(
  containers: readonly Output<Container>[],
  runtime: CloudRunRuntime,
  existingAccounts: readonly Output<string>[],
): Output<string> {
  const { cpu, memoryGib, generation } = runtime;
  return all([all([...containers]), all([...existingAccounts])]).apply(([known, emails]) => {
    const texts = known.map((container) => JSON.stringify(container)).sort();
    return createHash('sha256')
      .update(JSON.stringify([cpu, memoryGib, generation, texts, ...emails]))
      .digest('hex');
  });
}
