import { Disk } from '@pulumi/gcp/compute/disk.js';
import { Instance } from '@pulumi/gcp/compute/instance.js';
import { ComponentResource, type ComponentResourceOptions, type Input, type Output } from '@pulumi/pulumi';
import { baseFormat } from '../../../node/src/for-infra/nodes.ts';
import { dataDeviceName } from '../boot/scripts.ts';
import { bootDiskGib } from '../plan/cost.ts';
import type { PlannedNode } from '../plan/cluster-plan.ts';
import { deployedTypeLabel, formatLabel, machineSpecOf } from '../plan/machines.ts';
import type { NodeAddresses } from './node-addresses.ts';

/** The provider requires these fields together. A preempted machine stops, and keeps its disks and addresses. */
const spotScheduling = {
  provisioningModel: 'SPOT',
  preemptible: true,
  automaticRestart: false,
  onHostMaintenance: 'TERMINATE',
};

export interface NodeVmArgs {
  readonly node: PlannedNode;
  /** Whether the node goes to its planned zone even if that replaces its disk. */
  readonly isZoneForced: boolean;
  readonly machineType: string;
  readonly isSpot: boolean;
  readonly dataDiskGib: number;
  readonly maxRunSecs: number;
  readonly addresses: NodeAddresses;
  readonly tags: readonly string[];
  readonly serviceAccount: Input<string>;
  /** The cloud-init document, the same for all nodes. */
  readonly userData: string;
  readonly settings: Input<string>;
  /** The value of `tutti-credentials`; null without secrets. */
  readonly credentials: Input<string> | null;
  readonly clusterNodes: Input<string>;
  /** The bundle that the node runs after its next start, as BUCKET/OBJECT; null if the image contains the node. */
  readonly bundle: string | null;
}

/**
 * The machine of one node, with a separate disk for the Raft log. All settings of the cluster are instance attributes,
 * which change in place. `allowStoppingForUpdate` is not set, so the provider refuses changes that need a stopped
 * machine: one `up` would stop all nodes at once.
 */
export class NodeVm extends ComponentResource {
  readonly selfLink: Output<string>;
  readonly zone: Output<string>;

  constructor(name: string, args: NodeVmArgs, options?: ComponentResourceOptions) {
    super('tutti:infra:NodeVm', name, {}, options);
    const { node } = args;
    const { zone, labels } = node;
    const disk = new Disk(
      `${name}-data`,
      {
        name: `${node.name}-data`,
        zone,
        labels,
        size: args.dataDiskGib,
        type: machineSpecOf(args.machineType).diskType,
      },
      // The state of the stack keeps the zone and the type, so that other zones or machines never replace the disk with
      // its log.
      { parent: this, deleteBeforeReplace: true, ignoreChanges: args.isZoneForced ? ['type'] : ['type', 'zone'] },
    );
    this.zone = disk.zone;
    const machine = new Instance(
      name,
      {
        name: node.name,
        zone: this.zone,
        labels: { ...labels, [deployedTypeLabel]: args.machineType, [formatLabel]: String(baseFormat) },
        machineType: args.machineType,
        bootDisk: {
          initializeParams: {
            image: 'projects/cos-cloud/global/images/family/cos-stable',
            size: bootDiskGib,
            type: disk.type.apply((type) => type!),
          },
        },
        attachedDisks: [{ source: disk.selfLink, deviceName: dataDeviceName }],
        networkInterfaces: [args.addresses.networkInterface],
        ...(args.tags.length > 0 && { tags: [...args.tags] }),
        serviceAccount: { email: args.serviceAccount, scopes: ['cloud-platform'] },
        shieldedInstanceConfig: { enableSecureBoot: true, enableVtpm: true, enableIntegrityMonitoring: true },
        scheduling: {
          maxRunDuration: { seconds: args.maxRunSecs },
          instanceTerminationAction: 'STOP',
          ...(args.isSpot && spotScheduling),
        },
        metadata: attributesOf(args),
      },
      { parent: this, deleteBeforeReplace: true },
    );
    this.selfLink = machine.selfLink;
    // This output outlasts the machine, and so tells that the disk has been used (../cloud/pulumi/automation.ts).
    this.registerOutputs({ selfLink: this.selfLink });
  }
}

function attributesOf(args: NodeVmArgs): Record<string, Input<string>> {
  const { userData, settings, credentials, clusterNodes, bundle } = args;
  return {
    'user-data': userData,
    'tutti-settings': settings,
    ...(credentials !== null && { 'tutti-credentials': credentials }),
    'cluster-nodes': clusterNodes,
    ...(bundle !== null && { 'tutti-bundle': bundle }),
    'enable-oslogin': 'TRUE',
    'block-project-ssh-keys': 'TRUE',
    'google-logging-enabled': 'true',
    'google-monitoring-enabled': 'true',
  };
}
