import { readFileSync } from 'node:fs';
import { monotonicMs } from '../clock.ts';
import { orNull } from '../or-null.ts';

/** Polling is needed, because no event tells a process about its parent. */
const checkEveryMs = 200;
/** A check this late means that the machine or the container was suspended, which also wakes the shell. */
const suspendedAfterMs = 600;

/** The shell through which npm started this process, as /proc describes it. */
export interface ShellStatus {
  readonly parent: number;
  /** How often the shell has gone to sleep. */
  readonly sleeps: number;
}

/** What `watchNpmShell` needs from the system. Tests replace it. */
export interface NpmShellHost {
  readonly parent: () => number;
  readonly readStatus: (shell: number) => ShellStatus | null;
  readonly onResumed: (listener: () => void) => void;
  readonly nowMs: () => number;
}

export const systemHost: NpmShellHost = {
  parent: () => process.ppid,
  readStatus,
  onResumed: (listener) => void process.on('SIGCONT', listener),
  nowMs: monotonicMs,
};

/**
 * Calls `onStop` once: with null when npm or its shell has ended, or with SIGINT when the shell has received that
 * signal. npm sends it only to the shell, which ignores it until this process ends. The only sign of it is that the
 * shell, which is otherwise asleep, wakes up for a moment. On systems without /proc, only the end of the shell is
 * noticed.
 */
export function watchNpmShell(
  shell: number,
  onStop: (signal: 'SIGINT' | null) => void,
  host: NpmShellHost = systemHost,
): void {
  const npm = host.readStatus(shell)?.parent;
  let previous: ShellStatus | null = null;
  let settledSleeps: number | null = null;
  let checkedAtMs = host.nowMs();
  host.onResumed(() => (settledSleeps = null));

  const stopRequest = (): 'SIGINT' | null | undefined => {
    if (host.parent() !== shell) return null;
    const status = host.readStatus(shell);
    if (status === null) return undefined;
    if (status.parent !== npm) return null;
    const nowMs = host.nowMs();
    if (nowMs - checkedAtMs > suspendedAfterMs) settledSleeps = null;
    checkedAtMs = nowMs;
    if (settledSleeps !== null && status.sleeps !== settledSleeps) return 'SIGINT';
    // The shell may first go to sleep after this process has started, so trust the count only once two checks agree.
    if (status.sleeps === previous?.sleeps) settledSleeps = status.sleeps;
    previous = status;
    return undefined;
  };

  const checks = setInterval(() => {
    if (stopRequest() === undefined) return;
    // A SIGCONT or SIGHUP may explain what the shell did, but it is handled only in the next turn of the event loop.
    setImmediate(() => {
      const request = stopRequest();
      if (request === undefined) return;
      clearInterval(checks);
      onStop(request);
    });
  }, checkEveryMs).unref();
}

function readStatus(shell: number): ShellStatus | null {
  return orNull(() => {
    const text = readFileSync(`/proc/${shell}/status`, 'utf8');
    const field = (name: string): number => Number(new RegExp(`^${name}:\\s*(\\d+)`, 'm').exec(text)?.[1]);
    return { parent: field('PPid'), sleeps: field('voluntary_ctxt_switches') };
  });
}
