import { monotonicMs } from '../lib/clock.ts';
import { visibleText } from '../lib/escape/terminal.ts';
import type { LiveRun, RunProgress } from '../load/results/progress.ts';
import { wantsColor } from './output.ts';
import { alarmText, describeProgress } from './terminal/progress-text.ts';
import { Screen } from './terminal/screen.ts';
import { renderView } from './terminal/view.ts';

export { describeProgress };

/** Shows the progress of a run. */
export interface ProgressLine {
  /** Whether `show` uses `live`. If not, the caller need not fetch it. */
  readonly drawsCharts: boolean;
  show(progress: RunProgress, live?: () => LiveRun | null): void;
  /** Prints a message that stays, above the progress. */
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

const plainIntervalMs = 5_000;
const redrawIntervalMs = 1_000;

/**
 * Shows live progress on stderr. On a terminal, it draws a view in place; in a pipe, in CI or on a dumb terminal, it adds
 * a line every five seconds. With `json`, only the messages of `say` appear, and with `quiet`, nothing does.
 */
export function progressLine(
  { quiet = false, json = false }: { quiet?: boolean; json?: boolean },
  surroundings: Surroundings = { stream: process.stderr, environment: process.env, nowMs: monotonicMs },
): ProgressLine {
  if (quiet) return { drawsCharts: false, show: () => undefined, say: () => undefined, end: () => undefined };
  if (json) return { ...plainLines(surroundings), show: () => undefined };
  return canDrawInPlace(surroundings) ? viewInPlace(surroundings) : plainLines(surroundings);
}

function canDrawInPlace({ stream, environment: { CI = '', TERM } }: Surroundings): boolean {
  return stream.isTTY && TERM !== 'dumb' && ['', '0', 'false'].includes(CI);
}

function viewInPlace({ stream, nowMs }: Surroundings): ProgressLine {
  let latest: { readonly progress: RunProgress; readonly live: LiveRun | null; readonly atMs: number };
  let timer: NodeJS.Timeout | undefined;
  const screen = new Screen(stream, (size) =>
    renderView(
      { progress: latest.progress, live: latest.live, ageMs: nowMs() - latest.atMs },
      size,
      wantsColor(stream),
    ),
  );
  return {
    drawsCharts: true,
    show(progress, live) {
      latest = { progress, live: live?.() ?? null, atMs: nowMs() };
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
  let last = { state: '', isAlarming: false, atMs: -Infinity };
  return {
    drawsCharts: false,
    show(progress) {
      const next = { state: progress.state, isAlarming: alarmText(progress) !== null, atMs: nowMs() };
      const hasChanged = next.state !== last.state || next.isAlarming !== last.isAlarming;
      if (!hasChanged && next.atMs - last.atMs < plainIntervalMs) return;
      last = next;
      stream.write(`${describeProgress(progress)}\n`);
    },
    say: (sentence) => stream.write(`${visibleText(sentence)}\n`),
    end: () => undefined,
  };
}
