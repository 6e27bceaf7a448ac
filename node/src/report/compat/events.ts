import { rulesOf } from '../../load/result/compat/counting-rules.ts';
import type { RunEvent, RunPeriod, RunReport } from '../../load/result/schema/report.ts';
import { clockTime, formatCounted, formatRunTime } from '../../lib/text/format-number.ts';

interface ImpliedEvent {
  readonly atMs: number;
  readonly text: string;
}

/** A shorter pause between responses is just a slow response. */
const minSilenceMs = 2_000;
/** Limits the list, because a slow target at a low rate has a pause before every response. */
const maxSilences = 3;

/** Lists the events that a result of an earlier release only implies. Returns nothing for other results. */
export const impliedEvents = (report: RunReport): readonly ImpliedEvent[] => [
  ...(report.events ? [] : clusterEvents(report)),
  ...(rulesOf(report.run).hasDetails ? [] : silences(report.timeline ?? [])),
];

/** Like `impliedEvents`, but lists only when the load was changed or redistributed. */
export const impliedLoadEvents = ({ events, stripeChanges }: RunReport): readonly ImpliedEvent[] =>
  events ? [] : stripeChanges.map(({ fromMs, reason }) => ({ atMs: fromMs, text: reason }));

/** Lists the lost nodes of a result that has no events, in chronological order. */
export const lostNodeEvents = ({ nodes }: RunReport): readonly RunEvent[] =>
  nodes
    .flatMap(({ node, lost }): RunEvent[] =>
      lost ? [{ atMs: lost.fromMs, kind: 'nodeLost', text: `node ${node} was lost` }] : [],
    )
    .sort((one, other) => one.atMs - other.atMs);

function clusterEvents(report: RunReport): readonly ImpliedEvent[] {
  const { withoutMajority } = report;
  return [
    ...lostNodeEvents(report),
    ...impliedLoadEvents(report),
    ...withoutMajority.map(({ fromMs, toMs }) => ({
      atMs: fromMs,
      text: `no iterations could start until ${clockTime(toMs)}, because the cluster had no majority`,
    })),
  ];
}

/**
 * Finds the longest spans in which requests were waiting and none got a response. Only older runs need this, because
 * newer runs report `stalls`.
 */
function silences(timeline: readonly RunPeriod[]): readonly ImpliedEvent[] {
  const spans: { fromMs: number; toMs: number; waiting: number }[] = [];
  for (const { fromMs, toMs, waiting, response } of timeline) {
    if (response.count > 0 || waiting < 1) continue;
    const last = spans.at(-1);
    if (last?.toMs === fromMs) Object.assign(last, { toMs, waiting: Math.max(last.waiting, waiting) });
    else spans.push({ fromMs, toMs, waiting });
  }
  return spans
    .map(({ fromMs, toMs, waiting }) => ({ atMs: fromMs, lengthMs: toMs - fromMs, waiting: Math.round(waiting) }))
    .filter(({ lengthMs }) => lengthMs >= minSilenceMs)
    .sort((a, b) => b.lengthMs - a.lengthMs)
    .slice(0, maxSilences)
    .map(({ atMs, lengthMs, waiting }) => ({
      atMs,
      text: `no response arrived for ${formatRunTime(lengthMs)}, with up to ${formatCounted(waiting, 'request')} waiting`,
    }));
}
