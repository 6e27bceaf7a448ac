import { existsSync, mkdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { acquireLock } from '../consensus/hosting.ts';
import { systemClock } from '../lib/clock.ts';
import { TuttiError } from '../lib/errors.ts';
import type { Log } from '../lib/log.ts';
import { formatAddress, isWildcard } from '../lib/net/address.ts';
import { ownHostNames } from '../lib/net/host-header.ts';
import { startHttpServer } from '../server/api/http/http-server.ts';
import { apiScheme } from '../server/api/http/https.ts';
import { type Close, closeAll } from '../server/close-all.ts';
import { OwnToken } from '../server/keys/own-token.ts';
import { apiSecurity } from '../server/security.ts';
import type { Environment } from '../settings/fields.ts';
import type { Settings } from '../settings/schema.ts';
import { followFile } from './desired-state/follow-file.ts';
import { DesiredStateStore } from './desired-state/store.ts';
import type { Patience } from './hosts/decide.ts';
import { checkProcesses, openProvider } from './hosts/open-provider.ts';
import { apiServerRoutes } from './routes.ts';
import { isLoopback } from '../lib/net/loopback.ts';

export interface ApiServerOptions {
  readonly settings: Settings;
  /** The environment for the nodes, including the settings that were given as flags. */
  readonly environment: Environment;
  readonly log: Log;
  /** The command that runs a node. */
  readonly command?: readonly string[];
  /** Defaults to the provider's own limits. */
  readonly patience?: Patience;
}

export interface RunningApiServer {
  readonly url: string;
  /** Stops the nodes too. */
  close(): Promise<void>;
}

const launcher = fileURLToPath(new URL('../../bin/tutti', import.meta.url));

/**
 * Starts the api-server, and the nodes that it ran before, or new ones. If a step fails, closes what is open. Rejects
 * with SETTINGS_INVALID, ADDRESS_IN_USE or DATA_DIR_UNUSABLE.
 */
export async function startApiServer(options: ApiServerOptions): Promise<RunningApiServer> {
  const { settings, environment, log, command = [launcher, 'node'], patience = null } = options;
  const { apiServerAddress: address, desiredStateFile } = settings;
  const exposed = exposureProblem(settings);
  if (exposed !== null) throw new TuttiError('SETTINGS_INVALID', exposed);
  const certificate = apiSecurity(settings);
  const directory = resolve(settings.apiServerDataDirectory);
  const host = isWildcard(address.host) ? '127.0.0.1' : address.host;
  const url = `${apiScheme(settings)}://${formatAddress(host, address.port)}`;
  if (settings.hostProvider === 'process') checkProcesses(options);
  const opened: Close[] = [await lockDirectory(directory)];
  try {
    const desired = new DesiredStateStore(join(directory, 'desired-state.json'));
    const opening = { settings, environment, command, patience, log, directory, localUrl: url };
    const { provider, baseUrl } = await openProvider(opening);
    const { clock, unixMs } = { clock: systemClock, unixMs: Date.now };
    const token = new OwnToken(settings);
    opened.push(token.watch({ clock, log }));
    if (certificate !== null) opened.push(certificate.watch({ clock, unixMs, log }));
    if (desiredStateFile !== null)
      opened.push(
        await followFile({ path: desiredStateFile, store: desired, most: provider.most, clock, unixMs, log }),
      );
    const ownNames = ownHostNames([address.host, new URL(baseUrl).hostname, ...settings.apiHostNames]);
    const listening = { ...address, ownNames, token: token.source, certificate, log };
    const server = await startHttpServer(listening, 'API_SERVER_ADDR', (routes) =>
      apiServerRoutes(routes, { desired, provider, unixMs, log }),
    );
    opened.push(() => server.close());
    // The server closes after the nodes, because they may still send requests while they stop.
    opened.push(() => provider.close());
    await provider.start(desired.current.numberReplicas);
    return { url, close: () => closeAll(opened) };
  } catch (error) {
    await closeAll(opened);
    throw error;
  }
}

/** Two api-servers on one directory would run every node twice. Rejects with DATA_DIR_UNUSABLE. */
async function lockDirectory(directory: string): Promise<Close> {
  const lockFile = join(directory, 'lock');
  try {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    const lock = await acquireLock(lockFile);
    return () => lock.release();
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    const why =
      error instanceof TuttiError && existsSync(lockFile)
        ? `another api-server uses ${directory}; stop it, or choose another directory. If none is running, delete ${lockFile}`
        : `cannot use ${directory} (${error instanceof TuttiError ? error.message : (code ?? String(error))})`;
    throw new TuttiError('DATA_DIR_UNUSABLE', `API_SERVER_DATA_DIR: ${why}`, { cause: error });
  }
}

/** Returns why the api-server must not listen on its address, or null. */
export function exposureProblem({
  apiServerAddress: { host },
  apiAuthToken,
  insecure,
}: Pick<Settings, 'apiServerAddress' | 'apiAuthToken' | 'insecure'>): string | null {
  if (isLoopback(host) || apiAuthToken !== null || insecure) return null;
  return (
    `API_SERVER_ADDR: ${host} is not loopback, and anyone who can reach it could start and delete nodes. ` +
    'Set API_AUTH_TOKEN or API_AUTH_TOKEN_FILE, or set CLUSTER_INSECURE=true to allow it without a token'
  );
}
