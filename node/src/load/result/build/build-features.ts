import type { HasTallies } from '../../measure/during-load.ts';
import { extraCount, extraCounts, extraTimes, type HasExtras } from '../../measure/extras.ts';
import { together } from '../../measure/histogram/histogram.ts';
import { percentiles } from '../../measure/histogram/percentiles.ts';
import type { Features, GroupReport } from '../schema/report.ts';
import { duringLoadOf } from './build-rates.ts';

/** `position` is that of the group in its scenario. */
export function groupOf(name: string, scenario: HasExtras & HasTallies, position: number): GroupReport {
  const succeededUs = extraTimes(scenario, 'succeededGroups', position);
  const failedUs = extraTimes(scenario, 'failedGroups', position);
  const duration = percentiles(together(succeededUs, failedUs));
  return { name, succeeded: succeededUs.count, failed: failedUs.count, duration, ...duringLoadOf(scenario, position) };
}

/** Returns what a step measured beside its requests. */
export function featuresOf(step: HasExtras): Features {
  if (step.extras === undefined) return {};
  const retries = { requests: extraCount(step, 'retries'), steps: extraCount(step, 'retriedSteps') };
  const versions = extraCounts(step, 'httpVersions').map(
    ([major, count]) => [major === 1 ? '1.1' : major, count] as const,
  );
  return {
    ...(retries.requests > 0 && { retries }),
    ...(versions.length > 0 && { httpVersions: Object.fromEntries(versions) }),
    ...streamOf(step),
    ...webSocketOf(step),
  };
}

function streamOf(step: HasExtras): Pick<Features, 'stream'> {
  const events = extraCount(step, 'events');
  const firstEvent = percentiles(extraTimes(step, 'firstEvent'), extraTimes(step, 'noFirstEvent'));
  if (events + firstEvent.count === 0) return {};
  const eventGap = percentiles(extraTimes(step, 'eventGap'));
  const eventsPerSecond = eventGap.mean > 0 ? 1_000 / eventGap.mean : null;
  return { stream: { events, eventsPerSecond, firstEvent, eventGap } };
}

function webSocketOf(step: HasExtras): Pick<Features, 'webSocket'> {
  const messagesSent = extraCount(step, 'messagesSent');
  const messagesReceived = extraCount(step, 'messagesReceived');
  const closed = extraCounts(step, 'closeCodes');
  if (messagesSent + messagesReceived + closed.length + extraCount(step, 'openWebSockets') === 0) return {};
  const messagesDropped = extraCount(step, 'messagesDropped');
  return { webSocket: { messagesSent, messagesReceived, messagesDropped, closeCodes: Object.fromEntries(closed) } };
}
