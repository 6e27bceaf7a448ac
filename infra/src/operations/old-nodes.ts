/** Recognizes, without a tunnel, the nodes that cannot work with this release, and says how to replace them. */

import { baseFormat, progressObject } from '../../../node/src/for-infra/nodes.ts';
import { exitCodes } from '../../../node/src/lib/exit-codes.ts';
import { rulesOf } from '../../../node/src/load/result/compat/counting-rules.ts';
import type { RunReport } from '../../../node/src/load/result/schema/report.ts';
import { liveBucketOf, objectOf } from '../outputs.ts';
import { upgradeObject } from '../plan/test-request.ts';
import { CloudFailure } from '../failure.ts';
import { holdsNode } from '../google/compute.ts';
import { unlessRefused } from '../google/requests.ts';
import { readProgress } from './live-progress.ts';
import type { NodeMachine, StackMachines } from './wake/machines.ts';
import { patienceMs } from './wake/silent-nodes.ts';

export const oldRelease = 'a release before 0.10.0';
export const imageAdvice = 'if tutti:deploy names an image, it must be of 0.10.0 or later';

/** Says that the stack itself has yet to be upgraded. Its machines would start the old release again. */
export function outdatedProblem({ stack }: StackMachines, all: readonly NodeMachine[]): string | null {
  if (!all.some(({ isOutdated }) => isOutdated)) return null;
  const roll = stack.cloudRun === null ? ', and then restart its machines: tutti cloud roll --no-up' : '';
  return `${oldRelease} has deployed this stack; update it with this version (tutti cloud up or pulumi up)${roll}`;
}

/**
 * Returns the machines that may still run an old node: those that have not been restarted since the stack was upgraded.
 * A stopped machine is not among them, because it boots with the new release. Rejects as Storage does, unless Google
 * only denies the access.
 */
export async function oldMachines(
  machines: StackMachines,
  all: readonly NodeMachine[],
): Promise<readonly NodeMachine[]> {
  const { context, stack } = machines;
  // An update replaces all nodes on Cloud Run.
  if (stack.cloudRun !== null) return [];
  const upgrade = await unlessRefused(context.storage.stat(objectOf(stack.plan).bucket, upgradeObject));
  const old = all.filter((machine) => holdsNode(machine) && startedBefore(machine, Date.parse(upgrade?.updated ?? '')));
  return old.length === 0 && (await hasOldLeader(machines, all)) ? all : old;
}

/**
 * Recognizes machines that were restarted with an old image. A new leader also reports the last format of a member that is
 * down, so its word counts only once all machines have had the time to boot.
 */
async function hasOldLeader({ context, stack }: StackMachines, all: readonly NodeMachine[]): Promise<boolean> {
  const { storage, unixMs } = context;
  const haveRunSince = (timeMs: number): boolean => all.every((one) => holdsNode(one) && startedBefore(one, timeMs));
  if (!haveRunSince(unixMs() - patienceMs)) return false;
  const bucket = liveBucketOf(objectOf(stack.plan).bucket);
  const stored = await unlessRefused(storage.stat(bucket, progressObject));
  if (stored === null || !haveRunSince(Date.parse(stored.updated))) return false;
  return ((await readProgress(storage, bucket))?.format ?? baseFormat) < baseFormat;
}

const startedBefore = ({ startedAt }: NodeMachine, timeMs: number): boolean => Date.parse(startedAt ?? '') < timeMs;

/** Says why the stack cannot run a test and what to do, or resolves with null. Rejects as `oldMachines` does. */
export async function oldNodesProblem(machines: StackMachines): Promise<string | null> {
  const all = await machines.list();
  const outdated = outdatedProblem(machines, all);
  if (outdated !== null) return outdated;
  const { length } = await oldMachines(machines, all);
  return length === 0
    ? null
    : `${length} of ${all.length} machines still run ${oldRelease}, so no test can start; ` +
        'to stop all nodes and start them with the new release: tutti cloud roll --no-up';
}

/** Rejects with a CloudFailure if a test would meet old nodes, or as `oldMachines` does. */
export async function requireNewNodes(machines: StackMachines): Promise<void> {
  const problem = await oldNodesProblem(machines);
  if (problem !== null) throw new CloudFailure(problem, exitCodes.noCluster);
}

/** Says why the result of a plan that this release has uploaded does not count, or returns null. */
export const oldRunProblem = ({ run }: RunReport): string | null =>
  rulesOf(run).canBeSent
    ? null
    : `nodes of ${oldRelease} ran ${run.id}, so it does not count; upgrade them with tutti cloud roll, or on Cloud Run with tutti cloud up; ${imageAdvice}`;

/** Throws CloudFailure if old nodes have run a plan that this release has uploaded. */
export function requireNewRun(report: RunReport): void {
  const problem = oldRunProblem(report);
  if (problem !== null) throw new CloudFailure(problem, exitCodes.noCluster);
}
