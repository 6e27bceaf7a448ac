import type { RunReport } from '../../../node/src/load/result/schema/report.ts';

/** A way in which today's result may differ from the one that a release gave for the same data. */
interface AllowedChange {
  /** Matches the paths of the fields, such as `verdict.reasons.0`. */
  readonly path: RegExp;
  readonly allows: (old: unknown, today: unknown) => boolean;
}

const areTexts = (old: unknown, today: unknown): boolean => typeof old === 'string' && typeof today === 'string';

/** Today's result may also have further fields. Any other difference is a bug. */
const allowedChanges: readonly AllowedChange[] = [
  // Sentences are worded anew whenever a result is built. Their number, their codes and their figures stay.
  { path: /(\breasons\.\d+|\.text)$/, allows: areTexts },
  // The same division in another order changes the last digit.
  { path: /PerSecond$/, allows: (old, today) => Math.abs(Number(today) / Number(old) - 1) < 1e-12 },
];

/** From 0.7.0 on, a result has findings, and other rules decide what is a stall and which reasons are worth a sentence. */
const judgedAnew = /^stalls\b|\breasons was/;

/** Describes each field of a release's own result that today's result lacks, or has with another value. */
export const changedFigures = (old: RunReport, today: RunReport): readonly string[] =>
  changesAt('', old, JSON.parse(JSON.stringify(today))).filter(
    (change) => old.findings !== undefined || !judgedAnew.test(change),
  );

function changesAt(path: string, old: unknown, today: unknown): readonly string[] {
  if (old === today) return [];
  if (isContainer(old) && isContainer(today) && (!Array.isArray(old) || old.length === today.length))
    return Object.keys(old).flatMap((key) => changesAt(path === '' ? key : `${path}.${key}`, old[key], today[key]));
  if (allowedChanges.some((change) => change.path.test(path) && change.allows(old, today))) return [];
  return [`${path} was ${JSON.stringify(old)}, and is now ${JSON.stringify(today)}`];
}

const isContainer = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null;
