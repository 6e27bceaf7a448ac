import { rejectedKeysMessage } from '../../consensus/network.ts';
import type { Clock } from '../../lib/clock.ts';
import { LastMessage } from '../../lib/log-throttle.ts';
import type { Log } from '../../lib/log.ts';
import type { Close } from '../close-all.ts';
import { watchFiles } from './watch-files.ts';
import { readSettingFile } from '../../lib/text/read-text.ts';

/** A file and the setting that names it. */
export interface KeyFile {
  readonly setting: string;
  readonly holder: string;
}

export interface ParsedKeys {
  /** When the certificate expires, in Unix milliseconds. */
  readonly validToMs: number;
}

export interface WatchOptions {
  readonly clock: Clock;
  readonly unixMs: () => number;
  readonly log: Log;
}

interface KeyFilesWatch<Keys> extends WatchOptions {
  /** Throws a TuttiError if these keys may not be used. */
  readonly check: (keys: Keys) => void;
  /** What the keys are for, for the log. */
  readonly purpose: string;
  /** Further fields for the log. */
  readonly describe: (keys: Keys) => object;
}

/** Keys that were read from files, and are read again when the files change. */
export class KeyFiles<Keys extends ParsedKeys> {
  readonly #files: readonly KeyFile[];
  readonly #parse: (contents: readonly Buffer[]) => Keys;
  #keys: Keys;
  #contents: readonly Buffer[];
  readonly #renewals = new Set<() => void>();

  /**
   * Reads the files; the first two must be the certificate and its key. Throws SETTINGS_INVALID if a file cannot be
   * read, and passes on the errors of `parse`.
   */
  constructor(files: readonly KeyFile[], parse: (contents: readonly Buffer[]) => Keys) {
    this.#files = files;
    this.#parse = parse;
    this.#contents = files.map(({ setting, holder }) => readSettingFile(setting, holder));
    this.#keys = parse(this.#contents);
  }

  get current(): Keys {
    return this.#keys;
  }

  /** Calls the function after each change of the keys. Returns the function that stops this. */
  onRenewed(callback: () => void): () => void {
    this.#renewals.add(callback);
    return () => this.#renewals.delete(callback);
  }

  /** Watches the files, and logs whether new keys are used or rejected. Returns the function that stops this. */
  watch({ clock, unixMs, log, check, purpose, describe }: KeyFilesWatch<Keys>): Close {
    const stopWatching = watchFiles({
      files: this.#files.map(({ holder }) => holder),
      initially: this.#contents,
      clock,
      take: (contents) => {
        const keys = this.#parse(contents);
        check(keys);
        this.#keys = keys;
        this.#contents = contents;
        const expires = new Date(keys.validToMs).toISOString();
        log.info({ expires, ...describe(keys) }, `using the new keys for ${purpose}`);
        for (const callback of this.#renewals) callback();
      },
      onProblem: (error) => log.error({}, rejectedKeysMessage(error)),
    });
    const settings = this.#files.slice(0, 2).map(({ setting }) => setting);
    const stopWarning = watchExpiry({
      clock,
      unixMs,
      log,
      settings: settings.join(' and '),
      validToMs: () => this.#keys.validToMs,
    });
    return () => {
      stopWatching();
      stopWarning();
    };
  }
}

const dayMs = 86_400_000;
/** Leaves time to renew the certificate during working hours. */
const warnBeforeMs = 7 * dayMs;
/** A timer cannot wait longer than 24 days, and the system clock may be corrected in the meantime. */
const checkEveryMs = 3_600_000;

interface ExpiryOptions extends WatchOptions {
  /** When the current certificate expires, in Unix milliseconds. */
  readonly validToMs: () => number;
  /** The settings that name the files of the certificate and the key. */
  readonly settings: string;
}

/**
 * Logs once that the certificate is about to expire, and once that it has expired. Returns the function that stops
 * this.
 */
export function watchExpiry({ clock, unixMs, validToMs, settings, log }: ExpiryOptions): () => void {
  const reported = new LastMessage();
  let cancel = (): void => undefined;
  const look = (): void => {
    const untilMs = validToMs();
    const leftMs = untilMs - unixMs();
    const state = leftMs <= 0 ? 'expired' : leftMs <= warnBeforeMs ? 'expires' : '';
    const key = `${state} ${untilMs}`;
    if (reported.changesTo(key) && state !== '') report(state === 'expired', new Date(untilMs).toISOString());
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
