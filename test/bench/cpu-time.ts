import { readFileSync } from 'node:fs';

/** USER_HZ: the same on every Linux that Node.js runs on. */
const ticksPerSecond = 100;

/** User and system time of the process so far. */
export function cpuMs(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
  // The name in parentheses may hold spaces; the fields behind it begin with the third (proc_pid_stat(5)).
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return ((Number(fields[11]) + Number(fields[12])) * 1_000) / ticksPerSecond;
}
