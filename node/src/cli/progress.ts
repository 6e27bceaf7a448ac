import { visibleText } from '../lib/escape/terminal.ts';
import type { LiveRun, RunProgress } from '../load/results/progress.ts';
import { wantsColor } from './output.ts';

/**
 * Shows live progress on stderr. On a terminal, it redraws one line; elsewhere, it adds a line every five seconds. With
 * `quiet`, it shows nothing. `say` prints a message above the progress. With `json`, only these messages appear.
 */
export interface ProgressLine {
  show(progress: RunProgress, live?: () => LiveRun | null): void;
  say(sentence: string): void;
  end(): void;
}

const plainIntervalMs = 5000;
const barWidth = 20;
const separator = ' | ';

export function progressLine({ quiet = false, json = false }: { quiet?: boolean; json?: boolean }): ProgressLine {
  if (quiet) return { show: () => undefined, say: () => undefined, end: () => undefined };
  if (json) return { ...plainLines(), show: () => undefined };
  return process.stderr.isTTY ? liveLine() : plainLines();
}

function liveLine(): ProgressLine {
  let drawnRows = 0;
  const clear = (): void => {
    if (drawnRows > 0) process.stderr.write(`\r${drawnRows > 1 ? `\x1b[${drawnRows - 1}A` : ''}\x1b[J`);
    drawnRows = 0;
  };
  return {
    show(progress) {
      clear();
      const rows = rowsFor(describeProgress(progress), bar(progress.percent), process.stderr.columns || 80);
      process.stderr.write(rows.join('\n'));
      drawnRows = rows.length;
    },
    say(sentence) {
      clear();
      process.stderr.write(`${visibleText(sentence)}\n`);
    },
    end: clear,
  };
}

/**
 * Splits the description into rows that fit the terminal, because a row that the terminal wraps cannot be redrawn in
 * place. Omits the bar if there is no room for it.
 */
export function rowsFor(description: string, drawnBar: string, columns: number): readonly string[] {
  // Some terminals wrap as soon as the last column is written.
  const width = columns - 1;
  if (barWidth + 1 + description.length <= width) return [`${drawnBar} ${description}`];
  const rows: string[] = [];
  for (const figure of description.split(separator)) {
    const last = rows.at(-1);
    const longer = `${last}${separator}${figure}`;
    if (last !== undefined && longer.length <= width) rows[rows.length - 1] = longer;
    else rows.push(figure.slice(0, width));
  }
  return rows;
}

function plainLines(): ProgressLine {
  let lastShownMs = -Infinity;
  let lastState = '';
  return {
    show(progress) {
      if (progress.state === lastState && progress.elapsedMs - lastShownMs < plainIntervalMs) return;
      [lastState, lastShownMs] = [progress.state, progress.elapsedMs];
      process.stderr.write(`${describeProgress(progress)}\n`);
    },
    say: (sentence) => process.stderr.write(`${visibleText(sentence)}\n`),
    end: () => undefined,
  };
}

/** Returns, for example, "running 10.2 s of 20 s | 60 iterations/s | 812 requests, 3 failed | 3 nodes". */
export function describeProgress(progress: RunProgress): string {
  const seconds = (ms: number): string => `${(ms / 1000).toFixed(ms % 1000 === 0 ? 0 : 1)} s`;
  const started = progress.elapsedMs > 0 || progress.iterations.fired > 0;
  const firing = progress.nodesFiring;
  const isSilent = started && progress.state === 'running' && firing === 0;
  const state = visibleText(progress.state);
  return [
    started
      ? `${state} ${seconds(Math.min(progress.elapsedMs, progress.durationMs))} of ${seconds(progress.durationMs)}`
      : state,
    ...(started
      ? [
          `${Math.round(progress.iterationsPerSecond)} iterations/s`,
          `${progress.requests} requests, ${progress.failedRequests} failed`,
        ]
      : []),
    ...(progress.responseMsP50 === null || progress.responseMsP99 === null
      ? []
      : [`response p50 ${progress.responseMsP50.toFixed(1)} ms, p99 ${progress.responseMsP99.toFixed(1)} ms`]),
    ...(isSilent ? ['NO NODE IS SENDING LOAD'] : []),
    ...(progress.standbyPerSecond === undefined ? [] : [`standby load of ${progress.standbyPerSecond}/s`]),
    ...(firing > 0 ? [`${firing} ${firing === 1 ? 'node' : 'nodes'}`] : []),
  ].join(separator);
}

function bar(percent: number): string {
  const filled = Math.round((Math.min(100, Math.max(0, percent)) / 100) * barWidth);
  const drawn = '█'.repeat(filled) + '░'.repeat(barWidth - filled);
  return wantsColor(process.stderr) ? `\x1b[36m${drawn}\x1b[0m` : drawn;
}
