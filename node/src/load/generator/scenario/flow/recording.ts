import { clip } from '../../../../lib/text/clip.ts';
import { type Segment, tally } from '../../../measure/during-load.ts';
import { recordGroup } from '../../../measure/extras.ts';
import { maxHeldLength } from '../../../secrets/run-secrets.ts';
import type { TrafficMask } from '../../../secrets/traffic-mask.ts';
import type { Sent, StepContext } from '../step-protocol.ts';
import type { IterationState } from './iteration-state.ts';
import type { Failure } from './observer.ts';
import { MetricSink } from '../metrics/metric-sink.ts';

// Records the groups, the metrics and the failures of an iteration, and masks the texts that are recorded with them.

/** Counts the beginning of a pass through a group, and returns its segment. */
export function beginGroup(iteration: IterationState, group: number | null, plannedMs: number, nowMs: number): Segment {
  if (group === null) return null;
  const segment = iteration.host.segmentOf(plannedMs, nowMs, iteration.scenario.index);
  tally(iteration.scenario.measured, segment, `begun${group}`);
  return segment;
}

/** Counts the end of a pass that took `tookMs` without its pauses. `segment` is the result of `beginGroup`. */
export function endGroup(
  { host, scenario: { measured }, variables }: IterationState,
  group: number | null,
  tookMs: number,
  segment: Segment,
  hasFailed: boolean,
): void {
  if (group === null) return;
  const ms = Math.max(0, tookMs);
  recordGroup(measured, group, ms * 1000, hasFailed);
  tally(measured, segment, `ended${group}`);
  tally(measured, segment, hasFailed ? `failed${group}` : `succeeded${group}`);
  host.observer?.decided({ type: 'group', group, ms, hasFailed }, variables);
}

/** Counts a list that was longer than the `max` of its `forEach`. */
export function countCutList({ scenario }: IterationState, row: number): void {
  scenario.recorder?.steps[row]?.count('cutLists');
}

/** Counts a failure for its step, and keeps the first reason of each category. `sent` is the latest request. */
export function countFailure(
  iteration: IterationState,
  { measured, sent, segment }: Pick<StepContext, 'measured' | 'sent' | 'segment'>,
  { category, reason }: Failure,
  wasSent: boolean,
): void {
  if (!wasSent) measured.notBuilt++;
  measured.failed++;
  tally(measured, segment, 'failed');
  tally(measured, segment, category);
  measured.errors.set(category, (measured.errors.get(category) ?? 0) + 1);
  if (reason !== '' && !measured.errorReasons.has(category))
    measured.errorReasons.set(category, clip(maskOf(iteration, sent).excerpt(reason), 500));
}

/**
 * Returns a sink for the metrics of a step, or of the scenario if `into` is null. With a `segment`, the values belong to
 * the attempt that began in it, and otherwise to the moment at which they are recorded.
 */
export function sinkOf(
  { host, scenario, variables }: IterationState,
  context: Pick<StepContext, 'mask'>,
  into: StepContext['measured'] | null,
  segment?: Segment,
): MetricSink {
  // `tutti try` shows the values of an attempt with its step.
  const observer = segment === undefined ? host.observer : null;
  return new MetricSink({
    types: scenario.metricTypes,
    into: into ?? scenario.measured,
    runMs: host.runMs,
    segment: () => (segment === undefined ? host.segmentOf(host.nowMs(), host.nowMs(), scenario.index) : segment),
    mask: () => context.mask(),
    show: observer && ((recorded) => observer.decided({ type: 'recorded', recorded }, variables)),
  });
}

/** Returns the mask for the secrets that an iteration holds, and for those of its latest request. */
export const maskOf = (iteration: IterationState, sent: Sent | null): TrafficMask => deferMask(iteration, sent)();

/** Like `maskOf`, but leaves the slow part to the first call of the returned function. */
export function deferMask({ scenario, state, variables }: IterationState, sent: Sent | null): () => TrafficMask {
  const { path = '', headers = [], body } = sent ?? {};
  const cookies = [...(state.cookies?.values() ?? [])].map(([name, value]) => `Cookie: ${name}=${value}`);
  const held = {
    variables: variables.export(),
    secrets: variables.secrets(),
    headers: [...headers.map(({ name, value }) => `${name}: ${value}`), ...cookies],
    sent: [path, Buffer.isBuffer(body) ? body.toString('utf8', 0, maxHeldLength) : ''],
  };
  let mask: TrafficMask | undefined;
  return () => (mask ??= scenario.secrets.maskFor(held));
}
