import { join } from 'node:path';
import { type GooglePrograms, runOffline } from './tools.ts';

/** Keeps gcloud from contacting anything on its own. */
export const gcloudSettings = {
  CLOUDSDK_COMPONENT_MANAGER_DISABLE_UPDATE_CHECK: 'true',
  CLOUDSDK_CORE_DISABLE_USAGE_REPORTING: 'true',
  CLOUDSDK_CORE_CHECK_GCE_METADATA: 'false',
  CLOUDSDK_CORE_DISABLE_PROMPTS: 'true',
};

/** Returns for each command line why the real gcloud refuses it, or null. Rejects if gcloud cannot be loaded. */
export async function gcloudProblems(
  { python, gcloud }: GooglePrograms,
  lines: readonly string[],
): Promise<readonly (string | null)[]> {
  const command = [python, join(import.meta.dirname, 'parse-commands.py'), gcloud];
  const { code, stdout, stderr } = await runOffline(command, gcloudSettings, JSON.stringify(lines));
  if (code !== 0) throw new Error(`the parser of gcloud ended with ${code}:\n${stderr}`);
  return JSON.parse(stdout) as (string | null)[];
}
