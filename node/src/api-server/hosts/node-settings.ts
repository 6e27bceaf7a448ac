import { apiServerSettings } from '../../settings/api-server.ts';
import type { Environment } from '../../settings/fields.ts';
import { settings } from '../../settings/schema.ts';

const ofApiServer = new Set<string>(Object.values(apiServerSettings).map(({ env }) => env));
const ofNodes = new Set<string>(Object.values(settings).map(({ env }) => env));
/** Variables that Node.js, Google's libraries and the client of Consul read. */
const ofLibraries = /^(CONSUL_|GOOGLE_|SSL_CERT_|NODE_(EXTRA_CA_CERTS|USE_)|TZ$)|^(https?|no|all)_proxy$/i;
/** Each host has its own. */
const ofMachine = new Set(['PATH', 'HOME', 'HOSTNAME']);

/**
 * Returns the part of this process's environment that a node on another machine needs: no paths of this machine, and
 * nothing that only the api-server uses. `forPlans` are the names in PLAN_ENV.
 */
export function nodeSettings(environment: Environment, forPlans: readonly string[]): Record<string, string> {
  const isForPlans = (name: string): boolean => forPlans.includes(name) && !ofMachine.has(name);
  const isForNodes = (name: string): boolean =>
    !ofApiServer.has(name) && (ofNodes.has(name) || ofLibraries.test(name) || isForPlans(name));
  const given = Object.entries(environment).filter(([name, value]) => (value ?? '') !== '' && isForNodes(name));
  return Object.fromEntries(given) as Record<string, string>;
}
