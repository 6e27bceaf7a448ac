import { visibleText } from '../../lib/escape/terminal.ts';
import { parseDurationMs } from '../../lib/text/units.ts';
import type { PlanProblem } from '../../load/plan/plan.ts';
import type { LiveRun } from '../../load/result/progress.ts';

/** Parses the fields of the dialogs, and formats the problems of a plan. */

/** Extracts the token from the user's input, which may also be the URL or the line that `tutti run` printed. */
export const tokenIn = (entered: string): string => /#token=(\w+)(?:\s|$)/.exec(entered)?.[1] ?? entered.trim();

export interface Problem {
  readonly place: { readonly line: number; readonly column: number };
  readonly text: string;
}

/** Replaces the node's message, whose remedy is meant for API clients. */
const missingFile = 'this file has not been added; choose it with "Open files", or drop it on this page';

/** Formats the problems that a node has found in a plan, for display in the editor. */
export function problemsOf(problems: readonly PlanProblem[]): readonly Problem[] {
  return problems.map(({ line, column, field, message, code, included }) => {
    const text = code === 'missingFile' ? missingFile : message;
    const source = included ? `${included.file}:${included.line}:${included.column} ` : '';
    return { place: { line, column }, text: visibleText(source + (field === '' ? text : `${field}: ${text}`)) };
  });
}

/** The body of `POST /load`, without `run_id`. */
export interface LoadChange {
  readonly rate?: number;
  readonly users?: number;
  readonly duration_ms?: number;
}

/** Returns the change that the fields describe, or a sentence that says what is wrong with them. */
export function loadChangeOf(
  amount: string,
  duration: string,
  { users }: Pick<LiveRun['load'], 'users'>,
): LoadChange | string {
  const [hasAmount, hasDuration] = [amount.trim() !== '', duration.trim() !== ''];
  if (!hasAmount && !hasDuration) return 'Nothing would change: fill in at least one field.';
  const count = /^\d+(\.\d+)?$/.test(amount.trim()) ? Number(amount) : 0;
  if (hasAmount && users !== null && (count < 1 || !Number.isInteger(count)))
    return 'The number of users must be a whole number above 0, such as 50.';
  if (hasAmount && count === 0) return 'The rate must be a number above 0, such as 200 or 0.5.';
  const durationMs = hasDuration ? parseDurationMs(duration.replaceAll(' ', '')) : null;
  if (durationMs !== null && (!durationMs.ok || durationMs.value === 0))
    return 'The duration must be a number above 0 with a unit, such as 90s, 10m or 1h30m.';
  return {
    ...(hasAmount && (users === null ? { rate: count } : { users: count })),
    ...(durationMs && { duration_ms: durationMs.value }),
  };
}
