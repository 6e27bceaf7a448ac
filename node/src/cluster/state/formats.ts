import { TuttiError } from '../../lib/errors.ts';
import type { CommandBody } from './commands.ts';

/** A version of what the log and snapshots may contain (ADR 125). */
export interface LogFormat {
  readonly number: number;
  /** The feature that the format added, in words that fit after "not every member can read". */
  readonly feature: string;
  /** Returns whether a command needs this format. This is called for every proposed command, so it must be quick. */
  readonly isUsedBy: (command: CommandBody) => boolean;
}

/** The format of 0.1.0, whose commands do not state it. Stored data may have any format from this one on. */
export const firstFormat = 6;

/** The oldest format that this version writes. It refuses a peer that cannot read this format. */
export const baseFormat = 29;

/**
 * The formats after `baseFormat`, oldest first. Once that format is released, a new command or field needs a row here:
 * the leader then proposes it only when every member can read it.
 */
export const laterFormats: readonly LogFormat[] = [];

/** The newest format that this version can read. */
export const newestFormat = laterFormats.at(-1)?.number ?? baseFormat;

/** Returns the format that a reader of the command needs, or null if `baseFormat` is enough. */
export const formatOf = (command: CommandBody): LogFormat | null =>
  laterFormats.findLast(({ isUsedBy }) => isUsedBy(command)) ?? null;

/** Throws DATA_TOO_NEW if this version cannot read the format. `what` names the log entry or the snapshot. */
export function checkReadable(format: number, what: string): void {
  if (format <= newestFormat) return;
  throw new TuttiError(
    'DATA_TOO_NEW',
    `${what} was written by a newer version of tutti: start the newer version again with this data directory`,
  );
}
