import { all, type Resource } from '@pulumi/pulumi';
import { cloudInit } from '../boot/cloud-init.ts';
import { credentialsMount, syncSettings } from '../boot/credentials.ts';
import { asLines, machineSettings } from '../boot/settings.ts';
import { Founding, foundersObject } from '../components/buckets.ts';
import { ImageReaders } from '../components/image-readers.ts';
import { ImageMirror } from '../components/image-mirror.ts';
import { NodeVm } from '../components/node-vm.ts';
import { Waker, wakerProjectRoles } from '../components/waker.ts';
import { isSpot } from '../plan/machines.ts';
import { schedulerRegionOf } from '../plan/regions.ts';
import { type GceRuntime, maxRunSecs, sleepsWhenIdle } from '../plan/runtime.ts';
import { mirroredImage, needsMirror, registryOf } from '../plan/registry.ts';
import type { Foundation, RunningNodes } from './runtime.ts';

/** Declares a machine of Compute Engine for each node. */
export function runOnMachines(foundation: Foundation, runtime: GceRuntime): RunningNodes {
  const { cluster, config, options, accounts, bundle, hasSecrets, needed, setupOf } = foundation;
  const { prefix, nodes } = cluster;
  const network = foundation.machineNetwork!;
  const { addresses, clusterNodes, founders, tags } = network;
  const { image, readers } = provideImage(foundation);
  const userData = cloudInit({
    image,
    isBundled: bundle !== null,
    registryHost: registryOf(image)?.host ?? null,
    hasCredentials: hasSecrets,
    isInUserNetwork: config.network !== undefined,
  });
  const machines = nodes.map((node) => {
    const own = addresses.get(node.id)!;
    const setup = setupOf(node);
    return new NodeVm(
      node.name,
      {
        node,
        isZoneForced: config.nodeZones?.[node.id] !== undefined,
        machineType: runtime.machineType,
        isSpot: isSpot(runtime, node),
        dataDiskGib: runtime.dataDiskGib,
        maxRunSecs: maxRunSecs(runtime),
        addresses: own,
        tags,
        serviceAccount: accounts.get(node.id)!.email,
        userData,
        settings: all([setup, own.internal]).apply(([known, internalIp]) =>
          asLines(machineSettings({ ...known, node: { ...node, internalIp } }, foundersObject)),
        ),
        credentials: hasSecrets
          ? setup.apply(({ secrets }) => asLines(syncSettings(secrets!, credentialsMount)))
          : null,
        clusterNodes,
        bundle,
      },
      { ...options, dependsOn: [...network.needed, ...readers, ...needed] },
    );
  });
  const plan = foundation.requestTest(machines);
  const resources = plan === null ? machines : [...machines, plan];
  const founding = new Founding(
    `${prefix}-founding`,
    { bucket: foundation.configBucket, founders, needed: resources },
    options,
  );
  return {
    resources: [...resources, founding, ...(sleepsWhenIdle(runtime) ? [declareWaker(foundation, machines)] : [])],
    plan,
    clusterNodes,
    placeOf: ({ id, name }) => {
      const { zone } = machines[nodes.findIndex((node) => node.id === id)]!;
      const { internal, external } = addresses.get(id)!;
      return { zone, instance: name, internalIp: internal, externalIp: external };
    },
    cloudRun: null,
  };
}

/** The waker gets its own account even if the nodes share an existing one, so that no node may start a machine. */
function declareWaker(foundation: Foundation, ofNodes: readonly NodeVm[]): Waker {
  const { cluster, config, configBucket, identities, options, resultsBucket } = foundation;
  const name = `${cluster.prefix}-waker`;
  const account = identities.create(name, { accountId: name, displayName: 'tutti waker', roles: wakerProjectRoles });
  const machines = new Map(cluster.nodes.map((node, at) => [node.name, ofNodes[at]!]));
  const region = schedulerRegionOf(config.bucketLocation);
  const args = {
    project: config.project,
    region,
    labels: cluster.labels,
    account,
    configBucket,
    resultsBucket,
    machines,
  };
  return new Waker(name, args, { ...options, dependsOn: [...identities.created] });
}

/** Returns the name under which the machines pull their image, and declares what lets them do so. */
function provideImage(foundation: Foundation): { readonly image: string; readonly readers: readonly Resource[] } {
  const { afterApis, bucketArgs, cluster, config, options } = foundation;
  const { labels, members } = bucketArgs;
  const isMirrored = needsMirror(config);
  const image = isMirrored ? mirroredImage(config, foundation.image) : foundation.image;
  const registry = registryOf(image);
  // An existing account may have access to the user's repository already, which a destroy would then revoke.
  if (registry === null || (config.serviceAccount !== undefined && !isMirrored)) return { image, readers: [] };
  const dependsOn = isMirrored ? [new ImageMirror(registry.repository, { registry, labels }, afterApis)] : [];
  return {
    image,
    readers: [new ImageReaders(`${cluster.prefix}-image`, { registry, members }, { ...options, dependsOn })],
  };
}
