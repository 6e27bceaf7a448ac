import type { Clock } from '../../lib/clock.ts';
import type { Log } from '../../lib/log.ts';
import type { CheckPlan } from '../../load/plan/check/check-plan.ts';
import { unlessStopped } from '../discovery/unless-stopped.ts';
import { readPlan } from './file-delivery.ts';
import type { PlanSource, SourcedPlan } from './source.ts';

/** What a node that is still starting passes on. */
export interface StartHooks {
  readonly log: Log;
  /** Aborted when the node is stopped. */
  readonly stopped: AbortSignal;
}

const noticeAfterMs = 3_000;
/** A node may start with a pipe as its plan file, and the program that writes the plan may take a while. */
const timeoutMs = 60_000;

/**
 * Reads the plan that a node starts with, and logs that it waits for one. Rejects as `readPlan` does, or with
 * SHUTTING_DOWN as soon as the node is stopped.
 */
export async function readFirstPlan(
  source: PlanSource,
  checkPlan: CheckPlan,
  { clock, log, stopped }: StartHooks & { readonly clock: Clock },
): Promise<SourcedPlan> {
  const patience = new AbortController();
  const startedMs = clock.nowMs();
  const cancelNotice = clock.at(startedMs + noticeAfterMs, () =>
    log.info({ path: source.name }, `waiting for a plan from ${source.name}`),
  );
  const cancelTimeout = clock.at(startedMs + timeoutMs, () => patience.abort());
  const ends = AbortSignal.any([patience.signal, stopped]);
  try {
    return await unlessStopped(readPlan(source, checkPlan, ends), stopped);
  } finally {
    cancelNotice();
    cancelTimeout();
  }
}
