import { retryAfterMs } from '../../../../lib/net/retry-after.ts';
import type { ErrorCategory } from '../../../measure/measurements.ts';
import { noStatus } from '../../../measure/statuses.ts';
import type { Response } from '../../response.ts';
import type { CompiledStep } from './actions.ts';

/** The failures without a response after which a retry may succeed. */
const transientErrors: readonly ErrorCategory[] = ['timeout_error', 'connect_error', 'reset_error', 'dns_error'];

type Retry = NonNullable<CompiledStep['retry']>;

/** The trailer in which a gRPC server sets the pause before a retry, or forbids the retry (gRPC's proposal A6). */
export const pushbackHeader = 'grpc-retry-pushback-ms';

/** Returns the pause before the retry of a response with a transient status, or null if the target forbids a retry. */
export function waitAfterResponse(
  { delayMs, maxWaitMs }: Retry,
  response: Response,
  unixMs: () => number,
): number | null {
  const pushback = response.status < noStatus ? response.headers(pushbackHeader) : [];
  if (pushback.length > 0) return /^\d+$/.test(pushback.join()) ? Math.min(Number(pushback[0]), maxWaitMs) : null;
  return Math.max(delayMs, Math.min(retryAfterMs(response.headers('retry-after')[0], unixMs), maxWaitMs));
}

/** Returns the pause before the retry of any other failure, or null if a retry would not help. */
export const waitAfterError = ({ delayMs }: Retry, category: ErrorCategory): number | null =>
  transientErrors.includes(category) ? delayMs : null;
