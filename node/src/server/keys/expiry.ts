import type { Clock } from '../../lib/clock.ts';
import type { Log } from '../../lib/log.ts';

const dayMs = 86_400_000;
/** Leaves time to renew the certificate during working hours. */
const warnBeforeMs = 7 * dayMs;
/** A timer cannot wait longer than 24 days, and the system clock may be corrected in the meantime. */
const checkEveryMs = 3_600_000;

export interface ExpiryOptions {
  readonly clock: Clock;
  readonly unixMs: () => number;
  /** When the current certificate expires, in Unix milliseconds. */
  readonly validToMs: () => number;
  /** The settings that name the files of the certificate and the key. */
  readonly settings: string;
  readonly log: Log;
}

/**
 * Logs once that the certificate is about to expire, and once that it has expired. Returns the function that stops
 * this.
 */
export function watchExpiry({ clock, unixMs, validToMs, settings, log }: ExpiryOptions): () => void {
  let reported = '';
  let cancel = (): void => undefined;
  const look = (): void => {
    const untilMs = validToMs();
    const leftMs = untilMs - unixMs();
    const state = leftMs <= 0 ? 'expired' : leftMs <= warnBeforeMs ? 'expires' : '';
    const key = `${state} ${untilMs}`;
    if (state !== '' && key !== reported) report(state === 'expired', new Date(untilMs).toISOString());
    reported = key;
    cancel = clock.at(clock.nowMs() + checkEveryMs, look);
  };
  const report = (hasExpired: boolean, at: string): void => {
    const renew = `renew the files of ${settings}; the node reads them without a restart`;
    if (hasExpired)
      log.error({ expired: at }, `the certificate of this node has expired, so new connections fail; ${renew}`);
    else log.warn({ expires: at }, `the certificate of this node is about to expire; ${renew}`);
  };
  look();
  return () => cancel();
}
