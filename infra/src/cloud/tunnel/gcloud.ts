import type { Readable } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import { freePort } from '../../../../node/src/lib/net/loopback.ts';
import { CloudFailure } from '../../failure.ts';
import { endGcloud, startGcloud } from './gcloud-process.ts';
import type { ApiLocation, Tunnels, Tunnel } from './tunnel.ts';

/** The default port of CLUSTER_HEALTH_ADDR. */
const apiPort = 8080;
/** For the first tunnel to a machine, gcloud installs an SSH key there, which takes half a minute. */
const openTimeoutMs = 90_000;
const pollMs = 200;
const responseTimeoutMs = 2_000;
const stderrTailChars = 1_500;
const missing =
  'gcloud was not found on the PATH; tunnels to the nodes need it; to install it: https://cloud.google.com/sdk/docs/install';

const openTunnels = new Set<Tunnel>();
process.once('exit', () => {
  for (const tunnel of openTunnels) void tunnel.close();
});

/**
 * Opens tunnels by `gcloud compute ssh` with a forwarded port, through Identity-Aware Proxy, or by `gcloud run services
 * proxy`. gcloud starts further processes, which end together with the tunnel.
 */
export function gcloudTunnels(signal: AbortSignal): Tunnels {
  return {
    unavailableReason: gcloudProblem,
    async open(address, port) {
      const tunnel = await (port === 0 ? openOnFreePort(address, signal) : openTunnel(address, port, signal));
      openTunnels.add(tunnel);
      void tunnel.ended.then(() => openTunnels.delete(tunnel));
      return tunnel;
    },
  };
}

/** Returns the command line that opens a tunnel. */
export function tunnelCommand(address: ApiLocation, port: number, platform = process.platform): readonly string[] {
  if ('service' in address) {
    const proxy = ['gcloud', 'run', 'services', 'proxy', address.service];
    return [...proxy, '--project', address.project, '--region', address.region, '--port', String(port), '--quiet'];
  }
  const { project, zone, instance } = address;
  const ssh = ['-N', '-L', `127.0.0.1:${port}:127.0.0.1:${apiPort}`];
  // On Windows gcloud uses PuTTY, which refuses these options of OpenSSH.
  const options = platform === 'win32' ? [] : ['-o', 'ExitOnForwardFailure=yes', '-o', 'ServerAliveInterval=15'];
  const gcloud = ['gcloud', 'compute', 'ssh', instance, '--project', project, '--zone', zone];
  return [...gcloud, '--tunnel-through-iap', '--quiet', '--', ...ssh, ...options];
}

/** Another process may take the free port before ssh does. */
const portAttempts = 3;
const portTaken = /address already in use/i;

async function openOnFreePort(address: ApiLocation, signal: AbortSignal): Promise<Tunnel> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await openTunnel(address, await freePort(), signal);
    } catch (thrown) {
      if (attempt === portAttempts || !portTaken.test((thrown as Error).message)) throw thrown;
    }
  }
}

async function openTunnel(address: ApiLocation, port: number, signal: AbortSignal): Promise<Tunnel> {
  const url = `http://127.0.0.1:${port}`;
  // Another server would answer long before gcloud notices that the port is taken.
  if (await responds(url)) throw new CloudFailure(`could not open a tunnel on port ${port}: address already in use`);
  const child = startGcloud(tunnelCommand(address, port));
  const stderr = tailOf(child.stderr);
  const ended = new Promise<string>((resolve) => {
    child.once('error', (error: NodeJS.ErrnoException) => resolve(error.code === 'ENOENT' ? missing : error.message));
    child.once('close', (code, by) => resolve(`gcloud ended (${by ?? code ?? ''}): ${stderr()}`));
  });
  const close = async (): Promise<void> => {
    if (child.pid !== undefined && child.exitCode === null && child.signalCode === null) endGcloud(child.pid);
    await ended;
  };
  try {
    await waitForResponse(url, ended, signal);
  } catch (thrown) {
    await close();
    const { message } = thrown as Error;
    const name = 'service' in address ? address.service : address.instance;
    throw signal.aborted ? thrown : new CloudFailure(`${name}: could not open a tunnel: ${message}`);
  }
  return { url, ended, close };
}

/** Returns a function that gives the end of what a stream has delivered so far. */
function tailOf(stream: Readable): () => string {
  let tail = '';
  stream.setEncoding('utf8').on('data', (text: string) => (tail = `${tail}${text}`.slice(-stderrTailChars)));
  return () => tail.trim();
}

const responds = (url: string): Promise<boolean> =>
  fetch(new URL('/health', url), { signal: AbortSignal.timeout(responseTimeoutMs) }).then(
    ({ ok }) => ok,
    () => false,
  );

/** Resolves once the node responds. */
async function waitForResponse(url: string, ended: Promise<string>, signal: AbortSignal): Promise<void> {
  const deadlineMs = performance.now() + openTimeoutMs;
  let reason: string | null = null;
  void ended.then((why) => (reason = why));
  const endedBy = (): string | null => reason;
  while (performance.now() < deadlineMs) {
    signal.throwIfAborted();
    const why = endedBy();
    if (why !== null) throw new Error(why);
    if (await responds(url)) return;
    await delay(pollMs, undefined, { signal });
  }
  throw new Error(`the node did not respond through the tunnel within ${openTimeoutMs / 1000} s`);
}

/** gcloud does not use the Application Default Credentials, so its own login may be missing or have expired. */
function gcloudProblem(): Promise<string | null> {
  const child = startGcloud(['gcloud', 'auth', 'print-access-token', '--quiet']);
  const stderr = tailOf(child.stderr);
  return new Promise((resolve) => {
    child.once('error', () => resolve(missing));
    child.once('close', (code) => {
      const said = stderr().replace(/\s+/g, ' ');
      resolve(code === 0 ? null : `gcloud is not logged in${said && ` (${said})`}; run: gcloud auth login`);
    });
  });
}
