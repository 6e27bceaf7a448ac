import { readdirSync, readFileSync } from 'node:fs';
import { orNull } from '../or-null.ts';

/**
 * Returns when a process started, in clock ticks since boot, as the proc(5) file system at `proc` reports it. Returns
 * undefined if the process has ended, and null if the system does not say.
 */
export function startTimeOf(proc: string, pid: number): string | null | undefined {
  try {
    process.kill(pid, 0);
  } catch (error) {
    // EPERM means that the process runs as another user.
    if ((error as NodeJS.ErrnoException).code === 'ESRCH') return undefined;
  }
  const stat = orNull(() => readFileSync(`${proc}/${pid}/stat`, 'latin1'));
  // The name in parentheses may contain spaces. Field 3 and later follow it; the start time is field 22
  // (proc_pid_stat(5)).
  const fields = stat?.slice(stat.lastIndexOf(')') + 2).split(' ');
  const isEnded = fields?.[0] === 'Z' || fields?.[0] === 'X';
  if (isEnded && !hasThreads(proc, pid)) return undefined;
  return fields?.[19] ?? null;
}

/**
 * Whether the process still has other threads. A zombie holds nothing, unless the kernel is waiting for one of its
 * threads, for example in a write to a hanging disk.
 */
function hasThreads(proc: string, pid: number): boolean {
  const threads = orNull(() => readdirSync(`${proc}/${pid}/task`)) ?? [];
  return threads.some((id) => id !== String(pid));
}
