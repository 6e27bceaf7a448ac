import { perSecondOf } from '../../load/result/rates.ts';
import type { Features, RunReport } from '../../load/result/schema/report.ts';
import { formatCount, formatCounted, formatRate, formatShare } from '../../lib/text/format-number.ts';
import { statusesText } from '../../load/result/steps.ts';
import { timesText } from '../../load/result/times.ts';

/** Retries, versions of HTTP, streams and WebSockets in words. */

type Fact = readonly [label: string, text: string];

/** Returns "HTTP/2", or the share of each version if there are several. */
export function httpVersionsText(versions: NonNullable<Features['httpVersions']>): string {
  const all = Object.entries(versions);
  const total = all.reduce((sum, [, count]) => sum + count, 0);
  return all
    .map(([version, count]) => `HTTP/${version}${count < total ? ` (${formatShare(count, total)})` : ''}`)
    .join(', ');
}

/** Sums up the features of a run, each in one line. */
export function featureFacts({ totals, run, timeline = [] }: RunReport): readonly Fact[] {
  const { stream, webSocket } = totals;
  const events = (totals.duringLoad ?? stream)?.events ?? 0;
  const rate = stream && run.durationMs > 0 ? ` (${formatRate(perSecondOf(events, run))} per second)` : '';
  const mostOpen = timeline.reduce((most, { openWebSockets = 0 }) => Math.max(most, openWebSockets), 0);
  // Connections that last less than a second may never be seen open.
  const open = mostOpen > 0 ? `up to ${formatCount(Math.ceil(mostOpen))} open, ` : '';
  return [
    ...commonFacts(totals),
    ...(stream ? [['streams', formatCounted(stream.events, 'event') + rate] as const] : []),
    ...(webSocket ? [['WebSockets', open + messagesText(webSocket)] as const] : []),
  ];
}

/** Says all that a step measured beside its requests. */
export function featureLines(step: Features): readonly string[] {
  const { stream, webSocket } = step;
  const closeCodes = statusesText(webSocket?.closeCodes ?? {});
  return [
    ...commonFacts(step).map(([label, text]) => `${label}: ${text}`),
    ...(stream ? [`events: ${formatCount(stream.events)}`, `first event: ${timesText(stream.firstEvent)}`] : []),
    ...(stream?.eventGap.count ? [`gap between events: ${timesText(stream.eventGap)}`] : []),
    ...(webSocket ? [messagesText(webSocket)] : []),
    ...(closeCodes === '' ? [] : [`close codes: ${closeCodes}`]),
  ];
}

function commonFacts({ retries, httpVersions }: Features): readonly Fact[] {
  const retried =
    retries &&
    `${formatCounted(retries.requests, 'request')}, for ${formatCounted(retries.steps, 'step')} that needed a retry`;
  return [
    ...(retried === undefined ? [] : [['retries', retried] as const]),
    ...(httpVersions ? [['protocol', httpVersionsText(httpVersions)] as const] : []),
  ];
}

function messagesText({ messagesSent, messagesReceived, messagesDropped }: NonNullable<Features['webSocket']>): string {
  const dropped = messagesDropped > 0 ? `, ${formatCount(messagesDropped)} of them dropped unread` : '';
  return `${formatCounted(messagesSent, 'message')} sent, ${formatCount(messagesReceived)} received${dropped}`;
}
