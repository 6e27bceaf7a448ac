/** Formats 1234567 as 1,234,567. */
export function formatCount(count: number): string {
  return String(Math.round(count)).replace(/\B(?=(\d{3})+$)/g, ',');
}

/** Formats any number, with two decimals or three significant digits at most: -1,234.5, 19.99, 0.00123. */
export function formatNumber(value: number): string {
  const rounded = Number(Math.abs(value) < 1 ? value.toPrecision(3) : value.toFixed(2));
  return String(rounded).replace(/\d+/, (whole) => formatCount(Number(whole)));
}

/** Formats a value whose unit is unknown, such as cores or bytes: 0.823, 14.8, 1,235, 81.2M, 3G. */
export function formatGauge(value: number): string {
  const short = Number(value.toPrecision(3));
  const power = Math.min(5, Math.floor(Math.log10(Math.abs(short)) / 3));
  if (power >= 2) return formatNumber(short / 1_000 ** power) + 'MGTP'[power - 2]!;
  return formatNumber(Math.abs(value) < 100 ? short : Math.round(value));
}

/** Formats a count with its noun: 1 step, 1,234 steps. The plural must end in s. */
export function formatCounted(count: number, one: string): string {
  return `${formatCount(count)} ${one}${count === 1 ? '' : 's'}`;
}

/** Formats a duration with three digits in a suitable unit: 0.42 ms, 12.3 ms, 456 ms, 1.23 s, 75.0 s. */
export function formatMs(ms: number): string {
  if (ms < 1_000 && Number(threeDigits(ms)) < 1_000) return `${threeDigits(ms)} ms`;
  return `${threeDigits(ms / 1_000)} s`;
}

/** Uses at most two decimals, because network times vary by more than a microsecond. */
function threeDigits(value: number): string {
  if (value >= 99.95) return String(Math.round(value));
  return value.toFixed(value >= 9.995 ? 1 : 2);
}

/** Formats a rate per second. Rates of 100 or more have no decimals. */
export function formatRate(perSecond: number): string {
  return perSecond >= 100 ? formatCount(perSecond) : perSecond.toFixed(1);
}

/** Formats a share in percent. Rounding never produces 0 % or 100 %. */
export function formatShare(part: number, whole: number): string {
  if (part === 0 || whole === 0) return '0 %';
  if (part === whole) return '100 %';
  const percent = (part / whole) * 100;
  if (percent < 0.1) return '<0.1 %';
  return percent > 99.9 ? '>99.9 %' : `${percent.toFixed(1)} %`;
}

const byteUnits = ['B', 'KB', 'MB', 'GB', 'TB'] as const;

/** Formats a number of bytes, in powers of 1000. */
export function formatBytes(bytes: number): string {
  let value = bytes;
  let unit = 0;
  for (; value >= 999.5 && unit < byteUnits.length - 1; unit++) value /= 1_000;
  return `${unit === 0 ? String(value) : threeDigits(value)} ${byteUnits[unit]!}`;
}

/** Formats a length of time: below two minutes in tenths of a second, then in hours, minutes and seconds. */
export function formatRunTime(ms: number): string {
  const seconds = ms / 1_000;
  if (seconds < 120) return `${seconds.toFixed(1)} s`;
  const whole = Math.round(seconds);
  const [hours, minutes, rest] = [Math.floor(whole / 3_600), Math.floor(whole / 60) % 60, whole % 60];
  return `${hours > 0 ? `${hours} h ` : ''}${minutes} min ${rest} s`;
}

/** Formats a length of time without a trailing ".0": 20 s, 10.2 s, 2 min 5 s. */
export const shortTime = (ms: number): string =>
  ms < 120_000 ? `${Number((ms / 1_000).toFixed(1))} s` : formatRunTime(ms);

/** Formats a point in time of a run like a clock: 0:05, 12:30, 1:02:03. */
export function clockTime(ms: number): string {
  const seconds = Math.floor(ms / 1_000);
  const two = (part: number): string => String(Math.floor(part) % 60).padStart(2, '0');
  const hours = Math.floor(seconds / 3_600);
  return `${hours > 0 ? `${hours}:${two(seconds / 60)}` : Math.floor(seconds / 60)}:${two(seconds)}`;
}

/** Formats a part of a run: 0:05 to 0:20. A part within one second is shown as that whole second. */
export const clockSpan = (fromMs: number, toMs: number): string =>
  `${clockTime(fromMs)} to ${clockTime(Math.max(toMs, fromMs + 1_000))}`;

export const capitalized = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

const spaceBeforeUnit = /(?<=\d) (?=%|(?:ms|s|min|h|(?:[KMGT]i?)?B|[a-z]+\/s)\b)/g;

/** Joins each number to its unit with a no-break space, for a text that a browser wraps. */
export const joinUnits = (text: string): string => text.replace(spaceBeforeUnit, '\u00a0');
