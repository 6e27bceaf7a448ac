import { allowedMsOf } from '../../../../node/src/for-infra/commands.ts';
import { GoogleFailure } from '../../../../node/src/for-infra/google.ts';
import { visibleLines } from '../../../../node/src/lib/escape/terminal.ts';
import { formatDurationMs } from '../../../../node/src/lib/text/units.ts';
import { knownDurationMs } from '../../../../node/src/load/plan/estimates.ts';
import { metricsDelayMsOf } from '../../../../node/src/load/plan/monitoring.ts';
import type { Plan } from '../../../../node/src/load/plan/plan.ts';
import { bucketOf, liveBucketOf, objectOf } from '../../outputs.ts';
import { CloudFailure } from '../../failure.ts';
import { isStopped } from '../../google/compute.ts';
import { unlessRefused } from '../../google/requests.ts';
import { readProgress } from '../live-progress.ts';
import { unsavedRun } from '../status-log.ts';
import { UploadTracker } from '../upload-tracker.ts';
import type { NodeMachine, StackMachines } from './machines.ts';

const minuteMs = 60_000;
/** Time beyond the plan's own: to wait for late nodes, prepare the run and save its result. */
const overheadMs = 7 * minuteMs;
/** A restart takes minutes itself, so it gains nothing for a younger machine. */
const minAgeMs = 10 * minuteMs;

/**
 * Call this before an upload. If the time limit would cut the plan off, or the nodes have yet to learn of its monitored
 * project, it stops idle machines, so that the upload starts them afresh, or else it warns. Resolves with the machines as
 * they are afterwards.
 */
export async function makeTimeFor(machines: StackMachines, plan: Plan): Promise<readonly NodeMachine[]> {
  const { context, stack, tell } = machines;
  const all = await machines.list();
  const durationMs = knownDurationMs(plan) + metricsDelayMsOf(plan);
  const neededMs = knownDurationMs(plan) + allowedMsOf(plan) - plan.durationMs + overheadMs;
  const shortage = (leftMs: number): string =>
    `the nodes reach their time limit in ${formatDurationMs(Math.max(1, Math.round(leftMs / minuteMs)) * minuteMs)}` +
    (durationMs === 0 ? '' : `, and the plan takes ${formatDurationMs(durationMs)}`);
  const warn = (leftMs: number, advice: string): void =>
    tell(visibleLines(`${shortage(leftMs)}, so the run may end without a result; ${advice}`), 'warning');

  if (stack.cloudRun !== null) {
    const leftMs = Date.parse(stack.cloudRun.stopsAt ?? '') - context.unixMs();
    if (leftMs > 0 && leftMs < neededMs) warn(leftMs, 'each up of the stack renews the limit');
    return all;
  }
  const ageOf = ({ startedAt, status }: NodeMachine): number =>
    status === 'RUNNING' && startedAt !== null ? context.unixMs() - Date.parse(startedAt) : 0;
  const leftOf = (machine: NodeMachine): number => (machine.maxRunSecs ?? Infinity) * 1000 - ageOf(machine);
  const leastOf = (some: readonly NodeMachine[]): number => Math.min(...some.map(leftOf));
  let current = all;
  const unlisted = all.every(isStopped) ? null : await unlistedProject(machines, plan);
  const outdated = unlisted && `the nodes have started before tutti:monitoredProjects listed ${unlisted}`;
  if (outdated !== null || all.some((machine) => leftOf(machine) < neededMs && ageOf(machine) > minAgeMs)) {
    let obstacle = await whyBusy(machines);
    if (obstacle === null) {
      tell(`${outdated ?? shortage(leastOf(all))}; restarting the idle machines first`);
      // All of them, so that they have one limit afterwards, and no remaining majority starts the plan alone.
      const errors = await Promise.all(all.filter((one) => !isStopped(one)).map((one) => machines.change('stop', one)));
      obstacle = errors.find((error) => error !== null)?.message ?? null;
      current = await machines.list();
    }
    if (obstacle !== null) {
      const advice = `cannot restart the machines first: ${obstacle}`;
      if (outdated === null) warn(leastOf(current), advice);
      else
        tell(visibleLines(`${outdated}, so they abort this plan until tutti cloud roll --no-up; ${advice}`), 'warning');
      return current;
    }
  }
  if (leastOf(current) < durationMs + 2 * minuteMs)
    warn(leastOf(current), 'shorten the plan, or raise the limit in tutti:runtime');
  return current;
}

/** Returns the project of the plan's metrics if the leader does not list it. A machine reads its settings when it boots. */
async function unlistedProject({ context, stack }: StackMachines, { monitoring }: Plan): Promise<string | null> {
  const project = monitoring?.googleProject;
  if (project === undefined) return null;
  const progress = await unlessRefused(readProgress(context.storage, liveBucketOf(objectOf(stack.plan).bucket)));
  return progress === null || progress.googleProjects?.includes(project) ? null : project;
}

/** Returns what a restart might cut off, or null. A standby load does not count, because the next plan ends it anyway. */
async function whyBusy({ context, stack }: StackMachines): Promise<string | null> {
  const { storage } = context;
  const [{ bucket: configBucket, object }, bucket] = [objectOf(stack.plan), bucketOf(stack.results)];
  try {
    // In the order of a plan's life, so that a plan that moves on in between is still noticed.
    const stored = await storage.stat(configBucket, object);
    const tracker = stored && new UploadTracker(storage, { bucket, submission: `${stack.plan}#${stored.generation}` });
    if (await tracker?.isPending()) return 'another plan is waiting to run';
    const recorded = await unsavedRun(context, bucket);
    const progress = await readProgress(storage, liveBucketOf(configBucket));
    const run = progress?.run?.id ?? recorded;
    return run === null ? null : `${run} is in progress`;
  } catch (thrown) {
    if (thrown instanceof GoogleFailure || thrown instanceof CloudFailure) return thrown.message;
    throw thrown;
  }
}
