import { type Input, interpolate } from '@pulumi/pulumi';
import { cloudInit } from './boot/cloud-init.ts';
import { nodeImageName } from './boot/node-image.ts';
import { nodeSettings } from './boot/settings.ts';
import type { Bundle } from './bundle/bundle.ts';
import { ConfigBucket, planObject, ResultsBucket } from './components/buckets.ts';
import { Firewall } from './components/firewall.ts';
import { Founding, foundersObject } from './components/founding.ts';
import { Identity } from './components/identity.ts';
import { ImageReaders } from './components/image-readers.ts';
import { Network } from './components/network.ts';
import { NodeAddresses } from './components/node-addresses.ts';
import { NodeVm } from './components/node-vm.ts';
import { ProjectApis } from './components/project-apis.ts';
import { unsupportedOptions, StackConfigError } from './config/parse.ts';
import type { StackConfig } from './config/schema.ts';
import { describeStack, type NodeOutput, type Outputs } from './describe-stack.ts';
import { createCredentials } from './create-credentials.ts';
import { planCluster } from './plan/cluster-plan.ts';
import { registryOf } from './plan/registry.ts';
import { fullSecretName, keysSecretOf } from './plan/secrets.ts';
import { checkedEgress } from './plan-file.ts';

/**
 * Declares all resources of a stack, grouped into components. Throws StackConfigError before it declares any, for
 * unsupported options and for an invalid plan.
 */
export function deploy(config: StackConfig, planText: string, makeBundle: () => Bundle): Outputs {
  const missing = unsupportedOptions(config);
  if (missing.length > 0) throw new StackConfigError(missing);
  const egress = checkedEgress(config.plan, planText);
  const bundle = config.deploy.kind === 'bundle' ? makeBundle() : null;
  const cluster = planCluster(config);
  const { prefix, labels, nodes } = cluster;
  const { machineType, dataDiskGib, maxRunHours } = config.runtime;
  const afterApis = { dependsOn: new ProjectApis(`${prefix}-apis`) };
  const network = new Network(prefix, cluster, afterApis);
  const identities = new Map(
    nodes.map((node) => [node.id, new Identity(node.name, { project: config.project, node }, afterApis)]),
  );
  const firewall = new Firewall(prefix, {
    network: network.id,
    accounts: [...identities.values()].map(({ email }) => email),
  });
  const members = new Map([...identities].map(([id, { member }]) => [id, member]));
  const bucket = { location: config.bucketLocation, labels, members };
  const bucketName = `${config.project}-${prefix}-config`;
  const plans = new ConfigBucket(`${prefix}-config`, { ...bucket, bucketName, planText, bundle }, afterApis);
  const results = new ResultsBucket(`${prefix}-results`, { ...bucket, keep: config.keepResults }, afterApis);
  const credentials = createCredentials(config, cluster, members, afterApis);
  const { userData, readers } = prepareBoot(config, prefix, members, credentials !== null);
  const machines: NodeVm[] = [];
  const outputs = nodes.map((node): NodeOutput => {
    const subnet = network.subnets.get(node.region)!;
    const addresses = new NodeAddresses(node.name, { node, subnet }, afterApis);
    const settings = results.bucketName.apply((name) =>
      nodeSettings(
        node,
        { config: bucketName, planObject: planObject, foundersObject: foundersObject, results: name },
        credentials !== null,
      ),
    );
    const machine = new NodeVm(
      node.name,
      {
        node,
        machineType,
        dataDiskGib,
        maxRunHours,
        subnet,
        internalIp: addresses.internal,
        externalIp: addresses.external,
        serviceAccount: identities.get(node.id)!.email,
        userData,
        settings,
        credentials: credentials?.settingsOf(node) ?? null,
        clusterNodes: cluster.clusterNodes,
        bundle: bundle === null ? null : `${bucketName}/${bundle.name}`,
      },
      // A node that starts before it has its rights fails.
      { dependsOn: [firewall, plans, results, ...readers, ...(credentials?.secrets ?? [])] },
    );
    machines.push(machine);
    const { id, role, region, zone, name: instance } = node;
    const { internal: internalIp, external: externalIp } = addresses;
    const keysSecret = credentials === null ? null : fullSecretName(config.project, keysSecretOf(node));
    return { id, role, region, zone, instance, internalIp, externalIp, keysSecret };
  });
  new Founding(`${prefix}-founding`, { bucket: plans.bucketName, founders: cluster.founders, machines });
  const where = {
    plan: interpolate`gs://${plans.bucketName}/${planObject}`,
    results: interpolate`gs://${results.bucketName}`,
  };
  return describeStack(config, cluster, { ...where, nodes: outputs, egress });
}

/** Builds the boot configuration of the machines, and grants them access to the image if it is in Artifact Registry. */
function prepareBoot(
  { deploy }: StackConfig,
  prefix: string,
  members: ReadonlyMap<string, Input<string>>,
  hasCredentials: boolean,
): { readonly userData: string; readonly readers: readonly ImageReaders[] } {
  const isBundled = deploy.kind === 'bundle';
  const image = isBundled ? nodeImageName : deploy.image;
  const registry = registryOf(image);
  return {
    userData: cloudInit({ image, isBundled, registryHost: registry?.host ?? null, hasCredentials }),
    readers: registry === null ? [] : [new ImageReaders(`${prefix}-image`, { registry, members })],
  };
}
