import { execFile, execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Processes } from '../../../scripts/lib/processes.ts';
import { waitFor } from '../../../scripts/lib/wait-for.ts';
import { findProgram } from '../find-program.ts';
import { Unavailable } from '../unavailable.ts';

const startTimeoutMs = 60_000;
const maxOutputBytes = 16 * 1024 * 1024;
/** Keeps images and build results for the next rehearsal. */
const dataRoot = join(homedir(), '.cache/tutti/docker');
/** The only network of our own engine. Docker refuses it if this machine already has a route there. */
const network = { range: '172.30.213.0/24', gateway: '172.30.213.1' };

/** A Docker engine. `close` ends it if it was started here. */
export interface Engine {
  /** The engine was started here. It changes this machine's network as little as possible. */
  readonly isOurs: boolean;
  /** Runs the docker command and returns its standard output. Rejects with its error output. */
  readonly docker: (...args: readonly string[]) => Promise<string>;
  /** Resolves with all that a container has written, once it has stopped. */
  readonly logUntilStopped: (id: string) => Promise<string>;
  /** The variables by which a program uses this engine. */
  readonly environment: Readonly<Record<string, string>>;
  close(): Promise<void>;
}

/**
 * Returns the engine that runs on this machine, or starts one for this process, which needs root. @throws Unavailable
 */
export async function openEngine(): Promise<Engine> {
  if ((await findProgram('docker')) === null) throw new Unavailable(install('the docker command was not found'));
  const present = client({});
  if (await answers(present))
    return {
      isOurs: false,
      docker: present,
      logUntilStopped: logReader({}),
      environment: {},
      close: () => Promise.resolve(),
    };
  if ((await findProgram('dockerd')) === null) throw new Unavailable(install('no Docker engine answers here'));
  if (process.getuid?.() !== 0) {
    throw new Unavailable('no Docker engine answers here, and only root can start one: start it, or become root');
  }
  return startEngine();
}

/** Returns the address of this machine that containers reach as host.docker.internal while their project is up. */
export async function hostAddress({ docker, isOurs }: Engine): Promise<string> {
  if (isOurs) return network.gateway;
  if ((await docker('info', '--format', '{{.OperatingSystem}}')).includes('Docker Desktop')) return '127.0.0.1';
  return (await docker('network', 'inspect', 'bridge', '--format', '{{(index .IPAM.Config 0).Gateway}}')).trim();
}

const install = (why: string): string => `${why}: install one (on Debian: apt-get install docker.io)`;

async function startEngine(): Promise<Engine> {
  const directory = mkdtempSync(join(tmpdir(), 'tutti-docker-'));
  mkdirSync(dataRoot, { recursive: true });
  // The engine gets its own process group, or Ctrl-C would end it before the containers are removed.
  const processes = new Processes(directory, true);
  const environment = { DOCKER_HOST: `unix://${directory}/docker.sock`, DOCKER_CONFIG: directory };
  const docker = client(environment);
  const close = async (): Promise<void> => {
    await processes.stopAll();
    // The engine leaves this mount behind if a container has used the machine's network.
    const hostNetwork = join(directory, 'run/netns/default');
    if (existsSync(hostNetwork)) execFileSync('umount', [hostNetwork]);
    rmSync(directory, { recursive: true, force: true });
  };
  processes.start('dockerd', [
    'dockerd',
    `--host=${environment.DOCKER_HOST}`,
    `--data-root=${dataRoot}`,
    `--exec-root=${directory}/run`,
    // This file lies beside the data, so that a second engine does not use them at the same time.
    `--pidfile=${dataRoot}/docker.pid`,
    // These keep the engine from changing this machine's network. Only the bridge of a project's own network comes and
    // goes.
    '--bridge=none',
    '--iptables=false',
    '--ip6tables=false',
    '--ip-forward=false',
    '--ip-masq=false',
    // Without a default bridge, host.docker.internal needs the address of the project's bridge.
    `--default-address-pool=base=${network.range},size=24`,
    `--host-gateway-ip=${network.gateway}`,
  ]);
  try {
    await waitFor('the Docker engine', startTimeoutMs, () => answers(docker), processes.firstDead);
    await tidyUp(docker);
  } catch (error) {
    await close();
    throw new Unavailable(`a Docker engine cannot run here: ${(error as Error).message}`, { cause: error });
  }
  return { isOurs: true, docker, logUntilStopped: logReader(environment), environment, close };
}

function runDocker(
  environment: Readonly<Record<string, string>>,
  args: readonly string[],
): Promise<{ readonly stdout: string; readonly stderr: string }> {
  return promisify(execFile)('docker', args, { env: { ...process.env, ...environment }, maxBuffer: maxOutputBytes });
}

function client(environment: Readonly<Record<string, string>>): Engine['docker'] {
  return async (...args) => (await runDocker(environment, args)).stdout;
}

function logReader(environment: Readonly<Record<string, string>>): Engine['logUntilStopped'] {
  return async (id) => {
    const { stdout, stderr } = await runDocker(environment, ['logs', '--follow', id]);
    return stdout + stderr;
  };
}

async function answers(docker: Engine['docker']): Promise<boolean> {
  return docker('version', '--format', '{{.Server.Version}}').then(
    () => true,
    () => false,
  );
}

/** Removes containers that a killed rehearsal left in our own engine, and everything that no build needs any more. */
async function tidyUp(docker: Engine['docker']): Promise<void> {
  const left = (await docker('ps', '--all', '--quiet')).split('\n').filter(Boolean);
  if (left.length > 0) await docker('rm', '--force', '--volumes', ...left);
  for (const kind of ['network', 'volume', 'image']) await docker(kind, 'prune', '--force');
}
