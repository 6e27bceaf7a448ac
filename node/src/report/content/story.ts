import { attemptNoun } from '../../load/figures/steps.ts';
import { errorsByCount } from '../../load/figures/errors.ts';
import { eventsOf } from '../../load/judgement.ts';
import type { RunPeriod, RunReport } from '../../load/result/schema/report.ts';
import { impliedEvents } from '../compat/events.ts';

export interface Moment {
  readonly atMs: number;
  /** A sentence without a full stop. It may contain what users wrote. */
  readonly text: string;
  /** The number, counted from 1, with which the charts mark this moment. Null for the start and the end of the run. */
  readonly mark: number | null;
}

type Unmarked = Omit<Moment, 'mark'>;

/** Lists what happened to the run and to its target, in chronological order. */
export function storyOf(report: RunReport): readonly Moment[] {
  const { run, verdict, timeline = [] } = report;
  if (verdict.kind === 'aborted' || run.startedAt === null) return [];
  const between = [...eventsOf(report), ...impliedEvents(report), ...firstFailure(timeline, attemptNoun(report))];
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

function endOf({ state, ended, incomplete }: RunReport['run']): string {
  if (incomplete) return `the measurements end here: ${ended ?? ''}`;
  if (ended === 'completed') return 'the load ended as planned';
  return state === 'aborted' ? `the run was aborted: ${ended ?? ''}` : 'the load ended early';
}

function firstFailure(timeline: readonly RunPeriod[], noun: string): readonly Unmarked[] {
  const first = timeline.find(({ failed }) => failed > 0);
  if (first === undefined) return [];
  const causes = errorsByCount(first.errors).map(([cause]) => cause);
  return [{ atMs: first.fromMs, text: `the first ${noun}s failed (${causes.join(', ')})` }];
}
