import { formatCount, formatCounted } from '../../lib/text/format-number.ts';
import type { Features } from '../../load/result/schema/report.ts';
import { level } from '../series.ts';
import { figure, tableOf, text, titleColumn } from '../tables/table.ts';
import type { KindReport } from './kind.ts';
import { statusesText } from '../content/figures.ts';

function messagesText({ messagesSent, messagesReceived, messagesDropped }: NonNullable<Features['webSocket']>): string {
  const dropped = messagesDropped > 0 ? `, ${formatCount(messagesDropped)} of them dropped unread` : '';
  return `${formatCounted(messagesSent, 'message')} sent, ${formatCount(messagesReceived)} received${dropped}`;
}

export const webSocket: KindReport = {
  field: 'webSocket',
  table: (steps) =>
    tableOf(
      'WebSockets',
      steps.flatMap(({ title, webSocket: counts }) => (counts ? [{ title, ...counts }] : [])),
      [
        titleColumn('WebSocket'),
        figure('Sent', (it) => formatCount(it.messagesSent)),
        figure('Received', (it) => formatCount(it.messagesReceived)),
        figure('Dropped', (it) => formatCount(it.messagesDropped)),
        text('Close codes', (it) => statusesText(it.closeCodes) || '-'),
      ],
      'The time from a message to its reply is the response time of the step that receives the reply.',
    ),
  fact({ totals, timeline = [] }) {
    const mostOpen = timeline.reduce((most, { openWebSockets = 0 }) => Math.max(most, openWebSockets), 0);
    // Open connections are counted once per second, so the count can miss all connections that last less than that.
    const open = mostOpen > 0 ? `up to ${formatCount(Math.ceil(mostOpen))} open, ` : '';
    return ['WebSockets', open + messagesText(totals.webSocket!)];
  },
  lines(step) {
    const closeCodes = statusesText(step.webSocket!.closeCodes);
    return [messagesText(step.webSocket!), ...(closeCodes === '' ? [] : [`close codes: ${closeCodes}`])];
  },
  brief: (step) => messagesText(step.webSocket!),
  chart: { title: 'WebSockets', series: level('Open', 'open', 'sky', (it) => it.openWebSockets ?? 0) },
  csvColumns: [
    { name: 'messages_sent', value: (it) => it.webSocket?.messagesSent },
    { name: 'messages_received', value: (it) => it.webSocket?.messagesReceived },
    { name: 'messages_dropped', value: (it) => it.webSocket?.messagesDropped },
    { name: 'open_websockets', value: (it) => it.openWebSockets },
  ],
  counters: [
    [
      'websocket_messages_total',
      'WebSocket messages that were sent or received',
      ({ webSocket: counts }) => counts && { sent: counts.messagesSent, received: counts.messagesReceived },
      'direction',
    ],
    [
      'websocket_messages_dropped_total',
      'Received messages that were dropped unread',
      (it) => it.webSocket?.messagesDropped,
    ],
    ['websocket_closes_total', 'WebSockets that were closed', (it) => it.webSocket?.closeCodes, 'code'],
  ],
  gauges: [
    {
      name: 'websockets_open',
      help: 'WebSockets that are open',
      value: ({ run, timeline = [] }) => (run.ended === null ? (timeline.at(-1)?.openWebSockets ?? 0) : 0),
    },
  ],
};
