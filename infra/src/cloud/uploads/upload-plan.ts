import { objectOf, type StackOutputs } from '../../outputs.ts';
import type { DeployedPlan } from '../../plan-file.ts';
import type { CloudContext } from '../command.ts';

export interface UploadedPlan {
  /** The name under which the leader submits it: gs://bucket/object#generation. */
  readonly submission: string;
  readonly generation: string;
  readonly bytes: number;
  readonly uploadedAt: string;
}

/** Uploads the files of a plan and then the plan itself, which the leader starts as soon as it sees it. */
export async function uploadPlan(
  { printer, storage }: CloudContext,
  outputs: StackOutputs,
  { files, text }: DeployedPlan,
): Promise<UploadedPlan> {
  const { bucket, object } = objectOf(outputs.plan);
  for (const file of files) {
    printer.progress(`uploading ${file.object} ...`);
    await storage.writeFile(bucket, file.object, file.location);
  }
  const { bytes, generation, updated } = await storage.write(bucket, object, text, 'application/yaml');
  return { submission: `${outputs.plan}#${generation}`, generation, bytes, uploadedAt: updated };
}
