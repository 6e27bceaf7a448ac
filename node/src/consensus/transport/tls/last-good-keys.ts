import { TuttiError } from '../../../lib/errors.ts';
import { LastMessage } from '../../../lib/log-throttle.ts';
import type { Log } from '../../../lib/log.ts';
import type { TlsIdentity, TlsSource } from '../options.ts';
import { parseKeys, rejectedKeysMessage } from './keys.ts';

const holder = 'it';
const sources = {
  cert: { setting: 'tls.cert', holder },
  key: { setting: 'tls.key', holder },
  ca: { setting: 'tls.ca', holder },
};

/**
 * Wraps a source so that it always returns usable keys: if the source throws or returns unusable ones, the wrapper
 * returns the last good keys and logs each reason once. Throws SETTINGS_INVALID if the very first keys are unusable.
 */
export function lastGoodKeys(source: TlsSource, log: Log): TlsSource {
  let { identity } = parseKeys(callSource(source), sources);
  let rejected: TlsIdentity | null = null;
  const lastLogged = new LastMessage();
  return () => {
    try {
      const current = callSource(source);
      if (current === rejected) return identity;
      if (current !== identity) {
        rejected = current;
        ({ identity } = parseKeys(current, sources));
      }
      rejected = null;
      lastLogged.clear();
    } catch (thrown) {
      const error = TuttiError.from(thrown);
      if (lastLogged.changesTo(error.message)) log.error({}, rejectedKeysMessage(error));
    }
    return identity;
  };
}

function callSource(source: TlsSource): TlsIdentity {
  try {
    return source();
  } catch (error) {
    const { message } = TuttiError.from(error);
    const remedy = 'it must return the PEM texts { cert, key, ca } on every call';
    throw new TuttiError('SETTINGS_INVALID', `tls: the function that returns the keys failed: ${message}; ${remedy}`, {
      cause: error,
    });
  }
}
