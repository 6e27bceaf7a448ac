import { createHash } from 'node:crypto';
import { identityOf, noFiles, type PlanFiles } from '../plan/files/plan-files.ts';

/** Identifies a plan and the files that came with it. Without files, it is the SHA-256 of the text. */
export function planHash(planText: string, files: PlanFiles = noFiles): string {
  const hash = createHash('sha256').update(planText);
  for (const name of Object.keys(files).toSorted()) hash.update(`\0${name}\0${identityOf(files[name]!)}`);
  return hash.digest('hex');
}
