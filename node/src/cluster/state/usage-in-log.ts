import { z } from 'zod';
import { invariant } from '../../lib/invariant.ts';
import {
  byUsageField,
  type NodeUsage,
  optionalFields,
  optionalUsage,
  usageFields,
} from '../../load/measure/node-usage.ts';
import type { Command } from './commands.ts';

/**
 * The log stores the usage of intervals compactly, inside the measurements. The first scenario of a command gets a field
 * `usage`, with one element per interval. An element is null, or lists the values of `usageFields`, followed by the
 * values of `optionalFields` if it has any. The times of brakes are stored beside it.
 */
const packed = z.object({
  usage: z.array(z.array(z.int().nonnegative()).min(usageFields.length).nullable()),
  brakes: z.array(z.number().nonnegative().nullable()).exactOptional(),
});

function valuesOf(usage: NodeUsage): readonly number[] {
  const hasMore = optionalFields.some((field) => field in usage);
  return [...usageFields, ...(hasMore ? optionalFields : [])].map((field) => usage[field] ?? 0);
}

const usageOf = (values: readonly number[]): NodeUsage => ({
  ...byUsageField((_field, position) => values[position]!),
  ...optionalUsage((_field, position) => values[usageFields.length + position]),
});

/** Moves the usage and the brakes of a command's intervals to the place where the log stores them. */
export function packUsage(command: Command): Command {
  if (command.kind !== 'countIntervals') return command;
  const brakes = command.intervals.map(({ brakedAtMs }) => brakedAtMs ?? null);
  const hasBrakes = brakes.some((atMs) => atMs !== null);
  if (!hasBrakes && command.intervals.every(({ usage }) => usage === undefined)) return command;
  const [region, ...regions] = command.regions;
  const [scenario, ...scenarios] = region?.measurements ?? [];
  invariant(region !== undefined && scenario !== undefined, 'intervals with usage have no measurements');
  const usage = command.intervals.map(({ usage: each }) => (each ? valuesOf(each) : null));
  const carrier = { ...scenario, usage, ...(hasBrakes && { brakes }) };
  return {
    ...command,
    intervals: command.intervals.map(({ usage: _usage, brakedAtMs: _brakedAtMs, ...interval }) => interval),
    regions: [{ ...region, measurements: [carrier, ...scenarios] }, ...regions],
  };
}

/** The inverse of `packUsage`. */
export function unpackUsage(command: Command): Command {
  if (command.kind !== 'countIntervals') return command;
  const carrier: unknown = command.regions[0]?.measurements[0];
  if (typeof carrier !== 'object' || carrier === null || !('usage' in carrier)) return command;
  const read = packed.safeParse(carrier);
  invariant(read.success, 'the usage in a command is damaged');
  const intervals = command.intervals.map((interval, at) => {
    const values = read.data.usage[at];
    const brakedAtMs = read.data.brakes?.[at] ?? null;
    return { ...interval, ...(values && { usage: usageOf(values) }), ...(brakedAtMs !== null && { brakedAtMs }) };
  });
  return { ...command, intervals };
}
