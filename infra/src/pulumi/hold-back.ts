import { log } from '@pulumi/pulumi';
import { failedAfterLogging } from '../plain-up/context.ts';

/**
 * Reports an error and never resolves. It lets the rest of the program finish, and then fails it, because after a regular
 * end Pulumi would delete the waiting resources.
 */
export function holdBack(message: string): Promise<never> {
  void log.error(message);
  process.exitCode = failedAfterLogging;
  process.prependOnceListener('beforeExit', () => process.exit(failedAfterLogging));
  return new Promise(() => undefined);
}
