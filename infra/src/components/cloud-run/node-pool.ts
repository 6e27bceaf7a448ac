import { WorkerPool } from '@pulumi/gcp/cloudrunv2/workerPool.js';
import { Job } from '@pulumi/gcp/cloudscheduler/job.js';
import type { Account } from '@pulumi/gcp/serviceaccount/account.js';
import { IAMMember } from '@pulumi/gcp/serviceaccount/iammember.js';
import { ComponentResource, type ComponentResourceOptions, type Input, type Output } from '@pulumi/pulumi';
import { baseFormat } from '../../../../node/src/for-infra/nodes.ts';
import { formatLabel } from '../../plan/machines.ts';
import type { CloudRunRuntime } from '../../plan/runtime.ts';
import type { PlannedNode } from '../../plan/cluster-plan.ts';
import { poolNameOf } from '../../plan/pool-network.ts';
import { stopSchedule } from '../../plan/stop-schedule.ts';
import type { NodeAccount } from '../identity.ts';
import type { Container } from './container.ts';

/** When the pools are scaled to zero, and which account does it. */
export interface PoolStop {
  /** ISO 8601, a whole minute. */
  readonly at: Output<string>;
  readonly account: Account;
  /** The region of the jobs in Cloud Scheduler. */
  readonly region: string;
}

export interface NodePoolArgs {
  readonly project: string;
  readonly node: PlannedNode;
  readonly runtime: CloudRunRuntime;
  readonly account: NodeAccount;
  /** The result of `allowStopping` for an account that several pools share, or null. */
  readonly sharedGrant: IAMMember | null;
  readonly container: Output<Container>;
  readonly network: Input<string>;
  readonly subnet: Input<string>;
  readonly stop: PoolStop;
}

/** Changing a pool requires the permission to act as its service account. */
export function allowStopping(
  name: string,
  account: NodeAccount,
  stop: PoolStop,
  options: ComponentResourceOptions,
): IAMMember {
  const acting = { serviceAccountId: account.name, role: 'roles/iam.serviceAccountUser', member: stop.account.member };
  return new IAMMember(`${name}-stop`, acting, options);
}

/** A node's worker pool, with one instance, and the job that scales it to zero, since pools have no time limit. */
export class NodePool extends ComponentResource {
  constructor(name: string, args: NodePoolArgs, options?: ComponentResourceOptions) {
    super('tutti:infra:NodePool', name, {}, options);
    const { node, runtime, account, container, network, subnet, stop } = args;
    const mayAct = args.sharedGrant ?? allowStopping(name, account, stop, { parent: this });
    const limits = { cpu: String(runtime.cpu), memory: `${runtime.memoryGib}Gi` };
    new WorkerPool(
      name,
      {
        name: poolNameOf(node),
        location: node.region,
        labels: { ...node.labels, [formatLabel]: String(baseFormat) },
        deletionProtection: false,
        // The provider also offers `scalingMode`, which Google's API for pools does not have.
        scaling: { manualInstanceCount: 1 },
        template: {
          labels: node.labels,
          serviceAccount: account.email,
          vpcAccess: { egress: 'ALL_TRAFFIC', networkInterfaces: [{ network, subnetwork: subnet }] },
          containers: [container.apply((own) => ({ ...own, resources: { limits } }))],
        },
      },
      // The job comes first, so that an interrupted `up` neither creates nor wakes a pool without a time limit.
      { parent: this, dependsOn: [mayAct, this.#stopJob(name, args)] },
    );
    this.registerOutputs();
  }

  #stopJob(name: string, { project, node, stop }: NodePoolArgs): Job {
    const pool = `projects/${project}/locations/${node.region}/workerPools/${poolNameOf(node)}`;
    return new Job(
      `${name}-stop`,
      {
        name: `${poolNameOf(node)}-stop`,
        region: stop.region,
        // Pulumi stores a failed update, so without a new text, a retry in the same minute would leave the old limit.
        description: stop.at.apply((at) => `Stops the pool at ${at}. Set at ${new Date().toISOString()}.`),
        schedule: stop.at.apply((at) => stopSchedule(Date.now(), Date.parse(at))),
        timeZone: 'Etc/UTC',
        retryConfig: { retryCount: 5, minBackoffDuration: '30s' },
        httpTarget: {
          httpMethod: 'PATCH',
          uri: `https://run.googleapis.com/v2/${pool}?updateMask=scaling.manualInstanceCount`,
          headers: { 'Content-Type': 'application/json' },
          body: Buffer.from(JSON.stringify({ scaling: { manualInstanceCount: 0 } })).toString('base64'),
          oauthToken: { serviceAccountEmail: stop.account.email },
        },
      },
      { parent: this },
    );
  }
}
