import { clipWord } from './clip.ts';

/** The parsed value, or a message that says why the text was refused. */
export type ParseResult<T> = { readonly ok: true; readonly value: T } | ParseFailure;
export type ParseFailure = { readonly ok: false; readonly message: string };

export const refused = (message: string): ParseFailure => ({ ok: false, message });

const msPerUnit: Readonly<Record<string, number>> = { ms: 1, s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };
const bytesPerUnit: Readonly<Record<string, number>> = { B: 1, KB: 1024, MB: 1024 * 1024 };

const durationExamples = '30 (seconds), "500ms" or "1h30m"';
export const durationSyntax = `a duration such as ${durationExamples}`;
const sizeExamples = '"512B", "64KB" or "1MB"';
export const sizeSyntax = `a size such as ${sizeExamples}`;

/**
 * Parses a duration into whole milliseconds. A number means seconds. Text is one or more numbers with the units d, h,
 * m, s and ms, the largest first and each at most once. The Rust tool accepts only whole numbers of a single unit.
 */
export function parseDurationMs(value: number | string, likelyUnits = ['s', 'ms', 'm']): ParseResult<number> {
  const parsed = parseExactMs(value, likelyUnits);
  return parsed.ok ? { ok: true, value: Math.round(parsed.value) } : parsed;
}

/** Like `parseDurationMs`, but keeps fractions of a millisecond. */
export function parseExactMs(value: number | string, likelyUnits = ['ms', 's']): ParseResult<number> {
  if (typeof value === 'number') {
    if (!Number.isFinite(value) || value < 0)
      return refused(`${value} is not a duration; write, for example, ${durationExamples}`);
    return { ok: true, value: value * 1000 };
  }
  const text = value.trim();
  if (/^\d+(\.\d+)?$/.test(text)) {
    const written = likelyUnits.map((unit) => text + unit);
    return refused(`"${clipWord(value)}" has no unit; write ${written.slice(0, -1).join(', ')} or ${written.at(-1)}`);
  }
  if (!/^(\d+(\.\d+)?(ms|[smhd]))+$/.test(text))
    return refused(`"${clipWord(value)}" is not a duration; write, for example, ${durationExamples}`);
  let sumMs = 0;
  let previousUnitMs = Infinity;
  for (const [, amount, unit] of text.matchAll(/(\d+(?:\.\d+)?)(ms|[smhd])/g)) {
    const unitMs = msPerUnit[unit!]!;
    if (unitMs >= previousUnitMs) {
      return refused(
        `"${clipWord(value)}" has its units out of order; write the largest first and each only once, as in 1h30m`,
      );
    }
    previousUnitMs = unitMs;
    sumMs += Number(amount) * unitMs;
  }
  return { ok: true, value: Number(sumMs.toFixed(6)) };
}

/**
 * Parses a size into bytes: a whole number with the unit B, KB (1024 bytes) or MB (1024 KB), in upper case as in the
 * Rust tool.
 */
export function parseSizeBytes(value: string): ParseResult<number> {
  const match = /^(\d+)\s*(B|KB|MB)$/.exec(value.trim());
  if (match === null)
    return refused(
      `"${clipWord(value)}" is not a size; write, for example, ${sizeExamples}, with the unit in upper case`,
    );
  return { ok: true, value: Number(match[1]) * bytesPerUnit[match[2]!]! };
}

/** Formats a duration in the largest unit that needs no fraction: 90000 is "90s", 3600000 is "1h". */
export function formatDurationMs(ms: number): string {
  const [unit, unitMs] = Object.entries(msPerUnit).findLast(([, size]) => ms > 0 && ms % size === 0) ?? ['ms', 1];
  return `${ms / unitMs}${unit}`;
}
