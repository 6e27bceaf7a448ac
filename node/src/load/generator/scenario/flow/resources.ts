import { countExtra } from '../../../measure/extras.ts';
import { resourceLimits } from '../../../plan/steps.ts';
import type { ResourceQueue } from '../step-protocol.ts';
import type { CompiledStep } from './actions.ts';
import { type BranchEnd, combine, type Fork } from './branches.ts';

/** Fetches the resources of a page in several branches. A resource that fails does not stop the others. */
export function runResources(
  fork: Fork,
  step: Omit<CompiledStep, 'start'>,
  queue: ResourceQueue,
  beganMs: number,
): void {
  const { iteration, plannedMs } = fork;
  const ends: BranchEnd[] = [];
  let requests = 0;
  const join = (nowMs: number): void => {
    const { cached, skippedHosts } = queue;
    const measured = iteration.scenario.measured.steps[step.row]!;
    countExtra(measured, 'resourcePages');
    countExtra(measured, 'cachedResources', cached);
    countExtra(measured, 'skippedResources', skippedHosts.length);
    iteration.host.observer?.decided({ type: 'resources', requests, cached, skippedHosts }, iteration.variables);
    fork.join(combine(ends), nowMs);
  };
  const next = (previous: BranchEnd, nowMs: number): void => {
    const resource = previous.cutShort === null ? queue.next(nowMs) : null;
    if (resource !== null) {
      requests++;
      const authorizer = resource.isOfPageOrigin ? step.authorizer : null;
      fork.start(iteration, [{ ...step, authorizer, start: resource.start }], previous.plannedMs, nowMs, next);
    } else if (ends.push(previous) === resourceLimits.atOnce) join(nowMs);
  };
  const start = { plannedMs, activeMs: plannedMs, failure: null, skippedMs: 0, cutShort: null };
  for (let branch = 0; branch < resourceLimits.atOnce; branch++) next(start, beganMs);
}
