import { parseDurationMs } from '../../load/plan/units.ts';
import type { LiveRun } from '../../load/results/progress.ts';

/** Reads what users and nodes write: the fields of the load form, and the problems of a plan. */

export interface Problem {
  /** Null if the problem has no place in the plan's text, for instance because it is in a data file. */
  readonly place: { readonly line: number; readonly column: number } | null;
  readonly text: string;
}

/** Splits the message of PLAN_INVALID for a plan that was sent without `?file=`, and drops the count at its end. */
export function problemsOf(message: string): readonly Problem[] {
  return message
    .split('\n')
    .filter((text) => text.trim() !== '' && !/^\d+ problems? in plan;/.test(text))
    .map((text) => {
      const [, line, column, rest] = /^plan:(\d+):(\d+):? (.*)$/.exec(text) ?? [];
      if (rest === undefined) return { place: null, text: text.replace(/^plan:? /, '') };
      return { place: { line: Number(line), column: Number(column) }, text: rest };
    });
}

/** The body of `POST /load`, without the run. */
export interface LoadChange {
  readonly rate?: number;
  readonly users?: number;
  readonly duration_ms?: number;
}

/** Returns the change that the fields describe, or a sentence that says what is wrong with them. */
export function loadChangeOf(amount: string, duration: string, { users }: LiveRun['load']): LoadChange | string {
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
