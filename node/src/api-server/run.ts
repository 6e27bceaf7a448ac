import { deferred } from '../lib/async/deferred.ts';
import { exitCodes } from '../lib/exit-codes.ts';
import { createLog } from '../lib/logger.ts';
import { onStopRequest } from '../lib/process/stop-requests.ts';
import { endProcess } from '../server/end-process.ts';
import type { Environment } from '../settings/fields.ts';
import type { Settings } from '../settings/schema.ts';
import { startApiServer } from './start.ts';

/** `tutti api-server`: runs until it is stopped, which also stops its nodes. Rejects like `startApiServer`. */
export async function runApiServer(settings: Settings, environment: Environment): Promise<void> {
  const log = createLog({ level: settings.logLevel, format: settings.logFormat, fields: () => ({}) });
  const { promise: stopped, resolve: stop } = deferred<NodeJS.Signals | null>();
  onStopRequest({ stop });
  const server = await startApiServer({ settings, environment, log });
  log.info({ url: server.url, data: settings.apiServerDataDirectory }, 'api-server is up');
  const signal = await stopped;
  log.info({ signal: signal ?? undefined }, 'stopping the nodes; the next start brings back the same cluster');
  await server.close();
  log.info({}, 'api-server is down');
  return endProcess(exitCodes.ok, log);
}
