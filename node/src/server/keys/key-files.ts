import { readFileSync } from 'node:fs';
import { rejectedKeysMessage } from '../../consensus/transport/tls/keys.ts';
import type { Clock } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import type { Log } from '../../lib/log.ts';
import type { Close } from '../close-all.ts';
import { watchExpiry } from './expiry.ts';
import { watchFiles } from './watch-files.ts';

/** A file and the setting that names it. */
export interface KeyFile {
  readonly setting: string;
  readonly holder: string;
}

export interface ParsedKeys {
  /** When the certificate expires, in Unix milliseconds. */
  readonly validToMs: number;
}

export interface KeyFilesWatch<Keys> {
  readonly clock: Clock;
  readonly unixMs: () => number;
  readonly log: Log;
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
   * Reads the files, of which the first two are the certificate and its key. Throws SETTINGS_INVALID if that fails, or
   * what `parse` throws.
   */
  constructor(files: readonly KeyFile[], parse: (contents: readonly Buffer[]) => Keys) {
    this.#files = files;
    this.#parse = parse;
    this.#contents = files.map(readPem);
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

  /**
   * Watches the files, and logs which new keys are used and which are rejected. Returns the function that stops this.
   */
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

function readPem({ setting, holder }: KeyFile): Buffer {
  try {
    return readFileSync(holder);
  } catch (error) {
    const code = (error as NodeJS.ErrnoException).code ?? String(error);
    throw new TuttiError('SETTINGS_INVALID', `${setting}: cannot read ${holder} (${code})`, { cause: error });
  }
}
