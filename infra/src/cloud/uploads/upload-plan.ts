import { metadataOf } from '../../../../node/src/for-infra/nodes.ts';
import { objectOf, type StackOutputs } from '../../outputs.ts';
import type { DeployedPlan } from '../../plan-file.ts';
import { storeBaseline } from '../../operations/store-baseline.ts';
import type { CloudContext } from '../command.ts';
import type { StoredObject } from '../../google/storage.ts';

export interface UploadedPlan {
  /** The name under which the leader submits it: gs://bucket/object#generation. */
  readonly submission: string;
  readonly generation: string;
  readonly bytes: number;
  readonly uploadedAt: string;
}

/**
 * Uploads the files of a plan and then the plan itself, which the leader starts as soon as it sees it. `prepareNodes` runs
 * in between, and resolves with whether the caller is going to start machines.
 */
export async function uploadPlan(
  { printer, storage }: CloudContext,
  outputs: StackOutputs,
  { files, plan, text }: DeployedPlan,
  explicitVariables: readonly string[] = [],
  prepareNodes = (): Promise<boolean> => Promise.resolve(false),
): Promise<UploadedPlan> {
  const { bucket, object } = objectOf(outputs.plan);
  for (const file of files) {
    printer.progress(`uploading ${file.object} ...`);
    await storage.writeFile(bucket, file.object, file.location);
  }
  const ofBaseline = await storeBaseline(storage, bucket, plan.baseline);
  const startsMachines = await prepareNodes();
  const notes = {
    ...ofBaseline,
    ...(explicitVariables.length > 0 && { explicitVariables }),
    ...(startsMachines && { startsMachines }),
  };
  const metadata = Object.keys(notes).length === 0 ? undefined : metadataOf(notes);
  return uploadOf(outputs, await storage.write(bucket, object, text, 'application/yaml', undefined, metadata));
}

/** Returns the plan that is in the bucket now, or null. Rejects as Storage does. */
export async function currentUpload({ storage }: CloudContext, outputs: StackOutputs): Promise<UploadedPlan | null> {
  const { bucket, object } = objectOf(outputs.plan);
  const stored = await storage.stat(bucket, object);
  return stored === null ? null : uploadOf(outputs, stored);
}

export const uploadOf = ({ plan }: StackOutputs, { bytes, generation, updated }: StoredObject): UploadedPlan => ({
  submission: `${plan}#${generation}`,
  generation,
  bytes,
  uploadedAt: updated,
});
