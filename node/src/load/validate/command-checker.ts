import { processorClock } from '../../lib/process/processor-clock.ts';
import { mayNameFiles } from '../plan/text.ts';
import { noFiles, travellingBytes } from '../plan/plan-files.ts';
import { checkPlanHere } from './check-plan.ts';
import { PlanChecker } from './plan-checker.ts';
import type { PlanQuestion } from './plan-worker.ts';

export type CommandChecker = Pick<PlanChecker, 'check' | 'filesNamedIn' | 'close'>;

/** About twice what the most rows that can travel with a plan need. */
const maxMemoryMb = 1_536;

/**
 * Listing the files expands the includes and parses the code. The whole check does more, and gets at least as long as on
 * a node. Both limits grow with the input, so that its size alone never fails a plan.
 */
function timeoutMs({ planText, files = noFiles, isList }: PlanQuestion): number {
  const mib = (planText.length + travellingBytes(files)) / 1024 ** 2;
  return Math.round((isList ? 10 : 20) + 30 * mib) * 1_000;
}

const maxPlainLength = 16_384;
/** Matches a YAML anchor, an expression in a template, a regular expression, and an escape that could hide them. */
const expandingPart = /(?<![\w&}])&\S|\$\{(?![\w.-]+\})|regex|matches|\\[xu\r\n]/i;

const mayExpand = (text: string): boolean =>
  text.length > maxPlainLength || mayNameFiles(text) || expandingPart.test(text);

/**
 * Checks plans for a command, and refuses those that take too much processor time or memory. Only a thread of its own
 * can be stopped at such limits. Starting it delays the first request, so a short, plain plan is checked without it.
 */
export function openCommandChecker(): CommandChecker {
  const thread = new PlanChecker({ clock: processorClock, idleMs: Infinity, timeoutMs, maxMemoryMb });
  return {
    check: (text, fileName, files) => (mayExpand(text) ? thread.check : checkPlanHere)(text, fileName, files),
    filesNamedIn: thread.filesNamedIn,
    close: () => thread.close(),
  };
}
