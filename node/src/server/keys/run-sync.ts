import { keepSynced, syncOnce } from '../../integrations/google/secrets/keep-synced.ts';
import { secretManagerAccess } from '../../integrations/google/secrets/secret.ts';
import { syncCredentials, type SyncOptions } from '../../integrations/google/secrets/sync.ts';
import { systemClock } from '../../lib/clock.ts';
import { TuttiError } from '../../lib/errors.ts';
import { createLog } from '../../lib/logger.ts';
import { onStopRequest } from '../../lib/process/stop-requests.ts';
import type { CredentialsSettings } from '../../settings/read.ts';

/**
 * `tutti credentials sync`: runs once and prints the result, or runs repeatedly, with a log on stderr, until it is
 * stopped.
 */
export async function runSync(settings: CredentialsSettings, print: (line: string) => void): Promise<void> {
  const options = await syncOptions(settings);
  const stopping = new AbortController();
  onStopRequest({ stop: () => stopping.abort() });
  const sync = (signal: AbortSignal): ReturnType<typeof syncCredentials> => syncCredentials(options, signal);
  const loop = { sync, clock: systemClock, random: Math.random, signal: stopping.signal };
  const { credentialsWatchSecs } = settings;
  if (credentialsWatchSecs === null) {
    const { isChanged, lines } = await syncOnce(loop);
    const { folder } = options;
    for (const line of [...lines, isChanged ? `written to ${folder}/current` : `${folder}/current is up to date`])
      print(line);
    return;
  }
  const log = createLog({ level: 'info', format: null, fields: () => ({}) });
  await keepSynced({ ...loop, everyMs: credentialsWatchSecs * 1_000, log });
}

async function syncOptions(settings: CredentialsSettings): Promise<SyncOptions> {
  const { credentialsDir: folder, credentialsKeysSecret: keys, credentialsTokenSecret: token } = settings;
  if (folder === null) throw new TuttiError('SETTINGS_INVALID', 'CREDENTIALS_DIR: required');
  const access = await secretManagerAccess(settings);
  return { access, keys, token, planValues: settings.credentialsPlanSecret, folder };
}
