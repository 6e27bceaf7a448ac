/** The errors, exit codes and small helpers that infra/ shares with the other commands. */

export { TuttiError } from '../lib/errors.ts';
export { mapTexts, visibleLines, visibleText } from '../lib/escape/terminal.ts';
export { type ExitCode, exitCodeMeanings, exitCodes } from '../lib/exit-codes.ts';
export { replaceFile } from '../lib/files/replace-file.ts';
export { readStateFile } from '../lib/files/state-file.ts';
export { freePort } from '../lib/net/loopback.ts';
export { startTimeOf } from '../lib/process/start-time.ts';
export { readUpTo } from '../lib/read-up-to.ts';
export { formatCount } from '../lib/text/format-number.ts';
export { parseJson } from '../lib/text/parse-json.ts';
export { readTextFile } from '../lib/text/read-text.ts';
