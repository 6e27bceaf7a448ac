import type { LiveRun } from '../../load/results/progress.ts';

/** Reads what users and nodes write: the fields of the load form, and the problems of a plan. */

export interface Problem {
  /** Null if the problem has no place in the plan's text, for instance because it is in a data file. */
  readonly place: { readonly line: number; readonly column: number } | null;
  readonly text: string;
}

/** Splits the message of PLAN_INVALID for a plan that was sent without `?file=`. */
export function problemsOf(message: string): readonly Problem[] {
  return message
    .split('\n')
    .filter((text) => text.trim() !== '')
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

const unitsMs: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 };

/** Returns the change that the fields describe, or a sentence that says what is wrong with them. */
export function loadChangeOf(amount: string, duration: string, { users }: LiveRun['load']): LoadChange | string {
  const [hasAmount, hasDuration] = [amount.trim() !== '', duration.trim() !== ''];
  if (!hasAmount && !hasDuration) return 'Nothing would change: fill in at least one field.';
  const count = /^\d+(\.\d+)?$/.test(amount.trim()) ? Number(amount) : 0;
  if (hasAmount && users !== null && (count < 1 || !Number.isInteger(count)))
    return 'The number of users must be a whole number above 0, such as 50.';
  if (hasAmount && count === 0) return 'The rate must be a number above 0, such as 200 or 0.5.';
  const [, number, unit = 's'] = /^(\d+(?:\.\d+)?) *(ms|s|m|h|d)?$/.exec(duration.trim()) ?? [];
  const durationMs = Math.round(Number(number) * unitsMs[unit]!);
  if (hasDuration && !(durationMs > 0)) return 'The duration must be a number with a unit, such as 90s, 10m or 2h.';
  return {
    ...(hasAmount && (users === null ? { rate: count } : { users: count })),
    ...(hasDuration && { duration_ms: durationMs }),
  };
}
