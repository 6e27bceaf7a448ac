import { parse } from 'yaml';
import { z } from 'zod';

/** The state that the operator wants the cluster to have. */
export interface DesiredState {
  /** How many nodes the cluster has. */
  readonly numberReplicas: number;
  /** Restart the nodes that started before this time (ISO 8601), or none if null. */
  readonly runningSince: string | null;
}

/** The fields to change; the others stay as they are. */
export type DesiredChange = Partial<DesiredState>;

export const initialState: DesiredState = { numberReplicas: 3, runningSince: null };

/** Far more than the two fields need, with room for comments. */
const maxFileBytes = 64 * 1024;

/**
 * Returns the change that a client or a file asks for. `most` is the largest number of nodes. Throws an Error that says
 * what is wrong.
 */
export function readChange(value: unknown, nowMs: number, most: number): DesiredChange {
  const result = changeSchema(nowMs, most).safeParse(withUsualNames(value));
  if (result.success) return result.data;
  const { path, message } = result.error.issues[0]!;
  throw new Error(path.length === 0 ? message : `${path.join('.')} ${message}`);
}

/** Accepts names such as `NumberReplicas`, as programs in Go write them. The schema refuses both spellings together. */
export function withUsualNames(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  const fields = Object.entries(value).map(([name, field]): [string, unknown] => {
    const usual = name.charAt(0).toLowerCase() + name.slice(1);
    return [usual in value ? name : usual, field];
  });
  return Object.fromEntries(fields);
}

/** Reads a change from a JSON or YAML text. Throws like `readChange`, and also for invalid syntax. */
export function parseChange(text: string, nowMs: number, most: number): DesiredChange {
  if (text.length > maxFileBytes) throw new Error(`has more than ${maxFileBytes / 1024} KiB`);
  return readChange(parse(text, { maxAliasCount: 0 }), nowMs, most);
}

const example = '{"numberReplicas": 3, "runningSince": "2026-01-31T12:00:00Z"}';

function changeSchema(nowMs: number, most: number): z.ZodType<DesiredChange> {
  const count = `must be a whole number from 1 to ${most}`;
  return z
    .strictObject(
      {
        numberReplicas: z.int(count).min(1, count).max(most, count).exactOptional(),
        runningSince: z.string('must be a time or null').transform(timeBefore(nowMs)).nullable().exactOptional(),
      },
      `must contain numberReplicas, runningSince or both, and nothing else: ${example}`,
    )
    .refine((change) => Object.keys(change).length > 0, `must contain numberReplicas or runningSince: ${example}`);
}

/**
 * Returns a function that converts a time to UTC. It refuses a time in the future, which would restart every node over
 * and over until then.
 */
function timeBefore(nowMs: number): (text: string, context: z.RefinementCtx) => string {
  return (text, context) => {
    const fail = (message: string): never => {
      context.addIssue({ code: 'custom', message });
      return z.NEVER;
    };
    const atMs = isoTime.test(text) ? Date.parse(text) : NaN;
    if (Number.isNaN(atMs)) return fail('must be a time like 2026-01-31T12:00:00Z');
    if (atMs > nowMs) return fail(`is in the future: the time on the api-server is ${new Date(nowMs).toISOString()}`);
    return new Date(atMs).toISOString();
  };
}

/** Requires a UTC offset, because the nodes may be in a different time zone than the operator. */
const isoTime = /^\d{4}-\d\d-\d\dT\d\d:\d\d(:\d\d(\.\d+)?)?(Z|[+-]\d\d:\d\d)$/;
