import type { RunPeriod, RunReport } from '../../load/result/schema/report.ts';
import { formatCounted, formatRunTime } from '../../lib/text/format-number.ts';
import { attemptNoun } from '../../load/judge/figures/steps.ts';
import { errorsByCount } from '../../load/judge/findings/errors.ts';
import { eventsOf } from '../../load/judge/findings/stalls.ts';

export interface Moment {
  readonly atMs: number;
  /** A sentence without a full stop. It may contain what users wrote. */
  readonly text: string;
  /** The number, counted from 1, with which the charts mark this moment. Null for the start and the end of the run. */
  readonly mark: number | null;
}

type Unmarked = Omit<Moment, 'mark'>;

/** A shorter pause between responses is just a slow response. */
const minSilenceMs = 2_000;
/** Limits the list, because a slow target at a low rate has a pause before every response. */
const maxSilences = 3;

/** Lists what happened to the run and to its target, in chronological order. */
export function storyOf(report: RunReport): readonly Moment[] {
  const { run, verdict, timeline = [] } = report;
  if (verdict.kind === 'aborted' || run.startedAt === null) return [];
  const between = [
    ...(report.events ? eventsOf(report) : eventsOfOlderNode(report)),
    ...(run.rules === undefined ? silences(timeline) : []),
    ...firstFailure(timeline, attemptNoun(report)),
  ];
  const end = run.ended === null ? [] : [{ atMs: run.durationMs, text: endOf(run), mark: null }];
  return [
    { atMs: 0, text: startOf(report), mark: null },
    ...between.sort((a, b) => a.atMs - b.atMs).map(({ atMs, text }, index) => ({ atMs, text, mark: index + 1 })),
    ...end,
  ].sort((a, b) => a.atMs - b.atMs);
}

function startOf({ run, missing }: RunReport): string {
  const load = run.load === undefined ? '' : `: ${run.load}`;
  return `the load started${load}${missing.length === 0 ? '' : `; not connected: ${missing.join(', ')}`}`;
}

function endOf({ state, ended }: RunReport['run']): string {
  if (ended === 'completed') return 'the load ended as planned';
  return state === 'aborted' ? `the run was aborted: ${ended ?? ''}` : 'the load ended early';
}

function eventsOfOlderNode({ nodes, stripeChanges, withoutMajority }: RunReport): readonly Unmarked[] {
  return [
    ...nodes.flatMap(({ node, lost }) => (lost === null ? [] : [{ atMs: lost.fromMs, text: `node ${node} was lost` }])),
    ...stripeChanges.map(({ fromMs, reason }) => ({ atMs: fromMs, text: reason })),
    ...withoutMajority.map(({ fromMs, toMs }) => ({
      atMs: fromMs,
      text: `no iterations could start until ${formatRunTime(toMs)}, because the cluster had no majority`,
    })),
  ];
}

/**
 * Finds the longest spans in which requests were waiting and none got a response. Only older runs need this, because
 * newer runs report `stalls`.
 */
function silences(timeline: readonly RunPeriod[]): readonly Unmarked[] {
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

function firstFailure(timeline: readonly RunPeriod[], noun: string): readonly Unmarked[] {
  const first = timeline.find(({ failed }) => failed > 0);
  if (first === undefined) return [];
  const causes = errorsByCount(first.errors).map(([cause]) => cause);
  return [{ atMs: first.fromMs, text: `the first ${noun}s failed (${causes.join(', ')})` }];
}
