import { type ChildProcess, spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { endWithUs } from '../../support/end-with-us.ts';
import type { Pause } from './probe.ts';

/** Returns the option of Node.js that makes tutti and its generators log their pauses to a file. */
export function loggingPauses(file: string, generatorTickMs = 4): string {
  const query = `file=${encodeURIComponent(file)}&generatorTickMs=${generatorTickMs}`;
  return `--import ${new URL(`probe.ts?${query}`, import.meta.url).href}`;
}

/**
 * Starts an idle process that logs the machine's stalls to the same file. Linux charges part of a stall of a virtual
 * machine to the thread that was running, so processor time alone cannot tell whose pause it was.
 */
export function startControl(file: string): ChildProcess {
  const env = { ...process.env, NODE_OPTIONS: loggingPauses(file) };
  return endWithUs(
    spawn(process.execPath, ['--eval', 'process.stdin.resume()', 'control'], {
      env,
      stdio: ['pipe', 'inherit', 'inherit'],
    }),
  );
}

/**
 * Counts the pauses that ended within a period, and lists the five longest. `nearStalls` says how many of them were within
 * a second of a stall of the control, if that had any.
 */
export function pausesIn(file: string, thread: Pause['thread'], fromUnixMs: number, toUnixMs = Infinity): object {
  const lines = readFileSync(file, 'utf8').split('\n').slice(0, -1);
  const all = lines
    .map((line) => JSON.parse(line) as Pause)
    .filter(({ atUnixMs }) => atUnixMs >= fromUnixMs && atUnixMs < toUnixMs);
  const pauses = all.filter((pause) => pause.thread === thread).sort((one, other) => other.ms - one.ms);
  const long = pauses.filter(({ ms }) => ms > 20);
  const stalls = thread === 'control' ? [] : all.filter((pause) => pause.thread === 'control');
  const isNearStall = (pause: Pause): boolean =>
    stalls.some(({ atUnixMs }) => Math.abs(atUnixMs - pause.atUnixMs) < 1_000);
  return {
    over20Ms: long.length,
    ...(stalls.length > 0 && { nearStalls: long.filter(isNearStall).length }),
    longestMs: pauses.slice(0, 5).map(({ ms }) => Math.round(ms)),
  };
}
