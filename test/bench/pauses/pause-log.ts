import { readFileSync } from 'node:fs';
import type { Pause } from './probe.ts';

/** Returns the option of Node.js that makes tutti and its generators log their pauses to a file. */
export function loggingPauses(file: string, generatorTickMs = 4): string {
  const query = `file=${encodeURIComponent(file)}&generatorTickMs=${generatorTickMs}`;
  return `--import ${new URL(`probe.ts?${query}`, import.meta.url).href}`;
}

/** Counts the pauses that ended within a period, and lists the five longest. */
export function pausesIn(file: string, thread: Pause['thread'], fromUnixMs: number, toUnixMs = Infinity): object {
  const lines = readFileSync(file, 'utf8').split('\n').slice(0, -1);
  const times = lines
    .map((line) => JSON.parse(line) as Pause)
    .filter((pause) => pause.thread === thread && pause.atUnixMs >= fromUnixMs && pause.atUnixMs < toUnixMs)
    .map(({ ms }) => Math.round(ms));
  return { over20Ms: times.filter((ms) => ms > 20).length, longestMs: times.sort((a, b) => b - a).slice(0, 5) };
}
