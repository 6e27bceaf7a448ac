import { Service } from '@pulumi/gcp/cloudrunv2/service.js';
import { ComponentResource, type ComponentResourceOptions, type Input, type Output } from '@pulumi/pulumi';
import { nodeImageName } from '../../../../node/src/for-infra/nodes.ts';
import { relayProgram } from '../../boot/relay.ts';
import { containerOf } from './container.ts';

export interface RelayArgs {
  readonly region: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly serviceAccount: Input<string>;
  readonly network: Input<string>;
  readonly subnet: Input<string>;
  /** The object with the health of the leader, as BUCKET/OBJECT. */
  readonly health: Output<string>;
}

/**
 * The service through which users reach the page and the API of the leader, since worker pools have no URL. IAM
 * controls who can call it, and it runs an instance only while it is in use.
 */
export class Relay extends ComponentResource {
  constructor(name: string, args: RelayArgs, options?: ComponentResourceOptions) {
    super('tutti:infra:Relay', name, {}, options);
    const { region, labels, serviceAccount, network, subnet, health } = args;
    new Service(
      name,
      {
        name,
        location: region,
        labels,
        deletionProtection: false,
        template: {
          labels,
          serviceAccount,
          scaling: { maxInstanceCount: 1 },
          // The longest that Cloud Run allows, for requests that wait for the end of a run.
          timeout: '3600s',
          vpcAccess: { egress: 'PRIVATE_RANGES_ONLY', networkInterfaces: [{ network, subnetwork: subnet }] },
          containers: [health.apply((path) => containerOf(nodeImageName, relayProgram, { TUTTI_HEALTH: path }))],
        },
      },
      { parent: this },
    );
    this.registerOutputs();
  }
}
