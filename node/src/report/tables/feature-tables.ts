import type { RunReport } from '../../load/result/schema/report.ts';
import { formatCount, formatRate, formatShare } from '../../lib/text/format-number.ts';
import { groupsOf, type NamedStep, statusesText, stepsOf } from '../../load/result/steps.ts';
import { figures, type Row, type Table, texts, timeCells, timeColumns } from './tables.ts';

export interface FeatureTable {
  readonly title: string;
  readonly table: Table;
  readonly note: string;
}

/** Returns the tables of groups, retries, streams and WebSockets, as far as the run has them. */
export function featureTables(report: RunReport): readonly FeatureTable[] {
  const steps = stepsOf(report);
  return [groups(report), retries(steps), streams(steps), webSockets(steps)].filter(
    ({ table }) => table.rows.length > 0,
  );
}

const groups = (report: RunReport): FeatureTable => ({
  title: 'Groups and repeated steps',
  note: 'The total time of each, without think times.',
  table: {
    columns: [...texts('Group'), ...figures('Count', 'Failed'), ...timeColumns],
    rows: groupsOf(report).map(({ title, failed, duration }) => ({
      cells: [title, formatCount(duration.count), formatShare(failed, duration.count), ...timeCells(duration)],
      ...(failed > 0 && { badColumn: 2 }),
    })),
  },
});

const retries = (steps: readonly NamedStep[]): FeatureTable => ({
  title: 'Retries',
  note: 'Every attempt counts as a request, and every failed attempt as a failed request.',
  table: {
    columns: [...texts('Retried step'), ...figures('Needed a retry', 'Retries')],
    rows: steps.flatMap(({ title, retries: counts }) =>
      counts ? [{ cells: [title, formatCount(counts.steps), formatCount(counts.requests)] }] : [],
    ),
  },
});

const streams = (steps: readonly NamedStep[]): FeatureTable => ({
  title: 'Streams',
  note: 'Per s is the rate of events within one stream, from its first event on.',
  table: {
    columns: [...texts('Stream'), ...figures('Events', 'Per s'), ...timeColumns],
    rows: steps.flatMap(({ title, stream }): readonly Row[] => {
      if (stream === undefined) return [];
      const { events, eventsPerSecond, firstEvent, eventGap } = stream;
      const rate = eventsPerSecond === null ? '-' : formatRate(eventsPerSecond);
      return [
        {
          cells: [
            `${title}: first event`,
            formatCount(firstEvent.count - (firstEvent.unanswered ?? 0)),
            '',
            ...timeCells(firstEvent),
          ],
        },
        { cells: [`${title}: gaps`, formatCount(events), rate, ...timeCells(eventGap)] },
      ];
    }),
  },
});

const webSockets = (steps: readonly NamedStep[]): FeatureTable => ({
  title: 'WebSockets',
  note: 'The time from a message to its answer is the response time of the step that receives it.',
  table: {
    columns: [...texts('WebSocket'), ...figures('Sent', 'Received', 'Dropped'), ...texts('Close codes')],
    rows: steps.flatMap(({ title, webSocket }) => {
      if (webSocket === undefined) return [];
      const { messagesSent, messagesReceived, messagesDropped, closeCodes } = webSocket;
      const counts = [messagesSent, messagesReceived, messagesDropped].map(formatCount);
      return [{ cells: [title, ...counts, statusesText(closeCodes) || '-'] }];
    }),
  },
});
