import { homedir } from 'node:os';
import { isAbsolute, join } from 'node:path';
import { History, type HistoryLimits } from '../../load/saved-results.ts';

/** Returns the history of the runs that this machine has started, in the user's state folder. Without limits, it can only be read. */
export function ownHistory(limits?: HistoryLimits): History {
  // The XDG Base Directory Specification says to ignore a relative path.
  const { XDG_STATE_HOME: state = '', LOCALAPPDATA: local } = process.env;
  const usual = process.platform === 'win32' && local ? local : join(homedir(), '.local', 'state');
  return new History(join(isAbsolute(state) ? state : usual, 'tutti', 'runs'), limits);
}
