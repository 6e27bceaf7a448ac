import { readFileSync } from 'node:fs';

/** USER_HZ: the same on every Linux that Node.js runs on. */
const ticksPerSecond = 100;

/** User and system time of the process so far. */
export const cpuMs = (pid: number): number => timeMs(pid, 11);

/** User and system time of all children of this process that have ended, with that of their own children. */
export const endedChildrenMs = (): number => timeMs(process.pid, 13);

function timeMs(pid: number, userField: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'latin1');
  // The name in parentheses may hold spaces; the fields behind it begin with the third (proc_pid_stat(5)).
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
  return ((Number(fields[userField]) + Number(fields[userField + 1])) * 1_000) / ticksPerSecond;
}
