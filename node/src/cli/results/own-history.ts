import { homedir } from 'node:os';
import { isAbsolute, join } from 'node:path';
import type { RunReport } from '../../load/results.ts';
import { History, type HistoryLimits } from '../../load/saved-results.ts';
import { printNote } from '../output.ts';

/** Returns the history of `tutti run`, in the user's state folder. Without limits, it can only be read. */
export function ownHistory(limits?: HistoryLimits): History {
  // The XDG Base Directory Specification says to ignore a relative path.
  const { XDG_STATE_HOME: state = '', LOCALAPPDATA: local } = process.env;
  const usual = process.platform === 'win32' && local ? local : join(homedir(), '.local', 'state');
  return new History(join(isAbsolute(state) ? state : usual, 'tutti', 'runs'), limits);
}

/** Saves a result in the user's history. Never rejects: a failure is only a warning, and keeps the exit code. */
export async function keepRun(report: RunReport, limits: HistoryLimits): Promise<void> {
  try {
    await ownHistory(limits).keep(report.run.id, Date.now(), () => report);
  } catch (error) {
    printNote(`warning: ${(error as Error).message}; --no-history keeps no results`);
  }
}
