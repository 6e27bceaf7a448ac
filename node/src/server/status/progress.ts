import type { LeaderContext } from '../../cluster/coordinator/context.ts';
import { progressOf } from '../../cluster/coordinator/leader-runs.ts';
import { newestFormat } from '../../cluster/state/formats.ts';
import { isOver } from '../../cluster/state/reducer/transitions.ts';
import type { Run } from '../../cluster/state/state.ts';
import { sharedServiceBackoff } from '../../lib/async/backoff.ts';
import { startPolling } from '../../lib/async/polling.ts';
import { LastMessage } from '../../lib/log-throttle.ts';
import { formatCount, formatRate, shortTime } from '../../lib/text/format-number.ts';
import { formatBound, isLowerBound } from '../../load/figures/times.ts';
import { isUnlimited } from '../../load/figures/run.ts';
import type { RunProgress } from '../../load/result/progress.ts';
import type { LeaderTask } from '../member/while-leading.ts';
import type { ClusterProgress } from './format.ts';

const everyMs = 5_000;

/** Makes one attempt to replace the progress that waiting commands read. */
export type WriteProgress = (content: string, signal: AbortSignal) => Promise<void>;

/** Writes the progress every few seconds during a run, and otherwise only when it changes. A failure is only logged. */
export function publishProgress(context: LeaderContext, write: WriteProgress, random: () => number): LeaderTask {
  const problem = new LastMessage();
  let written = '';
  const close = startPolling({
    async request(signal) {
      const content = JSON.stringify(currentProgress(context));
      if (content !== written) await write(content, signal);
      written = content;
      problem.clear();
    },
    onAnswer: () => everyMs,
    onFailure({ message }) {
      if (problem.changesTo(message)) context.log.warn({}, `could not write the progress; retrying: ${message}`);
    },
    backoff: sharedServiceBackoff,
    minPauseMs: everyMs,
    clock: context.clock,
    random,
  });
  return { close };
}

function currentProgress(context: LeaderContext): ClusterProgress {
  const format = Math.min(newestFormat, ...context.readers().flatMap(({ readableFormat }) => readableFormat ?? []));
  const googleProjects = context.monitor?.googleProjects ?? [];
  const ofNodes = { format, ...(googleProjects.length > 0 && { googleProjects }) };
  const { run } = context.state();
  if (run === null || isOver(run.phase)) return { ...ofNodes, run: null };
  const progress = progressOf(context, context.runMs);
  const shown = waitForMetrics(run, progress) ?? { stage: stageOf(progress), figures: figuresOf(progress) };
  return { ...ofNodes, run: { id: run.id, unixMs: context.unixMs(), ...shown } };
}

/** Says what a run waits for before or after its load, which may take minutes. Returns null at any other time. */
function waitForMetrics(
  { phase, plan: { monitoring }, setup }: Run,
  { metricsDueInMs }: RunProgress,
): Pick<NonNullable<ClusterProgress['run']>, 'stage' | 'figures'> | null {
  if (metricsDueInMs === 0) return { stage: "reading the target's metrics", figures: [] };
  if (metricsDueInMs !== undefined)
    return { stage: "waiting for the target's metrics", figures: [`at most ${inSeconds(metricsDueInMs)} more`] };
  if (monitoring === undefined || phase.name !== 'ready' || setup !== undefined) return null;
  const figures = monitoring.googleProject === undefined ? [] : ['a new role may take minutes'];
  return { stage: "checking access to the target's metrics", figures };
}

function stageOf({ state, stage, elapsedMs, durationMs, plannedIterations, percent }: RunProgress): string {
  if (stage !== undefined) return stage;
  if (state !== 'running') return state === 'draining' ? 'finishing' : 'preparing';
  if (plannedIterations !== undefined) return `${Math.floor(percent)} % done`;
  return isUnlimited(durationMs)
    ? `${inSeconds(elapsedMs)} so far`
    : `${inSeconds(Math.max(0, durationMs - elapsedMs))} left`;
}

const inSeconds = (ms: number): string => shortTime(Math.ceil(ms / 1_000) * 1_000);

/** The rate and p95 are those of the last seconds, and the failures those of the whole run. */
function figuresOf({ recent, failedRequests }: RunProgress): readonly string[] {
  if (recent === undefined) return [];
  const { requests, response, fromMs, toMs } = recent;
  return [
    `${formatRate((requests * 1_000) / (toMs - fromMs))}/s`,
    ...(response.count === 0 ? [] : [`p95 ${formatBound(response.p95, isLowerBound(response, 'p95'))}`]),
    `${formatCount(failedRequests)} failed`,
  ];
}
