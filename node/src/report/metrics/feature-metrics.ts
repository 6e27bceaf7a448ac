import type { Metric, Sample } from './metrics-page.ts';
import type { Features, RunReport } from '../../load/result/schema/report.ts';
import { groupsOf } from '../../load/result/steps.ts';
import { gaugeOf, type Labels, quantiles, ranks, samplesByStep } from './samples.ts';

type StepCounter = readonly [
  feature: keyof Features,
  name: string,
  help: string,
  /** One count, or a count for each value of `label`. */
  countsOf: (step: Features) => number | Readonly<Record<string, number>> | undefined,
  label?: string,
];

const stepCounters: readonly StepCounter[] = [
  ['retries', 'retries_total', 'Requests that repeated a failed attempt', (it) => it.retries?.requests],
  ['retries', 'retried_steps_total', 'Steps that needed at least one retry', (it) => it.retries?.steps],
  ['httpVersions', 'http_versions_total', 'Responses by version of HTTP', (it) => it.httpVersions, 'version'],
  ['stream', 'stream_events_total', 'Events of streamed responses', (it) => it.stream?.events],
  [
    'webSocket',
    'websocket_messages_total',
    'WebSocket messages that were sent or received',
    ({ webSocket }) => webSocket && { sent: webSocket.messagesSent, received: webSocket.messagesReceived },
    'direction',
  ],
  [
    'webSocket',
    'websocket_messages_dropped_total',
    'Received messages that were dropped unread',
    (it) => it.webSocket?.messagesDropped,
  ],
  ['webSocket', 'websocket_closes_total', 'WebSockets that were closed', (it) => it.webSocket?.closeCodes, 'code'],
];

/** Returns the metrics of groups, retries, versions of HTTP, streams and WebSockets, as far as the run has them. */
export function featureMetrics(report: RunReport, run: Labels): readonly Metric[] {
  const { totals, timeline = [] } = report;
  const byQuantile = ['scenario', 'step', 'quantile'];
  const streamGauge = (name: string, help: string, time: 'firstEvent' | 'eventGap'): Metric =>
    gaugeOf(
      run,
      name,
      help,
      byQuantile,
      quantiles(report, run, ({ stream }) => stream?.[time]),
    );
  const open = report.run.ended === null ? (timeline.at(-1)?.openWebSockets ?? 0) : 0;
  return [
    ...groupMetrics(report, run),
    ...stepCounters.filter(([feature]) => totals[feature]).map((each) => stepCounter(report, run, each)),
    ...(totals.stream
      ? [
          streamGauge('first_event_seconds', 'From the planned start to the first event of a stream', 'firstEvent'),
          streamGauge('event_gap_seconds', 'From one event of a stream to the next', 'eventGap'),
        ]
      : []),
    ...(totals.webSocket
      ? [gaugeOf(run, 'websockets_open', 'WebSockets that are open', [], [{ labels: run, value: open }])]
      : []),
  ];
}

function stepCounter(report: RunReport, run: Labels, [, name, help, countsOf, label]: StepCounter): Metric {
  return {
    type: 'counter',
    name: `tutti_${name}`,
    help,
    labelNames: [...Object.keys(run), 'region', 'scenario', 'step', ...(label === undefined ? [] : [label])],
    samples: samplesByStep(report, run, (step) => {
      const counts = countsOf(step) ?? {};
      if (typeof counts === 'number') return [[counts]];
      return Object.entries(counts).map(([value, count]) => [count, { [label!]: value }]);
    }),
  };
}

function groupMetrics(report: RunReport, run: Labels): readonly Metric[] {
  const groups = groupsOf(report).map((each) => ({
    ...each,
    labels: { ...run, scenario: each.scenario, group: each.name },
  }));
  if (groups.length === 0) return [];
  const counts = groups.flatMap((each) =>
    (['succeeded', 'failed'] as const).map((outcome): Sample => ({
      labels: { ...each.labels, outcome },
      value: each[outcome],
    })),
  );
  const times = groups
    .filter(({ duration }) => duration.count > 0)
    .flatMap(({ labels, duration }) =>
      ranks.map(([quantile, rank]): Sample => ({ labels: { ...labels, quantile }, value: duration[rank] / 1_000 })),
    );
  return [
    {
      type: 'counter',
      name: 'tutti_groups_total',
      help: 'Groups and repeated steps that ended',
      labelNames: [...Object.keys(run), 'scenario', 'group', 'outcome'],
      samples: counts,
    },
    gaugeOf(run, 'group_seconds', 'Total time of a group or a repeated step', ['scenario', 'group', 'quantile'], times),
  ];
}
