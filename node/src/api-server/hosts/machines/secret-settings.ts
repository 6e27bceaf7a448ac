import type { Setting } from '../../../settings/fields.ts';
import { settings } from '../../../settings/schema.ts';

type Variables = Readonly<Record<string, string>>;

const harmlessSettings = new Set(
  Object.values<Setting>(settings).flatMap(({ env, isSecret }) => (isSecret ? [] : env)),
);
/** Variables that take effect before a node has read its secrets. */
const neededAtStart =
  /^(SSL_CERT_|NODE_(EXTRA_CA_CERTS|USE_)|(TZ|GOOGLE_APPLICATION_CREDENTIALS|(https?|no|all)_proxy)$)/i;
/** An address may have a password, or a key in its query. */
const mayHoldCredential = /[@?]/;

/**
 * Divides the variables of a node into those that the description of its machine may show, and the JSON for
 * CLUSTER_SETTINGS_FROM. Only what is known to be harmless is shown, so a plan's variables count as secrets.
 */
export function splitSecrets(all: Variables): { readonly shown: Variables; readonly secretJson: string } {
  const isShown = ([name, value]: readonly [string, string]): boolean =>
    (harmlessSettings.has(name) || neededAtStart.test(name)) && !mayHoldCredential.test(value);
  const entries = Object.entries(all).toSorted(([one], [other]) => (one < other ? -1 : 1));
  return {
    shown: Object.fromEntries(entries.filter(isShown)),
    secretJson: JSON.stringify(Object.fromEntries(entries.filter((entry) => !isShown(entry)))),
  };
}
