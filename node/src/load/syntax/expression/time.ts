import { ExpressionFailure, spend } from './budget.ts';
import { Boxed, maxInt, minInt, type Overloads } from './types.ts';

/** A timestamp in nanoseconds since 1970, or a duration in nanoseconds. Nothing here uses the machine's time zone. */
export type Time = Boxed<bigint>;

const millisecond = 1_000_000n;
const second = 1000n * millisecond;
const dayMs = 86_400_000;
const yearOne = -62_135_596_800n * second;
const year10000 = 253_402_300_800n * second;

/** Throws ExpressionFailure if the time is out of range. */
export function timestamp(nanoseconds: bigint): Time {
  if (nanoseconds < yearOne || nanoseconds >= year10000)
    throw new ExpressionFailure('a time must be within the years 1 to 9999');
  return new Boxed('timestamp', nanoseconds);
}

/** Throws ExpressionFailure if the duration is out of range. */
export function duration(nanoseconds: bigint): Time {
  if (nanoseconds < minInt || nanoseconds > maxInt) throw new ExpressionFailure('a duration can be at most 292 years');
  return new Boxed('duration', nanoseconds);
}

export const fromUnixMs = (unixMs: number): Time => timestamp(BigInt(Math.floor(unixMs)) * millisecond);

/** Rounds down to the millisecond, also before 1970. */
export const dateOf = ({ value }: Time): Date =>
  new Date(Number((value - yearOne) / millisecond + yearOne / millisecond));

/** Reads an offset such as `+01:00`, `-0530` or `02`. Returns null for any other text. */
function offsetMsOf(text: string): number | null {
  const [, sign, hours, minutes = 0, seconds = 0] = /^([+-]?)(\d\d?)(?::?([0-5]\d))?(?::(\d\d))?$/.exec(text) ?? [];
  if (hours === undefined || Number(hours) > 23) return null;
  return (sign === '-' ? -1000 : 1000) * (Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds));
}

/** RFC 3339, and the variants that databases write: with a space, without seconds, or with a shorter offset. */
const isoTime = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d)(?:(:\d\d)(?:\.(\d+))?)? ?(?:Z|UTC?|GMT|(?:UTC|GMT)?([+-][\d:]+))$/i;
/** Matches the dates of HTTP, cookies and mail, and other dates that end with a time and its zone. Captures the day. */
const otherTime =
  /^(.+) \d\d?:\d\d(?::\d\d(?:\.\d{1,3})?)?(?: [AP]M)?(?: \d{4})? ?(?:Z|UTC?|GMT|[ECMP][SD]T|(?:UTC|GMT)?[+-]\d\d(?::?\d\d)?)(?: \d{4})?$/i;

function parseTimestamp(text: string): Time {
  spend(1000);
  const time = text.length > 64 ? null : (parseIsoTime(text) ?? parseOtherTime(text));
  if (time !== null) return time;
  throw new ExpressionFailure(
    'timestamp takes a date that exists and a time with its zone, as in 2024-07-01T09:30:00Z',
  );
}

function parseIsoTime(text: string): Time | null {
  const [, day, minute, seconds = ':00', fraction = '', offset = '0'] = isoTime.exec(text) ?? [];
  if (day === undefined) return null;
  const local = `${day}T${minute!}${seconds}.000Z`;
  const [date, offsetMs] = [new Date(local), offsetMsOf(offset)];
  // JavaScript would turn 30 February into a day in March.
  if (date.toJSON() !== local || offsetMs === null) return null;
  return timestamp(BigInt(date.getTime() - offsetMs) * millisecond + BigInt(fraction.slice(0, 9).padEnd(9, '0')));
}

function parseOtherTime(text: string): Time | null {
  const [, day] = otherTime.exec(text) ?? [];
  const unixMs = Date.parse(text);
  if (day === undefined || Number.isNaN(unixMs)) return null;
  const isPastTheMonth = /\b(?:29|30|31)\b/.test(day) && new Date(`${day} 00:00 GMT`).getUTCDate() <= 3;
  return isPastTheMonth ? null : fromUnixMs(unixMs);
}

const units: Readonly<Record<string, bigint>> = {
  h: 3600n * second,
  m: 60n * second,
  s: second,
  ms: millisecond,
  us: 1000n,
  µs: 1000n,
  ns: 1n,
};
const durationPart = /(?=\.?\d)(\d*)(?:\.(\d*))?(ns|us|µs|ms|s|m|h)/g;

/** Validation allows only short literals here. */
function parseDuration(text: string): Time {
  spend(1000);
  const parts = text.replace(/^[+-]/, '');
  if (parts === '' || parts.replace(durationPart, '') !== '')
    throw new ExpressionFailure('duration takes numbers with units, as in "1h30m" or "250ms"');
  let sum = 0n;
  for (const [, whole, fraction = '', unit] of parts.matchAll(durationPart))
    sum += (BigInt(whole! + fraction) * units[unit!]!) / 10n ** BigInt(fraction.length);
  return duration(text.startsWith('-') ? -sum : sum);
}

const formats = new Map<string, Intl.DateTimeFormat>();

function formatOf(timeZone: string): Intl.DateTimeFormat {
  if (formats.size > 1000) formats.clear();
  if (!formats.has(timeZone)) {
    spend(100_000);
    formats.set(timeZone, new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' }));
  }
  return formats.get(timeZone)!;
}

/** Returns a date that is shifted so that its UTC fields show the local time in the zone. */
function inZone(time: Time, zone: string): Date {
  const date = dateOf(time);
  if (zone === 'UTC' || zone === '') return date;
  spend(3000 + 100 * zone.length);
  try {
    const offsetMs = offsetMsOf(zone) ?? offsetMsOf(formatOf(zone).format(date).split('GMT')[1] || '0')!;
    return new Date(date.getTime() + offsetMs);
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    throw new ExpressionFailure('the time zone is unknown; write, for example, "Europe/Berlin" or "+01:00"');
  }
}

const fields: Readonly<Record<string, (date: Date) => number>> = {
  getFullYear: (date) => date.getUTCFullYear(),
  getMonth: (date) => date.getUTCMonth(),
  getDate: (date) => date.getUTCDate(),
  getDayOfMonth: (date) => date.getUTCDate() - 1,
  getDayOfWeek: (date) => date.getUTCDay(),
  getDayOfYear: (date) => (date.getTime() - new Date(date).setUTCMonth(0, 1)) / dayMs,
  getHours: (date) => date.getUTCHours(),
  getMinutes: (date) => date.getUTCMinutes(),
  getSeconds: (date) => date.getUTCSeconds(),
  getMilliseconds: (date) => date.getUTCMilliseconds(),
};

/** The functions of CEL for timestamps and durations. */
export const timeFunctions: Overloads = {
  'timestamp(string)': parseTimestamp,
  'timestamp(int)': (seconds: bigint) => timestamp(seconds * second),
  'duration(string)': parseDuration,
  'duration.getHours()': ({ value }: Time) => value / units.h!,
  'duration.getMinutes()': ({ value }: Time) => value / units.m!,
  'duration.getSeconds()': ({ value }: Time) => value / second,
  // The CEL specification defines this as the fraction of a second, while the other three return totals.
  'duration.getMilliseconds()': ({ value }: Time) => (value % second) / millisecond,
  ...Object.fromEntries(
    Object.entries(fields).flatMap(([name, read]) => {
      const get = (time: Time, zone = 'UTC'): bigint => BigInt(read(inZone(time, zone)));
      return [`timestamp.${name}()`, `timestamp.${name}(string)`].map((signature) => [signature, get] as const);
    }),
  ),
};
