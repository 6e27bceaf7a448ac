import { Bucket, type BucketArgs } from '@pulumi/gcp/storage/bucket.js';
import { BucketIAMMember } from '@pulumi/gcp/storage/bucketIAMMember.js';
import { BucketObject } from '@pulumi/gcp/storage/bucketObject.js';
import { asset, ComponentResource, type ComponentResourceOptions, type Input, type Output } from '@pulumi/pulumi';
import type { Bundle } from '../bundle/bundle.ts';

/** The name of the plan in the config bucket. */
export const planObject = 'plan.yaml';
const weekSecs = 604_800;

export interface BucketComponentArgs {
  readonly location: string;
  readonly labels: Readonly<Record<string, string>>;
  /** The service accounts that get access, by node id. */
  readonly members: ReadonlyMap<string, Input<string>>;
}

/**
 * The bucket with the plan and the bundle of the node. Its name is predictable, so that users can upload plans to it,
 * and it keeps earlier plans as versions. Pulumi compares the plan file only with the one of the last `up`, so an
 * uploaded plan stays until the file changes.
 */
export class ConfigBucket extends ComponentResource {
  readonly bucketName: Output<string>;

  constructor(
    name: string,
    args: BucketComponentArgs & {
      readonly bucketName: string;
      readonly planText: string;
      /** Null if the image contains the node. */
      readonly bundle: Bundle | null;
    },
    options?: ComponentResourceOptions,
  ) {
    super('tutti:infra:ConfigBucket', name, {}, options);
    const versions = { versioning: { enabled: true }, softDeletePolicy: { retentionDurationSeconds: 0 } };
    const bucket = new Bucket(
      name,
      { ...privateBucket(args), ...versions, name: args.bucketName, forceDestroy: true },
      { parent: this },
    );
    this.bucketName = bucket.name;
    new BucketObject(
      `${name}-plan`,
      {
        bucket: bucket.name,
        name: planObject,
        content: args.planText,
        contentType: 'application/yaml',
        cacheControl: 'no-store',
      },
      { parent: this },
    );
    // Each build has its own name, so Pulumi deletes the old bundle, which the nodes still run, only at the end.
    if (args.bundle !== null)
      new BucketObject(
        `${name}-bundle`,
        {
          bucket: bucket.name,
          name: args.bundle.name,
          source: new asset.FileAsset(args.bundle.file),
          contentType: 'application/gzip',
        },
        { parent: this },
      );
    grantRole(this, name, bucket.name, 'roles/storage.objectViewer', args.members);
    this.registerOutputs({ bucketName: this.bucketName });
  }
}

/**
 * The bucket of the results, to which nodes may only add objects. With `keep` it outlives `pulumi destroy`. Pulumi
 * generates its name, since a fixed one would be taken at the next `up`.
 */
export class ResultsBucket extends ComponentResource {
  readonly bucketName: Output<string>;

  constructor(
    name: string,
    args: BucketComponentArgs & { readonly keep: boolean },
    options?: ComponentResourceOptions,
  ) {
    super('tutti:infra:ResultsBucket', name, {}, options);
    const softDelete = { softDeletePolicy: { retentionDurationSeconds: args.keep ? weekSecs : 0 } };
    const bucket = new Bucket(
      name,
      { ...privateBucket(args), ...softDelete, forceDestroy: !args.keep },
      { parent: this, retainOnDelete: args.keep },
    );
    this.bucketName = bucket.name;
    grantRole(this, name, bucket.name, 'roles/storage.objectCreator', args.members);
    this.registerOutputs({ bucketName: this.bucketName });
  }
}

function privateBucket({ location, labels }: BucketComponentArgs): BucketArgs {
  return { location, labels, uniformBucketLevelAccess: true, publicAccessPrevention: 'enforced' };
}

function grantRole(
  parent: ComponentResource,
  name: string,
  bucket: Input<string>,
  role: string,
  members: BucketComponentArgs['members'],
): void {
  for (const [node, member] of members) new BucketIAMMember(`${name}-${node}`, { bucket, role, member }, { parent });
}
