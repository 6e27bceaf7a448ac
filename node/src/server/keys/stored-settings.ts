import { readFile } from 'node:fs/promises';
import { z } from 'zod';
import { GoogleFailure, isTransient } from '../../integrations/google/failure.ts';
import {
  readSecret,
  secretManagerAccess,
  secretName,
  type SecretText,
} from '../../integrations/google/secrets/secret.ts';
import { neverAborted, type RetryPolicy, withRetries } from '../../lib/async/backoff.ts';
import { waitForRole } from '../../lib/async/new-role.ts';
import { type Clock, systemClock } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import { nodeHttp } from '../../lib/net/node-http.ts';
import { parseJson } from '../../lib/text/parse-json.ts';
import { googleRoleWaitSecs } from '../../load/plan/monitoring.ts';
import type { Settings } from '../../settings/schema.ts';

const variables = z.record(z.string(), z.string());

/** A machine that has just started may not reach Google yet. */
const patiently: RetryPolicy = (thrown, failures) => (failures < 10 && isTransient(thrown) ? 2_000 : null);

/** A role that the api-server has just granted takes a while to have effect. */
const lacksRole = (thrown: unknown): boolean => thrown instanceof GoogleFailure && thrown.status === 403;

/** Adds the variables in CLUSTER_SETTINGS_FROM that `environment` does not set. Rejects with SETTINGS_INVALID. */
export async function addStoredSettings(
  settings: Settings,
  environment: NodeJS.ProcessEnv,
  warn: (text: string) => void,
  clock: Clock = systemClock,
): Promise<void> {
  const text = await readSource(settings, warn, clock).catch((thrown: unknown) => {
    throw new TuttiError('SETTINGS_INVALID', `CLUSTER_SETTINGS_FROM: ${(thrown as Error).message}`, { cause: thrown });
  });
  const stored = parseJson(variables, text);
  if (stored === null)
    throw new TuttiError('SETTINGS_INVALID', 'CLUSTER_SETTINGS_FROM: must contain JSON such as {"NAME": "value"}');
  const added = Object.entries(stored).filter(([name]) => (environment[name] ?? '') === '');
  Object.assign(environment, Object.fromEntries(added));
  // Node.js looks for a proxy only when it starts, so it has missed one whose address has a password.
  if (environment.NODE_USE_ENV_PROXY === '1' && added.some(([name]) => /^https?_proxy$/i.test(name)))
    nodeHttp.setGlobalProxyFromEnv();
}

async function readSource(settings: Settings, warn: (text: string) => void, clock: Clock): Promise<string> {
  const source = settings.settingsFrom!;
  if (!secretName.test(source)) return readFile(source, 'utf8');
  const access = await secretManagerAccess(settings);
  const ask = (): Promise<SecretText> =>
    withRetries(() => readSecret(access, source, neverAborted), patiently, { clock });
  const roleDueMs = clock.nowMs() + 1_000 * googleRoleWaitSecs;
  return (await waitForRole(ask, lacksRole, { clock, roleDueMs, onWaiting: warn })).text;
}
