import { monotonicMs } from '../../lib/clock.ts';
import { visibleText } from '../../lib/escape/terminal.ts';
import type { LiveRun, RunProgress } from '../../load/result/progress.ts';
import { wantsColor } from '../output.ts';
import { alarmText, describeProgress, hasEnded, hasStarted, warningsOf } from './progress-text.ts';
import { Screen } from './screen.ts';
import { renderView } from './view.ts';

export { describeProgress };

/** Shows the progress of a run. */
export interface ProgressLine {
  /** Whether `show` uses `live`. If not, the caller need not fetch it. */
  readonly usesLive: boolean;
  /** Whether the progress is a view with charts, which `end` erases. */
  readonly drawsCharts: boolean;
  show(progress: RunProgress, live?: () => LiveRun | null): void;
  /** Prints a permanent message above the progress. */
  say(sentence: string): void;
  /** Erases what was drawn in place. */
  end(): void;
}

/** Where the progress appears. */
export interface Surroundings {
  readonly stream: NodeJS.WriteStream;
  readonly environment: NodeJS.ProcessEnv;
  readonly nowMs: () => number;
}

/** The gap between two plain lines is this share of the run time so far. CI services end a job that is silent for long. */
const plainPace = { share: 1 / 6, minMs: 5_000, maxMs: 120_000 };
const redrawIntervalMs = 1_000;
/** Older `/live` figures would mislead, so they are not shown. A hanging node delays them by less than this. */
const maxLiveLagMs = 5_000;

/**
 * Shows live progress on stderr. On a terminal, it draws a view in place; in a pipe, in CI or on a dumb terminal, it
 * adds lines, less often as the run goes on. With `json`, only the messages of `say` appear, and with `quiet`, nothing does.
 */
export function progressLine(
  { quiet = false, json = false }: { quiet?: boolean; json?: boolean },
  surroundings: Surroundings = { stream: process.stderr, environment: process.env, nowMs: monotonicMs },
): ProgressLine {
  if (quiet)
    return { usesLive: false, drawsCharts: false, show: () => undefined, say: () => undefined, end: () => undefined };
  if (json) return { ...plainLines(surroundings), usesLive: false, show: () => undefined };
  return canDrawInPlace(surroundings) ? viewInPlace(surroundings) : plainLines(surroundings);
}

function canDrawInPlace({ stream, environment: { CI = '', TERM } }: Surroundings): boolean {
  return stream.isTTY && TERM !== 'dumb' && ['', '0', 'false'].includes(CI);
}

function ifFresh(live: LiveRun | null, progress: RunProgress): LiveRun | null {
  if (live === null) return null;
  // Each clock can hide a lag: `elapsedMs` stops while the run drains, and keeps running on a replica that gets no
  // measurements. So the lag is the larger of the two differences.
  const lags = [({ elapsedMs }: RunProgress) => elapsedMs, ({ recent }: RunProgress) => recent?.toMs ?? 0].map(
    (timeOf) => timeOf(progress) - timeOf(live.progress),
  );
  return Math.max(...lags) <= maxLiveLagMs ? live : null;
}

/**
 * Combines `/run` and `/live`, which a cluster serves at different moments. All figures come from `/live`, so that they
 * are consistent. The state of the run and of its nodes comes from `/run`, because only the leader knows it.
 */
function withFiguresOf({ progress: figures }: LiveRun, leader: RunProgress): RunProgress {
  const { state, reason, elapsedMs, durationMs, percent, nodes, nodesFiring, draining } = leader;
  return {
    ...figures,
    state,
    reason,
    elapsedMs,
    durationMs,
    percent,
    nodes,
    nodesFiring,
    ...(draining && { draining }),
  };
}

function viewInPlace({ stream, nowMs }: Surroundings): ProgressLine {
  let latest: { readonly progress: RunProgress; readonly live: LiveRun | null; readonly atMs: number };
  let timer: NodeJS.Timeout | undefined;
  const screen = new Screen(stream, (size) => {
    const { progress, live, atMs } = latest;
    return renderView({ progress, live, ageMs: nowMs() - atMs }, size, wantsColor(stream));
  });
  return {
    usesLive: true,
    drawsCharts: true,
    show(progress, live) {
      const fresh = ifFresh(live?.() ?? null, progress);
      latest = { progress: fresh === null ? progress : withFiguresOf(fresh, progress), live: fresh, atMs: nowMs() };
      screen.draw();
      // If no more progress arrives, the view says how old its figures are.
      clearInterval(timer);
      timer = setInterval(() => screen.draw(), redrawIntervalMs).unref();
    },
    say: (sentence) => screen.print(visibleText(sentence)),
    end() {
      clearInterval(timer);
      screen.close();
    },
  };
}

function plainLines({ stream, nowMs }: Surroundings): ProgressLine {
  let last = { situation: '', atMs: -Infinity };
  return {
    usesLive: true,
    drawsCharts: false,
    show(progress, live) {
      // Warnings are not needed after the end of the run, because the summary follows.
      const fresh = hasStarted(progress) && !hasEnded(progress) ? ifFresh(live?.() ?? null, progress) : null;
      const warnings = fresh === null ? [] : warningsOf(progress, fresh);
      const situation = [progress.state, alarmText(progress) !== null, ...warnings.map(({ what }) => what)].join('\n');
      const gapMs = Math.min(Math.max(progress.elapsedMs * plainPace.share, plainPace.minMs), plainPace.maxMs);
      if (situation === last.situation && nowMs() - last.atMs < gapMs) return;
      last = { situation, atMs: nowMs() };
      stream.write(`${[describeProgress(progress), ...warnings.map(({ text }) => visibleText(text))].join(' | ')}\n`);
    },
    say: (sentence) => stream.write(`${visibleText(sentence)}\n`),
    end: () => undefined,
  };
}
