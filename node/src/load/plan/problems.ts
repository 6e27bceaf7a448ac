import { visibleText } from '../../lib/escape/terminal.ts';
import { clip, clipWord } from '../../lib/text/clip.ts';
import type { LineIndex } from './yaml/line-index.ts';
import { planLimits } from './limits.ts';
import type { PlanProblem } from './plan.ts';
import { nearest } from '../../lib/text/nearest.ts';

/** A path from the root of the document: keys of mappings and indexes of lists. */
export type Path = readonly (string | number)[];

/** A problem in a plan that has no line and column yet. */
export interface Violation {
  readonly path: Path;
  /** The path to show, if the last key of `path` may be part of a secret. */
  readonly shownPath?: Path;
  readonly message: string;
  /** Another field that the message names with `fieldOf`, and that has a different path if a file is included. */
  readonly mentions?: Path;
  /** For an unknown key, the field that the message advises in its place. */
  readonly meant?: Path;
  readonly code?: NonNullable<PlanProblem['code']>;
  /**
   * What to point at: the value (the default), its key, or, for a missing field, the key of the mapping that lacks it.
   */
  readonly at?: 'value' | 'key' | 'parent';
  /** Whether the plan can still be built, so that the same check finds its mistakes too (mistake.ts). */
  readonly allowsBuild?: true;
  /** Part of the value's text, to point at it more precisely. */
  readonly fragment?: string;
  /** The position in the text, if known. It takes precedence over the fields above. */
  readonly offset?: number;
  readonly included?: IncludedPlace;
}

export type IncludedPlace = NonNullable<PlanProblem['included']>;

/** Formats a path as in `scenarios[0].steps[1].request.method`. The document itself has an empty path. */
export function fieldOf(path: Path): string {
  return path
    .map((part) => (typeof part === 'number' ? `[${part}]` : `.${clipWord(part)}`))
    .join('')
    .replace(/^\./, '');
}

/**
 * Converts violations to problems with line and column. The result is in the order of the text, has no duplicates, and
 * lists at most `planLimits.problems`.
 */
export function toProblems(
  text: string,
  lines: LineIndex,
  violations: readonly Violation[],
  offsetOf: (violation: Violation) => number,
): readonly PlanProblem[] {
  const lineIn = ({ included }: Violation): number => included?.line ?? 0;
  const placed = violations
    .map((violation) => ({ violation, offset: Math.min(text.length, violation.offset ?? offsetOf(violation)) }))
    .sort((left, right) => left.offset - right.offset || lineIn(left.violation) - lineIn(right.violation));
  const problems = new Map<string, PlanProblem>();
  let rest = placed.length;
  for (const { violation, offset } of placed) {
    if (problems.size === planLimits.problems) break;
    const problem = {
      ...lines.positionOf(offset),
      field: clip(fieldOf(violation.shownPath ?? violation.path), 300),
      message: violation.message,
      ...(violation.included !== undefined && { included: violation.included }),
      ...(violation.code !== undefined && { code: violation.code }),
    };
    // A problem of a file is listed once, however often the plan includes that file.
    const key = JSON.stringify({ ...problem, ...violation.included });
    if (!problems.has(key)) problems.set(key, problem);
    rest--;
  }
  const listed = [...problems.values()];
  const last = listed.at(-1);
  if (rest === 0 || last === undefined) return listed;
  return [...listed, { ...last, field: '', message: `${rest} more problems are not listed; fix these first` }];
}

/**
 * Formats problems as text for the command line and for HTTP responses: one per line as `file:line:column field:
 * message`, followed by their count.
 */
export function describePlanProblems(file: string, problems: readonly PlanProblem[]): string {
  const fileName = visibleText(file);
  const lines = problems.map(({ included, field, message, ...inPlan }) => {
    const { line, column } = included ?? inPlan;
    const place = `${included === undefined ? fileName : besidePlan(fileName, included.file)}:${line}:${column}`;
    const from = included === undefined ? '' : ` (from ${fileName}:${inPlan.line})`;
    return `${field === '' ? place : `${place} ${field}`}: ${message}${from}`;
  });
  const count = problems.length === 1 ? '1 problem' : `${problems.length} problems`;
  return [...lines, `${count} in ${fileName}; no load was sent.`].join('\n');
}

/** Puts the folder of the plan before a relative path, so that an editor can open it. */
function besidePlan(plan: string, path: string): string {
  const folderLength = Math.max(plan.lastIndexOf('/'), plan.lastIndexOf('\\')) + 1;
  return (/^(?:\/|[A-Za-z]:)/.test(path) ? '' : plan.slice(0, folderLength)) + clip(path, 300);
}

/** Suggests the known name that is nearest to a misspelled one. Returns null if none is near. */
export function didYouMean(name: string, known: readonly string[]): string | null {
  const near = nearest(name, known);
  return near === null ? null : `did you mean "${clip(near)}"?`;
}

/** Returns a violation that points at the last key of the path, rather than at its value. */
export const atKey = (path: Path, message: string): Violation => ({ path, at: 'key', message });

export const allowingBuild = (violation: Violation): Violation => ({ ...violation, allowsBuild: true });

export const missing = (path: Path, hint: string): Violation => ({
  path,
  at: 'parent',
  message: `is missing; ${hint}`,
});
