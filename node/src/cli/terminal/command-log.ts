import type { Log } from '../../lib/log.ts';
import { createLog } from '../../lib/logger.ts';
import type { Settings } from '../../settings/schema.ts';

/** Returns the log of a command that a person reads. It is text even in a pipe, like all else on standard error. */
export const commandLog = ({ logLevel, logFormat }: Pick<Settings, 'logLevel' | 'logFormat'>, isQuiet = false): Log =>
  createLog({
    level: isQuiet && logLevel === 'info' ? 'warn' : logLevel,
    format: logFormat ?? 'text',
    fields: () => ({}),
  });
