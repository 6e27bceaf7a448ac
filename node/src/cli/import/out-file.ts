import { statSync } from 'node:fs';
import { messageOf, TuttiError } from '../../lib/errors.ts';
import { visibleText } from '../../lib/escape/terminal.ts';

/** Throws SETTINGS_INVALID if the file exists and `--force` is not given. */
export function checkReplaceable(path: string, force = false): void {
  if (!force && statSync(path, { throwIfNoEntry: false })?.isFile() === true)
    throw new TuttiError('SETTINGS_INVALID', `${visibleText(path)} exists; add --force to replace it`);
}

/** Turns a failure of `write` into OUTPUT_FAILED. */
export function writing<Result>(what: string, write: () => Result): Result {
  try {
    return write();
  } catch (error) {
    throw new TuttiError('OUTPUT_FAILED', `cannot write ${visibleText(what)}: ${messageOf(error)}`);
  }
}
