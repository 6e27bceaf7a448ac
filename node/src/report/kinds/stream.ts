import { formatCount, formatCounted, formatRate } from '../../lib/text/format-number.ts';
import type { NamedStep } from '../../load/figures/steps.ts';
import type { Times } from '../../load/figures/times.ts';
import { perSecondOf } from '../../load/result/rates.ts';
import { counted } from '../series.ts';
import { figure, tableOf, timeColumns, titleColumn } from '../tables/table.ts';
import type { KindReport } from './kind.ts';
import { formatTime, timesText } from '../content/figures.ts';

type StreamRow = Times & { readonly title: string; readonly events: number; readonly rate: string };

/** Each stream has two rows: the time to its first event, and the gaps between its events. */
function rowsOf({ title, stream: measured }: NamedStep): readonly StreamRow[] {
  if (measured === undefined) return [];
  const { events, eventsPerSecond, firstEvent, eventGap } = measured;
  return [
    {
      ...firstEvent,
      title: `${title}: first event`,
      events: firstEvent.count - (firstEvent.unanswered ?? 0),
      rate: '',
    },
    {
      ...eventGap,
      title: `${title}: gaps`,
      events,
      rate: eventsPerSecond === null ? '-' : formatRate(eventsPerSecond),
    },
  ];
}

const droppedText = (dropped = 0): string => (dropped > 0 ? `, ${formatCount(dropped)} of them dropped unread` : '');

export const stream: KindReport = {
  field: 'stream',
  table: (steps) =>
    tableOf(
      'Streams',
      steps.flatMap(rowsOf),
      [
        titleColumn('Stream'),
        figure('Events', ({ events }) => formatCount(events)),
        figure('Per s', ({ rate }) => rate),
        ...timeColumns((row: StreamRow) => row),
      ],
      'Per s is the rate of events within one stream, from its first event on.',
    ),
  fact({ totals, run }) {
    const rate = formatRate(
      perSecondOf((totals.duringLoad ?? totals.stream)?.events ?? 0, { ...run, ...totals.duringLoad }),
    );
    return [
      'streams',
      formatCounted(totals.stream!.events, 'event') +
        (run.durationMs > 0 ? ` (${rate} per second)` : '') +
        droppedText(totals.stream!.eventsDropped),
    ];
  },
  lines(step) {
    const { events, eventsDropped, firstEvent, eventGap } = step.stream!;
    const gaps = eventGap.count > 0 ? [`gap between events: ${timesText(eventGap)}`] : [];
    return [
      `events: ${formatCount(events)}${droppedText(eventsDropped)}`,
      `first event: ${timesText(firstEvent)}`,
      ...gaps,
    ];
  },
  brief: (step) => `first event p95 ${formatTime(step.stream!.firstEvent, 'p95')}`,
  chart: {
    title: 'Events per second',
    liveTitle: 'Streams',
    series: counted('Events', 'all streams', 'violet', ({ events = 0 }) => events),
  },
  csvColumns: [
    { name: 'events', value: (it) => it.stream?.events ?? it.events },
    { name: 'stream_events_per_second', value: (it) => it.stream?.eventsPerSecond },
    { name: 'first_event', times: (it) => it.stream?.firstEvent },
    { name: 'event_gap', times: (it) => it.stream?.eventGap },
  ],
  counters: [['stream_events_total', 'Events of streamed responses', (it) => it.stream?.events]],
  gauges: [
    {
      name: 'first_event_seconds',
      help: 'From the planned start to the first event of a stream',
      times: (it) => it.stream?.firstEvent,
    },
    { name: 'event_gap_seconds', help: 'From one event of a stream to the next', times: (it) => it.stream?.eventGap },
  ],
};
