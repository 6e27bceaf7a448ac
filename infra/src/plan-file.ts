import { readFileSync } from 'node:fs';
import { describePlanProblems } from '../../node/src/load/plan/problems.ts';
import { parsePlan } from '../../node/src/load/plan/parse.ts';
import { StackConfigError } from './config/parse.ts';
import { type Egress, egressOf } from './plan/egress.ts';

/** The largest object that a node reads (node/src/integrations/google/storage). */
const maxBytes = 1_048_576;

/**
 * Reads the plan file; the path is relative to the folder in which Pulumi runs the program. Throws StackConfigError.
 */
export function readPlanFile(path: string): string {
  const bytes = read(path);
  if (bytes.length === 0 || bytes.length > maxBytes)
    throw new StackConfigError([`tutti:plan: ${path} has ${bytes.length} bytes; a plan must have 1 to ${maxBytes}`]);
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytes);
  } catch {
    throw new StackConfigError([`tutti:plan: ${path} is not encoded as UTF-8`]);
  }
}

function read(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    throw new StackConfigError([`tutti:plan: cannot read ${path}: ${(error as Error).message}`]);
  }
}

/** Checks a plan and estimates the traffic that it sends. Throws StackConfigError with all problems of the plan. */
export function checkedEgress(path: string, text: string): Egress {
  const parsed = parsePlan(text);
  if (!parsed.ok) throw new StackConfigError([`tutti:plan: ${describePlanProblems(path, parsed.problems)}`]);
  return egressOf(parsed.plan);
}
