import { groupBy } from '../../lib/collections.ts';
import { capitalized, clockTime } from '../../lib/text/format-number.ts';
import { eventsOf, type TimelineEvent } from '../../load/judgement.ts';
import { findingsOf } from '../../load/result/findings.ts';
import type { RunReport } from '../../load/result/schema/report.ts';
import { lostNodeEvents } from '../compat/events.ts';
import { eventName, eventTone } from '../event-names.ts';
import { seriesColors } from '../series-colors.ts';
import type { Span } from '../series.ts';
import { briefText } from './finding-words.ts';
import type { Band, Label, Picture } from './picture.ts';

/** More labels would push the panels off the first screen, and more lines would cover them. */
export const maxFindings = 4;
const maxEventLines = 24;
/** Events within this share of the axis get one label. */
const eventReach = { few: 0.06, many: 0.25 };
const fewEvents = 6;

/** Returns the labels and the shading of the findings and events within `axis`. */
export function annotationsOf(report: RunReport, axis: Span): Pick<Picture, 'labels' | 'bands'> {
  const { run, stalls = [] } = report;
  const findings = findingLabels(report, axis);
  const isTold = (atMs: number): boolean => findings.some(({ fromMs, toMs }) => fromMs - 1_000 <= atMs && atMs < toMs);
  const events = (report.events ? eventsOf(report) : lostNodeEvents(report)).filter(
    ({ atMs, kind }) =>
      atMs >= axis.fromMs && atMs <= axis.toMs && !((kind === 'stall' || kind === 'outage') && isTold(atMs)),
  );
  const eventLabels = neighbours(events, axis).map(eventLabel);
  const afterLoad: readonly Band[] =
    run.ended !== null && run.durationMs < axis.toMs
      ? [{ fromMs: run.durationMs, toMs: axis.toMs, color: 'grey', name: 'after the load' }]
      : [];
  return {
    labels: [...findings, ...eventLabels],
    bands: [
      ...afterLoad,
      ...findings,
      ...stalls
        .filter(({ fromMs, toMs }) => toMs > axis.fromMs && !isTold(fromMs))
        .map((stall) => ({ ...stall, color: seriesColors.stall })),
      ...(events.length > maxEventLines ? [] : events.map((event) => eventLabel([event]))),
    ],
  };
}

/** Labels what the target did within `axis`. */
export function findingLabels(report: RunReport, axis: Span): readonly Label[] {
  const labels = findingsOf(report, 'target').flatMap((finding): Label[] => {
    const { fromMs, toMs = report.run.durationMs, text } = finding;
    if (fromMs === undefined || toMs <= axis.fromMs) return [];
    return [{ fromMs, toMs, color: 'orange', text: briefText(finding, report), tip: capitalized(text) }];
  });
  return labels.slice(0, maxFindings);
}

function neighbours(events: readonly TimelineEvent[], { fromMs, toMs }: Span): readonly TimelineEvent[][] {
  const reachMs = (toMs - fromMs) * eventReach[events.length > fewEvents ? 'many' : 'few'];
  const groups: TimelineEvent[][] = [];
  for (const event of events) {
    const group = groups.at(-1);
    if (group && event.atMs - group[0]!.atMs <= reachMs) group.push(event);
    else groups.push([event]);
  }
  return groups;
}

function eventLabel(events: readonly TimelineEvent[]): Label {
  const names = [...groupBy(events, eventName)].map(([name, { length }]) =>
    length > 1 ? `${name} × ${length}` : name,
  );
  const sentences = events.slice(0, fewEvents).map(({ atMs, text }) => `${clockTime(atMs)}: ${text}`);
  return {
    fromMs: events[0]!.atMs,
    toMs: events.at(-1)!.atMs,
    color: events.some((event) => eventTone(event) === 'bad') ? 'red' : 'grey',
    text: names.join(', ').toLowerCase(),
    tip: sentences.join('; '),
  };
}
