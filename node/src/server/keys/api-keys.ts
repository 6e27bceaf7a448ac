import { checkUsable, parseKeyPair } from '../../consensus/network.ts';
import type { ApiCertificate } from '../api/http/https.ts';
import type { Close } from '../close-all.ts';
import { KeyFiles, type ParsedKeys, type WatchOptions } from './key-files.ts';

interface ApiKeyPair extends ParsedKeys {
  readonly pair: { readonly cert: Buffer; readonly key: Buffer };
}

/** The API's certificate and key for HTTPS. New connections use the current content of the files. */
export class ApiKeys implements ApiCertificate {
  readonly #files: KeyFiles<ApiKeyPair>;

  /** Reads the files. Throws SETTINGS_INVALID if that fails or the two do not belong together. */
  constructor(files: { readonly cert: string; readonly key: string }) {
    const sources = {
      cert: { setting: 'API_TLS_CERT_FILE', holder: files.cert },
      key: { setting: 'API_TLS_KEY_FILE', holder: files.key },
    };
    this.#files = new KeyFiles([sources.cert, sources.key], ([cert, key]) => {
      const pair = { cert: cert!, key: key! };
      const { validTo } = parseKeyPair(pair, sources);
      checkUsable(pair, sources);
      return { pair, validToMs: Date.parse(validTo) };
    });
  }

  readonly current = (): ApiKeyPair['pair'] => this.#files.current.pair;

  onRenewed(callback: () => void): () => void {
    return this.#files.onRenewed(callback);
  }

  /** Watches the files, and logs whether new keys are used or rejected. Returns the function that stops this. */
  watch(watch: WatchOptions): Close {
    const purpose = 'new connections to the API';
    return this.#files.watch({ ...watch, purpose, check: () => undefined, describe: () => ({}) });
  }
}
