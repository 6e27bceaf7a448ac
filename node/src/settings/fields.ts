import { isIP } from 'node:net';
import { z } from 'zod';
import { isPlainText, nodeIdPattern } from '../lib/text/names.ts';
import { parseAddress } from '../lib/net/address.ts';
import { TuttiError } from '../lib/errors.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

/** One row of the settings table. */
export interface Setting {
  readonly env: string;
  /** Null if there is no flag. */
  readonly flag: string | null;
  /** Whether the flag takes no argument and means true. */
  readonly isSwitch: boolean;
  readonly isSecret?: true;
  readonly schema: z.ZodType;
  /** The default as help and documentation show it. */
  readonly defaultText: string;
  readonly help: string;
}

export const text = z.string().min(1, 'must not be empty');
export const nodeId = text.regex(
  nodeIdPattern,
  'must have at most 255 letters, digits, ".", "_" and "-", and begin with a letter or digit',
);
export const region = text.refine(
  (value) => isPlainText(value),
  'must have at most 255 letters, digits, punctuation marks and blanks',
);
export const boolean = z
  .string()
  .refine((value) => ['true', 'false', '1', '0'].includes(value.toLowerCase()), {
    error: 'must be true or false',
    params: { choices: ['true', 'false'] },
  })
  .transform((value) => ['true', '1'].includes(value.toLowerCase()));
export const wholeNumber = (min: number, max: number): z.ZodType<number, string> =>
  z
    .string()
    .refine(
      (value) => /^\d+$/.test(value) && Number(value) >= min && Number(value) <= max,
      `must be a whole number from ${min} to ${max}`,
    )
    .transform(Number);
/** One whole number, or two as in `300-500`. */
export const wholeRange = (min: number, max: number): z.ZodType<{ from: number; to: number | null }, string> =>
  z.string().transform((value, context) => {
    const [, first, second] = /^(\d+)(?:-(\d+))?$/.exec(value) ?? [];
    const [from, to] = [Number(first), second === undefined ? null : Number(second)];
    if (from >= min && from <= max && (to === null || (to > from && to <= max))) return { from, to };
    const message = `must be a whole number from ${min} to ${max}, or a range of two such as 300-500, the smaller first`;
    context.addIssue({ code: 'custom', message });
    return z.NEVER;
  });
export const oneOf = <const Values extends readonly string[]>(values: Values): z.ZodType<Values[number], string> =>
  z.string().transform((value, context) => {
    if (values.includes(value)) return value;
    const message = `must be ${values.join(' or ')}, not '${value}'`;
    context.addIssue({ code: 'custom', message, params: { choices: values } });
    return z.NEVER;
  });
const addressFrom = (minPort: 0 | 1): z.ZodType<{ host: string; port: number }, string> =>
  z.string().transform((value, context) => {
    const match = /^(?:\[([0-9a-fA-F:.%a-z]+)\]|([^:\s[\]]+)):(\d{1,5})$/.exec(value);
    const port = Number(match?.[3]);
    if (match !== null && port >= minPort && port <= 65_535) return { host: match[1] ?? match[2]!, port };
    const ports = minPort === 0 ? 'a port from 0 to 65535 (0 means any free port)' : 'a port from 1 to 65535';
    const message = `must be host:port with ${ports} and an IPv6 host in brackets ([::1]:7000)`;
    context.addIssue({ code: 'custom', message });
    return z.NEVER;
  });
/** The address of a service that this node connects to. */
export const serviceAddress = addressFrom(1);
/**
 * An address that other nodes connect to. It appears in their lists, so the port must be fixed, and the host must be in
 * a form that they accept: a node could listen on `127.1`, but the others would refuse it.
 */
export const peerAddress = addressFrom(1).transform(({ host, port }, context) => {
  const parsed = parseAddress(host.includes(':') ? `[${host}]` : host, port);
  if (typeof parsed !== 'string') return parsed;
  context.addIssue({
    code: 'custom',
    message: `must be a complete address that other nodes can connect to: ${parsed}`,
  });
  return z.NEVER;
});
export const address = addressFrom(0);

export const ipAddresses = z.string().transform((value, context): readonly string[] => {
  const addresses = value.split(/[\s,]+/).filter((each) => each !== '');
  const wrong = addresses.find((each) => isIP(each) === 0);
  if (wrong === undefined) return [...new Set(addresses)];
  context.addIssue({ code: 'custom', message: `must be IP addresses separated by commas, but '${wrong}' is not one` });
  return z.NEVER;
});

/** The address of an emulator or a private endpoint for one of Google's APIs. */
export const apiEndpoint = text.refine((value) => {
  const url = URL.canParse(value) ? new URL(value) : null;
  return url !== null && /^https?:$/.test(url.protocol) && [url.origin, `${url.origin}/`].includes(value.toLowerCase());
}, 'must be http://host:port or https://host:port');

/** The address of an optional service; `none` turns it off. */
export const addressOrNone = z.string().transform((value, context) => {
  if (value === 'none') return null;
  const read = address.safeParse(value);
  if (read.success) return read.data;
  context.addIssue({ code: 'custom', message: `${read.error.issues[0]!.message}, or none` });
  return z.NEVER;
});

const flagOf = (env: string): string =>
  env
    .replace(/^CLUSTER_/, '')
    .toLowerCase()
    .replaceAll('_', '-');
/** Returns a row of the table. By default the flag is named after the variable: --data-dir for CLUSTER_DATA_DIR. */
export const setting = <Schema extends z.ZodType>(
  env: string,
  schema: Schema,
  defaultText: string,
  help: string,
  flag: string | null = flagOf(env),
): Setting & { schema: Schema } => ({ env, flag, isSwitch: false, schema, defaultText, help });

/** A setting that is null unless it is given. */
export const optional = <Value>(
  env: string,
  schema: z.ZodType<Value, string>,
  help: string,
  flag?: string | null,
): Setting & { schema: z.ZodType<Value | null> } => setting(env, schema.nullable().default(null), 'none', help, flag);

/** A setting that is false unless it is given, and whose flag takes no argument. */
export const toggle = (env: string, help: string): Setting & { schema: z.ZodType<boolean> } => ({
  ...setting(env, boolean.default(false), 'false', help),
  isSwitch: true,
});

/** An optional setting without a flag, because other users of the machine can read a process's arguments. */
export const secret = (
  env: string,
  schema: z.ZodType<string, string>,
  help: string,
): Setting & { schema: z.ZodType<string | null> } => ({ ...optional(env, schema, help, null), isSecret: true });

/** A SETTINGS_INVALID that keeps its problems apart, for callers that list them with their own. */
export class SettingsError extends TuttiError {
  readonly problems: readonly string[];

  constructor(problems: readonly string[], summary?: string) {
    super('SETTINGS_INVALID', [problems, summary ?? []].flat().join('\n'));
    this.problems = problems;
  }
}
