import { createHash } from 'node:crypto';
import { identityOf, noFiles, type PlanFiles } from '../plan/plan-files.ts';

/** Identifies a plan and the files that came with it. Without files, it is the SHA-256 of the text. */
export function planHash(planText: string, files: PlanFiles = noFiles): string {
  const hash = createHash('sha256').update(planText);
  for (const name of Object.keys(files).toSorted()) hash.update(`\0${name}\0${identityOf(files[name]!)}`);
  return hash.digest('hex');
}

/** Identifies the files of a plan; empty if it has none. Stacks and nodes of different releases must agree on it. */
export function filesDigest(files: PlanFiles = noFiles): string {
  const names = Object.keys(files).toSorted();
  const hash = createHash('sha256');
  for (const name of names) hash.update(`${name}\0${identityOf(files[name]!)}\0`);
  return names.length === 0 ? '' : hash.digest('hex').slice(0, 16);
}
